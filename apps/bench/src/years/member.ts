/** One member of the server, which can be started again on its data. */
import { setTimeout as sleep } from 'node:timers/promises';
import { BootClient } from '@pact-journal/boot-stream';
import { JournalClient } from '@pact-journal/journal-client';
import { startServer } from '../commit/journal.ts';
import { waitFor } from '../commit/processes.ts';

const INDEX_LIMIT_MS = 3_600_000;

export interface RunningMember {
  readonly pid: number;
  readonly endpoint: string;
  readonly client: JournalClient;
  /** Resolves when a node has its configuration. */
  boot(nodeId: string): Promise<void>;
  /** Resolves when the index has all full segments. */
  indexed(): Promise<void>;
  stop(): Promise<void>;
}

/** `cli`: the arguments with which Node runs `pact-journal`. */
export async function startMember(
  cli: readonly string[],
  dataDir: string,
  flags: readonly string[] = [],
): Promise<RunningMember> {
  const server = await startServer(dataDir, flags, cli);
  const { port } = server;
  const endpoints = [`127.0.0.1:${port}`];
  const client = new JournalClient({ endpoints });
  const isIndexed = async (): Promise<true | undefined> => {
    const metrics = await (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();
    return /^pact_index_pending_records(?:\{.*\})? 0$/mu.test(metrics) || sleep(500, undefined);
  };
  return {
    pid: server.pid,
    endpoint: endpoints.join(),
    client,
    boot: async (nodeId) => {
      const boots = new BootClient({ endpoints });
      await boots.boot({ nodeId }).finally(() => boots.close());
    },
    indexed: async () => void (await waitFor('the index catches up', isIndexed, INDEX_LIMIT_MS)),
    stop: async () => {
      client.close();
      await server.stop();
    },
  };
}
