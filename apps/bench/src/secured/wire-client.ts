/** Sends calls over one connection, with as little overhead as possible. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type ClientHttp2Session } from 'node:http2';
import { journal, stream } from '@pact-journal/journal-proto';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { framed } from '@pact-journal/rpc-server';
import { benchEntry, encodeAppend, JOURNAL_APPEND_PATH } from '../commit/entry.ts';

export const BOOT_PATH = stream.BootConfigServiceDefinition.streamBootConfig.path;
export const BOOT_VCLUSTER = 'floor';
export const NODE_ID = 'node-00001';

/** The boot request of a node in {@link BOOT_VCLUSTER}. */
export const BOOT_REQUEST = framed(
  stream.BootConfigRequest.encode({
    nodeId: NODE_ID,
    vclusterId: BOOT_VCLUSTER,
    lastKnownVersion: undefined,
  }).finish(),
);

const COMMIT_REQUEST = framed(encodeAppend(benchEntry()));

export class WireClient {
  readonly #session: ClientHttp2Session;
  readonly #token: string | undefined;

  private constructor(session: ClientHttp2Session, token: string | undefined) {
    this.#session = session;
    this.#token = token;
  }

  static async connect(address: string, ca: string, token?: string): Promise<WireClient> {
    const session = connect(`https://${address}`, {
      ca,
      settings: { initialWindowSize: 4 * 1024 * 1024, enablePush: false },
    });
    await once(session, 'remoteSettings');
    session.setLocalWindowSize(64 * 1024 * 1024);
    return new WireClient(session, token);
  }

  boot(): Promise<number> {
    return this.call(BOOT_PATH, BOOT_REQUEST);
  }

  commit(): Promise<number> {
    return this.call(JOURNAL_APPEND_PATH, COMMIT_REQUEST);
  }

  append(entry: NewConfigEntry): Promise<number> {
    return this.call(JOURNAL_APPEND_PATH, framed(encodeAppend(entry)));
  }

  /** Returns the duration of the call in milliseconds. Rejects if it does not end with OK. */
  call(path: string, body: Buffer): Promise<number> {
    const startedMs = performance.now();
    return new Promise((resolve, reject) => {
      const call = this.#session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
      });
      let status: unknown;
      const take = (headers: object): void => {
        if ('grpc-status' in headers) status = headers['grpc-status'];
      };
      call.on('response', take);
      call.on('trailers', take);
      call.on('error', reject);
      call.on('close', () => {
        if (status === '0') resolve(performance.now() - startedMs);
        else reject(new Error(`${path} ended with status ${String(status)}`));
      });
      call.resume();
      call.end(body);
    });
  }

  /** Creates an incompressible overlay of about 150,000 bytes for {@link BOOT_VCLUSTER}. */
  async declareOverlay(): Promise<void> {
    const randomText = (characters: number) =>
      randomBytes(characters).toString('base64').slice(0, characters);
    for (const key of ['one', 'two']) {
      const entry = aCommit(vcluster(BOOT_VCLUSTER), { kernel: { [`bench.${key}`]: randomText(100_000) } });
      await this.append(entry);
    }
    const { assignNode } = journal.NodeServiceDefinition;
    const assignment = { nodeId: NODE_ID, vclusterId: BOOT_VCLUSTER, author: undefined, message: undefined };
    await this.call(assignNode.path, framed(assignNode.requestSerialize(assignment)));
    await this.boot();
  }

  close(): void {
    this.#session.destroy();
  }
}
