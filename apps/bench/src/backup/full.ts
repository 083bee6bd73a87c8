/** Measures a full backup of a large journal, a second one after a few more entries, and a restore. */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { JournalClient } from '@pact-journal/journal-client';
import { benchEntry } from '../commit/entry.ts';
import { CLI, startServer } from '../commit/journal.ts';
import { waitFor } from '../commit/processes.ts';
import { inChild } from '../journal-load/child.ts';
import { sizeOf } from '../report.ts';
import { makeDataset } from './dataset.ts';

const BACKUP_MS_MAX = 600_000;

export interface FullFigures {
  readonly firstBytes: number;
  readonly firstSeconds: number;
  readonly secondBytes: number;
  readonly secondSeconds: number;
  readonly restoreSeconds: number;
}

async function pactJournal(...args: readonly string[]): Promise<Record<string, unknown>> {
  const { stdout } = await promisify(execFile)(process.execPath, [...CLI, ...args, '--json']);
  return JSON.parse(stdout) as Record<string, unknown>;
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1_000;
}

export async function measureFull(entries: number, added: number, directory: string): Promise<FullFigures> {
  const [dataDir, store] = [join(directory, 'data'), join(directory, 'store')];
  mkdirSync(store);
  await inChild(join(import.meta.dirname, 'dataset.ts'), makeDataset, entries, dataDir);
  const server = await startServer(dataDir, ['--backup-url', store]);
  const endpoint = `127.0.0.1:${server.port}`;
  const journal = new JournalClient({ endpoints: [endpoint] });
  const exported = (what: string, isDone: (status: BackupStatus) => boolean): Promise<true> =>
    waitFor(what, async () => isDone(await journal.backupStatus()) || undefined, BACKUP_MS_MAX);

  // The server starts the first backup as soon as there is a leader.
  const firstSeconds = await secondsOf(() => exported('first backup', (now) => now.exported_index !== null));
  const firstBytes = sizeOf(store);
  const entry = benchEntry();
  await Promise.all(Array.from({ length: added }, () => journal.append(entry)));
  await exported('export of new entries', (now) => now.lag_entries === 0);
  let secondBytes = 0;
  const secondSeconds = await secondsOf(async () => {
    const created = await pactJournal('--endpoint', endpoint, 'backup', 'create');
    secondBytes = Number(created['sent_bytes']);
  });
  journal.close();
  await server.stop();

  const restoreSeconds = await secondsOf(async () => {
    const restored = await pactJournal('restore', '--from', store, '--data-dir', join(directory, 'restored'));
    if (restored['entries'] !== entries + added)
      throw new Error(`restored ${String(restored['entries'])} entries`);
  });
  return { firstBytes, firstSeconds, secondBytes, secondSeconds, restoreSeconds };
}

type BackupStatus = Awaited<ReturnType<JournalClient['backupStatus']>>;
