import { constants } from 'node:http2';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Writable } from 'node:stream';
import { FairQueue } from '../fair-queue.ts';
import type { CallStatus } from '../status.ts';
import { breakOff } from './break-off.ts';
import type { CallConnection, CallStream } from './call-stream.ts';
import { TOO_LARGE } from './compression.ts';
import { readRequest } from './request.ts';
import type { IncompleteRequests } from './request.ts';
import type { Task, TaskListener } from './task.ts';

/** The methods that `GetOptions` answers. A response to HEAD has no body. */
export const isAnswered = (method: string | undefined): boolean =>
  method === 'GET' || method === 'HEAD' || method === 'POST';

/** Answers the GET, HEAD and POST requests of clients that do not use gRPC, such as curl. */
export interface GetOptions<Identity = unknown> {
  /** The start of the paths that it answers. Requests for other paths end with status 405. */
  readonly prefix: string;
  /** Answers the request, now or later. Must not throw. */
  readonly handle: (request: GetRequest<Identity>) => void;
  /** How long a request may take, in ms. */
  readonly maxDurationMs: number;
}

/** An HTTP request, and its response. It does not depend on the version of HTTP. */
export interface HttpExchange {
  /** For example `/boot/n1.tar`, without the query. */
  readonly path: string;
  /** The address of the client. Undefined after its connection is closed. */
  readonly address: string | undefined;
  readonly closed: boolean;
  /** Returns undefined if the header is missing. `name` must be in lower case. */
  header(name: string): string | undefined;
  /** Calls back once when the response has ended for any reason. */
  onceClosed(listener: () => void): void;
  /** Sends the whole response, as fast as the client reads. Many responses can share the pieces. */
  respond(status: number, headers: Readonly<Record<string, string>>, pieces: readonly Uint8Array[]): void;
  /** Lets a worker build and send the response. Returns false if no worker has the connection. @internal */
  delegate?(task: Task, listener: TaskListener): boolean;
}

/** The part of the server that {@link GetRequest} uses. */
export interface GetContext<Identity> {
  readonly identity: Identity | undefined;
  readonly share?: unknown;
  readonly incomplete: IncompleteRequests;
}

/** A GET, HEAD or POST request on the port of an RPC server. */
export class GetRequest<Identity = unknown> implements HttpExchange {
  /** The identity that `admit` returned. Undefined if the server has no `admit`. */
  readonly identity: Identity | undefined;
  /** If requests must wait, requests with different shares take turns. */
  readonly share: unknown;
  readonly #stream: CallStream;
  readonly #headers: IncomingHttpHeaders;
  readonly #incomplete: IncompleteRequests;
  readonly #closeListeners: (() => void)[] = [];

