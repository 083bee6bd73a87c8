/** Writes each command so that all members of the cluster apply it in the same way. */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import {
  addedInVersion3,
  authorOf,
  RULES_NEWEST,
  type CommandEnvelope,
  type DeltaItem,
  type JournalCommand,
  type JournalState,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import { missingFeature } from '@pact-journal/journal-state/internal/commands';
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
  requireLevel(lowered.command, FIRST_LEVEL, members);
  if (command.type === 'AppendEntry' && command.check_previous === true && !journal.knowsRequest(lowered)) {
    const result = journal.check(command, envelope.time);
    if (result?.type === 'ValidationError' && result.code === 'previousChanged')
      throw validationError(result);
  }
  return lowered;
}

/** Refuses a command that a leader at the first level would not understand. This is certain on a follower too. */
export function checkForFirstLeader(command: JournalCommand, members: () => readonly MemberLevel[]): void {
  requireLevel(byNode(command), FIRST_LEVEL, members);
}

/** Returns true if `commandAtLevel` refuses the command because of this level. */
export function needsHigherLevel(command: JournalCommand, level: number): boolean {
  return missingFeature(byNode(command), level, 'leader') !== undefined;
}

/** Leaves out the second level, because the leader can write some of its commands in a form of the first one. */
export const checkSiteLevel = (
  command: JournalCommand,
  level: number,
  members: () => readonly MemberLevel[],
): void => requireLevel(command, level, members, Math.max(level, SECOND_LEVEL));

function requireLevel(
  command: JournalCommand,
  level: number,
  members: () => readonly MemberLevel[],
  above = level,
): void {
  const missing = missingFeature(command, above, 'leader');
  if (missing === undefined) return;
  const levels = `needs feature level ${String(missing.level)} ${missing.purpose}, but has level ${String(level)}`;
  throw new RpcError(
    status.FAILED_PRECONDITION,
    `the cluster ${levels}: ${stepsToLevel(missing.level, members())}`,
    { [VALIDATION_CODE_KEY]: 'featureLevelTooLow' },
  );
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
