/** Runs clusters of `serve` processes, whose nodes can be killed and restarted. */
import type { ChildProcess } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { MAIN, SOURCE_MAIN, startCli, type CliOptions } from '../cli/run-cli.ts';

export interface ReadyLine {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'learner';
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  readonly data_dir: string;
  readonly pid: number;
}

/** The tested fields of `/health` and `/ready`. */
export interface NodeHealth {
  readonly node_id: number;
  readonly role: string;
  readonly leader_id: number;
  readonly term: number;
  readonly applied_index: number;
}

/** The ports, the directory and the flags of a node. */
export interface NodePlace {
  readonly id: number;
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  readonly dataDir: string;
}

const PORTS_PER_NODE = 3;
/** These ports are below 32768, because Linux uses higher ones for outgoing connections. */
const ALL_PORTS = { first: 10_000, parts: 4, perPart: 5_400 } as const;
/** Files that run at the same time get different parts. Otherwise one could take the port of a node that another has killed. */
const firstPort =
  ALL_PORTS.first + (Number(process.env['VITEST_POOL_ID'] ?? 0) % ALL_PORTS.parts) * ALL_PORTS.perPart;
const PORTS = { first: firstPort, last: firstPort + ALL_PORTS.perPart - 100 } as const;
let nextPort = PORTS.first + (process.pid % 170) * 30;

/** Returns the first of `count` consecutive free ports. Later calls in this process return other ports. */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const first = nextPort;
    nextPort += count;
    if (nextPort > PORTS.last) nextPort = PORTS.first;
    const free = await Promise.all(Array.from({ length: count }, (_, index) => isFree(first + index)));
    if (free.every(Boolean)) return first;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => {
      resolve(false);
    });
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

const started = new Set<TestNode>();

/** Kills all nodes that this test file has started, also after a failed test. */
export async function killAllNodes(): Promise<void> {
  await Promise.all([...started].filter((node) => node.running).map((node) => node.kill('SIGKILL')));
  started.clear();
}

/** A bundle already contains the delay. */
function withFollowerDelay(options: CliOptions): CliOptions {
  const { env = {}, program = MAIN } = options;
  if (!('PACT_TEST_FOLLOWER_DELAY_MS' in process.env) || program !== SOURCE_MAIN) return options;
  const delay = new URL('../../../../packages/raft-core/test/follower-delay.ts', import.meta.url);
  const NODE_OPTIONS = `${env['NODE_OPTIONS'] ?? ''} --import=${delay.href}`;
  return { ...options, env: { ...env, NODE_OPTIONS } };
}

/** A running `serve` process. */
export class TestNode {
  readonly place: NodePlace;
  readonly pid: number;
  /** The log output so far. */
  log = '';
  /** Number of printed ready lines. */
  announcements = 0;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
  readonly #child: ChildProcess;
  readonly #ready: Promise<ReadyLine>;

  constructor(place: NodePlace, flags: readonly string[], options: Omit<CliOptions, 'stdin'> = {}) {
    const own = [
      '--node-id',
      String(place.id),
      '--data-dir',
      place.dataDir,
      '--listen-grpc',
      place.grpc,
      '--listen-raft',
      place.raft,
      '--listen-metrics',
      place.metrics,
    ];
    const child = startCli(['serve', '--json', ...own, ...flags], withFollowerDelay(options));
    this.place = place;
    this.pid = child.pid ?? 0;
    this.#child = child;
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        resolve({ code, signal });
      });
    });
    this.#ready = new Promise((resolve, reject) => {
      createInterface({ input: child.stdout }).on('line', (line) => {
        this.announcements += 1;
        const parsed = JSON.parse(line) as { readonly nodes: readonly ReadyLine[] };
        const [node] = parsed.nodes;
        // A launcher in between would swallow SIGSTOP, and turn SIGKILL into a clean stop. This error fails the whole run.
        if (node?.pid !== this.pid) throw new Error(`process ${String(this.pid)} is not the server: ${line}`);
        resolve(node);
      });
      void this.exited.then(() => {
        reject(new Error(`node ${String(place.id)} exited before it was ready:\n${this.log}`));
      });
    });
    this.#ready.catch(() => undefined);
    started.add(this);
  }

  get running(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  ready(): Promise<ReadyLine> {
    return this.#ready;
  }

  async kill(signal: NodeJS.Signals): Promise<void> {
    this.#child.kill(signal);
    await this.exited;
  }

  async http(path: string): Promise<Response> {
    return fetch(`http://${this.place.metrics}${path}`, { signal: AbortSignal.timeout(5_000) });
  }

  /** Returns undefined if the node does not respond. */
  async health(): Promise<NodeHealth | undefined> {
    try {
      return (await (await this.http('/ready')).json()) as NodeHealth;
    } catch {
      return undefined;
    }
  }
}

