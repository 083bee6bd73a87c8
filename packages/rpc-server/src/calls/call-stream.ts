import type { Http2Session, OutgoingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TlsPeer } from '../connections/tls-peer.ts';
import type { Ending, Task, TaskListener } from './task.ts';

/** The connection of a call. A session of node:http2 is one. */
export interface CallConnection {
  /** If a worker serves the connection, this is the TCP connection below, which this process does not read. */
  readonly socket: Socket;
  readonly destroyed: boolean;
  readonly isHttp1?: boolean;
  /** The result of the handshake, if a worker has made it. */
  readonly peer?: TlsPeer | undefined;
  /** See `channelBindingOf`. A worker sets it for a client without a certificate. */
  readonly binding?: string | undefined;
  /** Enlarges the receive window, if a worker serves the connection. */
  widen?(sizeBytes: number): void;
}

/** A request and its response. A stream of node:http2 is one. The others are for HTTP/1.1 and for workers. */
export interface CallStream extends Duplex {
  /** Undefined after the stream is destroyed. */
  readonly session: CallConnection | undefined;
  readonly headersSent: boolean;
  /** True if a write takes little time whatever its size, because a worker encrypts and sends the data. */
  readonly isRelayed?: boolean;
  /** Promises that the written pieces never change, so that a worker can keep them for other responses. */
  sharePieces?(): void;
  /** Lets the worker build and end the response. Returns false if it has no program. */
  delegate?(task: Task, ending: Ending, listener: TaskListener): boolean;
  respond(headers: OutgoingHttpHeaders, options?: RespondOptions): void;
  /** Call it from a listener of `wantTrailers`. */
  sendTrailers(trailers: OutgoingHttpHeaders): void;
  /** Resets the stream with an error code of HTTP/2. */
  close(code: number): void;
}

export interface RespondOptions {
  readonly endStream?: boolean;
  readonly waitForTrailers?: boolean;
}

/**
 * Enlarges the receive window of the connection. A message that is larger than the window costs one more round trip per
 * window.
 */
export function widen(connection: CallConnection | undefined, sizeBytes = 0): void {
  if (connection === undefined || connection.destroyed) return;
  if (!isSession(connection)) return connection.widen?.(sizeBytes);
  if (sizeBytes <= (connection.state.effectiveLocalWindowSize ?? 0)) return;
  connection.setLocalWindowSize(sizeBytes);
  connection.settings({ initialWindowSize: sizeBytes });
}

function isSession(connection: CallConnection): connection is Http2Session {
  return 'setLocalWindowSize' in connection;
}
