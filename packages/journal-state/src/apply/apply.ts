import { base64DecodedLength, decodeBase64 } from '../base64.ts';
import { formatHash } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { CURSORS_MAX, OVERLAY_SIZE_BYTES_MAX } from '../limits.ts';
import { sameOperation } from '../log/operation-log.ts';
import { parseAuthorName, parseCommand, parseRules, readCommand, rulesFor } from '../parse/command.ts';
import {
  AUDIT_CURSOR,
  addedInVersion3,
  isForSeveralNodes,
  addedInVersion5,
  addedInVersion7,
  addedInVersion10,
} from '../parse/features.ts';
import { commandTextIn } from '../parse/command-text.ts';
import { refuseManagedPolicy } from '../parse/policy.ts';
import { isRecord, refuse, timestamp } from '../parse/fields.ts';
import { HistoryReadError } from '../past/cold-store.ts';
import { payerOf } from '../tables/history-usage.ts';
import { keptResult } from '../tables/requests.ts';
import type { Request } from '../tables/requests.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  BootOverlay,
  CommandResult,
  ComputeNodeId,
  ConfigState,
  ExportCursor,
  JournalCommand,
  NewAdminOperation,
  ValidationCode,
  VClusterId,
} from '../types.ts';
import { proposedType } from './approval.ts';
import { archiveOperations, checkArchive } from './archive.ts';
import type { Appended } from './append.ts';
import { assignNodes, checkMoves, needsApproval } from './assignment.ts';
import { checkCommitChange, commitChange } from './change.ts';
import { checkContent, checkSecretFiles, storeContent } from './content.ts';
import {
  appendEntry,
  checkDecision,
  checkEntry,
  checkPolicyCommand,
  decideApproval,
  setPolicy,
} from './entry.ts';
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
import { checkGroup, setGroup } from './group.ts';
import { raiseLevel } from './level.ts';
import { wholeEntry } from './modify.ts';
import { NO_CHANGES, NO_VCLUSTERS, OK } from './outcome.ts';
import type { ApplyOutcome, StateChanges } from './outcome.ts';
import { checkPrevious } from './previous.ts';
import { checkHistory, checkName, checkPending } from './quota.ts';
import { authorOf, checkRepeat, findRequest, requestOf } from './requests.ts';
import { replacingEntry } from './replace.ts';
import { reportNodes } from './report.ts';
import { checkStep, rolloutOfEntry, stepRollout } from './rollout.ts';
import { usesRollouts } from '../parse/rollout.ts';
import {
  RULES_FOR_LARGE_SITES,
  RULES_FOR_LONG_HISTORIES,
  RULES_FOR_SEVERAL_NODES,
  RULES_FOR_SITES,
  RULES_FOR_MANAGED_NODES,
  RULES_NEWEST,
  RULES_WITH_LEVELS,
} from '../parse/rules.ts';
import { changeSecrets, checkSecretCommand } from './secrets.ts';
import { refuseSiteFields } from '../parse/file-spec.ts';
import { refuseLongLists } from '../parse/sizes.ts';
import { withStoredSpellings } from './spelling.ts';
import { checkUserRevocation, revokeUser } from './users.ts';
import { recordActivity } from './activity.ts';

/** Reasons are stored with their request IDs, so they must be short. */
const REASON_LENGTH_MAX = 512;

/**
 * Applies a command. Throws only a HistoryReadError: a malformed command gets an answer too. `rules`: the version of the rules for an
 * envelope that contains none. `text`: what `json` was parsed from.
 */
