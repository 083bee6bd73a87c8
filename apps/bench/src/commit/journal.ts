/** Runs servers of this project on loopback, with their default settings. */
import { join } from 'node:path';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { freePorts, startNode, type Program } from './processes.ts';

export interface JournalCluster {
  /** Client address of the leader. */
  readonly leader: string;
  /** The URL of the leader's console. */
  readonly console: string;
  /** Client addresses of all members, in the order of `pids`. */
  readonly addresses: readonly string[];
  readonly pids: readonly number[];
  stop(): Promise<void>;
}

/** A member in the greeting of `pact-journal dev --json`. */
interface MemberLine {
  readonly role: string;
  readonly grpc: string;
  readonly metrics: string;
  readonly pid: number;
}

export const NODE_FLAGS = [...process.execArgv, '--max-semi-space-size=16', '--v8-pool-size=1'];
const SERVER = join(import.meta.dirname, '../../../journal-server');

/** Arguments with which Node runs `pact-journal` from its sources. */
export const CLI = [...NODE_FLAGS, join(SERVER, 'src/cli/main.ts')];
/** Arguments with which Node runs `pact-journal` as it is shipped. */
export const BUILT_CLI = [
  ...NODE_FLAGS.filter((flag) => !flag.startsWith('--conditions')),
  join(SERVER, 'dist/cli.js'),
];

/** Starts `pact-journal dev` in a new directory. */
export async function startJournal(nodes: number, flags: readonly string[] = []): Promise<JournalCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-bench-journal-'));
  const place = [`--data-dir=${directory}`, `--base-port=${await freePorts(3 * nodes)}`];
  const dev = await startNode([...CLI, 'dev', '--json', `--nodes=${nodes}`, ...place, ...flags]);
  const stop = async (): Promise<void> => {
    await dev.stop();
    rmSync(directory, { recursive: true, force: true });
  };
  const { nodes: members } = JSON.parse(dev.greeting) as { readonly nodes: readonly MemberLine[] };
  const leader = members.find(({ role }) => role === 'leader');
  if (leader === undefined) {
    await stop();
    throw new Error('the new cluster has no leader');
  }
  return {
    leader: leader.grpc,
    console: `http://${leader.metrics}/`,
    addresses: members.map(({ grpc }) => grpc),
    pids: members.map(({ pid }) => pid),
    stop,
  };
}

/** Starts one member with `pact-journal serve`. It listens on `port` for clients, and on the next two for Raft and metrics. */
export async function startServer(
  dataDir: string,
  flags: readonly string[],
  firstPort?: number,
  cli: readonly string[] = CLI,
): Promise<Program & { readonly port: number }> {
  const port = firstPort ?? (await freePorts(3));
  const listen = ['grpc', 'raft', 'metrics'].map((name, at) => `--listen-${name}=127.0.0.1:${port + at}`);
  const args = ['serve', '--json', `--data-dir=${dataDir}`, ...listen, ...flags];
  const program = await startNode([...cli, ...args], 'ignore');
  return { ...program, port };
}
