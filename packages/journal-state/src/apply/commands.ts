/** The definition of each command. */
import type { ComputeNodeId } from '../basic-types.ts';
import { COMMAND_SIZE_BYTES_MAX, ENTRY_SIZE_BYTES_MAX, SIZE_LIMITS, TEXT_SIZE_BYTES_MAX } from '../limits.ts';
import { parseActivityBatches } from '../parse/activity.ts';
import { parseChange, parseGroupName, parseMembers } from '../parse/change.ts';
import {
  CONFIG_STATES,
  parseArchivedRange,
  parseCursor,
  parseNewOperation,
  parseOverlay,
} from '../parse/command.ts';
import {
  parseAuthority,
  parseCertificate,
  parseHardware,
  parseIssued,
  parseProof,
  parseSeenNodes,
} from '../parse/enrollment.ts';
import { parseIdentity, parseNewEntry } from '../parse/entry.ts';
import {
  entrySeq,
  entrySeqOrNull,
  id,
  integer,
  isRecord,
  oneOf,
  refuse,
  textOrNull,
  type JsonRecord,
} from '../parse/fields.ts';
import { objectOf, orNull } from '../parse/object.ts';
import { parsePolicy, withName } from '../parse/policy.ts';
import { parseBootedNodes, parseDifferences } from '../parse/report.ts';
import { optional, parseRolloutPlan, parseRolloutStep, parseSequence } from '../parse/rollout.ts';
import { nodesIn, parseNodes } from '../parse/scope.ts';
import { base64, parseContentHash, parseKeyId, parseResealed, parseSealed } from '../parse/secrets.ts';
import { USER_NAME, USER_NAME_RULE } from '../principals.ts';
import type { Tables } from '../tables/tables.ts';
import type { Author, JournalCommand } from '../types.ts';
import { recordActivity } from './activity.ts';
import type { Appended } from './append.ts';
import { archiveOperations, checkArchive } from './archive.ts';
import { assignNodes, checkMoves, needsApproval } from './assignment.ts';
import { checkCommitChange, commitChange } from './change.ts';
import { noteClock, setClockBack } from './clock.ts';
import { checkContent, storeContent } from './content.ts';
import {
  checkEnrollment,
  checkRegistration,
  checkRenewal,
  checkRevocation,
  enrollNode,
  markNodes,
  publishAuthority,
  recordCertificates,
  registerNode,
  renewCertificate,
  revokeNode,
} from './enrollment.ts';
import { applyAppend, checkAppend } from './entry-command.ts';
import { checkDecision, decideApproval } from './decision.ts';
import { checkPolicyCommand, setPolicy } from './entry.ts';
import { checkGroup, setGroup } from './group.ts';
import { NO_CHANGES, OK, type ApplyOutcome, type StateChanges } from './outcome.ts';
import { ParsedAppend } from './parsed-append.ts';
import { checkName, checkPending } from './quota.ts';
import { reportNodes } from './report.ts';
import { acknowledge, checkAcknowledgement } from './acknowledge.ts';
import { checkStep, stepRollout } from './rollout.ts';
import { changeSecrets, checkSecretCommand } from './secrets.ts';
import {
  checkCursor,
  checkOperation,
  checkOverlay,
  moveCursor,
  recordOperation,
  setOverlay,
  updateNodeState,
} from './stored.ts';
import { checkUserRevocation, revokeUser } from './users.ts';
import { parseFieldNames } from '../parse/intent.ts';
import { mergedPolicy } from './merged.ts';
import { parseSubmission } from '../parse/submission.ts';

export type CommandOf<Type> = Extract<JournalCommand, { readonly type: Type }>;

/** Who asks for the level of a command: `apply` to refuse it, or a writer to choose its rules. */
export type LevelReader = 'apply' | 'writer';

export type Since = readonly [level: number, words: string, ...ignoredBy: LevelReader[]];

export type NodeLists = readonly (readonly [path: string, nodes: readonly ComputeNodeId[] | null])[];

