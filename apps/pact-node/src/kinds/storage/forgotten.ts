/** A boot from a clean image forgets all records. The stores tell which items the node still holds, so that they can end. */
import { join } from 'node:path';
import { isPath, parseItem, withHead } from '@pact-journal/boot-files/internal/protocol';
import { failedWith, messageOf } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { saveRecords, STORED } from '../../state/records.ts';
import type { MountEntry } from '../../system/access/mounts.ts';
import { STORE_NAME } from '../../system/access/resolver.ts';
import { bestEffort, readJson, removeFile, writeFile } from '../../system/files.ts';
import { inBatches } from '../../system/programs.ts';
import type { UncheckedItem } from '../kind.ts';
import { isOwnDisk, lastingAmong, readFileSystems } from './file-systems.ts';
import { isOwnStore, locator } from './locate.ts';
import { holds, recordsIn } from './store.ts';

/** A file server that is off must not delay each run. */
const ANSWER_MS = 2_000;
const RETRY_SECONDS = 600;
const NEVER = Number.MAX_SAFE_INTEGER;

const keyOf = ({ id, device, point }: MountEntry): string => `${id} ${device} ${point}`;
const canHaveStore = ({ type, options }: MountEntry): boolean =>
  type !== 'nsfs' && !options.some((option) => option === 'ro' || /^user_id=[1-9]/u.test(option));

/** Only the store at the top of a mount can be found without a path. Returns the held items that are out of reach. */
function addHeld(scene: Scene, { point }: MountEntry): readonly UncheckedItem[] {
  const { host, bundle, state } = scene;
  const [store, since] = [join(point, STORE_NAME), bundle.header.sequence];
  if (!isOwnStore(store)) return [];
  const declared = new Set(bundle.items.map(({ id }) => id));
  const isKnown = (id: string): boolean => declared.has(id) || state.records.has(id);
  const held = Array.from(recordsIn(host, store).records.values(), ({ line }) => parseItem(line)).filter(
    (item) => isPath(item) && !isKnown(item.id) && holds(store, item, bundle.header.node),
  );
  const locate = locator(scene, []);
  const unreachable: UncheckedItem[] = [];
  const ended = held.filter(({ key }) => {
    try {
      return locate(key).store === store;
    } catch (error) {
      unreachable.push({
        name: `files ${key}`,
        reason: failedWith(`cannot restore it: ${messageOf(error)}`),
      });
      return false;
    }
  });
  for (const item of ended) {
    // Another node can have written the line, so it must not bring a command.
    const { line } = withHead(item, { jobs: item.jobs.filter((job) => /^re(?:load|start)\//u.test(job)) });
    state.records.set(item.id, {
      line,
      origin: { since },
      began: since,
      progress: 'done',
      subjects: [STORED + item.id],
    });
    state.originals.set(STORED + item.id, point.slice(host.root.length) || '/');
  }
  return unreachable;
}

const unreachablePath = ({ host }: Scene): string => `${host.run}/unreachable.json`;

/** Returns the held items that the last `recallHeldItems` could not reach. */
export const unreachableHeldItems = (scene: Scene): readonly UncheckedItem[] =>
  (readJson(unreachablePath(scene)) as UncheckedItem[] | undefined) ?? [];

/** Adds a record for each held item that is no longer declared, and returns true if there is one. It reads each mount once. */
export async function recallHeldItems(scene: Scene): Promise<boolean> {
  const { host, state } = scene;
  const mounts = lastingAmong(host, readFileSystems(host)).filter(canHaveStore);
  const path = `${host.run}/stores.json`;
  const before = new Map(readJson(path) as [string, number][] | undefined);
  const due = new Map(mounts.map((mount) => [keyOf(mount), before.get(keyOf(mount)) ?? 0]));
  const unread = mounts.filter((mount) => (due.get(keyOf(mount)) ?? 0) <= host.clock.uptime());
  if (unread.length === 0 && due.size === before.size) return false;
  const recordCount = state.records.size;
  const unreachable: UncheckedItem[] = [];
  for (const batch of inBatches(unread))
    await Promise.all(
      batch.map(async (mount) => {
        // This asks all mounts at once, including those on which nothing is declared.
        const { status } = isOwnDisk(mount)
          ? { status: 0 }
          : await host.programs.run('stat', ['-f', '--', mount.point], {
              timeoutMs: ANSWER_MS,
            });
        const missed = status === 0 ? bestEffort(() => addHeld(scene, mount)) : undefined;
        unreachable.push(...(missed ?? []));
        if (missed === undefined) due.set(keyOf(mount), host.clock.uptime() + RETRY_SECONDS);
        else if (missed.length === 0) due.set(keyOf(mount), NEVER);
      }),
    );
  const hasAdded = state.records.size > recordCount;
  try {
    if (hasAdded) saveRecords(host, state);
    if (unreachable.length === 0) removeFile(unreachablePath(scene));
    else writeFile(unreachablePath(scene), JSON.stringify(unreachable));
    writeFile(path, JSON.stringify([...due]));
  } catch {
    // The run reports that it cannot write.
  }
  return hasAdded;
}
