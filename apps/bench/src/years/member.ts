/** One member of the built server, which can be started again on its data. */
import { BootClient } from '@pact-journal/boot-stream';
import { JournalClient } from '@pact-journal/journal-client';
import { startServer } from '../commit/journal.ts';
import { waitFor } from '../commit/processes.ts';

const INDEX_LIMIT_MS = 3_600_000;

export interface RunningMember {
  readonly pid: number;
  readonly client: JournalClient;
  /** Resolves when a node has its configuration. */
  boot(nodeId: string): Promise<void>;
  /** Resolves when the index has all full segments. */
  indexed(): Promise<void>;
  stop(): Promise<void>;
}

export async function startMember(program: string, dataDir: string): Promise<RunningMember> {
  const server = await startServer(dataDir, [], ['--max-semi-space-size=16', '--v8-pool-size=1', program]);
  const { port } = server;
  const endpoints = [`127.0.0.1:${port}`];
  const client = new JournalClient({ endpoints });
  const isIndexed = async (): Promise<true | undefined> => {
    const metrics = await (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();
    return /^pact_index_pending_records(?:\{.*\})? 0$/mu.test(metrics) || undefined;
  };
  return {
    pid: server.pid,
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