interface CommandRow<Command> {
  readonly parse: (json: JsonRecord, path: string) => Command;
  /** Throws what `apply` would throw, and changes nothing. */
  readonly check?: (tables: Tables, command: Command) => unknown;
  readonly apply: (tables: Tables, command: Command) => ApplyOutcome;
  readonly author?: (command: Command) => Author | undefined;
  /** Returns the lists of nodes that it changes, in the order in which they are parsed. */
  readonly lists?: (command: Command) => NodeLists;
  /** The version of the rules that has brought the command, and what the command does. `features.ts` has later additions. */
  readonly since?: Since;
  /** Default: the size of an entry. */
  readonly sizeBytesMax?: number;
}

const DECISIONS = ['approved', 'rejected', 'expired'] as const;
const REGISTRY = [3, 'store the registry of nodes'] as const;

const wordsOrNothing = (json: unknown, path: string): string | undefined =>
  textOrNull(json, path, TEXT_SIZE_BYTES_MAX) || undefined;

const trueOrNothing = (json: unknown, path: string): true | undefined =>
  json === undefined || json === true ? json : refuse(path, 'true or left out', json);

const milliseconds = (json: unknown, path: string): number => integer(json, path, 0, Number.MAX_SAFE_INTEGER);

const policyCommand = objectOf<CommandOf<'SetPolicy'>>({
  author: parseIdentity,
  fields: parseFieldNames,
  message: wordsOrNothing,
  policy: (json, path) => parsePolicy(json, undefined, path),
  submitted: parseSubmission,
  supersedes: trueOrNothing,
  type: () => 'SetPolicy',
  vcluster_id: id,
});

const done = (changes: StateChanges): ApplyOutcome => ({ result: OK, changes, repeated: false });

const entryAppended = ({ sequence, pending, changes }: Appended): ApplyOutcome => ({
  result:
    pending === undefined
      ? { type: 'EntryAppended', sequence }
      : { type: 'EntryAppended', sequence, pending },
  changes,
  repeated: false,
});

/** There is no entry if nothing has changed. */
const moved = (outcome: ReturnType<typeof assignNodes>): ApplyOutcome =>
  'sequence' in outcome ? entryAppended(outcome) : done(outcome.changes);

function checkAssignment(tables: Tables, command: CommandOf<'AssignNode' | 'AssignNodes'>): void {
  checkMoves(tables, command);
  if (command.author !== undefined && needsApproval(tables, command)) checkPending(tables, command.author);
}

