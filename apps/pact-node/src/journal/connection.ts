/** One connection for many requests. It uses HTTP/2 if the peer offers it, and HTTP/1.1 otherwise. */
import type { Agent, IncomingHttpHeaders } from 'node:http';
import { connect, constants, type ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { listFolder, readText } from '@pact-journal/host-capture/internal/readers';
import { openSocket, type SocketOptions } from './sockets.ts';

export interface WebRequest {
  readonly path: string;
  /** Empty values are left out. */
  readonly headers?: Readonly<Record<string, string | number | undefined>>;
  /** Makes it a POST. */
  readonly body?: string;
  /** The request fails if it makes no progress for so long. Default: 60. */
  readonly silentSeconds?: number;
  /** Fewer bytes within that time do not count as progress. */
  readonly minBytes?: number;
  /** Until the answer begins, a ping of the peer counts as progress. */
  readonly countsPings?: boolean;
  readonly maxBytes?: number;
  readonly signal?: AbortSignal | undefined;
}

export interface WebAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The peer has not answered in time. */
export class SilenceError extends Error {}

interface Listener {
  readonly onAnswer: (status: number, headers: IncomingHttpHeaders, body: Readable) => void;
  readonly onError: (error: Error) => void;
}

const PING_MS = 5_000;
const WINDOW_BYTES = 4 * 1024 ** 2;
/** A large upload gets more time, as if it had this speed. */
const UPLOAD_BYTES_PER_MS = 50;

const closedEarly = (): Error => new Error('the connection has ended before the answer');

function mtuOf(link: string): string | undefined {
  try {
    return readText(`/sys/class/net/${link}/mtu`);
  } catch {
    // The link is being removed.
    return undefined;
  }
}

export class WebConnection {
  readonly #url: URL;
  readonly #socket: Socket;
  readonly #session: ClientHttp2Session | undefined;
  readonly #mtus = listFolder('/sys/class/net').map((link) => ({ link, mtu: mtuOf(link) }));
  #agent: Agent | undefined;
  #requests = 0;
  #isRetired = false;

  static async open(address: string, options: SocketOptions): Promise<WebConnection> {
    const url = new URL(address);
    return new WebConnection(url, await openSocket(url, options));
  }

  private constructor(url: URL, socket: Socket) {
    this.#url = url;
    this.#socket = socket;
    if (!('alpnProtocol' in socket) || socket.alpnProtocol !== 'h2') return;
    const settings = { enablePush: false, initialWindowSize: WINDOW_BYTES };
    // The requests get the errors too.
    this.#session = connect(url, { createConnection: () => socket, settings }).on('error', () => undefined);
    this.#session.setLocalWindowSize(WINDOW_BYTES);
  }

  get isUsable(): boolean {
    const session = this.#session;
    if (this.#isRetired || !this.#socket.writable) return false;
    return session === undefined ? this.#requests === 0 : !session.closed && !session.destroyed;
  }

  /** The channel binding of RFC 9266: a value that only the two ends of this connection have. */
  get binding(): string | undefined {
    if (!(this.#socket instanceof TLSSocket)) return undefined;
    return this.#socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('hex');
  }

  /** Ends the connection soon if it is dead. Returns false if the protocol cannot test this. */
  check(onResult?: (isAlive: boolean) => void): boolean {
    if (this.#session === undefined) return false;
    // After long synchronous work, timers run before the answer is read.
    let isAlive = false;
    const giveUp = (): void => {
      onResult?.(false);
      this.destroy();
    };
    const timer = setTimeout(() => setImmediate(() => isAlive || giveUp()), PING_MS);
    return this.#session.ping((error) => {
      onResult?.(error === null);
      isAlive = true;
      clearTimeout(timer);
    });
  }

  /**
   * Returns true if this connection works, and TCP still reaches the same address by its name. That needs no handshake. Only a
   * handshake shows whether another MTU works.
   */
  async isRepeatable(): Promise<boolean> {
    if (this.#session === undefined || !this.isUsable) return false;
    if (this.#mtus.some(({ link, mtu }) => (mtuOf(link) ?? mtu) !== mtu)) return false;
    try {
      const url = new URL(`http://${this.#url.hostname}:${String(this.#socket.remotePort)}`);
      const socket = await openSocket(url, { connectSeconds: 2 });
      const isSame = socket.remoteAddress === this.#socket.remoteAddress;
      socket.destroy();
      return isSame && (await new Promise((resolve) => this.check(resolve) || resolve(false)));
    } catch {
      return false;
    }
  }

  /** Closes the connection after its open requests. */
  retire(): void {
    this.#isRetired = true;
    if (this.#requests === 0) this.destroy();
  }

  destroy(): void {
    this.#session?.destroy();
    this.#socket.destroy();
  }

  async send(request: WebRequest): Promise<WebAnswer> {
    const { body = '', silentSeconds = 60, minBytes = 1, maxBytes = Infinity, signal } = request;
    const cleanups: (() => void)[] = [];
    this.#requests += 1;
    try {
      signal?.throwIfAborted();
      return await new Promise<WebAnswer>((resolve, reject) => {
        const giveUp = (): void => reject(new SilenceError(`no answer for ${String(silentSeconds)} s`));
        const timer = setTimeout(giveUp, silentSeconds * 1_000 + body.length / UPLOAD_BYTES_PER_MS);
        const onPing = (): void => void timer.refresh();
        if (request.countsPings === true) this.#session?.on('ping', onPing);
        signal?.addEventListener('abort', giveUp);
        cleanups.push(() => {
          clearTimeout(timer);
          this.#session?.off('ping', onPing);
          signal?.removeEventListener('abort', giveUp);
        });
        const onAnswer: Listener['onAnswer'] = (status, headers, stream) => {
          this.#session?.off('ping', onPing);
          const chunks: Buffer[] = [];
          let [size, sizeAtProgress] = [0, 0];
          stream.on('error', reject).on('data', (chunk: Buffer) => {
            chunks.push(chunk);
            size += chunk.length;
            if (size > maxBytes) reject(new Error('the answer is too large'));
            if (size - sizeAtProgress < minBytes) return;
            sizeAtProgress = size;
            timer.refresh();
          });
          stream.on('end', () => {
            if (status !== 304 && size < Number(headers['content-length'])) reject(closedEarly());
            else resolve({ status, headers, body: Buffer.concat(chunks.splice(0)) });
          });
        };
        cleanups.push(this.#start(request, { onAnswer, onError: reject }));
      });
    } finally {
      for (const cleanup of cleanups) cleanup();
      this.#requests -= 1;
      if (this.#isRetired) this.retire();
    }
  }

  /** Returns a function that cancels the request unless it has ended. */
  #start(request: WebRequest, { onAnswer, onError }: Listener): () => void {
    const method = request.body === undefined ? 'GET' : 'POST';
    const path = this.#url.pathname.replace(/\/$/u, '') + request.path;
    const headers = headersOf(request, this.#url);
    if (this.#session !== undefined) {
      const stream = this.#session.request({
        ':method': method,
        ':authority': this.#url.host,
        ':path': path,
        ...headers,
      });
      stream.on('response', (answer) => onAnswer(Number(answer[':status']), answer, stream));
      stream.on('error', onError).on('close', () => onError(closedEarly()));
      if (request.body !== undefined) stream.end(request.body);
      return () => stream.close(constants.NGHTTP2_CANCEL);
    }
    const http = process.getBuiltinModule('node:http');
    this.#agent ??= Object.assign(new http.Agent({ keepAlive: true }), {
      createConnection: () => this.#socket,
    });
    const sent = http.request({
      agent: this.#agent,
      method,
      path,
      headers: { host: this.#url.host, ...headers },
    });
    sent.on('response', (answer) => onAnswer(Number(answer.statusCode), answer.headers, answer));
    sent.on('error', onError).end(request.body);
    return () => sent.destroy();
  }
}

function headersOf({ headers, body }: WebRequest, { username, password }: URL): Record<string, string> {
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64');
  const all = {
    'user-agent': 'pact-node',
    'content-length': body === undefined ? undefined : Buffer.byteLength(body),
    authorization: username === '' ? undefined : `Basic ${login}`,
    ...headers,
  };
  // HTTP/2 forbids spaces around a value.
  const texts = Object.entries(all).map(([name, value]) => [name, String(value ?? '').trim()] as const);
  return Object.fromEntries(texts.filter(([, value]) => value !== ''));
}
