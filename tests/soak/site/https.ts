/** Requests to the client port as a compute node or a person, without the client library. */
import { readFileSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { get } from 'node:https';
import { join } from 'node:path';

export interface Answer {
  /** 0 if the member has not answered. */
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Buffer;
}

export interface Request {
  /** The node that shows its certificate. */
  readonly node?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  readonly signal?: AbortSignal;
}

const SILENCE: Answer = { status: 0, headers: {}, body: Buffer.alloc(0) };

export class Https {
  readonly #sessions = new Map<string, ClientHttp2Session>();
  readonly #read: (name: string) => Buffer;

  constructor(certs: string) {
    this.#read = (name) => readFileSync(join(certs, name));
  }

  send(address: string, path: string, { node, headers, body, signal }: Request): Promise<Answer> {
    return new Promise((resolve) => {
      const fields = { ':path': path, ':method': body === undefined ? 'GET' : 'POST', ...headers };
      const stream = this.#session(address, node).request(fields, signal && { signal });
      const chunks: Buffer[] = [];
      const received: Record<string, unknown> = {};
      for (const event of ['response', 'trailers'])
        stream.on(event, (more: object) => Object.assign(received, more));
      stream.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', () => resolve(SILENCE));
      stream.setTimeout(60_000, () => stream.destroy(new Error('no answer')));
      stream.on('close', () =>
        resolve(
          stream.rstCode === 0
            ? { status: Number(received[':status'] ?? 0), headers: received, body: Buffer.concat(chunks) }
            : SILENCE,
        ),
      );
      if (body !== undefined) stream.end(body);
    });
  }

  /** Reads a page of the metrics port. */
  page(address: string, path: string, token: string): Promise<string> {
    const options = { ca: this.#read('server-ca.pem'), headers: { authorization: `Bearer ${token}` } };
    return new Promise((resolve, reject) => {
      get(`https://${address}${path}`, options, (response) => {
        response.toArray().then((chunks) => resolve(chunks.join('')), reject);
      }).on('error', reject);
    });
  }

  /** Ends all connections. The next request opens a new one. */
  close(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  #session(address: string, node: string | undefined): ClientHttp2Session {
    const name = `${node ?? ''}@${address}`;
    const open = this.#sessions.get(name);
    if (open !== undefined && !open.closed && !open.destroyed) return open;
    const identity =
      node === undefined
        ? {}
        : { cert: this.#read(`node-${node}/client.pem`), key: this.#read(`node-${node}/client.key`) };
    const session = connect(`https://${address}`, {
      ca: this.#read('server-ca.pem'),
      servername: 'localhost',
      ...identity,
    });
    this.#sessions.set(
      name,
      session.on('error', () => undefined),
    );
    return session;
  }
}