/** The refusal of an unknown type lists these names, and digests contain refusals. So their order must stay. */
const COMMANDS: { readonly [Type in JournalCommand['type']]: CommandRow<CommandOf<Type>> } = {
  AppendEntry: {
    parse: objectOf<CommandOf<'AppendEntry'>>({
      check_previous: trueOrNothing,
      entry: parseNewEntry,
      replace: trueOrNothing,
      rollout: optional(parseRolloutPlan),
      submitted: parseSubmission,
      supersedes: trueOrNothing,
      type: () => 'AppendEntry',
    }),
    check: checkAppend,
    apply: (tables, command) => entryAppended(applyAppend(tables, command)),
    author: ({ entry }) => entry.author,
    lists: ({ entry }) => [['entry.scope.Nodes', nodesIn(entry.scope)]],
  },
  UpdateNodeState: {
    parse: objectOf<CommandOf<'UpdateNodeState'>>({
      node_id: id,
      state: (json, path) => oneOf(json, path, CONFIG_STATES),
      type: () => 'UpdateNodeState',
    }),
    check: (tables, { node_id }) => checkName(tables, { Node: node_id }),
    apply: (tables, { node_id, state }) => done(updateNodeState(tables, node_id, state)),
  },
  SetPolicy: {
    parse: (json, path) =>
      policyCommand({ ...json, policy: withName(json['policy'], json['vcluster_id']) }, path),
    check(tables, { vcluster_id, policy, author, fields }) {
      checkPolicyCommand(tables, vcluster_id, policy, author);
      mergedPolicy(tables, policy, fields);
      if (tables.policies.twoPersons.has(vcluster_id)) checkPending(tables, author);
    },
    apply: (tables, { vcluster_id, policy, author, message, fields }) =>
      entryAppended(setPolicy(tables, vcluster_id, policy, author, message, fields)),
    author: ({ author }) => author,
  },
  SetOverlay: {
    parse: objectOf<CommandOf<'SetOverlay'>>({ overlay: parseOverlay, type: () => 'SetOverlay' }),
    check: (tables, { overlay }) => checkOverlay(tables, overlay),
    apply: (tables, { overlay }) => done(setOverlay(tables, overlay)),
  },
  RecordOperation: {
    parse: objectOf<CommandOf<'RecordOperation'>>({
      operation: parseNewOperation,
      type: () => 'RecordOperation',
    }),
    check: (tables, { operation }) => checkOperation(tables, operation),
    apply: (tables, { operation }) => done(recordOperation(tables, operation)),
    author: ({ operation }) => operation.author,
  },
  RecordActivity: {
    parse: objectOf<CommandOf<'RecordActivity'>>({
      batches: parseActivityBatches,
      type: () => 'RecordActivity',
    }),
    apply(tables, { batches }) {
      recordActivity(tables, batches);
      return done(NO_CHANGES);
    },
    since: [10, 'store the records of nodes'],
  },
  AssignNode: {
    parse: objectOf<CommandOf<'AssignNode'>>({
      author: (json, path) => (json === undefined ? undefined : parseIdentity(json, path)),
      message: wordsOrNothing,
      node_id: id,
      remove: trueOrNothing,
      submitted: parseSubmission,
      supersedes: trueOrNothing,
      type: () => 'AssignNode',
      vcluster_id: (json, path) => (json === null ? null : id(json, path)),
    }),
    check: checkAssignment,
    apply: (tables, command) => moved(assignNodes(tables, command)),
    author: ({ author }) => author,
  },
  AssignNodes: {
    parse: objectOf<CommandOf<'AssignNodes'>>({
      author: parseIdentity,
      message: wordsOrNothing,
      node_ids: parseNodes,
      remove: trueOrNothing,
      submitted: parseSubmission,
      supersedes: trueOrNothing,
      type: () => 'AssignNodes',
      vcluster_id: orNull(id),
    }),
    check: checkAssignment,
    apply: (tables, command) => moved(assignNodes(tables, command)),
    author: ({ author }) => author,
    lists: ({ node_ids }) => [['node_ids', node_ids]],
  },
  SetGroup: {
    parse: objectOf<CommandOf<'SetGroup'>>({
      author: parseIdentity,
      message: wordsOrNothing,
      name: parseGroupName,
      node_ids: orNull(parseMembers),
      submitted: parseSubmission,
      supersedes: trueOrNothing,
      type: () => 'SetGroup',
    }),
    check: checkGroup,
    apply: (tables, command) => moved(setGroup(tables, command)),
    author: ({ author }) => author,
    lists: ({ node_ids }) => [['node_ids', node_ids]],
    since: [3, 'store groups of nodes'],
  },
  ReportNodes: {
    parse: objectOf<CommandOf<'ReportNodes'>>({
      differences: orNull(parseDifferences),
      nodes: parseBootedNodes,
      type: () => 'ReportNodes',
    }),
    apply: (tables, command) => moved(reportNodes(tables, command)),
    since: [3, 'store the reports of nodes'],
  },
  RegisterNode: {
    parse: objectOf<CommandOf<'RegisterNode'>>({
      author: parseIdentity,
      hardware: parseHardware,
      node_id: id,
      type: () => 'RegisterNode',
    }),
    check: checkRegistration,
    apply: (tables, command) => done(registerNode(tables, command)),
    author: ({ author }) => author,
    since: REGISTRY,
  },
  RevokeNode: {
    parse: objectOf<CommandOf<'RevokeNode'>>({
      author: parseIdentity,
      node_id: id,
      type: () => 'RevokeNode',
    }),
    check: checkRevocation,
    apply: (tables, command) => done(revokeNode(tables, command)),
    author: ({ author }) => author,
    since: REGISTRY,
  },
  EnrollNode: {
    parse: objectOf<CommandOf<'EnrollNode'>>({
      certificate: parseCertificate,
      hardware: parseHardware,
      node_id: id,
      proof: parseProof,
      type: () => 'EnrollNode',
    }),
    check: checkEnrollment,
    apply: (tables, command) => done(enrollNode(tables, command)),
    since: REGISTRY,
  },
  RenewCertificate: {
    parse: objectOf<CommandOf<'RenewCertificate'>>({
      certificate: parseCertificate,
      node_id: id,
      replaces: id,
      type: () => 'RenewCertificate',
    }),
    check: checkRenewal,
    apply: (tables, command) => done(renewCertificate(tables, command)),
    since: REGISTRY,
  },
  RecordCertificates: {
    parse: objectOf<CommandOf<'RecordCertificates'>>({
      issued: parseIssued,
      type: () => 'RecordCertificates',
    }),
    apply: (tables, command) => done(recordCertificates(tables, command)),
    since: [6, 'record issued certificates'],
  },
  MarkNodes: {
    parse: objectOf<CommandOf<'MarkNodes'>>({
      nodes: parseSeenNodes,
      state: (json, path) => oneOf(json, path, ['Active', 'Inactive']),
      type: () => 'MarkNodes',
    }),
    apply: (tables, command) => done(markNodes(tables, command)),
    since: REGISTRY,
  },
  PublishAuthority: {
    parse: objectOf<CommandOf<'PublishAuthority'>>({
      authority: parseAuthority,
      type: () => 'PublishAuthority',
    }),
    apply: (tables, { authority }) => done(publishAuthority(tables, authority)),
    since: REGISTRY,
  },
  ArchiveOperations: {
    parse: objectOf<CommandOf<'ArchiveOperations'>>({
      part: parseArchivedRange,
      type: () => 'ArchiveOperations',
    }),
    check: (tables, { part }) => checkArchive(tables, part),
    apply(tables, { part }) {
      archiveOperations(tables, part);
      return done(NO_CHANGES);
    },
    since: [7, 'archive audit records'],
  },
  MoveCursor: {
    parse: objectOf<CommandOf<'MoveCursor'>>({ cursor: parseCursor, type: () => 'MoveCursor' }),
    check: (tables, { cursor }) => checkCursor(tables, cursor),
    apply: (tables, { cursor }) => done(moveCursor(tables, cursor)),
  },
  RaiseFeatureLevel: {
    parse: objectOf<CommandOf<'RaiseFeatureLevel'>>({ type: () => 'RaiseFeatureLevel' }),
    apply: () => done(NO_CHANGES),
    since: [4, 'raise the feature level', 'apply'],
  },
  StoreContent: {
    parse: objectOf<CommandOf<'StoreContent'>>({
      author: parseIdentity,
      data: base64,
      sealed: optional(parseSealed),
      secret: trueOrNothing,
      type: () => 'StoreContent',
    }),
    check: checkContent,
    apply(tables, command) {
      storeContent(tables, command);
      return done(NO_CHANGES);
    },
    author: ({ author }) => author,
    since: [3, 'store the contents of files'],
    sizeBytesMax: COMMAND_SIZE_BYTES_MAX,
  },
  SetSecretKey: {
    parse: objectOf<CommandOf<'SetSecretKey'>>({
      author: parseIdentity,
      key_id: parseKeyId,
      type: () => 'SetSecretKey',
    }),
    check: checkSecretCommand,
    apply: (tables, command) => moved(changeSecrets(tables, command)),
    author: ({ author }) => author,
    since: [7, 'encrypt secrets'],
  },
  ResealContents: {
    parse: objectOf<CommandOf<'ResealContents'>>({
      contents: parseResealed,
      key_id: parseKeyId,
      type: () => 'ResealContents',
    }),
    check: checkSecretCommand,
    apply: (tables, command) => moved(changeSecrets(tables, command)),
    since: [7, 'encrypt secrets'],
    sizeBytesMax: COMMAND_SIZE_BYTES_MAX,
  },
  EraseContent: {
    parse: objectOf<CommandOf<'EraseContent'>>({
      author: parseIdentity,
      hash: parseContentHash,
      message: wordsOrNothing,
      type: () => 'EraseContent',
    }),
    check: checkSecretCommand,
    apply: (tables, command) => moved(changeSecrets(tables, command)),
    author: ({ author }) => author,
    since: [7, 'erase a content'],
  },
  RevokeUser: {
    parse: objectOf<CommandOf<'RevokeUser'>>({
      author: parseIdentity,
      message: wordsOrNothing,
      name: (json, path) =>
        typeof json === 'string' && USER_NAME.test(json) ? json : refuse(path, USER_NAME_RULE, json),
      type: () => 'RevokeUser',
    }),
    check: checkUserRevocation,
    apply: (tables, command) => moved(revokeUser(tables, command)),
    author: ({ author }) => author,
    since: [7, 'revoke the certificates of a user'],
  },
  DecideApproval: {
    parse: objectOf<CommandOf<'DecideApproval'>>({
      approver: parseIdentity,
      decision: (json, path) => oneOf(json, path, DECISIONS),
      pending: (json, path) =>
        entrySeqOrNull(json, path) ?? refuse(path, 'the sequence of a PendingApproval', json),
      reason: wordsOrNothing,
      rollout: optional(parseRolloutPlan),
      supersedes: trueOrNothing,
      type: () => 'DecideApproval',
    }),
    check: checkDecision,
    apply: (tables, command) => entryAppended(decideApproval(tables, command)),
    author: ({ approver }) => approver,
  },
  CommitChange: {
    parse: objectOf<CommandOf<'CommitChange'>>({
      author: parseIdentity,
      change: parseChange,
      message: wordsOrNothing,
      policy_ref: wordsOrNothing,
      rollout: optional(parseRolloutPlan),
      submitted: parseSubmission,
      supersedes: trueOrNothing,
      type: () => 'CommitChange',
    }),
    check: checkCommitChange,
    apply: (tables, command) => entryAppended(commitChange(tables, command)),
    author: ({ author }) => author,
    lists: ({ change: { groups, moves, values } }) => [
      ...groups.map(({ nodes }, at) => [`change.groups[${String(at)}].nodes`, nodes] as const),
      ...moves.map(({ nodes }, at) => [`change.moves[${String(at)}].nodes`, nodes] as const),
      ...values.map(({ scope }, at) => [`change.values[${String(at)}].scope.Nodes`, nodesIn(scope)] as const),
    ],
    since: [5, 'commit a change of several scopes, or of a group'],
    sizeBytesMax: SIZE_LIMITS.changeBytes,
  },
  StepRollout: {
    parse: objectOf<CommandOf<'StepRollout'>>({
      after: optional(parseSequence),
      author: parseIdentity,
      nodes: optional(parseMembers),
      rollout: parseRolloutStep,
      type: () => 'StepRollout',
    }),
    check: (tables, command) =>
      (command.rollout.step === 'acknowledge' ? checkAcknowledgement : checkStep)(tables, command),
    apply: (tables, command) =>
      entryAppended((command.rollout.step === 'acknowledge' ? acknowledge : stepRollout)(tables, command)),
    author: ({ author }) => author,
    sizeBytesMax: SIZE_LIMITS.changeBytes,
  },
  NoteClock: {
    parse: objectOf<CommandOf<'NoteClock'>>({
      ahead_ms: milliseconds,
      author: parseIdentity,
      type: () => 'NoteClock',
    }),
    apply: (tables, command) => entryAppended(noteClock(tables, command)),
    author: ({ author }) => author,
    since: [18, "record that the journal's time is ahead"],
  },
  SetClockBack: {
    parse: objectOf<CommandOf<'SetClockBack'>>({
      author: parseIdentity,
      by_ms: milliseconds,
      first: optional((json, path) => entrySeq(parseSequence(json, path))),
      type: () => 'SetClockBack',
    }),
    apply: (tables, command) => entryAppended(setClockBack(tables, command)),
    author: ({ author }) => author,
    since: [18, "set the journal's time back"],
  },
};

export const COMMAND_TYPES = Object.keys(COMMANDS) as JournalCommand['type'][];

export const rowOf = ({ type }: JournalCommand): CommandRow<JournalCommand> =>
  COMMANDS[type] as CommandRow<JournalCommand>;

/** Returns who sends a command, or undefined if the command does not contain it. */
export function authorOf(command: JournalCommand): Author | undefined {
  return rowOf(command).author?.(command);
}

export const sizeBytesMaxOf = (command: JournalCommand): number =>
  rowOf(command).sizeBytesMax ?? ENTRY_SIZE_BYTES_MAX;

/**
 * Parses a command and returns its normal form. Checks everything that does not depend on the state of the journal.
 * `apply` checks the rest.
 *
 * @throws JournalStateError `malformed`, `anonymousAuthor`, `ttlOutOfRange` or `tooLarge`, with the field
 */
export function parseCommand(json: unknown): JournalCommand {
  if (json instanceof ParsedAppend) return json;
  if (!isRecord(json)) return refuse('command', 'an object', json);
  return COMMANDS[oneOf(json['type'], 'command.type', COMMAND_TYPES)].parse(json, '');
}