export interface TestClusterOptions {
  readonly nodes?: number;
  readonly learners?: number;
  readonly flags?: readonly string[];
  /** Environment variables of a node. */
  readonly env?: (id: number) => Readonly<Record<string, string>>;
}

export class TestCluster {
  readonly places: readonly NodePlace[];
  readonly #directory: string;
  readonly #flags: readonly string[];
  readonly #env: (id: number) => Readonly<Record<string, string>>;
  readonly #nodes = new Map<number, TestNode>();

  private constructor(
    directory: string,
    places: readonly NodePlace[],
    flags: readonly string[],
    env: (id: number) => Readonly<Record<string, string>>,
  ) {
    this.#directory = directory;
    this.places = places;
    this.#flags = flags;
    this.#env = env;
  }

  /** Starts a cluster, and waits until all nodes follow a leader. */
  static async start(options: TestClusterOptions = {}): Promise<TestCluster> {
    const cluster = await TestCluster.prepare(options);
    await cluster.startAll();
    return cluster;
  }

  /** Creates a cluster without starting its nodes, for existing data directories. */
  static async prepare(options: TestClusterOptions = {}): Promise<TestCluster> {
    const { nodes = 1, learners = 0, flags = [], env = () => ({}) } = options;
    const count = nodes + learners;
    const directory = await mkdtemp(join(tmpdir(), 'pact-cluster-'));
    const places = await makePlaces(directory, count);
    const members = places.flatMap((place, index) => [
      '--member',
      `${String(place.id)}=${place.raft},${place.grpc},${place.metrics}${index >= nodes ? ',learner' : ''}`,
    ]);
    return new TestCluster(directory, places, [...members, ...flags], env);
  }

  /** Adds a node without starting it. */
  async newPlace(id: number): Promise<NodePlace> {
    const [place] = await makePlaces(this.#directory, 1, id);
    if (place === undefined) throw new Error('no place');
    return place;
  }

  async startAll(flags: readonly string[] = [], timeoutMs?: number): Promise<void> {
    for (const { id } of this.places) this.startNode(id, { flags });
    await this.leader(timeoutMs);
  }

  /** Starts a node with its existing data. */
  startNode(
    id: number,
    { flags = [], ...options }: Omit<CliOptions, 'stdin'> & { readonly flags?: readonly string[] } = {},
  ): TestNode {
    const place = this.places.find((candidate) => candidate.id === id);
    if (place === undefined) throw new Error(`there is no node ${String(id)}`);
    const env = this.#env(id);
    // `faults.mjs` changes modules of the sources, and a bundle has its own copies.
    const program = 'FAULTS' in env ? { program: SOURCE_MAIN } : {};
    const node = new TestNode(place, [...this.#flags, ...flags], { env, ...program, ...options });
    this.#nodes.set(id, node);
    return node;
  }

  node(id: number): TestNode {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`node ${String(id)} was not started`);
    return node;
  }

  get running(): readonly TestNode[] {
    return [...this.#nodes.values()].filter((node) => node.running);
  }

  /** Waits until all running nodes follow a leader, and returns it. */
  async leader(timeoutMs = 30_000): Promise<TestNode> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const views = await Promise.all(this.running.map((node) => node.health()));
      const [first] = views;
      if (
        first !== undefined &&
        first.leader_id !== 0 &&
        views.every((view) => view?.leader_id === first.leader_id && view.term === first.term)
      ) {
        const leader = this.running.find((node) => node.place.id === first.leader_id);
        if (leader !== undefined) return leader;
      }
      if (performance.now() > deadline || this.running.length === 0) {
        throw new Error(
          `no common leader: ${JSON.stringify(views)}\n${[...this.#nodes.values()].map((node) => node.log.slice(-2_000)).join('\n---\n')}`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
  }

  /** Waits until all running nodes have applied the earlier commits. Before that, a follower can boot a node with older values. */
  async caughtUp(): Promise<void> {
    const applied = (): Promise<number[]> =>
      Promise.all(this.running.map(async (node) => (await node.health())?.applied_index ?? 0));
    const newest = Math.max(...(await applied()));
    while (Math.min(...(await applied())) < newest) await new Promise((resolve) => setTimeout(resolve, 25));
  }

  /** Stops all nodes and deletes their data. */
  async stop(): Promise<void> {
    await killAllNodes();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async stopAll(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.running.map((node) => node.kill(signal)));
  }
}

async function makePlaces(directory: string, count: number, firstId = 1): Promise<readonly NodePlace[]> {
  const base = await freePorts(PORTS_PER_NODE * count);
  return Array.from({ length: count }, (_, index): NodePlace => {
    const at = (offset: number): string => `127.0.0.1:${String(base + PORTS_PER_NODE * index + offset)}`;
    const id = firstId + index;
    return { id, grpc: at(0), raft: at(1), metrics: at(2), dataDir: join(directory, `node-${String(id)}`) };
  });
}
