/** Converts the items of an append stream for a leader that runs an earlier release. */
import { status, type Client, type Metadata } from '@grpc/grpc-js';
import type { journal } from '@pact-journal/journal-proto';
import { firstRelease } from '@pact-journal/journal-proto/internal/formats';
import type { Identity } from '@pact-journal/journal-state';
import type { CallStatus } from '@pact-journal/rpc-server';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { statusOf } from '../rpc/grpc-status.ts';

/** Throws if the item is malformed, or if the leader cannot do what it requests. */
export type ItemConverter = (item: journal.AppendItem) => journal.AppendItem;

const TIMEOUT_MS = 5_000;

/** The leader replaces the author of an authenticated caller, so the entry does not need a valid one. */
const PLACEHOLDER: Identity = { principal: 'caller', principal_type: 'Human', role: 'caller' };

/** Asks the leader which form it reads. Rejects with the `ServiceError` if it does not answer. */
export async function leaderForm(
  client: Client,
  metadata: Metadata,
  caller: Caller,
  leaderId: number,
): Promise<ItemConverter> {
  const leader = { client, metadata, deadline: Date.now() + TIMEOUT_MS };
  if (await firstRelease.readsBothForms(leader)) return (item) => item;
  if (!(await firstRelease.runsOn(leader))) return asJson;
  const author = caller.kind === 'unauthenticated' ? undefined : PLACEHOLDER;
  return (item) => firstRelease.encodeItem(item, `the leader, member ${String(leaderId)},`, author);
}

function asJson(item: journal.AppendItem): journal.AppendItem {
  const { command } = item;
  if (command?.$case !== 'entry' || !firstRelease.isNewEntry(command.value)) return item;
  return { ...item, command: { $case: 'entry', value: firstRelease.newEntryAsJson(command.value) } };
}

/** Returns the status for an error of an {@link ItemConverter}. A spool keeps a record that gets `UNIMPLEMENTED`. */
export function conversionFailure(error: unknown): CallStatus {
  const known = statusOf(error) ?? { code: status.INTERNAL, message: String(error), trailers: {} };
  return error instanceof firstRelease.VersionsDifferError ? { ...known, code: status.UNIMPLEMENTED } : known;
}
