/** The wording of entries, values and effects. The command line and the console share it, and each makes the text safe to display. */
import { restoredKeys } from '../parse/delta.ts';
import { changesConfiguration, RECORD_TYPES } from '../parse/entry.ts';
import { formatScope } from '../parse/scope.ts';
import { rolloutName } from '../parse/step-in.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ConfigEntry, Decision, DeltaItem, DeltaKind, StateDelta, VClusterPolicy } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import type {
  Effect,
  EffectPart,
  GroupEffect,
  Hosts,
  ItemEffect,
  MoveEffect,
  PolicyChange,
  RolloutEffect,
} from './types.ts';

export interface EffectLine {
  readonly style: 'added' | 'changed' | 'kind' | 'plain' | 'quiet' | 'removed';
  /** 0 for a fact or a kind, 1 for a key, and 2 for a line of a file. */
  readonly depth: number;
  readonly text: string;
}

export interface EffectSection {
  readonly title?: string;
  readonly lines: readonly EffectLine[];
}

export interface Wording {
  /** The most keys per kind, and lines per file. `hint` tells how to see the others. */
  readonly limits?: { readonly items: number; readonly lines: number; readonly hint: string };
  /** Changes how keys are written. */
  readonly mark?: (key: string) => string;
  /** Leaves out the hashes of all files, because a reader could use one to guess a short secret. */
  readonly hidesHashes?: boolean;
  /** Returns the readable name of an author. */
  readonly nameOf?: (principal: string) => string;
}

const VALUE_LENGTH_MAX = 100;
const EDITS = { attributes: 'only the attributes', block: 'only a block', lines: 'only some lines' };
const QUOTED = ['purge', 'replaces', 'before', 'after', 'comment', 'check', 'run', 'timeout'] as const;
const NO_NEWLINE = '\\ No newline at end of file';

const line = (text: string, style: EffectLine['style'] = 'plain', depth = 0): EffectLine => ({
  style,
  depth,
  text,
});
const number = (count: number): string => String(count).replaceAll(/\B(?=(?:\d{3})+$)/gu, ',');
const counted = (count: number, noun: string): string => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
const named = ({ nodes, node_count }: Hosts): string => `${node_count === 1 ? 'node' : 'nodes'} ${nodes}`;

/** Returns the value of a key and the details in its spec, for example the type and the options of a mount. */
export function describeValue(
  kind: DeltaKind,
  value: string | null,
  spec: DeltaItem['spec'],
  lengthMax = VALUE_LENGTH_MAX,
): string {
  const cut = (text: string): string => (text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text);
  const text =
    value === null ? '(none)' : cut(kind === 'files' ? value.slice(0, 'sha256:'.length + 12) : value);
  if (spec === undefined) return text;
  if ('source' in spec) {
    const attributes = [spec.fs_type, spec.options, spec.read_only ? 'read-only' : ''];
    return [text, ...attributes.filter((attribute) => attribute !== '')].join(' ');
  }
  const mode = spec.mode === undefined ? '' : ` 0${spec.mode.toString(8)}`;
  const content =
    spec.type === 'link'
      ? `-> ${cut(spec.target ?? '')}`
      : (spec.type ?? (spec.edit ? `${EDITS[spec.edit]}${value === null ? '' : ` ${text}`}` : text));
  const units = (['reload', 'restart'] as const).map((verb) =>
    spec[verb]?.length ? `${verb}=${spec[verb].join(',')}` : undefined,
  );
  const quoted = QUOTED.flatMap((name) =>
    spec[name] === undefined ? [] : `${name}=${JSON.stringify(spec[name])}`,
  );
  const details = [spec.owner, spec.syntax, spec.template && 'template', ...units, ...quoted];
  return [content + mode, ...details.filter((detail) => detail !== undefined)].join(' ');
}