export function applyEnvelope(
  tables: Tables,
  json: unknown,
  rules: number | undefined,
  text?: string,
): ApplyOutcome {
  if (tables.failure !== undefined) throw tables.failure;
  tables.past.command += 1;
  let request: Request | undefined;
  let hasNoOverlays = false;
  let outcome: ApplyOutcome;
  try {
    if (!isRecord(json)) return refuse('command', 'an object of time, request_id and command', json);
    tables.rules = parseRules(json['rules'], rules ?? RULES_NEWEST);
    const parsed = tables.rules === 0 ? undefined : commandOf(json['command'], tables.rules);
    if (json['rules'] === undefined && rules === undefined && parsed !== undefined)
      tables.rules = rulesFor(parsed);
    hasNoOverlays = raiseLevel(tables);
    const isPlain = text !== undefined && parsed?.type === 'AppendEntry' && parsed.rollout === undefined;
    const known = isPlain ? commandTextIn(text, json, parsed) : undefined;
    // The entry is the only object in such a command.
    if (isPlain && known !== undefined)
      tables.entries.expect(parsed.entry, known.slice(known.indexOf('{', 1), known.lastIndexOf('},') + 1));
    const asked = requestOf(json, parsed, known);
    const first = asked === undefined ? undefined : findRequest(tables, asked, parsed);
    if (asked !== undefined && first !== undefined) {
      checkRepeat(asked, first);
      outcome = { result: asAnswered(tables, keptResult(first.kept)), changes: NO_CHANGES, repeated: true };
    } else {
      request = asked;
      const time = timestamp(json['time'], 'time');
      const command = parsed ?? commandOf(json['command'], tables.rules);
      // A leader raises the level as soon as it starts, when its clock may still be wrong.
      if (time > tables.clock && command.type !== 'RaiseFeatureLevel') tables.clock = time;
      const name = tables.rules < RULES_FOR_LONG_HISTORIES ? undefined : parseAuthorName(json['author_name']);
      outcome = remembered(tables, request, applyCommand(tables, command));
      if (name !== undefined) nameAuthor(tables, command, name);
    }
  } catch (error) {
    if (error instanceof HistoryReadError) tables.failure = error;
    const result = validationError(error);
    outcome = remembered(tables, request, { result, changes: NO_CHANGES, repeated: false });
  } finally {
    tables.rules = RULES_NEWEST;
  }
  return hasNoOverlays ? { ...outcome, changes: { ...outcome.changes, staleOverlays: 'all' } } : outcome;
}

function nameAuthor({ names }: Tables, command: JournalCommand, name: string): void {
  const author = authorOf(command);
  if (author !== undefined) names.set(author.principal, name);
}

/** Applies the bytes of `encodeCommand`. Without a version of the rules in them, they are from version 0. */
export function applyEncoded(tables: Tables, bytes: Uint8Array): ApplyOutcome {
  let read: ReturnType<typeof readCommand>;
  try {
    read = readCommand(bytes);
  } catch (error) {
    return { result: validationError(error), changes: NO_CHANGES, repeated: false };
  }
  return applyEnvelope(tables, read.json, 0, read.text);
}

/** Older members refuse a command that changes several nodes. So its version must be newer. */
function commandOf(json: unknown, rules: number): JournalCommand {
  if (rules < RULES_FOR_SITES) refuseSiteFields(json);
  if (rules === 0) refuseManagedPolicy(json);
  const command = parseCommand(json);
  if (rules < RULES_FOR_LONG_HISTORIES) refuseLongLists(command, rules);
  if (rules < RULES_FOR_SEVERAL_NODES && isForSeveralNodes(command))
    refuse('rules', `at least ${String(RULES_FOR_SEVERAL_NODES)} for a change of several nodes`, rules);
  const other = rules < RULES_FOR_SEVERAL_NODES ? addedInVersion3(command) : undefined;
  if (other !== undefined) refuse('rules', `at least ${String(RULES_FOR_SEVERAL_NODES)} to ${other}`, rules);
  const newer = rules < RULES_FOR_SITES ? addedInVersion5(command) : undefined;
  if (newer !== undefined) refuse('rules', `at least ${String(RULES_FOR_SITES)} to ${newer}`, rules);
  if (rules < RULES_FOR_LARGE_SITES && command.type === 'EnrollNode' && command.proof !== undefined)
    refuse('rules', `at least ${String(RULES_FOR_LARGE_SITES)} to enroll a node with a proof`, rules);
  if (rules < RULES_FOR_LARGE_SITES && command.type === 'RecordCertificates')
    refuse('rules', `at least ${String(RULES_FOR_LARGE_SITES)} to record issued certificates`, rules);
  const staged = rules < RULES_FOR_LARGE_SITES ? usesRollouts(command) : undefined;
  if (staged !== undefined) refuse('rules', `at least ${String(RULES_FOR_LARGE_SITES)} to ${staged}`, rules);
  // The older rules have their own refusal for a large file, and read a host list as a name.
  const isPlain =
    command.type === 'RecordOperation' || (command.type === 'StoreContent' && command.sealed === undefined);
  const secret = rules < RULES_FOR_LONG_HISTORIES && !isPlain ? addedInVersion7(command) : undefined;
  if (secret !== undefined)
    refuse('rules', `at least ${String(RULES_FOR_LONG_HISTORIES)} to ${secret}`, rules);
  const managed = rules < RULES_FOR_MANAGED_NODES ? addedInVersion10(command) : undefined;
  if (managed !== undefined)
    refuse('rules', `at least ${String(RULES_FOR_MANAGED_NODES)} to ${managed}`, rules);
  return command;
}

