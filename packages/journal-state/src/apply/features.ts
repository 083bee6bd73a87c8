/** The version of the rules that a command needs. */
import { base64DecodedLength } from '../base64.ts';
import { restoredKeys } from '../parse/delta.ts';
import { AUDIT_CURSOR, deltasOf, isSharedCapabilityChange } from '../parse/features.ts';
import { hasFieldsSince, hasSiteFields } from '../parse/file-spec.ts';
import { inherits } from '../parse/interface.ts';
import { nodeSetOf } from '../parse/node-set.ts';
import {
  isPlainCommit,
  limitsDraining,
  usesObservers,
  usesReservations,
  usesReboots,
  usesRolling,
  usesRollouts,
} from '../parse/rollout.ts';
import { RULES_BEFORE_NODE_LISTS, RULES_FOR_LARGE_SITES, RULES_NEWEST } from '../parse/rules.ts';
import { isNodeList } from '../parse/scope.ts';
import { sizeLimits } from '../parse/sizes.ts';
import { DELTA_KINDS, type DeltaItem, type DeltaKind, type JournalCommand } from '../types.ts';
import { authorOf, rowOf, type LevelReader, type Since } from './commands.ts';
import { exceedsSmallLimits, longListIn } from './large.ts';

interface Feature {
  readonly level: number;
  /** Returns what the command does with the feature, or false. Digests contain these words, as parts of refusals. */
  readonly usedBy: (command: JournalCommand) => string | false | undefined;
  readonly ignoredBy: readonly LevelReader[];
}

export interface MissingFeature {
  readonly level: number;
  /** Such as `to use templates`. */
  readonly purpose: string;
}

const SEVERAL_NODES = 'change several nodes at once';

const feature = (
  level: number,
  words: string,
  isUsed: (command: JournalCommand) => boolean,
  ignoredBy: readonly LevelReader[] = [],
): Feature => ({ level, usedBy: (command) => isUsed(command) && words, ignoredBy });

/** Only looks at a single entry. A change of several scopes has a later version than these features. */
const hasItem =
  (isUsed: (item: DeltaItem) => boolean, kinds: readonly DeltaKind[] = DELTA_KINDS) =>
  (command: JournalCommand): boolean =>
    command.type === 'AppendEntry' && kinds.some((kind) => command.entry.state_delta?.[kind].some(isUsed));

const hasFile =
  (isUsed: (item: DeltaItem) => boolean) =>
  (command: JournalCommand): boolean =>
    deltasOf(command).some(({ files }) => files.some(isUsed));

const hasTemplate = ({ spec, previous_spec }: DeltaItem): boolean =>
  (spec !== undefined && 'template' in spec) || (previous_spec !== undefined && 'template' in previous_spec);

/** Returns true if the command changes several nodes at once. Such commands need version 3 of the rules. */
export function isForSeveralNodes(command: JournalCommand): boolean {
  return (
    command.type === 'AssignNodes' || (command.type === 'AppendEntry' && isNodeList(command.entry.scope))
  );
}

const { contentBytes, listedNodes } = sizeLimits(RULES_FOR_LARGE_SITES);

