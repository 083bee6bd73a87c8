/** The wording of entries, values and effects. The command line and the console share it, and each makes the text safe to display. */
import { isRestoreNote } from '../rollouts/restored.ts';
import { restoredKeys } from '../parse/delta.ts';
import { changesConfiguration, RECORD_TYPES } from '../parse/entry.ts';
import { formatScope } from '../parse/scope.ts';
import { rolloutName } from '../parse/step-in.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ConfigEntry, Decision, DeltaItem, StateDelta, VClusterPolicy } from '../types.ts';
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
import { isSaidInFull, itemWords, line, type EffectLine, type Wording } from './item-words.ts';
import { inRevertWords } from '../config/revert-words.ts';
import { inSiteWords, itemName, SITE_KINDS, siteKey } from '../config/site-kinds.ts';
import type { ReplacedRollout } from '../submission-types.ts';

export interface EffectSection {
  readonly title?: string;
  readonly lines: readonly EffectLine[];
}

const NO_NEWLINE = '\\ No newline at end of file';

const number = (count: number): string => String(count).replaceAll(/\B(?=(?:\d{3})+$)/gu, ',');
const counted = (count: number, noun: string): string => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
const named = ({ nodes, node_count }: Hosts): string => `${node_count === 1 ? 'node' : 'nodes'} ${nodes}`;