/** Returns a line such as `~ vm.swappiness = 10 (was 60)`. `before` introduces the previous value. Values are never cut. */
export function itemWords(item: ItemEffect, wording: Wording = {}, before = 'was'): EffectLine {
  const { hidesHashes = false, mark = String } = wording;
  const { action, kind } = item;
  const key = mark(item.key);
  const isHidden = hidesHashes && kind === 'files';
  const value = describeValue(kind, isHidden ? item.value && 'file' : item.value, item.spec, Infinity);
  const old = describeValue(
    kind,
    isHidden ? item.previous && 'file' : item.previous,
    item.previous_spec,
    Infinity,
  );
  const hasNewContent = isHidden && item.value !== item.previous && value === old;
  const previous = item.previous !== null || item.previous_spec !== undefined ? ` (${before} ${old})` : '';
  if (action === 'Unset') return line(`○ ${key} (not set here)`, 'changed', 1);
  if (item.same_value === true)
    return line(
      `○ ${key}${action === 'Remove' ? ' stays absent' : ` = ${value}`} (now set here)`,
      'quiet',
      1,
    );
  if (action === 'Remove') return line(`- ${key}${previous}`, 'removed', 1);
  if (action === 'Add') return line(`+ ${key} = ${value}`, 'added', 1);
  if (hasNewContent) return line(`~ ${key} = ${value} (other content)`, 'changed', 1);
  const isOutput =
    kind === 'files' && value === old && (item.diff ?? item.note ?? item.left_out) !== undefined;
  return line(
    isOutput ? `~ ${key} (same declaration, other result)` : `~ ${key} = ${value}${previous}`,
    'changed',
    1,
  );
}

function fileLines(
  { action, diff = [], left_out, note }: ItemEffect,
  { limits }: Wording,
): readonly EffectLine[] {
  // The mark matters only if the last line gains or loses its newline.
  const isMarked = action === 'Modify' && diff.filter((text) => text === NO_NEWLINE).length === 1;
  const all = diff.filter((text) =>
    text === NO_NEWLINE ? isMarked : action === 'Modify' || !text.startsWith('@'),
  );
  const styleOf = (text: string): EffectLine['style'] =>
    text.startsWith('+') ? 'added' : text.startsWith('-') ? 'removed' : 'quiet';
  const more = all.length - (limits?.lines ?? Infinity);
  const notes = [
    more > 0 ? `… ${counted(more, 'more line')} (${limits?.hint ?? ''})` : undefined,
    note && `(${note})`,
    left_out && `(the nodes do not get it: ${left_out})`,
  ];
  return [
    ...all.slice(0, limits?.lines).map((text) => line(text, styleOf(text), 2)),
    ...notes.flatMap((text) => (text === undefined ? [] : [line(text, 'plain', 2)])),
  ];
}

const hasCommand = ({ spec = {} }: DeltaItem): boolean => 'check' in spec || 'run' in spec;

/** Returns the lines of items, kind by kind. No limit hides a command. */
export function itemsWords(
  all: readonly ItemEffect[],
  wording: Wording = {},
  before?: string,
): readonly EffectLine[] {
  const { items: most = Infinity, hint = '' } = wording.limits ?? {};
  return DELTA_KINDS.flatMap((kind) => {
    const items = all.filter((item) => item.kind === kind);
    if (items.length === 0) return [];
    const shown = items.filter((item, at) => at < most || hasCommand(item));
    return [
      line(`${kind} (${String(items.length)})`, 'kind'),
      ...shown.flatMap((item) => [itemWords(item, wording, before), ...fileLines(item, wording)]),
      ...(items.length > shown.length
        ? [line(`… ${String(items.length - shown.length)} more (${hint})`, 'quiet', 1)]
        : []),
    ];
  });
}

export const itemsOfDelta = (delta: StateDelta): readonly ItemEffect[] =>
  DELTA_KINDS.flatMap((kind) => delta[kind].map((item) => ({ ...item, kind })));

/** Returns the fields that differ. The journal sets the time, and the ID if the policy has none. */
export function policyChanges(from: VClusterPolicy, to: VClusterPolicy): readonly PolicyChange[] {
  const { vcluster_id } = to;
  const hasOwnId = to.policy_id !== '' && !to.policy_id.startsWith(`${vcluster_id}@`);
  return (Object.keys({ ...from, ...to }) as (keyof VClusterPolicy)[])
    .filter((field) => field !== 'updated_at' && (field !== 'policy_id' || hasOwnId))
    .filter((field) => policyValue(from[field]) !== policyValue(to[field]))
    .map((field) => ({ vcluster_id, field, from: from[field] ?? null, to: to[field] ?? null }));
}

const policyValue = (value: unknown): string =>
  JSON.stringify(value, ['role', 'principals', 'allowed_actions']);

export const policyWords = ({ field, from, to }: PolicyChange): string =>
  `${field}: ${policyValue(from)} -> ${policyValue(to)}`;

