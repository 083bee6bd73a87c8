/** Creates clusters with an export, and stores for it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, afterEach, beforeAll, expect, vi } from 'vitest';
import {
  Repository,
  openStore,
  verifyBackup,
  type BackupVerification,
} from '@pact-journal/journal-backup/internal/backup';
import { runHere } from '../../support/server/run-cli.ts';
import { S3_ENVIRONMENT, S3Server } from '../../support/server/s3-server.ts';
import { killAllNodes, TestCluster } from '../../support/server/test-cluster.ts';

export const WAIT = { timeout: 60_000, interval: 50 };

export interface Places {
  readonly directory: string;
  /** Runs during all tests of the file. Its faults are removed before each test. */
  readonly s3: S3Server;
}

/** Creates a directory and an S3 server for the tests of this file. Deletes them and stops all nodes afterwards. */
export function usePlaces(): Places {
  const directory = mkdtempSync(join(tmpdir(), 'pact-places-'));
  let server: S3Server | undefined;
  beforeAll(async () => {
    Object.assign(process.env, S3_ENVIRONMENT);
    server = await S3Server.start();
  });
  afterEach(async () => {
    if (server !== undefined) server.fault = () => undefined;
    await killAllNodes();
  });
  afterAll(async () => {
    await server?.close();
    rmSync(directory, { recursive: true });
  });
  return {
    directory,
    get s3() {
      if (server === undefined) throw new Error('the server is not running');
      return server;
    },
  };
}

export interface Running {
  readonly cluster: TestCluster;
  readonly journal: JournalClient;
  commit(count: number): Promise<void>;
  /** Resolves when all committed entries are exported. */
  exported(): Promise<void>;
}

/** Runs a cluster that exports to `url` during `use`. */
export async function withCluster(
  nodes: number,
  url: string,
  flags: readonly string[],
  use: (running: Running) => Promise<void>,
): Promise<void> {
  const own = ['--backup-url', url, '--backup-interval', '50ms'];
  const cluster = await TestCluster.start({ nodes, flags: [...own, ...flags], env: () => S3_ENVIRONMENT });
  const journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  let committed = 0;
  try {
    await use({
      cluster,
      journal,
      commit: async (count) => {
        for (let left = count; left > 0; left -= 1) {
          committed += 1;
          await journal.append(aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': String(committed) } }));
        }
      },
      exported: () =>
        vi.waitFor(async () => {
          expect(await journal.backupStatus()).toMatchObject({
            exporting: true,
            failure: '',
            lag_entries: 0,
          });
        }, WAIT),
    });
  } finally {
    journal.close();
    await cluster.stop();
  }
}

/** Returns the result of `backup verify`. */
export async function verified(url: string): Promise<BackupVerification> {
  const store = await openStore(url);
  const result = await verifyBackup(new Repository(store));
  store.close();
  return result;
}

/** Returns a new data directory in which a member begins a journal without looking at its store. */
export async function startedOver(parent: string): Promise<string> {
  const dataDir = mkdtempSync(join(parent, 'data-'));
  expect(await runHere(['start-over', '--data-dir', dataDir])).toMatchObject({ code: 0 });
  return dataDir;
}
