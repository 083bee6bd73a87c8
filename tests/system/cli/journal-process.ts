/** Runs a local cluster for tests of the command line: `pact-journal dev` in a separate process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launchDev } from '../../launcher/processes.ts';

export interface RunningJournal {
  /** gRPC addresses, sorted by member ID. */
  readonly endpoints: readonly string[];
  /** Process IDs, in the same order. */
  readonly pids: readonly number[];
  /** Environment with which a command uses this cluster. */
  readonly env: Readonly<Record<string, string>>;
  readonly dataDir: string;
  /** Stops the servers and keeps their data. */
  pause(): Promise<void>;
  /** Stops the servers and deletes their data. */
  stop(): Promise<void>;
}

/** Starts a cluster, and resolves when it is ready. */
export async function startJournal(nodes = 1): Promise<RunningJournal> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-cli-journal-'));
  const dataDir = join(folder, 'data');
  const { dev, members } = await launchDev(dataDir, nodes);
  const endpoints = members.map((node) => node.grpc);
  const pause = () => dev.kill('SIGTERM');
  return {
    endpoints,
    pids: members.map((node) => node.pid),
    env: { PACT_ENDPOINT: endpoints.join(',') },
    dataDir,
    pause,
    stop: async () => {
      await pause();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
