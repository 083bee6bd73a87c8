/** Simulates compute nodes. They speak the protocol of `pact-node`, but apply nothing to this machine. */
import { createHash } from 'node:crypto';
import { connect, constants, type ClientHttp2Session } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import {
  decodeHeader,
  encodeProgress,
  encodeWishes,
  type Reason,
  type SentHeaders,
} from '@pact-journal/boot-files/internal/protocol';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { parseHostList } from '@pact-journal/site-config/internal/host-list';
import { SimulatedPackages } from './packages.ts';
import { RolloutPart } from './rollout-part.ts';

interface Trouble {
  readonly isOff?: boolean;
  /** The kind and the key of what differs. */
  readonly differs?: string;
  /** Why it could not be applied. Without it, the difference is a manual change. */
  readonly problem?: Reason;
}

const TROUBLES: ReadonlyMap<string, Trouble> = new Map(
  Object.entries<Trouble>({
    'sim[199-214],sim305': { isOff: true },
    'sim[070,131,132,340]': { differs: 'files /etc/security/limits.d/90-hpc.conf' },
    'sim[101,262,263]': {
      differs: 'mounts /scratch',
      problem: { code: 'failed', detail: 'no route to the server (simulated)' },
    },
    'sim[279-294]': { differs: 'network ib0', problem: { code: 'needsReboot' } },
  }).flatMap(([list, trouble]) => parseHostList('nodes', list).map((node) => [node, trouble] as const)),
);

const WITH_NEW_IMAGE = new Set(parseHostList('nodes', 'ctl1,login1,sim[311-374]'));

/** A member limits the requests per connection. */
const NODES_PER_CONNECTION = 64;
/** The nodes boot one after the other, so that a rollout takes them in order. */
const BOOT_GAP_MS = 10;
const APPLY_MS = 1_500;
const RETRY_MS = 2_000;

const pause = (ms: number): Promise<void> => sleep(ms, undefined, { ref: false });

/** The nodes run until the signal aborts. */
export function simulateNodes(
  nodes: readonly string[],
  endpoints: readonly string[],
  signal: AbortSignal,
): void {
  const running = nodes.filter((node) => TROUBLES.get(node)?.isOff !== true);
  const connections = Array.from({ length: Math.ceil(running.length / NODES_PER_CONNECTION) }, (_, at) => {
    const connection = new Connection(endpoints, at);
    for (const node of running.slice(at * NODES_PER_CONNECTION, (at + 1) * NODES_PER_CONNECTION))
      void pause(BOOT_GAP_MS * running.indexOf(node)).then(() => follow(node, connection, signal));
    return connection;
  });
  signal.addEventListener('abort', () => {
    for (const connection of connections) connection.close();
  });
}

async function follow(node: string, connection: Connection, signal: AbortSignal): Promise<void> {
  const { differs, problem } = TROUBLES.get(node) ?? {};
  const path = `/boot/${encodeURIComponent(node)}`;
  let [parts, since]: [readonly string[], number | undefined] = [[], undefined];
  let reported = '';
  const [packages, rollouts] = [new SimulatedPackages(WITH_NEW_IMAGE.has(node)), new RolloutPart()];
  const post = (name: string, expected: readonly number[], text: string): Promise<unknown> =>
    connection.request({ ':method': 'POST', ':path': `${path}/${name}` }, expected, { text });
  while (!signal.aborted) {
    try {
      const wishes = encodeWishes({ parts, hasCache: false, takesPatches: false, pieces: undefined });
      const { body } = await connection.request({ ':path': `${path}/bundle`, ...wishes }, [200]);
      const bundle = gunzipSync(body).toString('latin1');
      // The header is a text in the tar, so the bundle need not be unpacked.
      const named = decodeHeader(/format 1\n[^\0]*/u.exec(bundle)?.[0] ?? '');
      const { sequence, stamp } = named.header;
      parts = named.parts.map(({ hash }) => hash);
      const inventory = JSON.stringify(packages.apply(bundle, parts));
      if (since !== undefined) await pause(APPLY_MS);
      since ??= sequence;
      await post('report', [202, 204], [...versionLine(bundle, sequence), differs ?? ''].join('\n'));
      if (since === sequence) await post('records', [204, 400], batchOf(node));
      if (inventory !== reported) await post('updates', [204], inventory);
      reported = inventory;
      const problems = problem === undefined ? [] : [{ since, name: differs ?? '', reason: problem }];
      for (let status = 204; status === 204;) {
        const { observed, progress, waitMs } = rollouts.next(named.header, performance.now());
        for (const report of observed) await post('observed', [200], report);
        const headers = encodeProgress({
          ...progress,
          stamp,
          applied: sequence,
          problems,
          level: RULES_NEWEST,
        });
        ({ status } = await connection.request({ ':path': `${path}/changes`, ...headers }, [204, 412], {
          waitMs,
        }));
      }
    } catch {
      // Like a real node, it tries again until a member answers.
      await pause(RETRY_MS);
    }
  }
}

