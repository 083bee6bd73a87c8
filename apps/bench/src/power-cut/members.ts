/** Runs a secured cluster of the built `pact-journal serve`, with default settings. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { argsOf, groupFlags, placeAt, protection } from '../../../../tests/launcher/flags.ts';
import { MemberProcess } from '../../../../tests/launcher/processes.ts';
import { BUILT_CLI, launchOf } from '../commit/journal.ts';
import { freePorts, programOf, waitFor, type Program } from '../commit/processes.ts';

export interface Members {
  /** `restart` changes them. */
  readonly pids: readonly number[];
  /** The client ports. */
  readonly ports: readonly number[];
  /** The client port of the leader. */
  readonly leaderPort: number;
  /** Runs `pact-journal` as the administrator of the leader, and returns its output. */
  command(...args: readonly string[]): Promise<string>;
  /** Returns the highest Raft term. */
  term(): Promise<number>;
  /** Ends all members. The returned function starts them again, and resolves when they listen. */
  restart(): Promise<() => Promise<void>>;
  /** Resolves when there is a leader, and updates `leaderPort`. */
  elected(): Promise<void>;
  stop(): Promise<void>;
}

/** Returns 0 for a member that is down. */
async function gauge(clientPort: number, name: string): Promise<number> {
  const metrics = await fetch(`http://127.0.0.1:${clientPort + 2}/metrics`).then(
    (answer) => answer.text(),
    () => `${name} 0`,
  );
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'mu').exec(metrics)?.[1]);
}

/** `certs` is a folder of `certs init`. The members store their data in `folder`. */
export async function startMembers(
  folder: string,
  certs: string,
  count: number,
  flags: readonly string[] = [],
  voters = count,
): Promise<Members> {
  const firstPort = await freePorts(3 * count);
  const ports = Array.from({ length: count }, (_, at) => firstPort + 3 * at);
  const dataDir = (at: number): string => join(folder, `data-${at + 1}`);
  const places = ports.map((port, at) => placeAt(at + 1, dataDir(at), port));
  const start = (): Promise<readonly Program[]> =>
    Promise.all(
      places.map((place) => {
        const all = [...argsOf({ ...groupFlags(places, voters), ...protection(certs, place.id) }), ...flags];
        return programOf(new MemberProcess(place, all, launchOf(BUILT_CLI)));
      }),
    );
  const gauges = (name: string): Promise<number[]> => Promise.all(ports.map((port) => gauge(port, name)));
  const findLeader = (): Promise<number> =>
    waitFor('the members elect a leader', async () => {
      const at = (await gauges('pact_raft_leader')).indexOf(1);
      return at < 0 ? undefined : at;
    });
  let servers = await start();
  let leader = await findLeader();
  const stop = async (): Promise<void> => void (await Promise.all(servers.map((server) => server.stop())));
  return {
    get pids() {
      return servers.map(({ pid }) => pid);
    },
    ports,
    get leaderPort() {
      return firstPort + 3 * leader;
    },
    elected: async () => void (leader = await findLeader()),
    restart: async () => {
      await stop();
      return async () => void (servers = await start());
    },
    command: async (...args) => {
      const all = [...BUILT_CLI, `--endpoint=unix:${dataDir(leader)}/local/socket`, ...args];
      return (await promisify(execFile)(process.execPath, all, { maxBuffer: 2 ** 28 })).stdout;
    },
    term: async () => Math.max(...(await gauges('pact_raft_term'))),
    stop,
  };
}
