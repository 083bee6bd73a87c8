import type { ArchivedRange } from '../archive-types.ts';
import { canonicalJson, decodeUtf8, encodeUtf8 } from '../canonical.ts';
import {
  RULES_BEFORE_NODE_LISTS,
  RULES_FOR_LARGE_SITES,
  RULES_FOR_LONG_HISTORIES,
  RULES_FOR_SEVERAL_NODES,
  RULES_FOR_SITES,
  RULES_FOR_MANAGED_NODES,
  RULES_NEWEST,
  RULES_WITH_LEVELS,
} from './rules.ts';
import { exceedsSmallLimits } from './sizes.ts';
import { JournalStateError } from '../errors.ts';
import {
  CURSOR_DETAIL_SIZE_BYTES_MAX,
  CURSOR_NAME_SIZE_BYTES_MAX,
  ID_SIZE_BYTES_MAX,
  IDENTITY_SIZE_BYTES_MAX,
  KEY_SIZE_BYTES_MAX,
  OPERATION_ID_SIZE_BYTES_MAX,
  REQUEST_ID_LENGTH_MAX,
  TEXT_SIZE_BYTES_MAX,
  VALUE_SIZE_BYTES_MAX,
} from '../limits.ts';
import { USER_NAME, USER_NAME_RULE } from '../principals.ts';
import { optional, parseRolloutPlan, parseRolloutStep, parseSequence, usesRollouts } from './rollout.ts';
import type {
  AdminOperationType,
  BootOverlay,
  CommandEnvelope,
  ConfigState,
  ExportCursor,
  JournalCommand,
  NewAdminOperation,
} from '../types.ts';
import { parseChange, parseGroupName, parseMembers } from './change.ts';
import {
  parseAuthority,
  parseCertificate,
  parseHardware,
  parseIssued,
  parseProof,
  parseSeenNodes,
} from './enrollment.ts';
import { parseAuthor, parseIdentity, parseNewEntry } from './entry.ts';
import {
  addedInVersion3,
  isForSeveralNodes,
  addedInVersion5,
  addedInVersion7,
  addedInVersion10,
} from './features.ts';
import {
  entrySeqOrNull,
  id,
  integer,
  isRecord,
  oneOf,
  refuse,
  text,
  textOrNull,
  timestamp,
} from './fields.ts';
import type { JsonRecord } from './fields.ts';
import { objectOf, orNull, textOf } from './object.ts';
import { parsePolicy, withName } from './policy.ts';
import { parseBootedNodes, parseDifferences } from './report.ts';
import { parseNodes, parseOperationScope } from './scope.ts';
import { foldLists, unfoldLists } from './folded-lists.ts';
import { base64, parseContentHash, parseKeyId, parseResealed, parseSealed } from './secrets.ts';
import { parseActivityBatches } from './activity.ts';

/** All states of a node. */
export const CONFIG_STATES: readonly ConfigState[] = [
  'ObserveOnly',
  'Committed',
  'Drifted',
  'Converging',
  'Emergency',
];

const OPERATION_TYPES: readonly AdminOperationType[] = ['Exec', 'ShellStart', 'ShellEnd', 'Enrollment'];
const DECISIONS = ['approved', 'rejected', 'expired'] as const;

const count = (json: unknown, path: string): number => integer(json, path, 0, Number.MAX_SAFE_INTEGER);

const operation = objectOf<NewAdminOperation>(
  {
    author: parseAuthor,
    detail: textOf(VALUE_SIZE_BYTES_MAX),
    exit_code: orNull((json, path) => integer(json, path, -0x8000_0000, 0x7fff_ffff)),
    occurred_at: timestamp,
    operation_id: (json, path) =>
      text(json, path, OPERATION_ID_SIZE_BYTES_MAX) || refuse(path, 'a non-empty string', json),
    operation_type: (json, path) => oneOf(json, path, OPERATION_TYPES),
    scope: parseOperationScope,
  },
  // fields that the journal adds
  ['audit_sequence', 'timestamp', 'hash'],
);

/**
 * Parses an operation. Its detail can have up to 1 MiB. @throws JournalStateError `malformed`, `anonymousAuthor` or
 * `tooLarge`, with the field
 */
export function parseNewOperation(json: unknown, path = 'operation'): NewAdminOperation {
  return operation(json, path);
}

