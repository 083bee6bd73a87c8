/**
 * An S3 server for tests: fauxqs (from npm, with all data in memory) behind a proxy. The proxy adds support for
 * If-None-Match on writes, as in AWS, MinIO and Ceph, and can cause faults.
 */
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { startFauxqs, type FauxqsServer } from 'fauxqs';

/** A fault of one request. */
export type Fault =
  | { readonly kind: 'refuse'; readonly status: number; readonly code: string }
  /** Never responds. */
  | { readonly kind: 'hang' }
  /** Sends the start of a body. Then it sends nothing more, or closes the connection. */
  | { readonly kind: 'stall' | 'cut' }
  /** Changes a byte in the body of the response. */
  | { readonly kind: 'corrupt' };

export interface S3ServerOptions {
  /** With `false`, the server ignores If-None-Match. With `refused`, it refuses such requests. */
  readonly conditional?: boolean | 'refused';
}

export const BUCKET = 'backups';

/** Credentials for the SDK. The server accepts all credentials. */
export const S3_ENVIRONMENT = {
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
  AWS_REGION: 'us-east-1',
  AWS_EC2_METADATA_DISABLED: 'true',
} as const;

export class S3Server {
  /** Called for every request. Returns a fault, or undefined for none. */
  fault: (request: IncomingMessage) => Fault | undefined = () => undefined;
  /** All requests, as `METHOD /path?query`. */
  readonly requests: string[] = [];
  /** Headers of the last request per `METHOD /path`. */
  readonly headers = new Map<string, IncomingMessage['headers']>();
  readonly #upstream: FauxqsServer;
  readonly #front: Server;
  readonly #conditional: boolean | 'refused';
  /** Settles when the last conditional write ends. They run one at a time. */
  #queue: Promise<unknown> = Promise.resolve();

  private constructor(upstream: FauxqsServer, conditional: boolean | 'refused') {
    this.#upstream = upstream;
    this.#conditional = conditional;
    this.#front = createServer((request, response) => {
      this.#handle(request, response).catch((error: unknown) => response.destroy(error as Error));
    });
  }

  static async start({ conditional = true }: S3ServerOptions = {}, port = 0): Promise<S3Server> {
    const upstream = await startFauxqs({ port: 0, logger: false });
    upstream.createBucket(BUCKET);
    const server = new S3Server(upstream, conditional);
    await new Promise<void>((resolve) => server.#front.listen(port, '127.0.0.1', resolve));
    return server;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${String((this.#front.address() as AddressInfo).port)}`;
  }

  /** Returns the URL of a backup on this server. */
  url(prefix: string, parameters = ''): string {
    const endpoint = encodeURIComponent(this.endpoint);
    return `s3://${BUCKET}/${prefix}?endpoint=${endpoint}&region=us-east-1&path-style=true${parameters}`;
  }

  async close(): Promise<void> {
    this.#front.closeAllConnections();
    await new Promise((resolve) => this.#front.close(resolve));
    await this.#upstream.stop();
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const body = Buffer.concat(chunks);
    const { method = 'GET', url = '/' } = request;
    this.requests.push(`${method} ${url}`);
    this.headers.set(`${method} ${url.split('?')[0] ?? ''}`, request.headers);
    const fault = this.fault(request);
    if (fault?.kind === 'hang') return;
    if (fault?.kind === 'stall' || fault?.kind === 'cut') {
      // With a checksum, the SDK wraps the body in another stream.
      response.writeHead(200, { 'content-length': 5, 'x-amz-checksum-sha256': `${'A'.repeat(43)}=` });
      response.write('<', () => fault.kind === 'cut' && response.socket?.end());
      return;
    }
    if (fault?.kind === 'refuse') return refuse(response, fault.status, fault.code);
    const asks = method === 'PUT' && request.headers['if-none-match'] === '*';
    if (asks && this.#conditional === 'refused') return refuse(response, 501, 'NotImplemented');
    if (!asks || this.#conditional === false)
      return this.#forward(request, body, response, fault?.kind === 'corrupt');
    const work = this.#queue.then(async () => {
      if (await this.#exists(url)) return refuse(response, 412, 'PreconditionFailed');
      return this.#forward(request, body, response, false);
    });
    this.#queue = work.catch(() => undefined);
    await work;
  }

  async #exists(url: string): Promise<boolean> {
    const path = url.split('?')[0] ?? '';
    const answer = await this.#send('HEAD', path, {}, Buffer.alloc(0));
    return answer.status === 200;
  }

  async #forward(
    request: IncomingMessage,
    body: Buffer,
    response: ServerResponse,
    corrupt: boolean,
  ): Promise<void> {
    const { method = 'GET', url = '/' } = request;
    const answer = await this.#send(method, url, request.headers, body);
    if (corrupt && answer.body.length > 0) {
      const at = Math.floor(answer.body.length / 2);
      answer.body[at] = (answer.body[at] ?? 0) ^ 1;
    }
    response.writeHead(answer.status, answer.headers);
    response.end(answer.body);
  }

  #send(
    method: string,
    path: string,
    headers: IncomingMessage['headers'],
    body: Buffer,
  ): Promise<{
    readonly status: number;
    readonly headers: IncomingMessage['headers'];
    readonly body: Buffer;
  }> {
    return new Promise((resolve, reject) => {
      const onward = httpRequest(
        { host: '127.0.0.1', port: this.#upstream.port, method, path, headers },
        (answer) => {
          const chunks: Buffer[] = [];
          answer.on('data', (chunk: Buffer) => chunks.push(chunk));
          answer.on('end', () => {
            resolve({
              status: answer.statusCode ?? 500,
              headers: answer.headers,
              body: Buffer.concat(chunks),
            });
          });
          answer.on('error', reject);
        },
      );
      onward.on('error', reject);
      onward.end(body);
    });
  }
}

function refuse(response: ServerResponse, status: number, code: string): void {
  const body = `<?xml version="1.0" encoding="UTF-8"?><Error><Code>${code}</Code><Message>${code}</Message></Error>`;
  response.writeHead(status, {
    'content-type': 'application/xml',
    'content-length': Buffer.byteLength(body),
  });
  response.end(body);
}