/** One parallel command, and the session behind a manual change. The journal ignores a repetition. */
function batchOf(node: string): string {
  const { differs, problem } = TROUBLES.get(node) ?? {};
  const manual = [
    { type: 'login', person: 'demo', detail: 'logged in as root (simulated)' },
    { type: 'drift', detail: `${String(differs)} (changed); open sessions: demo` },
    { type: 'logout', person: 'demo', detail: 'logged out' },
  ];
  const records = [
    { type: 'boot', detail: 'booted (simulated)' },
    {
      type: 'command',
      person: 'demo',
      detail: 'df /scratch',
      exit_code: Number(differs === 'mounts /scratch'),
    },
    ...(differs !== undefined && problem === undefined ? manual : []),
  ].map((record) => ({ ...record, at: new Date().toISOString() }));
  return JSON.stringify({
    stream: createHash('sha256').update(node).digest('hex').slice(0, 16),
    first: 0,
    records,
  });
}

/** Finds the number in `/etc/pact/version` by the hash of that file, so that the bundle need not be unpacked. */
function versionLine(bundle: string, sequence: number): readonly string[] {
  for (let version = sequence; version >= 0; version -= 1) {
    const hash = createHash('sha256')
      .update(`${String(version)}\n`)
      .digest('hex');
    if (bundle.includes(hash)) return [`version ${String(version)}`];
  }
  return [];
}

/** A connection to one member. It moves to the next one after a failure. */
class Connection {
  readonly #endpoints: readonly string[];
  #turn: number;
  #session: ClientHttp2Session | undefined;
  #isClosed = false;

  constructor(endpoints: readonly string[], turn: number) {
    this.#endpoints = endpoints;
    this.#turn = turn;
  }

  /** Rejects if the response has another status than the expected ones. After `waitMs` without one, the status is 204. */
  async request(
    headers: SentHeaders,
    expected: readonly number[],
    { text, waitMs }: { readonly text?: string; readonly waitMs?: number | undefined } = {},
  ): Promise<{ readonly status: number; readonly body: Buffer }> {
    const session = this.#open();
    const stream = session.request(headers);
    let status = 0;
    stream.once('response', (response) => (status = response[':status'] ?? 0));
    if (waitMs !== undefined)
      stream.setTimeout(waitMs, () => {
        status ||= 204;
        stream.close(constants.NGHTTP2_CANCEL);
      });
    if (text !== undefined) stream.end(text);
    const body = Buffer.concat((await stream.toArray()) as Buffer[]);
    if (expected.includes(status)) return { status, body };
    if (status === 503) session.destroy();
    throw new Error(`the member answered ${String(status)}`);
  }

  close(): void {
    this.#isClosed = true;
    this.#session?.destroy();
  }

  #open(): ClientHttp2Session {
    if (this.#isClosed) throw new Error('the demo has ended');
    if (this.#session !== undefined && !this.#session.closed && !this.#session.destroyed)
      return this.#session;
    this.#session = connect(`http://${this.#endpoints[this.#turn % this.#endpoints.length] ?? ''}`);
    this.#turn += 1;
    // Its requests get the error too.
    return this.#session.on('error', () => undefined);
  }
}