function fileLines(item: ItemEffect, wording: Wording): readonly EffectLine[] {
  const { action, left_out, note } = item;
  const { limits } = wording;
  const diff = isSaidInFull(item, wording) ? [] : (item.diff ?? []);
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

/** Returns the change of an item, and the lines of its file. */
export const changeLines = (item: ItemEffect, wording: Wording, before?: string): readonly EffectLine[] => [
  itemWords(item, wording, before),
  ...fileLines(item, wording),
];

const hasCommand = ({ spec = {} }: DeltaItem): boolean => 'check' in spec || 'run' in spec;

/** Returns the lines of items, kind by kind. No limit hides a command. */
export function itemsWords(
  all: readonly ItemEffect[],
  wording: Wording = {},
  before?: string,
): readonly EffectLine[] {
  const { items: most = Infinity, hint = '' } = wording.limits ?? {};
  return SITE_KINDS.flatMap((kind) => {
    const items = all.filter((item) => siteKey(item).kind === kind);
    if (items.length === 0) return [];
    const shown = items.filter((item, at) => at < most || hasCommand(item));
    return [
      line(`${kind} (${String(items.length)})`, 'kind'),
      ...shown.flatMap((item) => changeLines(item, wording, before)),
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

/** A policy lacks these fields while they are off. */
const WHEN_OFF: Readonly<Record<string, unknown>> = {
  ignored_signs: [],
  observers: [],
  required_checks: [],
  manage_packages: false,
  record_sessions: false,
};

export function policyWords({ field, from, to }: PolicyChange): string {
  const declared = (value: unknown): string =>
    policyValue(
      field === 'record_sessions' && String(value) === 'root' ? true : (value ?? WHEN_OFF[field] ?? ''),
    );
  return `${field}: ${declared(from)} -> ${declared(to)}`;
}

export function moveWords({ nodes, from, to, removed }: MoveEffect): string {
  if (removed === true) return `remove ${nodes}${from === null ? '' : ` from ${from}`}`;
  if (to === null) return `take ${nodes} out of ${String(from)}`;
  return from === null ? `assign ${nodes} to ${to}` : `move ${nodes} from ${from} to ${to}`;
}

export function groupWords({ name, joining, leaving, order, removed }: GroupEffect): string {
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
    ? `${name} was reverted by entry ${String(ended_by)}; its waves reached ${reached}`
    : `${name} is ${state}; its waves have reached ${reached}`;
}

const ACCESS_SHOWN = 10;

export const accessWords = (all: readonly string[]): string =>
  all.slice(0, ACCESS_SHOWN).join(', ') +
  (all.length > ACCESS_SHOWN ? ` and ${number(all.length - ACCESS_SHOWN)} more` : '');

const AFTER_REPLACEMENT = {
  part: 'the rest of it continues',
  whole: 'that rollout ends',
  committed: 'it is committed, but some nodes still wait for it',
} as const;

export function replacementWords({ author, extent, item_count, items, rollout }: ReplacedRollout): string {
  const more = item_count > items.length ? ` and ${number(item_count - items.length)} more` : '';
  return `replaces ${items.join(', ') || 'values'}${more} of ${rollout}${author === undefined ? '' : ` by ${author}`}; ${AFTER_REPLACEMENT[extent]}`;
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
      line((nodes === '' ? '' : `${nodes}: `) + inSiteWords(text), 'changed'),
    ),
    ...(effect.replaces ?? []).map((each) => line(replacementWords(each), 'changed')),
    ...omitted.map((each) => line(`not shown: ${inSiteWords(each.what)}${on(each)}`, 'changed')),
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
  const keys = parts.flatMap(({ items }) => items.map(itemName));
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
  // Without a message of its author, the journal has stored the first keys of a rollout.
  if (entry.rollout !== undefined && message !== undefined) return inSiteWords(message);
  if (message?.startsWith('undoes ') === true) return inRevertWords(message);
  if (isRestoreNote(entry)) return message ?? '';
  if (type === 'Rollback') return message ?? rollbackWords(entry, mark);
  // The Rust agent stores its command as the policy.
  if (RECORD_TYPES.includes(type)) return [policy_ref, message].filter(Boolean).join(': ');
  return message ?? emergency_reason ?? (type === 'Commit' ? (policy_ref ?? '') : '');
}

/** Returns false for a record, such as a report of drift. Its delta is displayed as it is stored. */
export const hasEffect = ({ entry_type: type }: ConfigEntry): boolean =>
  changesConfiguration(type) || type === 'PendingApproval' || type === 'PolicyUpdate';

/** Returns a line per key of a node's report. Returns undefined for other entries, and for a report with values. */
export function reportWords({ entry_type, state_delta }: ConfigEntry): readonly EffectLine[] | undefined {
  const items =
    entry_type === 'DriftDetected' && state_delta !== null ? itemsOfDelta(state_delta) : undefined;
  return items?.every(({ value, previous }) => (value ?? previous) === null) === true
    ? items.map((item) => line(`${itemName(item)} differs from its declaration`, 'changed'))
    : undefined;
}

export const planWords = ({
  rolling,
  healthy_seconds,
  reboot,
  silent_seconds,
  timeout_seconds,
  waves,
}: RolloutPlan): string =>
  `the waves ${waves} (healthy for ${String(healthy_seconds)} s, silent after ${String(silent_seconds)} s, ${rolling ? '' : 'wave '}timeout ${String(timeout_seconds)} s)` +
  (reboot
    ? `, and reboots ${reboot.nodes ? counted(reboot.nodes.length, 'node') : 'each node'}, at most ${String(reboot.max_down)} at a time`
    : '') +
  (rolling
    ? `; at most ${counted(rolling.max_down, 'node')} out of service, and ${number(rolling.max_failed)} set aside per day`
    : '');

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
  const whole = messageOf(entry, wording);
  // Only `secret erase` needs the hash of a failed node's output.
  const message = rollout === undefined ? whole : whole.replaceAll(/ ?\(output: sha256:[^\s;]*/gu, '');
  const start = rollout?.step === 'start' && proposal === undefined && `starts ${rolloutName(sequence)}`;
  const end = rollout?.step === 'complete' && `completes ${rolloutName(rollout.id)}`;
  return [start, end, decided ?? request, message].filter(Boolean).join(': ');
}

/** Returns the first keys of an entry, for lists. */
export function entryKeys({ assignment, scope, state_delta }: ConfigEntry): string {
  if (assignment !== undefined) return `${formatScope(scope)} to ${assignment.to ?? 'no virtual cluster'}`;
  return state_delta === null ? '' : firstOf(itemsOfDelta(state_delta).map(itemName));
}

/** Returns text such as `kernel vm.swappiness as after entry 7`. */
function rollbackWords({ expires, parent, state_delta }: ConfigEntry, mark: (key: string) => string): string {
  if (expires !== undefined) return `the TTL of entry ${String(expires)} ended`;
  if (parent === null) return '';
  const keys = (restoredKeys(state_delta) ?? []).map(siteKey).map(({ kind, key }) => `${kind} ${mark(key)}`);
  return `${keys.join(', ')} as after entry ${String(parent)}`.trimStart();
}