const overlay = objectOf<BootOverlay>({
  checksum: textOf(128),
  data: base64,
  raw_size_bytes: count,
  vcluster_id: id,
  version: (json, path) => entrySeqOrNull(json, path) ?? refuse(path, 'a sequence', json),
});

/** Parses an overlay. Does not decode its data or verify its checksum. */
export function parseOverlay(json: unknown, path = 'overlay'): BootOverlay {
  return overlay(json, path);
}

const cursor = objectOf<ExportCursor>({
  detail: textOf(CURSOR_DETAIL_SIZE_BYTES_MAX),
  name: (json, path) => text(id(json, path), path, CURSOR_NAME_SIZE_BYTES_MAX),
  next_sequence: count,
});

export const parseArchivedRange = objectOf<ArchivedRange>({
  backup_created_at: textOf(ID_SIZE_BYTES_MAX),
  end: count,
  hash: textOf(ID_SIZE_BYTES_MAX),
  timestamp,
  url: textOf(KEY_SIZE_BYTES_MAX),
});

/** Parses the cursor of an exporter. Does not compare it with the length of the journal. */
export function parseCursor(json: unknown, path = 'cursor'): ExportCursor {
  return cursor(json, path);
}

const wordsOrNothing = (json: unknown, path: string): string | undefined =>
  textOrNull(json, path, TEXT_SIZE_BYTES_MAX) || undefined;

const trueOrNothing = (json: unknown, path: string): true | undefined =>
  json === undefined || json === true ? json : refuse(path, 'true or left out', json);

const setPolicy = objectOf<CommandOf<'SetPolicy'>>({
  author: parseIdentity,
  message: wordsOrNothing,
  policy: (json, path) => parsePolicy(json, undefined, path),
  type: () => 'SetPolicy',
  vcluster_id: id,
});

