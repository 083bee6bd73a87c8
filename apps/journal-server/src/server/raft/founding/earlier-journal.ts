/** Looks for evidence that a member without data belongs to a cluster that has had a journal. */
import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isBackupError } from '@pact-journal/journal-backup';
import {
  holdsJournal,
  localDirectory,
  openStore,
  Repository,
  within,
} from '@pact-journal/journal-backup/internal/backup';
import { ignoreMissing, reasonOf } from '@pact-journal/utilities/internal/system';
import { shellWord } from '@pact-journal/utilities/internal/text';
import type { ServerConfig } from '../../../config/index.ts';
import { missingMount } from '../../lifecycle/start-retry.ts';
import type { Obstacle } from './obstacle.ts';

/** `start-over` creates this file. It is in the data directory, so the permission is lost together with the new journal. */
export const START_OVER_FILE = 'start-over';
const STORE_TIMEOUT_MS = 10_000;
/** Only a member of a running cluster puts anything into these files and directories. */
const LEFTOVERS = ['secret-keys', 'hardware.jsonl', 'updates.jsonl'];

const START_OVER = 'To begin again with an empty journal, run "pact-journal start-over --config FILE"';
const JOIN = 'If other members still have the journal, start them, and name them in cluster.join';

/** Returns undefined if nothing points to an earlier journal, or if an operator has run `start-over`. */
export async function findEarlierJournal(config: ServerConfig): Promise<Obstacle | undefined> {
  const dataDir = resolve(config.node.dataDir);
  if (existsSync(join(dataDir, START_OVER_FILE))) return undefined;
  const inStore = config.backup.url === '' ? undefined : await searchStore(config);
  return inStore ?? (await searchDisk(dataDir));
}

async function searchStore({ backup, cluster, node }: ServerConfig): Promise<Obstacle | undefined> {
  try {
    const directory = localDirectory(backup.url);
    const missing = directory === undefined ? undefined : await missingMount([directory]);
    if (missing !== undefined) return unchecked(node.dataDir, missing);
    const store = await openStore(backup.url);
    const search = holdsJournal(new Repository(store), cluster.id);
    if (!(await within(STORE_TIMEOUT_MS, `reading ${store.url}`, search).finally(() => store.close())))
      return undefined;
    return earlierJournal(node.dataDir, `${store.url} holds a backup of cluster ${cluster.id}`, backup.url);
  } catch (error) {
    if (!isBackupError(error)) throw error;
    return unchecked(node.dataDir, reasonOf(error));
  }
}

async function searchDisk(dataDir: string): Promise<Obstacle | undefined> {
  // The runbooks move a data directory there.
  const old = `${dataDir}.old`;
  if (existsSync(join(old, 'raft'))) return earlierJournal(dataDir, `${old} holds an earlier one`, old);
  const staging = `${dataDir}.restoring`;
  if (existsSync(staging)) return earlierJournal(dataDir, `the restore in ${staging} has not finished`);
  for (const name of LEFTOVERS)
    if (await hasContent(join(dataDir, name)))
      return earlierJournal(dataDir, `its ${name} is left from an earlier one`);
  return undefined;
}

async function hasContent(path: string): Promise<boolean> {
  const found = await stat(path).catch(ignoreMissing);
  return found?.isDirectory() === true ? (await readdir(path)).length > 0 : (found?.size ?? 0) > 0;
}

function earlierJournal(dataDir: string, evidence: string, source = 'BACKUP'): Obstacle {
  const from = shellWord(source);
  return {
    kind: 'earlierJournal',
    message:
      `${dataDir} has no journal, but ${evidence}, so the data is lost and no empty journal is started. ${JOIN}. ` +
      `Otherwise run "pact-journal restore --config FILE --from ${from}": see docs/operations/backups.md, "Only a backup is left". ${START_OVER}`,
  };
}

function unchecked(dataDir: string, reason: string): Obstacle {
  return {
    kind: 'unchecked',
    message:
      `${dataDir} has no journal, and no empty one is started until the backup store shows that there was none: ${reason}. ` +
      `Repair or mount the store. If it holds a backup, run "pact-journal restore". ${START_OVER}`,
  };
}
