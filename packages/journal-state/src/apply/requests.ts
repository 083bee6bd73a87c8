/** Request IDs: who they belong to, and what happens if one is used again. */
import { canonicalJson } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { parseCaller, parseRequestId } from '../parse/command.ts';
import { show, type JsonRecord } from '../parse/fields.ts';
import { RULES_WITH_LEVELS } from '../parse/rules.ts';
import { recordDigest } from '../table-digest.ts';
import { payerOf } from '../tables/history-usage.ts';
import { keptResult, type Request, type RequestRecord } from '../tables/requests.ts';
import type { Tables } from '../tables/tables.ts';
import type { ConfigEntry, JournalCommand } from '../types.ts';
import { authorOf } from './commands.ts';

/**
 * Returns the request ID of an envelope with the data that identifies a repeat, or undefined if it has none. `command`
 * is missing for commands of old logs, whose IDs belong to no caller. `json`: its canonical JSON, if that is known.
 */
export function requestOf(
  envelope: JsonRecord,
  command: JournalCommand | undefined,
  json?: string,
): Request | undefined {
  const request_id = parseRequestId(envelope['request_id']);
  if (request_id === undefined) return undefined;
  if (command === undefined) return { caller: '', command: undefined, request_id };
  const author = authorOf(command);
  const caller = parseCaller(envelope['caller']) ?? (author === undefined ? '' : payerOf(author));
  return { caller, command: recordDigest(json ?? askedBy(command)), request_id };
}

/** Leaves out what the leader has decided, because the conditions can change before a retry. */
function askedBy(command: JournalCommand): string {
  if ('submitted' in command) return command.submitted.digest;
  if (command.type !== 'DecideApproval') return canonicalJson(command);
  const { rollout: _plan, supersedes: _supersedes, ...asked } = command;
  return canonicalJson(asked);
}

/** Returns the first request with this ID, or undefined if the command is no repeat. */
export function findRequest(
  tables: Tables,
  request: Request,
  command: JournalCommand | undefined,
): RequestRecord | undefined {
  const own = tables.requests.find(request);
  if (own !== undefined || command === undefined || tables.rules < RULES_WITH_LEVELS) return own;
  // Version 0 stored neither the caller nor the command, so the entry must show that it is the same request. Commands
  // without an entry can be applied twice.
  const old = tables.requests.findWithoutCaller(request.request_id);
  return typeof old?.kept === 'number' && isResultOf(tables.entries.get(old.kept), command) ? old : undefined;
}

function isResultOf(entry: ConfigEntry, command: JournalCommand): boolean {
  const { author, decision, policy, proposal } = entry;
  if ((decision?.by ?? author).principal !== authorOf(command)?.principal) return false;
  if (command.type === 'DecideApproval')
    return decision?.pending === command.pending && decision.outcome === command.decision;
  if (decision !== undefined) return false;
  if (command.type === 'SetPolicy') {
    const added = { policy_id: '', updated_at: null };
    return canonicalJson({ ...policy, ...added }) === canonicalJson({ ...command.policy, ...added });
  }
  if (command.type !== 'AppendEntry') return false;
  const { entry_type, parent, scope, state_delta, ttl_seconds } = command.entry;
  return (
    (entry_type === entry.entry_type || entry_type === proposal?.entry_type) &&
    canonicalJson([parent, scope, state_delta, ttl_seconds]) ===
      canonicalJson([entry.parent, entry.scope, entry.state_delta, entry.ttl_seconds])
  );
}

/** Returns false if both requests have the digest of their command, and these differ. */
export function isSameCommand({ command: one }: Request, { command: other }: Request): boolean {
  return one === undefined || other === undefined || (one.high === other.high && one.low === other.low);
}

/** @throws JournalStateError `requestIdReused` if the ID belongs to an earlier, different command */
export function checkRepeat(request: Request, first: RequestRecord): void {
  if (isSameCommand(request, first)) return;
  const result = keptResult(first.kept);
  const answer =
    result.type === 'EntryAppended'
      ? `appended entry ${String(result.sequence)}`
      : result.type === 'Ok'
        ? 'was done'
        : 'was refused';
  const what = `${show(request.request_id)} belongs to another command, which ${answer}`;
  throw new JournalStateError('requestIdReused', `request_id: ${what}; use a new id for each command`);
}
