/**
 * Lets one node at a time change a store. It needs only an atomic rename, because flock(2) often does not reach other nodes. The
 * lock is a folder with one file, which names its holder. So a node that breaks a lock cannot break the next one.
 */
import { randomUUID } from 'node:crypto';
import { digestOf, parseItem } from '@pact-journal/boot-files/internal/protocol';
import { doubled } from '@pact-journal/utilities/internal/timing';
import type { Scene } from '../../scene.ts';
import {
  bestEffort,
  hasCode,
  ignoring,
  listFolder,
  makeDirectory,
  readText,
  removeFile,
  removeIfEmpty,
  rename,
  setTimes,
  statOf,
  writeFile,
} from '../../system/files.ts';
import { reclaimName } from '../../system/reserved-names.ts';
import { removeTree } from '../../system/trees.ts';
import { removeTemporary } from '../paths/places.ts';
import { NOT_OUR_STORE, recordsIn } from './store.ts';

const SIGN_SECONDS = 2;
/** A holder that has shown no sign for this long has lost its power. */
const SILENT_SECONDS = 30;
const PATIENCE_SECONDS = 120;
const PAUSE_SECONDS_MAX = 1;

export interface LockedWork {
  /** Runs before each attempt and under the lock. Usually one node does the work for all. */
  readonly isNeeded: () => Promise<boolean> | boolean;
  /** `confirm` throws if another node has broken the lock. */
  readonly work: (confirm: () => void) => Promise<void>;
}

export const isReadOnly = (error: unknown): boolean => hasCode(error, 'EROFS');

/** Returns false if another node has the lock, or has just removed the store or this request. */
function take(store: string, node: string, token: string): boolean {
  const own = `${store}/lock-${digestOf(node)}`;
  if (!reclaimName(store) && statOf(store)?.isDirectory() === false)
    throw new Error(`${store} is not a directory`);
  try {
    removeTree(own);
    if (statOf(store) === undefined) makeDirectory(store);
    makeDirectory(own);
    writeFile(`${own}/${token}`, node);
    rename(own, `${store}/lock`);
    return true;
  } catch (error) {
    bestEffort(() => removeTree(own));
    if (hasCode(error, 'ENOTEMPTY', 'EEXIST', 'ENOENT', 'ESTALE')) return false;
    // A user can take the name again before the store exists.
    if (reclaimName(store)) return false;
    throw error;
  }
}

/** The holder may never return for the file that it was writing. */
function breakLock(scene: Scene, store: string, file: string): void {
  const bundle = { ...scene.bundle, header: { ...scene.bundle.header, node: readText(file) ?? '' } };
  for (const { line } of recordsIn(scene.host, store).records.values())
    bestEffort(() => removeTemporary({ ...scene, bundle }, parseItem(line).key));
  removeFile(file);
}

/** Creates the store if it is missing, and removes it afterward if it is empty. */
export async function withStoreLock(
  scene: Scene,
  store: string,
  { isNeeded, work }: LockedWork,
): Promise<void> {
  const [{ clock }, { node }] = [scene.host, scene.bundle.header];
  const [lock, token, began] = [`${store}/lock`, `${digestOf(node)}.${randomUUID()}`, clock.uptime()];
  let seen = { sign: '', since: began };
  for (let attempt = 1; ; attempt += 1) {
    // A node has only one run at a time, so its own lock is from a killed one.
    const leftOver = ignoring(NOT_OUR_STORE, () => listFolder(lock))?.find((name) =>
      name.startsWith(digestOf(node)),
    );
    if (leftOver !== undefined) removeFile(`${lock}/${leftOver}`);
    else if (!(await isNeeded())) return;
    if (take(store, node, token)) break;
    const [holder = token] = ignoring(NOT_OUR_STORE, () => listFolder(lock)) ?? [];
    const sign = `${holder} ${String(ignoring(NOT_OUR_STORE, () => statOf(`${lock}/${holder}`))?.mtimeMs)}`;
    if (sign !== seen.sign) seen = { sign, since: clock.uptime() };
    if (clock.uptime() - seen.since > SILENT_SECONDS) breakLock(scene, store, `${lock}/${holder}`);
    else if (clock.uptime() - began > PATIENCE_SECONDS)
      throw new Error(`${readText(`${lock}/${holder}`) ?? 'another node'} holds ${lock}`);
    await clock.sleep(doubled(attempt, 0.01, PAUSE_SECONDS_MAX) * (0.5 + Math.random()));
  }
  const confirm = (): void => {
    try {
      setTimes(`${lock}/${token}`, clock.nowMs());
    } catch (error) {
      throw hasCode(error, 'ETIMEDOUT') ? error : new Error(`another node has taken ${lock}`);
    }
  };
  const stopSigns = clock.every(SIGN_SECONDS, () =>
    Promise.resolve()
      .then(confirm)
      .catch(() => undefined),
  );
  try {
    if (await isNeeded()) await work(confirm);
  } finally {
    stopSigns();
    removeFile(`${lock}/${token}`);
    removeIfEmpty(lock);
    removeIfEmpty(store);
  }
}