/** A stored answer contains only the sequence. The journal shows whether that entry waits for approval. */
function asAnswered(tables: Tables, first: CommandResult): CommandResult {
  if (first.type !== 'EntryAppended' || !tables.asksForApproval(first.sequence)) return first;
  return { ...first, pending: true };
}

function remembered(tables: Tables, request: Request | undefined, outcome: ApplyOutcome): ApplyOutcome {
  if (request !== undefined) tables.requests.remember(request, outcome.result);
  return outcome;
}

/** Returns the answer to a refused command. Throws all other errors again, because they are bugs. */
export function validationError(error: unknown): CommandResult {
  if (!(error instanceof JournalStateError) || !isValidationCode(error.code)) throw error;
  const reason = error.message;
  const short = reason.length > REASON_LENGTH_MAX ? `${reason.slice(0, REASON_LENGTH_MAX - 3)}...` : reason;
  return { type: 'ValidationError', code: error.code, reason: short };
}

function isValidationCode(code: JournalStateError['code']): code is ValidationCode {
  return code !== 'unknownSequence' && code !== 'snapshotDamaged' && code !== 'snapshotUnsupported';
}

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

function applyCommand(tables: Tables, command: JournalCommand): ApplyOutcome {
  switch (command.type) {
    case 'AppendEntry': {
      const entry = withStoredSpellings(tables, command.entry);
      if (command.check_previous === true) checkPrevious(tables, entry);
      const whole = command.replace === true ? replacingEntry(tables, entry) : entry;
      if (command.rollout === undefined) return entryAppended(appendEntry(tables, whole));
      return entryAppended(commitChange(tables, rolloutOfEntry(tables, whole, command.rollout)));
    }
    case 'StepRollout':
      return entryAppended(stepRollout(tables, command));
    case 'CommitChange':
      return entryAppended(commitChange(tables, command));
    case 'SetPolicy':
      return entryAppended(
        setPolicy(tables, command.vcluster_id, command.policy, command.author, command.message),
      );
    case 'DecideApproval':
      return entryAppended(decideApproval(tables, command));
    case 'UpdateNodeState':
      return done(updateNodeState(tables, command.node_id, command.state));
    case 'AssignNode':
    case 'AssignNodes':
      return moved(assignNodes(tables, command));
    case 'SetGroup':
      return moved(setGroup(tables, command));
    case 'ReportNodes':
      return moved(reportNodes(tables, command));
    case 'RegisterNode':
      return done(registerNode(tables, command));
    case 'RevokeNode':
      return done(revokeNode(tables, command));
    case 'RevokeUser':
      return moved(revokeUser(tables, command));
    case 'EnrollNode':
      return done(enrollNode(tables, command));
    case 'RenewCertificate':
      return done(renewCertificate(tables, command));
    case 'RecordCertificates':
      return done(recordCertificates(tables, command));
    case 'MarkNodes':
      return done(markNodes(tables, command));
    case 'PublishAuthority':
      return done(publishAuthority(tables, command.authority));
    case 'SetOverlay':
      return done(setOverlay(tables, command.overlay));
    case 'RecordOperation':
      return done(recordOperation(tables, command.operation));
    case 'RecordActivity':
      recordActivity(tables, command.batches);
      return done(NO_CHANGES);
    case 'ArchiveOperations':
      archiveOperations(tables, command.part);
      return done(NO_CHANGES);
    case 'MoveCursor':
      return done(moveCursor(tables, command.cursor));
    case 'StoreContent':
      storeContent(tables, command);
      return done(NO_CHANGES);
    case 'SetSecretKey':
    case 'ResealContents':
    case 'EraseContent':
      return moved(changeSecrets(tables, command));
    case 'RaiseFeatureLevel':
      return done(NO_CHANGES);
  }
}

