/** Presents requests with HTTP/1.1 as streams, for clients such as wget and for proxies. */
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { CallConnection, CallStream, RespondOptions } from '../calls/call-stream.ts';

export interface Http1Options {
  readonly maxHeaderBytes: number;
  /** How long a client may read nothing of a response, in ms. */
  readonly stallTimeoutMs: number;
  readonly keepsConnections: boolean;
  readonly onCall: (stream: CallStream, headers: IncomingHttpHeaders) => void;
}

/** How long a connection may wait for the headers of its next request, in ms. */
const IDLE_MS = 5_000;

/** Returns true if the client of a connection without TLS uses HTTP/1. It must have sent data. */
export function usesHttp1(socket: Socket): boolean {
  const data = socket.read() as Buffer | null;
  if (data !== null) socket.unshift(data);
  // A client with HTTP/2 begins with `PRI`.
  return /^(?:G|H|PO)/u.test(data?.toString('latin1', 0, 2) ?? '');
}

class Http1Connection implements CallConnection {
  readonly isHttp1 = true;
  readonly socket: Socket;
  /** The response that has not ended yet. */
  open: ServerResponse | undefined;
  /** Begins the request that waits for `open`. */
  next: (() => void) | undefined;
  idle: NodeJS.Timeout | undefined;
  isClosing = false;

  constructor(socket: Socket) {
    this.socket = socket;
    this.awaitRequest();
  }

  get destroyed(): boolean {
    return this.socket.destroyed;
  }

  awaitRequest(): void {
    if (!this.destroyed) this.idle = setTimeout(() => this.socket.destroy(), IDLE_MS).unref();
  }
}

export class Http1Server {
  readonly #options: Http1Options;
  readonly #server: Server;
  readonly #connections = new Map<Socket, Http1Connection>();

  constructor(options: Http1Options) {
    this.#options = options;
    this.#server = createServer(
      { maxHeaderSize: options.maxHeaderBytes, keepAliveTimeout: 0 },
      (request, response) => this.#onRequest(request, response),
    );
    if (!options.keepsConnections) this.#server.maxRequestsPerSocket = 1;
  }

  get sockets(): readonly Socket[] {
    return [...this.#connections.keys()];
  }

  accept(socket: Socket): void {
    const connection = new Http1Connection(socket);
    connection.isClosing = !this.#options.keepsConnections;
    this.#connections.set(socket, connection);
    socket.once('close', () => {
      clearTimeout(connection.idle);
      this.#connections.delete(socket);
    });
    this.#server.emit('connection', socket);
  }

  /** Closes idle connections now, and the others after their response. */
  close(): void {
    for (const connection of this.#connections.values()) {
      connection.isClosing = true;
      if (connection.open === undefined) connection.socket.destroySoon();
    }
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    const connection = this.#connections.get(request.socket);
    if (connection === undefined) return void request.socket.destroy();
    const begin = (): void => this.#begin(connection, request, response);
    if (connection.open === undefined) begin();
    // A client can have its whole response before the server sees the end of it.
    else if (connection.open.headersSent && connection.next === undefined) connection.next = begin;
    // node:http would accept any number of pipelined requests.
    else request.socket.destroy();
  }

  #begin(connection: Http1Connection, request: IncomingMessage, response: ServerResponse): void {
    const { socket, method = '', url = '/' } = request;
    clearTimeout(connection.idle);
    connection.open = response;
    response.once('finish', () => {
      const { next } = connection;
      connection.open = connection.next = undefined;
      socket.setTimeout(0);
      connection.awaitRequest();
      if (connection.isClosing) socket.destroySoon();
      else if (socket.writable) next?.();
    });
    const stream = new Http1Stream(connection, request, response, this.#options.stallTimeoutMs);
    this.#options.onCall(stream, { ...request.headers, ':method': method, ':path': url });
  }
}

class Http1Stream extends Duplex implements CallStream {
  readonly #connection: Http1Connection;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #stallTimeoutMs: number;

  constructor(
    connection: Http1Connection,
    request: IncomingMessage,
    response: ServerResponse,
    stallTimeoutMs: number,
  ) {
    super({ autoDestroy: false });
    this.#connection = connection;
    this.#request = request;
    this.#response = response;
    this.#stallTimeoutMs = stallTimeoutMs;
    const destroy = (): void => void this.destroy();
    request.on('data', (piece: Buffer) => this.push(piece) || request.pause());
    request.once('end', () => this.push(null)).on('error', destroy);
    response.once('close', destroy).on('error', destroy);
    this.on('error', destroy);
  }

  get session(): CallConnection | undefined {
    return this.destroyed ? undefined : this.#connection;
  }

  get headersSent(): boolean {
    return this.#response.headersSent;
  }

  respond({ ':status': status, ...headers }: OutgoingHttpHeaders, { endStream }: RespondOptions = {}): void {
    // A client that was refused must not keep its place.
    const closes = Number(status) >= 400 || this.#connection.isClosing;
    this.#connection.socket.setTimeout(this.#stallTimeoutMs);
    this.#response.writeHead(Number(status), closes ? { ...headers, connection: 'close' } : headers);
    if (endStream === true) this.end();
  }

  sendTrailers(trailers: OutgoingHttpHeaders): void {
    this.#response.addTrailers(trailers);
  }

  /** HTTP/1.1 can only close the connection. The code 0 lets the response arrive first. */
  close(code: number): void {
    const { socket } = this.#connection;
    if (code !== 0) socket.destroy();
    else this.#connection.isClosing = true;
  }

  override _read(): void {
    this.#request.resume();
  }

  override _write(piece: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#response.write(piece, done);
  }

  override _final(done: () => void): void {
    this.#response.end(done);
  }
}
