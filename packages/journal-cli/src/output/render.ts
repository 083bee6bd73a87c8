/** Formats entries and deltas as text. */
import {
  type Author,
  DELTA_KINDS,
  type ConfigEntry,
  type Decision,
  type DeltaItem,
  type DeltaKind,
  type EntryScope,
  formatScope,
  formatChange,
  type GroupScope,
  restoredKeys,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { EntryDetail } from '@pact-journal/journal-client';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import type { Output } from './output.ts';
import { formatCount, printFields, shorten } from './tables.ts';

/** Formats `2026-11-24T08:00:00.000Z` as `2026-11-24 08:00:00`. */
export function formatTime(timestamp: string): string {
  return timestamp.slice(0, 19).replace('T', ' ');
}

export interface DeltaCounts {
  readonly added: number;
  readonly modified: number;
  readonly removed: number;
}

export function countDelta(...deltas: readonly StateDelta[]): DeltaCounts {
  const counts = { added: 0, modified: 0, removed: 0 };
  for (const kind of DELTA_KINDS) {
    for (const { action } of deltas.flatMap((delta) => delta[kind])) {
      if (action === 'Add') counts.added += 1;
      else if (action === 'Modify') counts.modified += 1;
      else counts.removed += 1;
    }
  }
  return counts;
}

/** Returns text such as `+2345 ~3 -1`. It is empty if nothing changes. */
export function formatCounts(counts: DeltaCounts): string {
  const parts = [
    [counts.added, '+'],
    [counts.modified, '~'],
    [counts.removed, '-'],
  ] as const;
  return parts
    .filter(([count]) => count > 0)
    .map(([count, sign]) => `${sign}${String(count)}`)
    .join(' ');
}

/** Longer lists of nodes are shown as their number. */
const NODES_SHOWN_LENGTH_MAX = 40;

/** Formats a scope in a line with other text: `nodes n[001-512]`, or `96 nodes` if their list is long. */
export function describeScope(scope: EntryScope | GroupScope): string {
  const text = formatScope(scope);
  return scope !== 'Global' && 'Nodes' in scope && text.length > NODES_SHOWN_LENGTH_MAX
    ? `${formatCount(scope.Nodes.length)} nodes`
    : text;
}

/** Width of the columns before the message of an entry, and the least useful width of the message. */
const ENTRY_WIDTH = 93;
const MESSAGE_WIDTH_MIN = 25;

/** Prints an entry as one line, or as two lines on a narrow terminal. */
export function printEntryLine(out: Output, entry: ConfigEntry): void {
  const { colors } = out;
  const delta = changeOf(entry);
  const deltas =
    entry.change?.values.map(({ state_delta }) => state_delta) ?? (delta === null ? [] : [delta]);
  const change = formatCounts(countDelta(...deltas));
  const author = authorName(entry.author);
  const words = entryWords(entry);
  const columns = [
    colors.yellow(String(entry.sequence).padStart(6)),
    formatTime(entry.timestamp),
    entry.entry_type.padEnd(14),
    (entry.change === undefined ? describeScope(entry.scope) : formatChange(entry.change)).padEnd(22),
  ];
  const room = out.isTerminal ? out.columns - ENTRY_WIDTH : 60;
  if (room >= MESSAGE_WIDTH_MIN) {
    columns.push(author.padEnd(12), change.padEnd(10), shorten(words, room));
    out.line(columns.join('  ').trimEnd());
  } else {
    out.line([...columns, change].join('  ').trimEnd());
    out.line(`        ${shorten(words === '' ? author : `${author}: ${words}`, out.columns - 8)}`);
  }
}

/** Returns the message, the reason of an emergency, the policy reference of a commit, or what a rollback restores. */
export function entryWords(entry: ConfigEntry): string {
  const { emergency_reason, entry_type, message, policy_ref } = entry;
  if (entry_type === 'Rollback') return message ?? rollbackWords(entry);
  return message ?? emergency_reason ?? (entry_type === 'Commit' ? (policy_ref ?? '') : '');
}

/** Returns the name of an author, for example `alice` or `alice (by n17)` if a node reported what she did there. */
export function authorName({ principal, reported_by }: Author): string {
  return reported_by === undefined ? markSpaces(principal) : `${markSpaces(principal)} (by ${reported_by})`;
}

/** Returns text such as `kernel vm.swappiness as after entry 7`. */
function rollbackWords({ expires, parent, state_delta }: ConfigEntry): string {
  if (expires !== undefined) return `the TTL of entry ${String(expires)} ended`;
  if (parent === null) return '';
  const keys = (restoredKeys(state_delta) ?? []).map(({ kind, key }) => `${kind} ${markSpaces(key)}`);
  return `${keys.join(', ')} as after entry ${String(parent)}`.trimStart();
}

/** Returns the delta, unless it only names the keys that a rollback restores. */
function changeOf({ entry_type, state_delta }: ConfigEntry): StateDelta | null {
  return entry_type === 'Rollback' && restoredKeys(state_delta) !== undefined ? null : state_delta;
}

/** Prints all fields of an entry, its delta, and the values that a moving compute node keeps. */
export function printEntry(out: Output, entry: EntryDetail, maxItems: number): void {
  const { author } = entry;
  const fields: [string, string][] = [
    ['sequence', String(entry.sequence)],
    ['time', entry.timestamp],
    ['type', entry.entry_type],
    ['scope', entry.change === undefined ? formatScope(entry.scope) : formatChange(entry.change)],
    ['author', `${author.principal} (${author.principal_type}, ${author.role})`],
    ...(author.reported_by === undefined
      ? []
      : [['reported by', `node ${author.reported_by}`] as [string, string]]),
  ];
  const words = entryWords(entry);
  if (words !== '') fields.push(['message', words]);
  if (entry.parent !== null) fields.push(['parent', String(entry.parent)]);
  if (entry.policy_ref !== null && entry.policy_ref !== words)
    fields.push([entry.policy_ref.startsWith('site:') ? 'source' : 'policy', entry.policy_ref]);
  if (entry.ttl_seconds !== null) fields.push(['ttl', `${String(entry.ttl_seconds)} s`]);
  if (entry.expires !== undefined) fields.push(['expires', `entry ${String(entry.expires)}`]);
  if (entry.proposal !== undefined)
    fields.push(['requests', `${entry.proposal.entry_type}, until ${entry.proposal.expires_at}`]);
  if (entry.decision !== undefined) fields.push(['approval', decisionWords(entry.decision)]);
  fields.push(['hash', entry.hash]);
  printFields(out, fields);
  const delta = changeOf(entry);
  if (delta !== null) {
    out.line('');
    printDelta(out, delta, maxItems);
  }
  if (entry.own_values === undefined) return;
  const nodes = Object.entries(entry.own_values);
  out.line('');
  if (nodes.length === 0) out.line(`${formatScope(entry.scope)} has no own values that differ`);
  for (const [Node, values] of nodes) {
    out.line(`${formatScope({ Node })} keeps its own values:`);
    printDelta(out, values, maxItems, 'instead of');
  }
}

function decisionWords({ pending, outcome, by, reason }: Decision): string {
  const words = reason === null ? '' : `: ${reason}`;
  return `entry ${String(pending)} ${outcome} by ${by.principal} (${by.principal_type}, ${by.role})${words}`;
}

/** Prints a delta with one line per key, and at most `maxItems` keys per kind. `before` introduces the previous value. */
export function printDelta(
  out: Output,
  delta: StateDelta,
  maxItems: number = Number.POSITIVE_INFINITY,
  before = 'was',
): void {
  for (const kind of DELTA_KINDS) {
    const items = delta[kind];
    if (items.length === 0) continue;
    out.line(out.colors.bold(`${kind} (${String(items.length)})`));
    for (const item of items.slice(0, maxItems)) out.line(`  ${itemLine(out, kind, item, before)}`);
    if (items.length > maxItems)
      out.line(out.colors.dim(`  … ${String(items.length - maxItems)} more (--full)`));
  }
}

/** Returns text such as `+ vm.swappiness = 10 (was 60)`. */
export function itemLine(out: Output, kind: DeltaKind, item: DeltaItem, before = 'was'): string {
  const { colors } = out;
  const key = markSpaces(item.key);
  const value = describeValue(kind, item.value, item.spec);
  const isKnown = item.previous !== null || item.previous_spec !== undefined;
  const previous = isKnown ? ` (${before} ${describeValue(kind, item.previous, item.previous_spec)})` : '';
  if (item.action === 'Unset') return `${colors.yellow(`○ ${key}`)} (not set here)`;
  if (item.action === 'Remove') return colors.red(`- ${key}${previous}`);
  const text = `${key} = ${value}`;
  return item.action === 'Add'
    ? colors.green(`+ ${text}`)
    : `${colors.yellow(`~ ${text}`)}${colors.dim(previous)}`;
}

/** Returns the value of a key and the details in its spec, for example the type and the options of a mount. */
export function describeValue(kind: DeltaKind, value: string | null, spec: DeltaItem['spec']): string {
  const text =
    value === null ? '(none)' : oneLine(kind === 'files' ? value.slice(0, 'sha256:'.length + 12) : value);
  if (spec === undefined) return text;
  if ('source' in spec) {
    const attributes = [spec.fs_type, spec.options, spec.read_only ? 'read-only' : ''];
    return [text, ...attributes.filter((attribute) => attribute !== '')].join(' ');
  }
  const mode = spec.mode === undefined ? '' : ` 0${spec.mode.toString(8)}`;
  const content = spec.type === 'link' ? `-> ${oneLine(spec.target ?? '')}` : (spec.type ?? text);
  const units = (['reload', 'restart'] as const).map((verb) =>
    spec[verb]?.length ? `${verb}=${spec[verb].join(',')}` : undefined,
  );
  const details = [spec.owner, spec.syntax, spec.template && 'template', ...units];
  return [content + mode, ...details.filter((detail) => detail !== undefined)].join(' ');
}

function oneLine(text: string): string {
  return shorten(text, 100);
}