  constructor(
    stream: ServerHttp2Stream | CallStream,
    headers: IncomingHttpHeaders,
    { identity, share, incomplete }: GetContext<Identity>,
  ) {
    this.#incomplete = incomplete;
    this.#stream = stream;
    this.#headers = headers;
    this.identity = identity;
    this.share = share ?? stream.session;
    stream.on('close', () => {
      for (const listener of this.#closeListeners.splice(0)) listener();
    });
  }

  get method(): 'GET' | 'POST' {
    return this.#headers[':method'] === 'POST' ? 'POST' : 'GET';
  }

  get path(): string {
    return pathOf(this.#headers[':path']);
  }

  get address(): string | undefined {
    return this.#stream.session?.socket.remoteAddress;
  }

  /** The source port of the client. Undefined after its connection is closed. @internal */
  get port(): number | undefined {
    return this.#stream.session?.socket.remotePort;
  }

  /** Undefined after it is closed. @internal */
  get connection(): CallConnection | undefined {
    return this.#stream.session;
  }

  get closed(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  header(name: string): string | undefined {
    const value = this.#headers[name];
    return Array.isArray(value) ? value[0] : value;
  }

  /** Reads the body. Rejects with an RpcError if it is larger than `maxBytes` or takes too long. */
  body(maxBytes: number): Promise<Buffer> {
    const limits = { maxMessageBytes: maxBytes, memory: undefined, incomplete: this.#incomplete };
    return new Promise((resolve, reject) => {
      readRequest(this.#stream, limits, resolve, reject);
    });
  }

  onceClosed(listener: () => void): void {
    this.#closeListeners.push(listener);
  }

  respond(status: number, headers: Readonly<Record<string, string>>, pieces: readonly Uint8Array[]): void {
    if (this.closed || this.#stream.headersSent) return;
    const hasBody = pieces.length > 0 && this.#headers[':method'] !== 'HEAD';
    this.#stream.respond({ ':status': status, ...headers }, { endStream: !hasBody });
    this.#stream.resume(); // an unread body of the request would keep the stream open
    if (!hasBody) return;
    if (this.#stream.isRelayed !== true || sizeOf(pieces) < JOINED_BYTES_MAX)
      return sendPieces(pieces, this.#stream);
    this.#stream.sharePieces?.();
    this.#stream.cork(); // until `end`, so that everything is one message to the worker
    for (const piece of pieces) this.#stream.write(piece);
    this.#stream.end();
  }

  /** @internal */
  delegate(task: Task, listener: TaskListener): boolean {
    return (
      this.#stream.delegate?.(task, { omitsBody: this.#headers[':method'] === 'HEAD' }, listener) === true
    );
  }

  /** Resets the stream of a client that takes too long. */
  expire(): void {
    breakOff(this.#stream, constants.NGHTTP2_CANCEL);
  }
}

/** Returns the path of a URL without its query. */
export function pathOf(url = '/'): string {
  return url.split('?', 1)[0] ?? '/';
}

/** Other work waits during a write, so a write must be small. */
const WRITE_BYTES_MAX = 16 * 1024;
/** A worker gets a shorter response as one piece, because each piece costs more than its copy. */
const JOINED_BYTES_MAX = 4 * 1024;

const sizeOf = (pieces: readonly Uint8Array[]): number =>
  pieces.reduce((size, piece) => size + piece.byteLength, 0);

/**
 * When clients read again, the event loop reports hundreds of them at once. The queue divides their writes between
 * several turns, so commits do not wait for all of them.
 */
const WRITES = new FairQueue();

/** Writes the pieces as fast as the client reads, and ends the stream. */
export function sendPieces(pieces: readonly Uint8Array[], to: Writable): void {
  if (sizeOf(pieces) <= WRITE_BYTES_MAX) to.end(Buffer.concat(pieces));
  else WRITES.run(to, () => sendNext(slicesOf(pieces), to));
}

/** Waits for the end of each write, because the stream combines waiting writes. A pipeline would take more time. */
function sendNext(slices: Iterator<Uint8Array, void>, to: Writable): void {
  const { value } = slices.next();
  if (value === undefined) {
    to.end();
    return;
  }
  to.write(value, (error) => {
    if (!error) WRITES.run(to, () => sendNext(slices, to));
  });
}

function* slicesOf(pieces: readonly Uint8Array[]): Generator<Uint8Array, void> {
  for (const piece of pieces)
    for (let at = 0; at < piece.byteLength; at += WRITE_BYTES_MAX)
      yield piece.subarray(at, at + WRITE_BYTES_MAX);
}

/** The HTTP status of each gRPC status that can be the fault of the client or ends soon. */
const HTTP_STATUSES: Readonly<Partial<Record<number, number>>> = {
  0: 200,
  1: 499,
  3: 400,
  4: 504,
  5: 404,
  6: 409,
  7: 403,
  // Like 14, because clients such as curl then try again.
  8: 503,
  9: 409,
  10: 409,
  11: 400,
  12: 404,
  14: 503,
  16: 401,
};

/** Returns the HTTP status for a gRPC status. */
export const httpStatusOf = (code: number): number => HTTP_STATUSES[code] ?? 500;

/** Answers with the HTTP status for a gRPC status. `retryAfterMs`: when the client can try again. */
export function respondStatus(
  exchange: HttpExchange,
  status: Pick<CallStatus, 'code' | 'message'>,
  retryAfterMs?: number,
): void {
  const body = Buffer.from(`${status.message}\n`);
  const headers = {
    'content-type': 'text/plain; charset=utf-8',
    'content-length': String(body.length),
    ...(retryAfterMs === undefined ? {} : { 'retry-after': String(Math.ceil(retryAfterMs / 1000)) }),
  };
  exchange.respond(TOO_LARGE in status ? 413 : httpStatusOf(status.code), headers, [body]);
}
