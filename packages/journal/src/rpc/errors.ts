/** The usual refusals of requests, and their authors. */
import { status } from '@grpc/grpc-js';
import { identityFromWire, type config } from '@pact-journal/journal-proto';
import type { Author, Identity } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';

/** For the mappers of journal-proto: an authenticated author replaces the claimed one. */
export function authored(author: Author | undefined): { readonly author?: Author } {
  return author === undefined ? {} : { author };
}

/** Returns a function that reads the author in a request. It returns undefined if there is none. */
export function claimedBy(author: config.Identity | undefined, field: string): () => Identity | undefined {
  return () => (author === undefined ? undefined : identityFromWire(author, field));
}

export function notFound(what: string): RpcError {
  return new RpcError(status.NOT_FOUND, what);
}

/** Reports a compute node that no entry mentions. */
export function unknownNode(nodeId: string): RpcError {
  return notFound(`there is no node ${JSON.stringify(nodeId)}`);
}

export function unknownVCluster(vclusterId: string): RpcError {
  return notFound(`there is no virtual cluster ${JSON.stringify(vclusterId)}`);
}

/** Reports a request that is not possible in the present state. */
export function notPossible(what: string): RpcError {
  return new RpcError(status.FAILED_PRECONDITION, what);
}

/** For a response without a field that could say that the change is not in effect. */
export function approvalRequired(sequence: number | undefined): RpcError {
  return notPossible(
    `APPROVAL_REQUIRED: a second person must approve the change: approval ${String(sequence)}`,
  );
}

export function invalid(what: string): RpcError {
  return new RpcError(status.INVALID_ARGUMENT, what);
}

/** Returns the id of a compute node or virtual cluster, which must not be empty. */
export function requiredId(value: string, field: string): string {
  if (value === '') throw invalid(`${field}: is missing`);
  return value;
}

export function noEntry(sequence: number, count: number): string {
  return count === 0
    ? `there is no entry ${String(sequence)}: the journal is empty`
    : `there is no entry ${String(sequence)}: the latest is ${String(count - 1)}`;
}
