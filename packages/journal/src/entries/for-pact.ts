/** What ConfigService does for the command line `pact`, which knows only the oldest messages. */
import { randomUUID } from 'node:crypto';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { config, entryTypeToWire, scopeFromWire, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import {
  foldNames,
  RECORD_TYPES,
  type NewAdminOperation,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import { authorOf } from '@pact-journal/journal-auth/internal/access';
import { isNotLeaderError } from '@pact-journal/raft-core';
import { RpcError } from '@pact-journal/rpc-server';
import type { CallContext } from '../rpc/rpc.ts';
import type { JournalMember } from '../member/member.ts';

/** The number of the field `ConfigEntry.scope`. */
const SCOPE_FIELD = 4;
const DETAIL_BYTES_MAX = 1_000;
const RECORDS: ReadonlySet<config.EntryType> = new Set(RECORD_TYPES.map(entryTypeToWire));

/**
 * Sends the scope of an entry for several nodes twice: as one node whose name is a host list, and then as the list. A decoder
 * keeps the last alternative that it knows.
 */
export function encodeEntry(entry: config.ConfigEntry): Buffer {
  const { scope } = entry;
  if (scope?.scope?.$case !== 'nodes') return Buffer.from(config.ConfigEntry.encode(entry).finish());
  const writer = config.ConfigEntry.encode({ ...entry, scope: undefined }, new BinaryWriter());
  writer.tag(SCOPE_FIELD, WireType.LengthDelimited).fork();
  config.Scope.encode({ scope: { $case: 'nodeId', value: foldNames(scope.scope.value.nodeIds) } }, writer);
  return Buffer.from(config.Scope.encode(scope, writer).join().finish());
}

/** `pact` takes every response for a change in effect. Other programs get the sequence of a waiting change, and can read it. */
export function isFromPact({ entry_type, policy_ref, state_delta }: NewConfigEntry): boolean {
  if (entry_type !== 'Commit') return entry_type === 'Rollback' && state_delta === null;
  return state_delta === null || /^(?:apply|blacklist):/u.test(policy_ref ?? '');
}

/** `pact` reboots or drains a node even if its record is refused. So the audit log gets the refused record. */
export async function recordRefusal(
  entry: config.ConfigEntry | undefined,
  { caller, requestId }: CallContext,
  { log, now, writer }: JournalMember,
): Promise<void> {
  if (caller.kind !== 'user' || entry === undefined || !RECORDS.has(entry.entryType)) return;
  const author = authorOf(caller, caller.roles.find((role) => role.startsWith('pact-')) ?? 'none');
  if (author === undefined) return;
  try {
    const operation: NewAdminOperation = {
      operation_id: randomUUID(),
      operation_type: 'Exec',
      author,
      scope: scopeFromWire(entry.scope),
      detail: `refused record: ${Buffer.from(entry.policyRef).toString('utf8', 0, DETAIL_BYTES_MAX)}`,
      exit_code: null,
      occurred_at: now(),
    };
    await writer.submit({ type: 'RecordOperation', operation }, requestId && `${requestId}/refused`);
  } catch (error) {
    if (isNotLeaderError(error)) throw error;
    log.warn({ err: error, caller: author.principal }, 'cannot add a refused record to the audit log');
  }
}

/** The file of `pact apply` calls the value of a file `content_hash`. */
export function withAdviceForFiles(error: unknown): never {
  const isMissing = error instanceof RpcError && error.trailers[VALIDATION_CODE_KEY] === 'nothingToModify';
  if (!isMissing || !/^entry\.state_delta\.files\[\d+\]\.value/u.test(error.message)) throw error;
  const advice = 'for "pact apply", give the new file a content_hash, or use "pact-journal apply"';
  throw new RpcError(error.code, `${error.message}; ${advice}`, error.trailers);
}