function moveWords({ nodes, from, to, removed }: MoveEffect): string {
  if (removed === true) return `remove ${nodes}${from === null ? '' : ` from ${from}`}`;
  if (to === null) return `take ${nodes} out of ${String(from)}`;
  return from === null ? `assign ${nodes} to ${to}` : `move ${nodes} from ${from} to ${to}`;
}

function groupWords({ name, joining, leaving, order, removed }: GroupEffect): string {
  const changes = [
    ...(joining.node_count === 0 ? [] : [`gains ${joining.nodes}`]),
    ...(leaving.node_count === 0 ? [] : [`loses ${leaving.nodes}`]),
    ...(order === undefined ? [] : [`order ${String(order.from)} -> ${String(order.to)}`]),
  ];
  return removed === true
    ? `remove group ${name}, which had ${leaving.nodes}`
    : `group ${name} ${changes.join(', ')}`;
}

function outcomeWords({ ended_by, name, node_count, nodes, state }: RolloutEffect): string {
  if (state === 'complete') return `${name} is complete, and was committed as entry ${String(ended_by)}`;
  const reached = node_count === 0 ? 'no node' : `${counted(node_count, 'node')}: ${nodes}`;
  return state === 'undone'
    ? `${name} was undone by entry ${String(ended_by)}; its waves reached ${reached}`
    : `${name} is ${state}; its waves have reached ${reached}`;
}

const titleOf = (part: EffectPart): string => (part.scope === undefined ? named(part) : part.scope);

/** Returns the whole description, except the decision. It is empty if nothing changes. */
export function effectWords(effect: Effect, wording: Wording = {}): readonly EffectSection[] {
  const { actions, groups, moves, omitted, parts, policy, rollout } = effect;
  const on = (hosts: Hosts): string =>
    hosts.node_count === 0
      ? ''
      : ` on ${hosts.nodes === effect.nodes && hosts.node_count > 1 ? 'all of them' : hosts.nodes}`;
  const hasChanges = parts.length + moves.length + groups.length > 0;
  const isComparison = parts.some(({ scope }) => scope === '');
  const verb =
    rollout === undefined || rollout.state === 'complete' ? 'reaches' : 'the whole change would reach';
  const reach =
    effect.node_count === 0
      ? `${verb} no node`
      : `${verb} ${counted(effect.node_count, 'node')}: ${effect.nodes}`;
  const ending = [
    ...(hasChanges && !isComparison ? [line(reach)] : []),
    ...actions.map((each) =>
      line(
        each.action === 'reboot'
          ? `${each.name} needs a reboot${on(each)}`
          : `${each.action}s ${each.name}${on(each)}`,
      ),
    ),
    ...(effect.notes ?? []).map(({ nodes, text }) =>
      line(nodes === '' ? text : `${nodes}: ${text}`, 'changed'),
    ),
    ...omitted.map((each) => line(`not shown: ${each.what}${on(each)}`, 'changed')),
    ...(effect.restricted === true && !isComparison && policy.length === 0
      ? [line('this covers only the nodes and values that you can read', 'quiet')]
      : []),
  ];
  return [
    { lines: rollout === undefined ? [] : [line(outcomeWords(rollout), 'kind')] },
    {
      title: `policy of ${policy[0]?.vcluster_id ?? ''}`,
      lines: policy.map((each) => line(policyWords(each), 'changed', 1)),
    },
    { lines: [...moves.map(moveWords), ...groups.map(groupWords)].map((text) => line(text)) },
    ...parts.map((part) => ({
      ...(part.scope === '' ? {} : { title: titleOf(part) }),
      lines: itemsWords(part.items, wording),
    })),
    { lines: ending },
  ].filter(({ lines }) => lines.length > 0);
}

/** Returns the first changes in one line, for lists. */
export function effectSummary({ groups, moves, node_count, parts, policy }: Effect): string {
  const keys = parts.flatMap(({ items }) => items.map(({ kind, key }) => `${kind} ${key}`));
  const all = [
    ...new Set([...policy.map(policyWords), ...moves.map(moveWords), ...groups.map(groupWords), ...keys]),
  ];
  if (all.length === 0) return 'no effect';
  const commands = parts.some(({ items }) => items.some(hasCommand)) ? ', with commands' : '';
  return `${firstOf(all)}${commands}${node_count === 0 ? '' : ` (${counted(node_count, 'node')})`}`;
}

