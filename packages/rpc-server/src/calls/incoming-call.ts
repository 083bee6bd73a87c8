import type { IncomingHttpHeaders } from 'node:http2';
import { CODES, RpcError } from '../status.ts';
import type { CallConnection } from './call-stream.ts';
import type { ResponseStream } from './response-stream.ts';

/** The part of a response that {@link IncomingCall} uses. */
export type CallOrigin = Pick<
  ResponseStream,
  'address' | 'onceClosed' | 'share' | 'startedMs' | 'statusCode'
> &
  Partial<Pick<ResponseStream, 'connection'>>;

/** The headers, the caller and the deadline of a call. */
export class IncomingCall<Identity = unknown> {
  readonly headers: IncomingHttpHeaders;
  /** The identity that `admit` returned. Undefined if the server has no `admit`. */
  readonly identity: Identity | undefined;
  /** When the client gives up, in milliseconds of performance.now. `Infinity` means never. */
  readonly deadlineMs: number;
  readonly #response: CallOrigin;

  /** Throws an RpcError if the deadline is malformed. */
  constructor(response: CallOrigin, headers: IncomingHttpHeaders, identity: Identity | undefined) {
    this.headers = headers;
    this.identity = identity;
    this.deadlineMs = response.startedMs + parseTimeoutMs(headers['grpc-timeout']);
    this.#response = response;
  }

  /** For example `/pact.journal.ConfigService/GetEntry`. */
  get path(): string {
    return this.headers[':path'] ?? '';
  }

  /** If calls must wait, calls with different shares take turns. */
  get share(): unknown {
    return this.#response.share;
  }

  /** The address of the client. Undefined after its connection is closed. */
  get address(): string | undefined {
    return this.#response.address;
  }

  /** @internal The connection of the call. Undefined after it is closed. */
  get connection(): CallConnection | undefined {
    return this.#response.connection;
  }

  /** Returns the first value of a metadata key, or undefined if the key is missing. `name` must be in lower case. */
  header(name: string): string | undefined {
    const value = this.headers[name];
    return Array.isArray(value) ? value[0] : value;
  }

  /** @internal Adds the result of `metadata` to the trailers, and to headers that are sent before the call ends. */
  respondWith(metadata: () => Readonly<Record<string, string>>): void {
    Object.assign(this.#response, { metadata } satisfies Pick<ResponseStream, 'metadata'>);
  }

  /** Calls back once if the client disconnects or its deadline passes before the response is complete. */
  onCancel(listener: () => void): void {
    this.#response.onceClosed(() => {
      const { statusCode } = this.#response;
      if (statusCode === undefined || statusCode === CODES.deadlineExceeded) listener();
    });
  }
}

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** Parses `grpc-timeout`: at most 8 digits and a unit. Returns `Infinity` if the header is missing. */
function parseTimeoutMs(header: string | string[] | undefined): number {
  if (header === undefined) return Infinity;
  const match = typeof header === 'string' ? /^(\d{1,8})([HMSmun])$/.exec(header) : null;
  const unitMs = UNIT_MS[match?.[2] ?? ''];
  if (match !== null && unitMs !== undefined) return Number(match[1]) * unitMs;
  throw new RpcError(
    CODES.invalidArgument,
    `the header grpc-timeout is malformed: ${JSON.stringify(header)}`,
  );
}