/** The fields of each command. */
const COMMANDS: {
  readonly [Type in JournalCommand['type']]: (json: JsonRecord, path: string) => CommandOf<Type>;
} = {
  AppendEntry: objectOf<CommandOf<'AppendEntry'>>({
    check_previous: trueOrNothing,
    entry: parseNewEntry,
    replace: trueOrNothing,
    rollout: optional(parseRolloutPlan),
    type: () => 'AppendEntry',
  }),
  UpdateNodeState: objectOf<CommandOf<'UpdateNodeState'>>({
    node_id: id,
    state: (json, path) => oneOf(json, path, CONFIG_STATES),
    type: () => 'UpdateNodeState',
  }),
  SetPolicy: (json, path) =>
    setPolicy({ ...json, policy: withName(json['policy'], json['vcluster_id']) }, path),
  SetOverlay: objectOf<CommandOf<'SetOverlay'>>({ overlay, type: () => 'SetOverlay' }),
  RecordOperation: objectOf<CommandOf<'RecordOperation'>>({ operation, type: () => 'RecordOperation' }),
  RecordActivity: objectOf<CommandOf<'RecordActivity'>>({
    batches: parseActivityBatches,
    type: () => 'RecordActivity',
  }),
  AssignNode: objectOf<CommandOf<'AssignNode'>>({
    author: (json, path) => (json === undefined ? undefined : parseIdentity(json, path)),
    message: wordsOrNothing,
    node_id: id,
    remove: trueOrNothing,
    type: () => 'AssignNode',
    vcluster_id: (json, path) => (json === null ? null : id(json, path)),
  }),
  AssignNodes: objectOf<CommandOf<'AssignNodes'>>({
    author: parseIdentity,
    message: wordsOrNothing,
    node_ids: parseNodes,
    remove: trueOrNothing,
    type: () => 'AssignNodes',
    vcluster_id: orNull(id),
  }),
  SetGroup: objectOf<CommandOf<'SetGroup'>>({
    author: parseIdentity,
    message: wordsOrNothing,
    name: parseGroupName,
    node_ids: orNull(parseMembers),
    type: () => 'SetGroup',
  }),
  ReportNodes: objectOf<CommandOf<'ReportNodes'>>({
    differences: orNull(parseDifferences),
    nodes: parseBootedNodes,
    type: () => 'ReportNodes',
  }),
  RegisterNode: objectOf<CommandOf<'RegisterNode'>>({
    author: parseIdentity,
    hardware: parseHardware,
    node_id: id,
    type: () => 'RegisterNode',
  }),
  RevokeNode: objectOf<CommandOf<'RevokeNode'>>({
    author: parseIdentity,
    node_id: id,
    type: () => 'RevokeNode',
  }),
  EnrollNode: objectOf<CommandOf<'EnrollNode'>>({
    certificate: parseCertificate,
    hardware: parseHardware,
    node_id: id,
    proof: parseProof,
    type: () => 'EnrollNode',
  }),
  RenewCertificate: objectOf<CommandOf<'RenewCertificate'>>({
    certificate: parseCertificate,
    node_id: id,
    replaces: id,
    type: () => 'RenewCertificate',
  }),
  RecordCertificates: objectOf<CommandOf<'RecordCertificates'>>({
    issued: parseIssued,
    type: () => 'RecordCertificates',
  }),
  MarkNodes: objectOf<CommandOf<'MarkNodes'>>({
    nodes: parseSeenNodes,
    state: (json, path) => oneOf(json, path, ['Active', 'Inactive']),
    type: () => 'MarkNodes',
  }),
  PublishAuthority: objectOf<CommandOf<'PublishAuthority'>>({
    authority: parseAuthority,
    type: () => 'PublishAuthority',
  }),
  ArchiveOperations: objectOf<CommandOf<'ArchiveOperations'>>({
    part: parseArchivedRange,
    type: () => 'ArchiveOperations',
  }),
  MoveCursor: objectOf<CommandOf<'MoveCursor'>>({ cursor, type: () => 'MoveCursor' }),
  RaiseFeatureLevel: objectOf<CommandOf<'RaiseFeatureLevel'>>({ type: () => 'RaiseFeatureLevel' }),
  StoreContent: objectOf<CommandOf<'StoreContent'>>({
    author: parseIdentity,
    data: base64,
    sealed: optional(parseSealed),
    secret: trueOrNothing,
    type: () => 'StoreContent',
  }),
  SetSecretKey: objectOf<CommandOf<'SetSecretKey'>>({
    author: parseIdentity,
    key_id: parseKeyId,
    type: () => 'SetSecretKey',
  }),
  ResealContents: objectOf<CommandOf<'ResealContents'>>({
    contents: parseResealed,
    key_id: parseKeyId,
    type: () => 'ResealContents',
  }),
  EraseContent: objectOf<CommandOf<'EraseContent'>>({
    author: parseIdentity,
    hash: parseContentHash,
    message: wordsOrNothing,
    type: () => 'EraseContent',
  }),
  RevokeUser: objectOf<CommandOf<'RevokeUser'>>({
    author: parseIdentity,
    message: wordsOrNothing,
    name: (json, path) =>
      typeof json === 'string' && USER_NAME.test(json) ? json : refuse(path, USER_NAME_RULE, json),
    type: () => 'RevokeUser',
  }),
  DecideApproval: objectOf<CommandOf<'DecideApproval'>>({
    approver: parseIdentity,
    decision: (json, path) => oneOf(json, path, DECISIONS),
    pending: (json, path) =>
      entrySeqOrNull(json, path) ?? refuse(path, 'the sequence of a PendingApproval', json),
    reason: wordsOrNothing,
    type: () => 'DecideApproval',
  }),
  CommitChange: objectOf<CommandOf<'CommitChange'>>({
    author: parseIdentity,
    change: parseChange,
    message: wordsOrNothing,
    policy_ref: wordsOrNothing,
    rollout: optional(parseRolloutPlan),
    type: () => 'CommitChange',
  }),
  StepRollout: objectOf<CommandOf<'StepRollout'>>({
    after: optional(parseSequence),
    author: parseIdentity,
    nodes: optional(parseMembers),
    rollout: parseRolloutStep,
    type: () => 'StepRollout',
  }),
};

type CommandOf<Type> = Extract<JournalCommand, { readonly type: Type }>;

export const COMMAND_TYPES = Object.keys(COMMANDS) as JournalCommand['type'][];

/**
 * Parses a command and returns its normal form. Checks everything that does not depend on the state of the journal.
 * `apply` checks the rest.
 *
 * @throws JournalStateError `malformed`, `anonymousAuthor`, `ttlOutOfRange` or `tooLarge`, with the field
 */
