/** Compute nodes that send the requests of `pact-node watch`. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { join } from 'node:path';
import { nodeUri } from '@pact-journal/journal-auth/internal/auth';
import { issueNodeCertificate, openIssuer, serialNumber } from '@pact-journal/journal-auth/internal/certs';

export interface NodeIdentity {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const CLUSTER_ID = 'pact';
const DAY_MS = 86_400_000;

/** Returns a function that issues certificates with the authority in a folder of `certs init`. */
export function nodeCertificates(folder: string): (name: string) => NodeIdentity {
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const issuer = openIssuer({ cert: read('client-ca.pem'), key: read('client-ca.key') });
  const ca = read('server-ca.pem');
  return (name) => {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const cert = issueNodeCertificate(issuer, {
      commonName: name,
      uri: nodeUri(CLUSTER_ID, name),
      serial: serialNumber(),
      notBeforeMs: Date.now() - DAY_MS,
      notAfterMs: Date.now() + DAY_MS,
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
    });
    return { ca, cert, key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })) };
  };
}

export class WaitingNode {
  readonly #session: ClientHttp2Session;
  #stamp = '';

  constructor(port: number, number: number, identity: NodeIdentity) {
    const localAddress = `127.1.${String(Math.floor(number / 250))}.${String(1 + (number % 250))}`;
    const options = { ...identity, localAddress, servername: 'localhost' };
    this.#session = connect(`https://127.0.0.1:${String(port)}`, options);
  }

  /** Downloads the bundle, and returns its stamp. */
  async fetch(): Promise<string> {
    const headers = await this.#get('bundle', {}, [200]);
    this.#stamp = String(headers.etag).replace(/^"[^.]*\./u, '"');
    return this.#stamp;
  }

  /** Waits for a change, and downloads it. Returns the times of both, in milliseconds since 1970. */
  async change(): Promise<{ readonly learnedMs: number; readonly fetchedMs: number }> {
    let headers: IncomingHttpHeaders;
    do headers = await this.#get('changes', { 'if-match': this.#stamp }, [204, 412]);
    while (Number(headers[':status']) === 204);
    const learnedMs = Date.now();
    await this.fetch();
    return { learnedMs, fetchedMs: Date.now() };
  }

  /** Resolves when the member has read the earlier requests. */
  ping(): Promise<unknown> {
    return new Promise((resolve) => setImmediate(() => this.#session.ping(resolve)));
  }

  close(): void {
    this.#session.destroy();
  }

  async #get(
    file: string,
    sent: IncomingHttpHeaders,
    statuses: readonly number[],
  ): Promise<IncomingHttpHeaders> {
    const stream = this.#session.request({ ':path': `/boot/self/${file}`, ...sent });
    const closed = once(stream.resume(), 'close');
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    await closed;
    if (!statuses.includes(Number(headers[':status'])))
      throw new Error(`${file}: status ${String(headers[':status'])}`);
    return headers;
  }
}
