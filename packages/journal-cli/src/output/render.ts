/** Formats entries and deltas as text. */
import {
  ENTRY_TYPES,
  type Author,
  DELTA_KINDS,
  type ConfigEntry,
  type Decision,
  type EntryScope,
  formatScope,
  type GroupScope,
  restoredKeys,
  type StateDelta,
} from '@pact-journal/journal-state';
import { formatChange, gitVersionOf } from '@pact-journal/journal-state/internal/commands';
import {
  decisionWords,
  type Effect,
  entryWords,
  itemName,
  itemsOfDelta,
  type EffectLine,
  itemsWords,
  messageOf,
  requestedBy,
  rolloutWords,
} from '@pact-journal/journal-state/internal/effect';
import type { EntryDetail } from '@pact-journal/journal-client';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import { printLines, WHOLE, wordingFor } from './effect.ts';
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

const TYPE_WIDTH = Math.max(...ENTRY_TYPES.map((type) => type.length));
/** The journal is the author of each rollout's steps, so its name must fit. */
const AUTHOR_WIDTH = 'system:journal'.length;
/** Width of the columns before the message of an entry, and the least useful width of the message. */
const ENTRY_WIDTH = 67 + TYPE_WIDTH + AUTHOR_WIDTH;
const MESSAGE_WIDTH_MIN = 25;

/** Prints an entry as one line, or as two lines on a narrow terminal. */
export function printEntryLine(out: Output, entry: ConfigEntry & { readonly counts?: DeltaCounts }): void {
  const { colors } = out;
  const delta = changeOf(entry);
  const deltas =
    entry.change?.values.map(({ state_delta }) => state_delta) ?? (delta === null ? [] : [delta]);
  const change = formatCounts(entry.counts ?? countDelta(...deltas));
  const author = authorName(out, entry.author);
  const drift = entry.entry_type === 'DriftDetected' && delta !== null ? itemsOfDelta(delta) : [];
  const keys = drift.map(itemName).join(', ');
  const text = [entryWords(entry, { ...WHOLE, nameOf: out.names.of }), keys].filter(Boolean).join(': ');
  const words =
    gitPrefix(gitVersionOf(entry)) +
    (text === '' && entry.entry_type === 'PolicyUpdate' ? 'sets the policy' : text);
  const columns = [
    colors.yellow(String(entry.sequence).padStart(6)),
    formatTime(entry.timestamp),
    (out.isTerminal && entry.rollout && ['PolicyUpdate', 'ServiceLifecycle'].includes(entry.entry_type)
      ? 'Rollout'
      : entry.entry_type
    ).padEnd(TYPE_WIDTH),
    (entry.change === undefined ? describeScope(entry.scope) : formatChange(entry.change)).padEnd(22),
  ];
  const room = out.isTerminal ? out.columns - ENTRY_WIDTH : 60;
  if (room >= MESSAGE_WIDTH_MIN) {
    columns.push(author.padEnd(AUTHOR_WIDTH), change.padEnd(10), shorten(words, room));
    out.line(columns.join('  ').trimEnd());
  } else {
    out.line([...columns, change].join('  ').trimEnd());
    out.line(`        ${shorten(words === '' ? author : `${author}: ${words}`, out.columns - 8)}`);
  }
}

/** Returns the abbreviated Git commit in brackets, or an empty string. */
export const gitPrefix = (version: string | undefined): string =>
  version === undefined ? '' : `[${version.replace(/(?<=^.{8})[\da-f]+/u, '')}] `;

/** Returns the name of an author, for example `alice` or `alice (by n17)` if a node reported what she did there. */
export function authorName(out: Output, { principal, reported_by }: Author): string {
  const name = markSpaces(out.names.of(principal));
  return reported_by === undefined ? name : `${name} (by ${reported_by})`;
}

/** Returns the delta, unless it only names the keys that a rollback restores. */
export function changeOf({ entry_type, proposal, state_delta }: ConfigEntry): StateDelta | null {
  return (proposal?.entry_type ?? entry_type) === 'Rollback' && restoredKeys(state_delta) !== undefined
    ? null
    : state_delta;
}

/** Prints the fields of an entry. `decision`: the one about a request, or the one in the entry. */
export function printEntry(out: Output, entry: ConfigEntry, decision: Effect['decision'] | Decision): void {
  const { author } = entry;
  const name = out.names.of(author.principal);
  const fields: [string, string][] = [
    ['sequence', String(entry.sequence)],
    ['time', formatTime(entry.timestamp)],
    ['type', entry.entry_type],
    ['scope', entry.change === undefined ? formatScope(entry.scope) : formatChange(entry.change)],
    ['author', `${name} (${author.principal_type}, ${author.role})`],
    ...(name === author.principal ? [] : [['subject', author.principal] as [string, string]]),
    ...(author.reported_by === undefined
      ? []
      : [['reported by', `node ${author.reported_by}`] as [string, string]]),
  ];
  const words = messageOf(entry, WHOLE);
  if (words !== '') fields.push(['message', words]);
  const rollout = rolloutWords(entry);
  if (rollout !== '') fields.push(['rollout', rollout]);
  if (entry.parent !== null) fields.push(['parent', String(entry.parent)]);
  if (entry.policy_ref !== null && entry.policy_ref !== words)
    fields.push([entry.policy_ref.startsWith('site:') ? 'source' : 'policy', entry.policy_ref]);
  const git = gitVersionOf(entry);
  if (git !== undefined) fields.push(['git', git]);
  if (entry.ttl_seconds !== null) fields.push(['ttl', `${String(entry.ttl_seconds)} s`]);
  if (entry.expires !== undefined) fields.push(['expires', `entry ${String(entry.expires)}`]);
  const { proposal } = entry;
  // The first approval of a program's request is a decision and a new request.
  const isDecided = decision !== undefined && decision !== entry.decision;
  if (proposal !== undefined)
    fields.push([
      'requests',
      requestedBy(entry) + (isDecided ? '' : `, until ${formatTime(proposal.expires_at)}`),
    ]);
  if (decision !== undefined) {
    const where =
      'sequence' in decision && decision.sequence !== entry.sequence
        ? `; see entry ${String(decision.sequence)}`
        : '';
    fields.push([
      'approval',
      `entry ${String(decision.pending)} ${decisionWords(decision, true, { nameOf: out.names.of })}${where}`,
    ]);
  }
  fields.push(['hash', entry.hash]);
  printFields(out, fields);
}

/** Prints the values that a moving compute node keeps. */
export async function printOwnValues(out: Output, entry: EntryDetail, maxItems: number): Promise<void> {
  if (entry.own_values === undefined) return;
  const nodes = Object.entries(entry.own_values);
  out.line('');
  if (nodes.length === 0) out.line(`${formatScope(entry.scope)} has no own values that differ`);
  for (const [Node, values] of nodes) {
    out.line(`${formatScope({ Node })} keeps its own values:`);
    await printDelta(out, values, maxItems, 'instead of');
  }
}

/** Returns one line per key, and at most `maxItems` keys per kind. `before` introduces the previous value. */
export async function deltaLines(
  out: Output,
  delta: StateDelta,
  maxItems = Infinity,
  before = 'was',
): Promise<readonly EffectLine[]> {
  const [items, limits] = [itemsOfDelta(delta), { items: maxItems, lines: 0, hint: '--full' }];
  return itemsWords(items, await wordingFor(out, items, { ...WHOLE, limits }), before);
}

export async function printDelta(
  out: Output,
  delta: StateDelta,
  maxItems?: number,
  before?: string,
): Promise<void> {
  printLines(out, await deltaLines(out, delta, maxItems, before));
}