const firstOf = (all: readonly string[]): string =>
  `${all.slice(0, 2).join(', ')}${all.length > 2 ? ` and ${number(all.length - 2)} more` : ''}`;

/** Returns text such as `rejected by bob: not today`. */
export function decisionWords(
  { outcome, by, reason }: Decision,
  withRole = false,
  { nameOf = String }: Wording = {},
): string {
  const role = withRole ? ` (${by.principal_type}, ${by.role})` : '';
  return `${outcome} by ${nameOf(by.principal)}${role}${reason === null ? '' : `: ${reason}`}`;
}

/** Returns the message, the reason of an emergency, the policy reference of a commit, or what a rollback restores. */
export function messageOf(entry: ConfigEntry, { mark = String }: Wording = {}): string {
  const { emergency_reason, entry_type, message, policy_ref, proposal } = entry;
  const type = proposal?.entry_type ?? entry_type;
  if (type === 'Rollback') return message ?? rollbackWords(entry, mark);
  // The Rust agent stores its command as the policy.
  if (RECORD_TYPES.includes(type)) return [policy_ref, message].filter(Boolean).join(': ');
  return message ?? emergency_reason ?? (type === 'Commit' ? (policy_ref ?? '') : '');
}

/** Returns false for a record, such as a report of drift. Its delta is displayed as it is stored. */
export const hasEffect = ({ entry_type: type }: ConfigEntry): boolean =>
  changesConfiguration(type) || type === 'PendingApproval' || type === 'PolicyUpdate';

const planWords = ({
  healthy_seconds,
  reboot,
  silent_seconds,
  timeout_seconds,
  waves,
}: RolloutPlan): string =>
  `the waves ${waves} (healthy for ${String(healthy_seconds)} s, silent after ${String(silent_seconds)} s, wave timeout ${String(timeout_seconds)} s)` +
  (reboot ? `, and reboots each node, at most ${String(reboot.max_down)} at a time` : '');

/** Returns the rollout that an entry belongs to, with the plan if it starts there. Returns an empty text for other entries. */
export function rolloutWords({ proposal, rollout, sequence }: ConfigEntry): string {
  if (rollout === undefined || proposal !== undefined) return '';
  return rollout.step === 'start'
    ? `starts ${rolloutName(sequence)} in ${planWords(rollout.plan)}`
    : rolloutName(rollout.id);
}

/** Returns what a request asks for. */
export const requestedBy = ({ proposal, rollout }: ConfigEntry): string =>
  rollout?.step === 'start' ? `a rollout in ${planWords(rollout.plan)}` : (proposal?.entry_type ?? '');

/** Returns the text of an entry in a list: its message, and its part in an approval. */
export function entryWords(entry: ConfigEntry, wording?: Wording): string {
  const { decision, proposal, rollout, sequence } = entry;
  const decided =
    decision && `request ${String(decision.pending)} ${decisionWords(decision, false, wording)}`;
  const request = proposal && `requests ${rollout === undefined ? proposal.entry_type : 'a rollout'}`;
  const message = messageOf(entry, wording);
  const start = rollout?.step === 'start' && proposal === undefined && `starts ${rolloutName(sequence)}`;
  const end = rollout?.step === 'complete' && `completes ${rolloutName(rollout.id)}`;
  return [start, end, decided ?? request, message].filter(Boolean).join(': ');
}

/** Returns the first keys of an entry, for lists. */
export function entryKeys({ assignment, scope, state_delta }: ConfigEntry): string {
  if (assignment !== undefined) return `${formatScope(scope)} to ${assignment.to ?? 'no virtual cluster'}`;
  return state_delta === null
    ? ''
    : firstOf(itemsOfDelta(state_delta).map(({ kind, key }) => `${kind} ${key}`));
}

/** Returns text such as `kernel vm.swappiness as after entry 7`. */
function rollbackWords({ expires, parent, state_delta }: ConfigEntry, mark: (key: string) => string): string {
  if (expires !== undefined) return `the TTL of entry ${String(expires)} ended`;
  if (parent === null) return '';
  const keys = (restoredKeys(state_delta) ?? []).map(({ kind, key }) => `${kind} ${mark(key)}`);
  return `${keys.join(', ')} as after entry ${String(parent)}`.trimStart();
}