/** Within a level, the first one that a command uses names it in a refusal. */
const FEATURES: readonly Feature[] = [
  feature(3, SEVERAL_NODES, isForSeveralNodes),
  feature(
    3,
    'name the node that reports what its author did',
    (command) =>
      (command.type === 'AppendEntry' || command.type === 'RecordOperation') &&
      authorOf(command)?.reported_by !== undefined,
  ),
  feature(
    3,
    'store the registry of nodes',
    (command) => command.type === 'RecordOperation' && command.operation.operation_type === 'Enrollment',
  ),
  feature(3, 'use templates', hasItem(hasTemplate, ['files'])),
  feature(
    3,
    'set a value only if it is missing',
    hasItem(({ if_missing }) => if_missing === true),
  ),
  feature(
    3,
    'restore single keys',
    (command) =>
      command.type === 'AppendEntry' &&
      command.entry.entry_type === 'Rollback' &&
      restoredKeys(command.entry.state_delta) !== undefined,
  ),
  feature(3, 'remove nodes', (command) => 'remove' in command && command.remove === true),

  feature(
    5,
    'use Liquid templates, lists as variables, links, directories, absent files, or units to reload',
    hasItem(hasSiteFields, ['files']),
  ),
  feature(
    5,
    'inherit the attributes of an interface',
    hasItem(({ value }) => inherits(value), ['network']),
  ),

  feature(
    6,
    'enroll a node with a proof',
    (command) => command.type === 'EnrollNode' && command.proof !== undefined,
  ),
  { level: 6, usedBy: usesRollouts, ignoredBy: [] },
  // The older rules have their own refusals for a size, and read a host list as a name.
  { level: 6, usedBy: exceedsSmallLimits, ignoredBy: ['apply'] },

  feature(
    7,
    'record one operation for several nodes',
    (command) => command.type === 'RecordOperation' && nodeSetOf(command.operation.scope) !== undefined,
    ['apply'],
  ),
  feature(
    7,
    `change more than ${String(listedNodes)} nodes at once`,
    (command) => longListIn(command, RULES_FOR_LARGE_SITES) !== undefined,
  ),
  feature(7, 'encrypt secrets', (command) => command.type === 'StoreContent' && command.sealed !== undefined),
  feature(
    7,
    `store a file of more than ${String(contentBytes)} bytes`,
    (command) => command.type === 'StoreContent' && base64DecodedLength(command.data) > contentBytes,
    ['apply'],
  ),

  feature(
    10,
    'record the hardware of several nodes',
    (command) => command.type === 'AppendEntry' && isSharedCapabilityChange(command.entry),
  ),
  feature(10, 'reboot nodes', usesReboots),
  feature(
    10,
    'manage packages',
    (command) => command.type === 'SetPolicy' && command.policy.manage_packages === true,
  ),
  feature(
    10,
    'export audit records',
    (command) => command.type === 'MoveCursor' && command.cursor.name === AUDIT_CURSOR,
  ),
  feature(
    10,
    'record sessions',
    (command) => command.type === 'SetPolicy' && Boolean(command.policy.record_sessions),
  ),
  feature(10, 'use checks, commands, edits of files, or purged directories', hasFile(hasFieldsSince(10))),

  feature(
    11,
    'turn vital signs off',
    (command) => command.type === 'SetPolicy' && Boolean(command.policy.ignored_signs),
  ),

  feature(12, 'use wait_for, initial or part', hasFile(hasFieldsSince(12))),

  feature(14, 'roll out a change under running jobs', usesRolling),
  // The older rules have their own refusal.
  feature(
    14,
    'roll out a change with a TTL or a parent, or a boot configuration',
    (command) =>
      command.type === 'AppendEntry' && command.rollout !== undefined && !isPlainCommit(command.entry),
    ['apply'],
  ),
  feature(
    14,
    'roll out a rollback that restores a TTL or keeps inherited values',
    (command) => command.type === 'CommitChange' && command.change.restores !== undefined,
  ),
  feature(14, 'merge a change, or to commit policies with it', (command) =>
    command.type === 'CommitChange'
      ? (command.change.intent ?? command.change.policies) !== undefined
      : (command.type === 'AppendEntry' && command.entry.intent !== undefined) ||
        (command.type === 'SetPolicy' && command.fields !== undefined),
  ),
  feature(14, 'use drain or together', hasFile(hasFieldsSince(14))),
  feature(
    14,
    'make rollouts the default',
    (command) =>
      command.type === 'SetPolicy' &&
      (['rollout', 'max_down', 'max_failed', 'healthy_seconds'] as const).some(
        (field) => command.policy[field] !== undefined,
      ),
  ),

  feature(15, 'use observers or required checks', usesObservers),
  feature(
    16,
    'acknowledge a change',
    (command) =>
      command.type === 'StepRollout' &&
      (command.rollout.step === 'acknowledge' ||
        (command.rollout.revision ?? command.rollout.wanted) !== undefined),
  ),
  feature(
    16,
    'wait for a test job',
    (command) =>
      command.type === 'StepRollout' &&
      (command.rollout.survey?.awaits_job ?? command.rollout.survey?.awaits_step) === true,
  ),
  feature(16, 'replace parts of open rollouts', (command) => 'supersedes' in command),
  feature(
    16,
    'let the leader plan a change',
    (command) => 'submitted' in command || (command.type === 'DecideApproval' && 'rollout' in command),
  ),
  feature(
    16,
    'share a drain between rollouts',
    (command) =>
      command.type === 'StepRollout' &&
      (command.rollout.shared !== undefined || ['reserve', 'release'].includes(command.rollout.step)),
  ),

  feature(
    16,
    'reboot only some nodes',
    (command) =>
      command.type !== 'StepRollout' && 'rollout' in command && command.rollout.reboot?.nodes !== undefined,
  ),

  feature(
    17,
    'decline the precautions of an earlier change',
    (command) => 'submitted' in command && command.submitted.options.no_inherit === true,
  ),
  feature(17, 'reserve a canary', usesReservations),
  feature(17, 'use max_draining', limitsDraining),
];

/** Returns what the command does with the features of exactly this level. */
export function featuresOf(command: JournalCommand, level: number, reader: LevelReader): readonly string[] {
  const [since, words, ...ignoredBy]: Since = rowOf(command).since ?? [0, ''];
  const own = since === level && !ignoredBy.includes(reader) ? [words] : [];
  const rows = FEATURES.filter((each) => each.level === level && !each.ignoredBy.includes(reader));
  return [...own, ...rows.flatMap(({ usedBy }) => usedBy(command) || [])];
}

/** Returns a feature of the command that this level lacks. `apply` names the oldest one, and a writer the newest one. */
export function missingFeature(
  command: JournalCommand,
  present: number,
  reader: LevelReader,
): MissingFeature | undefined {
  for (let step = 1; step <= RULES_NEWEST - present; step += 1) {
    const level = reader === 'apply' ? present + step : RULES_NEWEST + 1 - step;
    const [words] = featuresOf(command, level, reader);
    if (words === undefined) continue;
    const isList = reader === 'apply' && words === SEVERAL_NODES;
    return { level, purpose: isList ? 'for a change of several nodes' : `to ${words}` };
  }
  return undefined;
}

/** Returns the version of the rules for a new command that contains none. */
export const rulesFor = (command: JournalCommand): number =>
  missingFeature(command, RULES_BEFORE_NODE_LISTS, 'writer')?.level ?? RULES_BEFORE_NODE_LISTS;

/** Returns what a command does that also needs version 3 of the rules, or undefined for other commands. */
export function addedInVersion3(command: JournalCommand): string | undefined {
  return featuresOf(command, 3, 'writer').find((words) => words !== SEVERAL_NODES);
}