function updateNodeState(tables: Tables, nodeId: ComputeNodeId, state: ConfigState): StateChanges {
  checkName(tables, { Node: nodeId });
  const nodesBefore = tables.nodes.size;
  const changed = tables.nodes.setState(tables.nodes.ensure(nodeId), state);
  return changed || tables.nodes.size > nodesBefore
    ? { staleOverlays: NO_VCLUSTERS, nodeState: nodeId }
    : NO_CHANGES;
}

function setOverlay(tables: Tables, overlay: BootOverlay): StateChanges {
  const { vcluster_id, version, checksum, raw_size_bytes } = overlay;
  if (tables.featureLevel >= RULES_WITH_LEVELS && tables.rules === 0)
    throw new JournalStateError('overlayVersion', 'overlay: was built before the feature level was raised');
  const data = checkOverlay(tables, overlay);
  tables.overlays.set({ vcluster_id, version, data, checksum, raw_size_bytes });
  return { staleOverlays: NO_VCLUSTERS, overlay: vcluster_id };
}

/**
 * J5: checks the checksum. The version must not decrease, and must not exceed the newest sequence. Returns the data.
 */
function checkOverlay(tables: Tables, overlay: BootOverlay): Uint8Array {
  const { vcluster_id, checksum } = overlay;
  if (base64DecodedLength(overlay.data) > OVERLAY_SIZE_BYTES_MAX) {
    const limit = `${String(OVERLAY_SIZE_BYTES_MAX)} bytes`;
    throw new JournalStateError(
      'overlayTooLarge',
      `overlay.data: of vcluster ${vcluster_id} may have at most ${limit}`,
    );
  }
  const data = decodeBase64(overlay.data);
  if (data === undefined)
    return refuse('overlay.data', 'base64 with padding and without white space', overlay.data);
  const actual = formatHash(tables.sha256(data));
  if (checksum !== actual) {
    throw new JournalStateError(
      'overlayChecksum',
      `overlay.checksum: is ${checksum}, but that of the data is ${actual}`,
    );
  }
  checkOverlayVersion(tables, vcluster_id, overlay.version);
  return data;
}

function checkOverlayVersion(tables: Tables, vclusterId: VClusterId, version: number): void {
  const latest = tables.vclusterVersion(vclusterId);
  if (latest === undefined || version > latest) {
    const known =
      latest === undefined
        ? 'no entry concerns it'
        : `the latest entry that concerns it is ${String(latest)}`;
    const what = `version ${String(version)} of vcluster ${vclusterId} is ahead of the journal: ${known}`;
    throw new JournalStateError('overlayVersion', `overlay.version: ${what}`);
  }
  const stored = tables.overlays.get(vclusterId);
  if (stored !== undefined && version < stored.version) {
    const what = `would go back from ${String(stored.version)} to ${String(version)}`;
    throw new JournalStateError('overlayVersion', `overlay.version: of vcluster ${vclusterId} ${what}`);
  }
}

function recordOperation(tables: Tables, operation: NewAdminOperation): StateChanges {
  if (isRecorded(tables, operation)) return NO_CHANGES;
  checkHistory(tables, operation.author);
  const recorded = tables.operations.append(operation, tables.clock);
  tables.history.add(payerOf(operation.author), tables.clock, tables.operations.segments.newestSizeBytes);
  return { staleOverlays: NO_VCLUSTERS, operation: recorded };
}

