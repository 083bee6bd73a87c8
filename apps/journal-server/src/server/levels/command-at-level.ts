/** Writes each command so that all members of the cluster apply it in the same way. */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import {
  addedInVersion3,
  addedInVersion5,
  addedInVersion7,
  addedInVersion10,
  authorOf,
  DELTA_KINDS,
  deltasOf,
  exceedsSmallLimits,
  isForSeveralNodes,
  RULES_FOR_LARGE_SITES,
  RULES_FOR_LONG_HISTORIES,
  RULES_FOR_MANAGED_NODES,
  RULES_FOR_SITES,
  RULES_NEWEST,
  usesRollouts,
  type CommandEnvelope,
  type DeltaItem,
  type JournalCommand,
  type JournalState,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import { nodeIdentity } from '@pact-journal/journal-auth/internal/access';
import { validationError } from '../rpc/grpc-status.ts';
import { FIRST_LEVEL, SECOND_LEVEL, stepsToLevel, type MemberLevel } from './feature-levels.ts';

type Append = Extract<JournalCommand, { readonly type: 'AppendEntry' }>;

/**
 * Returns the envelope with the rules of `level`. If `apply` lacks a step at that level, the leader does it here, against
 * its present state. Throws `FAILED_PRECONDITION` with the members to upgrade if the command has no form at that level.
 */
export function commandAtLevel(
  envelope: CommandEnvelope,
  level: number,
  journal: JournalState,
  members: () => readonly MemberLevel[],
): CommandEnvelope {
  if (level === RULES_NEWEST) return { ...envelope, rules: level };
  checkSiteLevel(envelope.command, level, members);
  if (level > SECOND_LEVEL) return { ...envelope, rules: level };
  if (level > FIRST_LEVEL) return { ...withStoredSpellings(envelope, journal), rules: level };
  const { caller: _unknownThere, command, ...rest } = envelope;
  const lowered = { ...rest, command: atFirstLevel(byNode(command), journal), rules: level };
  checkFirstLevel(lowered.command, members);
  if (command.type === 'AppendEntry' && command.check_previous === true && !journal.knowsRequest(lowered)) {
    const result = journal.check(command, envelope.time);
    if (result?.type === 'ValidationError' && result.code === 'previousChanged')
      throw validationError(result);
  }
  return lowered;
}

/** Refuses a command that a leader at the first level would not understand. This is certain on a follower too. */
export function checkForFirstLeader(command: JournalCommand, members: () => readonly MemberLevel[]): void {
  checkFirstLevel(byNode(command), members);
}

/** Returns true if `commandAtLevel` refuses the command because of this level. */
export function needsHigherLevel(command: JournalCommand, level: number): boolean {
  return (
    (level < RULES_FOR_MANAGED_NODES && featureOfLevel10(command) !== undefined) ||
    (level < RULES_FOR_LONG_HISTORIES && addedInVersion7(command) !== undefined) ||
    (level < RULES_FOR_LARGE_SITES && addedInVersion6(command) !== undefined) ||
    (level < RULES_FOR_SITES && addedInVersion5(command) !== undefined) ||
    (level < SECOND_LEVEL && featureOfSecondLevel(byNode(command)) !== undefined)
  );
}

const addedInVersion6 = (command: JournalCommand): string | undefined =>
  usesRollouts(command) ?? exceedsSmallLimits(command);

/** `apply` takes an account for a file. An older member would deliver it as one. */
function featureOfLevel10(command: JournalCommand): string | undefined {
  const hasAccount = deltasOf(command).some(({ files }) =>
    files.some(({ key, value }) => value !== null && /^\/etc\/pact\/(?:users|groups)\//u.test(key)),
  );
  return hasAccount ? 'declare users and Unix groups' : addedInVersion10(command);
}

export function checkSiteLevel(
  command: JournalCommand,
  level: number,
  members: () => readonly MemberLevel[],
): void {
  requireLevel(RULES_FOR_MANAGED_NODES, level, featureOfLevel10(command), members);
  requireLevel(RULES_FOR_LONG_HISTORIES, level, addedInVersion7(command), members);
  if (level < RULES_FOR_LARGE_SITES)
    requireLevel(RULES_FOR_LARGE_SITES, level, addedInVersion6(command), members);
  requireLevel(RULES_FOR_SITES, level, addedInVersion5(command), members);
}

function checkFirstLevel(command: JournalCommand, members: () => readonly MemberLevel[]): void {
  checkSiteLevel(command, FIRST_LEVEL, members);
  requireLevel(SECOND_LEVEL, FIRST_LEVEL, featureOfSecondLevel(command), members);
}

/** `feature`: what the command does that needs the level, or undefined. */
function requireLevel(
  needed: number,
  level: number,
  feature: string | undefined,
  members: () => readonly MemberLevel[],
): void {
  if (feature === undefined || level >= needed) return;
  const levels = `needs feature level ${String(needed)} to ${feature}, but has level ${String(level)}`;
  throw new RpcError(
    status.FAILED_PRECONDITION,
    `the cluster ${levels}: ${stepsToLevel(needed, members())}`,
    { [VALIDATION_CODE_KEY]: 'featureLevelTooLow' },
  );
}

function featureOfSecondLevel(command: JournalCommand): string | undefined {
  if (isForSeveralNodes(command)) return 'change several nodes at once';
  const added = addedInVersion3(command);
  if (added !== undefined || command.type !== 'AppendEntry') return added;
  if (command.replace === true) return 'replace all values of a scope';
  const items = DELTA_KINDS.flatMap((kind) => command.entry.state_delta?.[kind] ?? []);
  if (items.some(({ action }) => action === 'Unset')) return 'unset a value';
  return items.some(({ cleared }) => cleared !== undefined) ? 'clear an attribute of a mount' : undefined;
}

/** A repeated request must stay the same command, and the first one may have come through an older leader. */
function withStoredSpellings(envelope: CommandEnvelope, journal: JournalState): CommandEnvelope {
  const { command } = envelope;
  if (command.type !== 'AppendEntry' || journal.level.isRepeat(envelope)) return envelope;
  return { ...envelope, command: { ...command, entry: journal.level.withStoredSpellings(command.entry) } };
}

function atFirstLevel(command: JournalCommand, journal: JournalState): JournalCommand {
  if (command.type === 'AppendEntry') return { entry: plainEntry(command, journal), type: command.type };
  if (command.type !== 'AssignNode') return command;
  const { author: _author, message: _message, ...move } = command;
  return move;
}

function plainEntry({ entry, replace }: Append, journal: JournalState): NewConfigEntry {
  // Completing an item would drop the condition that makes it a feature of a later level.
  if (addedInVersion3({ entry, type: 'AppendEntry' }) !== undefined) return entry;
  const whole = journal.wholeEntry(replace === true ? journal.replacingEntry(entry) : entry);
  const { state_delta } = whole;
  if (state_delta === null) return whole;
  const files = state_delta.files.map(({ previous_spec: _checked, ...item }): DeltaItem => item);
  return { ...whole, state_delta: { ...state_delta, files } };
}

/** The first level knows only the node as the author of what it reports. */
function byNode(command: JournalCommand): JournalCommand {
  const node = authorOf(command)?.reported_by;
  if (node === undefined) return command;
  const author = nodeIdentity(node);
  if (command.type === 'AppendEntry') return { ...command, entry: { ...command.entry, author } };
  if (command.type !== 'RecordOperation') return command;
  return { ...command, operation: { ...command.operation, author } };
}
