/** Limits the size and the number of items of requests, per method. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { decodeRequest, enrollment, journal, policy, REQUEST_NUMBERS_MAX } from '@pact-journal/journal-proto';

/** For queries, and for commands with a few short texts. */
export const SMALL_REQUEST_BYTES_MAX = 64 * 1024;

/** For requests about an entry, an operation, a policy or a list of nodes. */
export const LARGE_REQUEST_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Maximum number of values in a message without an entry. It allows a policy with 50,000 texts, or a query about a
 * change of 12,000 items.
 */
export const SMALL_REQUEST_NUMBERS_MAX = 100_000;

/** The methods that append entries, or name thousands of nodes. */
const ENTRY_REQUESTS: ReadonlySet<string> = new Set(
  [
    journal.ConfigServiceDefinition.appendEntry,
    journal.FileServiceDefinition.findMissingContents,
    journal.JournalAppendServiceDefinition.appendStream,
    journal.JournalQueryServiceDefinition.previewEntry,
    journal.JournalQueryServiceDefinition.searchOperations,
    journal.NodeServiceDefinition.assignNodes,
    journal.NodeServiceDefinition.setGroup,
    enrollment.EnrollmentServiceDefinition.batchRegisterNodes,
  ].map(({ path }) => path),
);

/** The methods with an entry, an operation, a policy or a list of nodes, which have at most 3.5 MiB. */
const LARGE_REQUESTS: ReadonlySet<string> = new Set(
  [
    journal.AuditServiceDefinition.recordOperation,
    enrollment.EnrollmentServiceDefinition.batchRegisterNodes,
    journal.JournalQueryServiceDefinition.previewEntry,
    journal.NodeServiceDefinition.assignNodes,
    journal.NodeServiceDefinition.setGroup,
    journal.NodeServiceDefinition.reportNodes,
    policy.PolicyServiceDefinition.evaluate,
    policy.PolicyServiceDefinition.updatePolicy,
  ].map(({ path }) => path),
);

/** The methods with a change or all nodes of a search. An entry that is too large passes here too, because the later check explains what to do. */
const LARGEST_REQUESTS: ReadonlySet<string> = new Set(
  [
    journal.ChangeServiceDefinition.commitChange,
    journal.ChangeServiceDefinition.describeEffect,
    journal.ChangeServiceDefinition.previewChange,
    journal.ConfigServiceDefinition.appendEntry,
    journal.FileServiceDefinition.findMissingContents,
    journal.JournalQueryServiceDefinition.searchOperations,
    journal.RolloutServiceDefinition.previewRollout,
    journal.RolloutServiceDefinition.startRollout,
  ].map(({ path }) => path),
);

export function requestBytesMax(path: string, maxMessageSize: number): number {
  // A file of exactly this size comes with its path and its author.
  if (path === journal.FileServiceDefinition.storeContent.path)
    return maxMessageSize + SMALL_REQUEST_BYTES_MAX;
  if (LARGEST_REQUESTS.has(path)) return maxMessageSize;
  return Math.min(
    maxMessageSize,
    LARGE_REQUESTS.has(path) ? LARGE_REQUEST_BYTES_MAX : SMALL_REQUEST_BYTES_MAX,
  );
}

/** Decodes a request. Throws `TooManyItemsError`, or the error of the decoder if the request is invalid. */
export function decodeLimited<Request>(
  method: Pick<MethodDefinition<Request, unknown>, 'path' | 'requestDeserialize'>,
  bytes: Buffer,
): Request {
  const numbersMax = ENTRY_REQUESTS.has(method.path) ? REQUEST_NUMBERS_MAX : SMALL_REQUEST_NUMBERS_MAX;
  return decodeRequest(method, bytes, numbersMax);
}