/** Returns true if the log already contains this operation. Throws if it contains another one with this ID. */
function isRecorded(tables: Tables, operation: NewAdminOperation): boolean {
  const recorded = tables.operations.find(operation.operation_id);
  if (recorded === undefined) return false;
  if (sameOperation(recorded, operation)) return true;
  const where = `at ${String(recorded.audit_sequence)} in the audit log`;
  throw new JournalStateError(
    'duplicateOperation',
    `operation.operation_id: another operation has this id, ${where}`,
  );
}

function moveCursor(tables: Tables, cursor: ExportCursor): StateChanges {
  checkCursor(tables, cursor);
  return tables.cursors.move(cursor) ? { staleOverlays: NO_VCLUSTERS, cursor: cursor.name } : NO_CHANGES;
}

function checkCursor({ cursors, entries, operations }: Tables, { name, next_sequence }: ExportCursor): void {
  const { length } = name === AUDIT_CURSOR ? operations : entries;
  if (next_sequence > length) {
    refuse('cursor.next_sequence', `at most ${String(length)}, the number of entries`, next_sequence);
  }
  if (cursors.get(name) === undefined && cursors.size >= CURSORS_MAX) {
    throw new JournalStateError(
      'tooLarge',
      `cursor.name: ${name} would be one more than the ${String(CURSORS_MAX)} cursors that a journal keeps`,
    );
  }
}

/** Returns the refusal that a command would get now, or undefined if it would be accepted. Changes nothing. */
export function checkCommand(tables: Tables, json: unknown): CommandResult | undefined {
  try {
    const command = parseCommand(json);
    switch (command.type) {
      case 'AppendEntry': {
        const entry = withStoredSpellings(tables, command.entry);
        if (command.check_previous === true) checkPrevious(tables, entry);
        if (command.rollout !== undefined) {
          const whole = command.replace === true ? replacingEntry(tables, entry) : entry;
          checkCommitChange(tables, rolloutOfEntry(tables, whole, command.rollout));
          break;
        }
        checkEntry(tables, entry);
        checkSecretFiles(tables, entry);
        wholeEntry(tables, entry);
        if (proposedType(tables, entry) !== undefined) checkPending(tables, entry.author);
        break;
      }
      case 'CommitChange':
        checkCommitChange(tables, command);
        break;
      case 'StepRollout':
        checkStep(tables, command);
        break;
      case 'SetPolicy':
        checkPolicyCommand(tables, command.vcluster_id, command.policy, command.author);
        if (tables.policies.twoPersons.has(command.vcluster_id)) checkPending(tables, command.author);
        break;
      case 'DecideApproval':
        checkDecision(tables, command);
        break;
      case 'AssignNode':
      case 'AssignNodes':
        checkMoves(tables, command);
        if (command.author !== undefined && needsApproval(tables, command))
          checkPending(tables, command.author);
        break;
      case 'SetGroup':
        checkGroup(tables, command);
        break;
      case 'RegisterNode':
        checkRegistration(tables, command);
        break;
      case 'RevokeNode':
        checkRevocation(tables, command);
        break;
      case 'RevokeUser':
        checkUserRevocation(tables, command);
        break;
      case 'EnrollNode':
        checkEnrollment(tables, command);
        break;
      case 'RenewCertificate':
        checkRenewal(tables, command);
        break;
      case 'MarkNodes':
      case 'PublishAuthority':
      case 'RaiseFeatureLevel':
      case 'RecordActivity':
      case 'RecordCertificates':
      case 'ReportNodes':
        break;
      case 'SetOverlay':
        checkOverlay(tables, command.overlay);
        break;
      case 'RecordOperation':
        if (!isRecorded(tables, command.operation)) checkHistory(tables, command.operation.author);
        break;
      case 'ArchiveOperations':
        checkArchive(tables, command.part);
        break;
      case 'MoveCursor':
        checkCursor(tables, command.cursor);
        break;
      case 'StoreContent':
        checkContent(tables, command);
        break;
      case 'SetSecretKey':
      case 'ResealContents':
      case 'EraseContent':
        checkSecretCommand(tables, command);
        break;
      case 'UpdateNodeState':
        checkName(tables, { Node: command.node_id });
        break;
    }
    return undefined;
  } catch (error) {
    return validationError(error);
  }
}