export function parseCommand(json: unknown): JournalCommand {
  if (!isRecord(json)) return refuse('command', 'an object', json);
  return COMMANDS[oneOf(json['type'], 'command.type', COMMAND_TYPES)](json, '');
}

/** Parses a request ID: 1 to 128 characters. */
export function parseRequestId(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  if (typeof value === 'string' && value.length >= 1 && value.length <= REQUEST_ID_LENGTH_MAX) return value;
  return refuse('request_id', `a string of 1 to ${String(REQUEST_ID_LENGTH_MAX)} characters`, value);
}

/** Parses the sender of a command without an author. */
export function parseCaller(value: unknown): string | undefined {
  return value === undefined ? undefined : text(value, 'caller', IDENTITY_SIZE_BYTES_MAX);
}

export function parseAuthorName(value: unknown): string | undefined {
  return value === undefined ? undefined : text(value, 'author_name', IDENTITY_SIZE_BYTES_MAX);
}

/** Parses the version of the rules for a command. */
export function parseRules(value: unknown, otherwise: number): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value > RULES_NEWEST) {
    const reason = `the command has version ${String(value)}, but this package knows versions up to ${String(RULES_NEWEST)}`;
    throw new JournalStateError('rulesUnsupported', `rules: ${reason}: stop here, and upgrade`, {
      path: 'rules',
    });
  }
  return value === undefined ? otherwise : integer(value, 'rules', 0, RULES_NEWEST);
}

const envelope = objectOf<CommandEnvelope>({
  author_name: parseAuthorName,
  caller: parseCaller,
  command: parseCommand,
  request_id: parseRequestId,
  rules: (json) => (json === undefined ? undefined : parseRules(json, 0)),
  time: timestamp,
});

/**
 * Parses an envelope. @throws JournalStateError `malformed`, `anonymousAuthor`, `ttlOutOfRange` or `tooLarge`, with the
 * field
 */
export function parseEnvelope(json: unknown): CommandEnvelope {
  return envelope(json, '');
}

/** Returns the version of the rules for a new command that contains none. */
export function rulesFor(command: JournalCommand): number {
  if (addedInVersion10(command) !== undefined) return RULES_FOR_MANAGED_NODES;
  if (addedInVersion7(command) !== undefined) return RULES_FOR_LONG_HISTORIES;
  if (command.type === 'EnrollNode' && command.proof !== undefined) return RULES_FOR_LARGE_SITES;
  if (command.type === 'RecordCertificates') return RULES_FOR_LARGE_SITES;
  if ((usesRollouts(command) ?? exceedsSmallLimits(command)) !== undefined) return RULES_FOR_LARGE_SITES;
  if (addedInVersion5(command) !== undefined) return RULES_FOR_SITES;
  if (command.type === 'RaiseFeatureLevel') return RULES_WITH_LEVELS;
  return isForSeveralNodes(command) || addedInVersion3(command) !== undefined
    ? RULES_FOR_SEVERAL_NODES
    : RULES_BEFORE_NODE_LISTS;
}

/** Encodes a command for the replicated log: one line of JSON in UTF-8. From version 7 of the rules on, lists of nodes are ranges. */
export function encodeCommand(envelope: CommandEnvelope): Uint8Array {
  const { author_name, caller, command, request_id, rules = rulesFor(command), time } = envelope;
  // The keys are already sorted. JSON.stringify omits undefined values.
  const written = { author_name, caller, command, request_id, rules: rules === 0 ? undefined : rules, time };
  const json = canonicalJson(written);
  return encodeUtf8(rules < RULES_FOR_LONG_HISTORIES ? json : foldLists(json));
}

/** Decodes the JSON of `encodeCommand` without checking it. @throws JournalStateError `malformed` if it is not JSON */
export function readCommand(bytes: Uint8Array): { readonly json: unknown; readonly text: string } {
  try {
    const text = unfoldLists(decodeUtf8(bytes));
    return { json: JSON.parse(text), text };
  } catch (cause) {
    throw new JournalStateError('malformed', 'command: must be JSON in UTF-8', { cause });
  }
}

/** Decodes and checks the bytes of `encodeCommand`. @throws JournalStateError like `parseEnvelope` */
export function decodeCommand(bytes: Uint8Array): CommandEnvelope {
  const command = parseEnvelope(readCommand(bytes).json);
  return { ...command, rules: command.rules ?? 0 };
}
