/** Runs clusters of `serve` processes, whose nodes can be killed and restarted. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { argsOf, freePlaces, groupFlags, type NodePlace } from '../../launcher/flags.ts';
import { MemberProcess } from '../../launcher/processes.ts';
import { MAIN, SOURCE_MAIN, type CliOptions } from './run-cli.ts';

export type { NodePlace } from '../../launcher/flags.ts';
export { freePorts } from '../../launcher/ports.ts';
export type { ReadyLine } from '../../launcher/processes.ts';

/** The tested fields of `/health` and `/ready`. */
export interface NodeHealth {
  readonly node_id: number;
  readonly role: string;
  readonly leader_id: number;
  readonly term: number;
  readonly applied_index: number;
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
  const delay = new URL('../../../packages/raft-core/test/follower-delay.ts', import.meta.url);
  const NODE_OPTIONS = `${env['NODE_OPTIONS'] ?? ''} --import=${delay.href}`;
  return { ...options, env: { ...env, NODE_OPTIONS } };
}

/** A running `serve` process. */
export class TestNode extends MemberProcess {
  constructor(place: NodePlace, flags: readonly string[], options: Omit<CliOptions, 'stdin'> = {}) {
    super(place, flags, withFollowerDelay(options));
    started.add(this);
    // An error here fails the whole run.
    void this.greeting.then(() => this.ready(), String);
  }

  async http(path: string): Promise<Response> {
    return fetch(`http://${this.place.metrics}${path}`, { signal: AbortSignal.timeout(60_000) });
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
    const places = await freePlaces(directory, count);
    return new TestCluster(directory, places, [...argsOf(groupFlags(places, nodes)), ...flags], env);
  }

  /** Adds a node without starting it. */
  async newPlace(id: number): Promise<NodePlace> {
    const [place] = await freePlaces(this.#directory, 1, id);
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
  async leader(timeoutMs = 120_000): Promise<TestNode> {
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
      await new Promise((resolve) => setTimeout(resolve, 100));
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
