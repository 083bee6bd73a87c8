import { JournalStateError } from '../errors.ts';
import { parseAuthorName, parseRules } from '../parse/command.ts';
import { isRecord, refuse, timestamp } from '../parse/fields.ts';
import { refuseSiteFields } from '../parse/file-spec.ts';
import { refuseManagedPolicy } from '../parse/policy.ts';
import { RULES_FOR_LONG_HISTORIES, RULES_FOR_SITES, RULES_NEWEST } from '../parse/rules.ts';
import { HistoryReadError } from '../past/cold-store.ts';
import { keptResult, type Request } from '../tables/requests.ts';
import type { Tables } from '../tables/tables.ts';
import type { CommandResult, JournalCommand } from '../types.ts';
import type { ValidationCode } from '../validation-codes.ts';
import { authorOf, parseCommand, rowOf } from './commands.ts';
import { readCommand } from './envelope.ts';
import { missingFeature, rulesFor } from './features.ts';
import { refuseLongLists } from './large.ts';
import { raiseLevel } from './level.ts';
import { NO_CHANGES, type ApplyOutcome } from './outcome.ts';
import { ParsedAppend } from './parsed-append.ts';
import { checkRepeat, findRequest, requestOf } from './requests.ts';
import { isSuperseding, supersede } from './supersede.ts';

/** Reasons are stored with their request IDs, so they must be short. */
const REASON_LENGTH_MAX = 512;

const isPlain = (command?: JournalCommand): command is Extract<JournalCommand, { type: 'AppendEntry' }> =>
  command?.type === 'AppendEntry' && (command.rollout ?? command.submitted) === undefined;

/**
 * Applies a command. Throws only a HistoryReadError: a malformed command gets an answer too. `rules`: the version of the rules for an
 * envelope that contains none.
 */
export function applyEnvelope(tables: Tables, json: unknown, rules: number | undefined): ApplyOutcome {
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
    const known = isPlain(parsed) ? ParsedAppend.jsonOf(parsed) : undefined;
    if (known !== undefined && isPlain(parsed)) tables.entries.expect(parsed.entry, known.entry);
    const asked = requestOf(json, parsed, known?.command);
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
      if (command.type === 'SetClockBack') tables.clock = time;
      const name = tables.rules < RULES_FOR_LONG_HISTORIES ? undefined : parseAuthorName(json['author_name']);
      tables.supersedes = isSuperseding(tables, command);
      tables.deliveryOptions = 'submitted' in command ? command.submitted.options : undefined;
      const applied = rowOf(command).apply(tables, command);
      supersede(tables, command, applied);
      outcome = remembered(tables, request, applied);
      if (name !== undefined) nameAuthor(tables, command, name);
    }
  } catch (error) {
    if (error instanceof HistoryReadError) tables.failure = error;
    const result = validationError(error);
    outcome = remembered(tables, request, { result, changes: NO_CHANGES, repeated: false });
  } finally {
    tables.rules = RULES_NEWEST;
    tables.supersedes = false;
    tables.deliveryOptions = undefined;
  }
  return hasNoOverlays ? { ...outcome, changes: { ...outcome.changes, staleOverlays: 'all' } } : outcome;
}

function nameAuthor({ names }: Tables, command: JournalCommand, name: string): void {
  const author = authorOf(command);
  if (author !== undefined) names.set(author.principal, name);
}

/** Applies the bytes of `encodeCommand`. Without a version of the rules in them, they are from version 0. */
export function applyEncoded(tables: Tables, bytes: Uint8Array): ApplyOutcome {
  let json: unknown;
  try {
    json = readCommand(bytes);
  } catch (error) {
    return { result: validationError(error), changes: NO_CHANGES, repeated: false };
  }
  return applyEnvelope(tables, json, 0);
}

/** A stored command with a feature of later rules was refused, and must be refused again in a replay. */
function commandOf(json: unknown, rules: number): JournalCommand {
  if (rules < RULES_FOR_SITES) refuseSiteFields(json);
  if (rules === 0) refuseManagedPolicy(json);
  const command = parseCommand(json);
  if (rules < RULES_FOR_LONG_HISTORIES) refuseLongLists(command, rules);
  const missing = missingFeature(command, rules, 'apply');
  if (missing !== undefined) refuse('rules', `at least ${String(missing.level)} ${missing.purpose}`, rules);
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

/** Returns the refusal that a command would get now, or undefined if it would be accepted. Changes nothing. */
export function checkCommand(tables: Tables, json: unknown): CommandResult | undefined {
  try {
    const command = parseCommand(json);
    tables.supersedes = isSuperseding(tables, command);
    rowOf(command).check?.(tables, command);
    return undefined;
  } catch (error) {
    return validationError(error);
  } finally {
    tables.supersedes = false;
  }
}
