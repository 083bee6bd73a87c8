/** Runs servers of this project on loopback, with their default settings. */
import { join } from 'node:path';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { placeAt } from '../../../../tests/launcher/flags.ts';
import { launchDev, MemberProcess, type LaunchOptions } from '../../../../tests/launcher/processes.ts';
import { freePorts, programOf, type Program } from './processes.ts';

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

export const NODE_FLAGS = [...process.execArgv, '--max-semi-space-size=16', '--v8-pool-size=1'];
const SERVER = join(import.meta.dirname, '../../../journal-server');

/** Arguments with which Node runs `pact-journal` from its sources. */
export const CLI = [...NODE_FLAGS, join(SERVER, 'src/cli/main.ts')];
/** Arguments with which Node runs `pact-journal` as it is shipped. `PACT_BENCH_CHECKOUT` selects another built version. */
export const BUILT_CLI = [
  ...NODE_FLAGS.filter((flag) => !flag.startsWith('--conditions')),
  join(process.env['PACT_BENCH_CHECKOUT'] ?? join(SERVER, '../..'), 'apps/journal-server/dist/cli.js'),
];

/** The last of the arguments is the program. */
export const launchOf = (cli: readonly string[]): LaunchOptions => ({
  nodeFlags: cli.slice(0, -1),
  program: cli.at(-1) ?? '',
  isBuilt: true,
  stderr: 'ignore',
});

/** Starts `pact-journal dev` in a new directory. */
export async function startJournal(nodes: number, flags: readonly string[] = []): Promise<JournalCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-bench-journal-'));
  const { dev, members } = await launchDev(directory, nodes, flags, { ...launchOf(CLI), stderr: 'inherit' });
  const stop = async (): Promise<void> => {
    await dev.kill('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  };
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
  cli: readonly string[] = CLI,
): Promise<Program & { readonly port: number }> {
  const port = await freePorts(3);
  return { ...(await programOf(new MemberProcess(placeAt(1, dataDir, port), flags, launchOf(cli)))), port };
}
