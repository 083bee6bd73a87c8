import { setTimeout as pause } from 'node:timers/promises';
import type { Client, ClientReadableStream, MethodDefinition, ServiceError } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import type { LogIndex, NodeId, SnapshotSource, StoredSnapshot, Term } from '@pact-journal/raft-core';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { plain, storedSnapshotFromWire } from '../codec/snapshot.ts';
import { RaftGrpcError } from '../errors.ts';
import type { RaftGrpcErrorCode } from '../errors.ts';
import { RaftTransportServiceDefinition } from '../gen/raft/v1/raft.ts';
import type { Hello, ReadSnapshotResponse } from '../gen/raft/v1/raft.ts';
import type { TransportTimings } from '../options.ts';

/** What the client needs from the transport. */
export interface SnapshotClientHost {
  readonly timings: TransportTimings;
  hello(): Hello;
  /** Returns the connection for snapshots. */
  client(): Client;
}

/** Maximum attempts per range. Each continues where the one before stopped. */
const MAX_ATTEMPTS = 5;

/** Gets the description of a snapshot, and a source that reads its chunks. */
export async function fetchSnapshot(
  host: SnapshotClientHost,
  peer: NodeId,
  index: LogIndex,
  term: Term,
  signal: AbortSignal,
): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource }> {
  const doing = `fetching the snapshot at index ${index}, term ${term} from node ${peer}`;
  throwIfAborted(signal, doing);
  const { describeSnapshot } = RaftTransportServiceDefinition;
  const request = { hello: host.hello(), index, term };
  const timeoutMs = host.timings.snapshotTimeoutMs;
  const response = await ask(host.client(), describeSnapshot, request, timeoutMs, doing, signal);
  let stored: StoredSnapshot;
  try {
    stored = storedSnapshotFromWire(response.snapshot);
  } catch (error) {
    throw new RaftGrpcError('malformed', `${doing}: the description is invalid`, error);
  }
  if (stored.meta.index !== index || stored.meta.term !== term) {
    throw new RaftGrpcError(
      'malformed',
      `${doing}: the peer sent the one at index ${stored.meta.index}, term ${stored.meta.term}`,
    );
  }
  return { stored, source: snapshotSource(host, peer, signal) };
}

/** Returns a source that reads the chunks of a peer's snapshots. */
export function snapshotSource(host: SnapshotClientHost, peer: NodeId, signal: AbortSignal): SnapshotSource {
  return {
    read: (sha256, offset, maxBytes) =>
      readRange(
        host,
        { sha256, offset, maxBytes },
        signal,
        `reading snapshot chunk ${sha256} from node ${peer}`,
      ),
  };
}

/** Returns the answer to a call with one request. Fails with a {@link RaftGrpcError}. */
export function ask<Request, Response>(
  client: Client,
  method: MethodDefinition<Request, Response>,
  request: Request,
  timeoutMs: number,
  doing: string,
  signal?: AbortSignal,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const call = client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      { deadline: Date.now() + timeoutMs },
      (error, response) => {
        signal?.removeEventListener('abort', abort);
        if (error !== null) reject(asError(error, signal, doing));
        else if (response === undefined) reject(new RaftGrpcError('malformed', `${doing}: empty answer`));
        else resolve(response);
      },
    );
    const abort = (): void => call.cancel();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

interface Range {
  readonly sha256: string;
  readonly offset: number;
  readonly maxBytes: number;
}

async function readRange(
  host: SnapshotClientHost,
  range: Range,
  signal: AbortSignal,
  doing: string,
): Promise<Uint8Array> {
  const received: Uint8Array[] = [];
  let receivedBytes = 0;
  for (let attempt = 1; ; attempt += 1) {
    throwIfAborted(signal, doing);
    const rest = { ...range, offset: range.offset + receivedBytes, maxBytes: range.maxBytes - receivedBytes };
    try {
      await readOnce(host, rest, signal, doing, (piece) => {
        received.push(piece);
        receivedBytes += piece.length;
      });
      return plain(Buffer.concat(received));
    } catch (error) {
      const retryable = error instanceof RaftGrpcError && error.code === 'unavailable';
      if (!retryable || attempt >= MAX_ATTEMPTS) throw error;
      const delayMs = backoffMs(attempt + 1, host.timings.backoffMinMs, Infinity);
      await pause(delayMs, undefined, { signal }).catch(() => undefined); // the loop checks the signal
    }
  }
}

function readOnce(
  host: SnapshotClientHost,
  range: Range,
  signal: AbortSignal,
  doing: string,
  take: (piece: Uint8Array) => void,
): Promise<void> {
  const { readSnapshot: method } = RaftTransportServiceDefinition;
  return new Promise((resolve, reject) => {
    const call: ClientReadableStream<ReadSnapshotResponse> = host
      .client()
      .makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        { hello: host.hello(), ...range },
        {},
      );
    let left = range.maxBytes;
    let late = false;
    const watchdog = setTimeout(() => {
      late = true;
      call.cancel();
    }, host.timings.snapshotTimeoutMs);
    const abort = (): void => call.cancel();
    signal.addEventListener('abort', abort, { once: true });
    const settle = (outcome: () => void): void => {
      clearTimeout(watchdog);
      signal.removeEventListener('abort', abort);
      outcome();
    };
    call.on('data', ({ data }: ReadSnapshotResponse) => {
      watchdog.refresh();
      left -= data.length;
      if (left < 0) {
        settle(() => reject(new RaftGrpcError('malformed', `${doing}: the peer sent too many bytes`)));
        call.cancel();
        return;
      }
      take(data);
    });
    call.on('end', () => settle(resolve));
    call.on('error', (error: ServiceError) => {
      const silence = `${doing}: no data for ${host.timings.snapshotTimeoutMs} ms`;
      const reason = late ? new RaftGrpcError('unavailable', silence, error) : asError(error, signal, doing);
      settle(() => reject(reason));
    });
  });
}

function throwIfAborted(signal: AbortSignal, doing: string): void {
  if (signal.aborted) throw new RaftGrpcError('aborted', `${doing}: cancelled by the caller`, signal.reason);
}

const codes: Readonly<Partial<Record<status, RaftGrpcErrorCode>>> = {
  [status.NOT_FOUND]: 'snapshotNotFound',
  [status.FAILED_PRECONDITION]: 'refused',
  [status.PERMISSION_DENIED]: 'refused',
  [status.UNAUTHENTICATED]: 'refused',
  [status.ABORTED]: 'refused',
  [status.UNIMPLEMENTED]: 'refused',
  [status.INVALID_ARGUMENT]: 'refused',
};

export function asError(
  error: Pick<ServiceError, 'code' | 'details'>,
  signal: AbortSignal | undefined,
  doing: string,
): RaftGrpcError {
  if (signal?.aborted === true)
    return new RaftGrpcError('aborted', `${doing}: cancelled by the caller`, signal.reason);
  return new RaftGrpcError(codes[error.code] ?? 'unavailable', `${doing}: ${error.details}`, error);
}
