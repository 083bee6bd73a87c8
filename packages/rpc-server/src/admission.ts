import type { IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { TlsPeer } from './connections/tls-peer.ts';
import type { CallStatus } from './status.ts';

/** A call before its request is read. */
export interface CallHead {
  /** For example `/pact.journal.ConfigService/GetEntry`. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  /** This is the same object for every call of a connection. */
  readonly socket: Socket;
  /** The client's certificate if a worker has the connection. `socket` is then no TLS socket. @internal */
  readonly peer?: TlsPeer | undefined;
}

/** The server continues with the call. */
export interface Admitted<Identity = unknown> {
  readonly type: 'admitted';
  /** The identity of the caller. Handlers get it as `call.identity`. */
  readonly identity: Identity;
  /** When streams that are still open end, in milliseconds of Date.now. `Infinity` means never. */
  readonly expiresAtMs: number;
  /** If calls must wait, calls with different shares take turns. Default: the connection. */
  readonly share?: unknown;
  /** Called once when the call has ended. */
  readonly release?: () => void;
}

/** The call ends with a status before its request is read. */
export interface Refused {
  readonly type: 'refused';
  readonly status: CallStatus;
}

export type Admission<Identity = unknown> = Admitted<Identity> | Refused;

/**
 * Decides about a call before its request is read. It must neither throw nor reject. Return a promise only if the
 * decision takes time.
 */
export type Admit<Identity = unknown> = (
  call: CallHead,
) => Admission<Identity> | Promise<Admission<Identity>>;
