/** Changes and restores a path whose original is in a store. Other nodes can do the same at the same time. */
import { dirname } from 'node:path';
import { EDIT, parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { failedWith, messageOf, say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import type { ItemRecord } from '../../state/records.ts';
import { forgetPaths } from '../../system/access/lookup.ts';
import { bestEffort, listFolder } from '../../system/files.ts';
import { differenceOf, NotApplied, type ItemKind, type Sight } from '../kind.ts';
import { withoutCover } from '../mounts/covers.ts';
import { copyOriginals } from '../paths/originals.ts';
import { fingerprintOf } from '../paths/places.ts';
import { declaredFingerprint } from '../paths/rules.ts';
import { isOwnStore } from './locate.ts';
import { isReadOnly, withStoreLock } from './store-lock.ts';
import { hold, holds, otherHolders, recordsIn, release, saveHeld, sceneOf, tidy } from './store.ts';

export interface DeclaredPath {
  readonly path: string;
}

/** An item of this node, with the node's own scene. */
export interface StoredPath extends Omit<Sight<DeclaredPath, unknown>, 'observed'> {
  readonly kind: ItemKind<DeclaredPath, unknown, unknown>;
  readonly store: string;
}

type StoreSight = Sight<DeclaredPath, unknown>;

/** The node asks about a few holders before it waits for the lock, and about all of them before it restores. */
const FIRST_HOLDERS = 16;

/** Returns a sight with the scene of the store. Other nodes can have changed both since the run has observed them. */
export async function lookAgain(
  { kind, store, declared, ...own }: StoredPath,
  isLocked: boolean,
): Promise<StoreSight> {
  const [item, { host }] = [withoutCover(own.item), own.scene];
  forgetPaths();
  // NFS drops what it has cached of a folder when it is opened.
  bestEffort(() => listFolder(host.root + dirname(declared.path), 0));
  const scene = sceneOf(own.scene, store, recordsIn(host, store, isLocked), item.id);
  return { item, declared, scene, observed: (await kind.observer(scene, [declared]))(declared, item) };
}

/** A run can be killed between a change and its note. */
function appliedLine(
  { line, progress, replaces }: ItemRecord,
  { scene, declared }: StoreSight,
): string | undefined {
  const isThere =
    progress === 'done' ||
    declaredFingerprint(parseItem(line)) === (fingerprintOf(scene.host.root + declared.path) ?? '');
  return isThere ? line : replaces;
}

/** An edit and a whole file would each take the other's result for the original. */
function refuseConflict({ item, declared, scene }: StoreSight): void {
  for (const { line } of scene.state.records.values()) {
    const { type, key } = parseItem(line);
    if (key === declared.path && type !== item.type && [type, item.type].includes(EDIT.type))
      throw new Error('another node declares this path in another way: change it for all nodes at once');
  }
}

/** The originals and the returned record are durable. */
async function keepOriginals({ kind }: StoredPath, sight: StoreSight): Promise<ItemRecord> {
  const { item, scene } = sight;
  const { records, originals, folders } = scene.state;
  const { present = [], newFolders = [] } = kind.circumstances?.(sight) ?? {};
  for (const [subject, found] of present.filter(([each]) => !originals.has(each))) {
    const original = kind.keep === undefined || found === null ? found : await kind.keep(sight, found, false);
    const copied = original === null ? [] : [subject];
    const [failure] = (await copyOriginals(scene.host, copied)).values();
    if (failure !== undefined) throw new Error(failure);
    originals.set(subject, original);
  }
  for (const folder of newFolders) folders.add(folder);
  const [known, since] = [records.get(item.id), scene.bundle.header.sequence];
  const record: ItemRecord = {
    line: item.line,
    origin: { since },
    began: known?.began ?? since,
    progress: 'intended',
    replaces: known && appliedLine(known, sight),
    subjects: [...new Set([...(known?.subjects ?? []), ...present.map(([subject]) => subject)])],
  };
  records.set(item.id, record);
  saveHeld(scene, item);
  return record;
}

export async function putStored(path: StoredPath): Promise<void> {
  const { kind, store } = path;
  const { node } = path.scene.bundle.header;
  let isKept = false;
  await withStoreLock(path.scene, store, {
    async isNeeded() {
      const { declared, observed } = await lookAgain(path, false);
      return differenceOf(kind.fields, declared, observed) !== undefined;
    },
    async work(confirm) {
      const sight = await lookAgain(path, true);
      refuseConflict(sight);
      const record = await keepOriginals(path, sight);
      isKept = true;
      confirm();
      await kind.put(sight);
      sight.scene.state.records.set(sight.item.id, { ...record, progress: 'done', replaces: undefined });
      saveHeld(sight.scene, sight.item);
    },
  }).catch((error: unknown) => {
    if (isKept) throw error;
    const reason = messageOf(error).replace(/^E[A-Z]+: (.*?), \w+ '[^]*/u, '$1');
    throw new NotApplied(failedWith(`cannot keep the former state in ${store}: ${reason}`));
  });
  hold(store, withoutCover(path.item), node);
}

/** Returns true if another holder takes care of the original. Without the journal, that is the last one to leave. */
async function leavesToOthers(
  { askJournal, bundle }: Scene,
  store: string,
  item: BundleItem,
  count?: number,
): Promise<boolean> {
  const { node } = bundle.header;
  const others = otherHolders(store, item, node, count);
  if (others.length === 0) return false;
  const isDeclared = await askJournal?.(item, others).catch((error: unknown) => {
    throw new Error(`cannot ask the journal whether other nodes declare it: ${messageOf(error)}`);
  });
  if (isDeclared === false) return false;
  release(store, item, node);
  const [heir] = otherHolders(store, item, node, 1);
  if (heir !== undefined) say(`${item.name} stays until it has ended on other nodes too, such as ${heir}`);
  return heir !== undefined;
}

/** Returns the originals of an item in a store, except those that another item still needs. */
export function releasedOriginals(
  { records, originals }: Scene['state'],
  itemId: string,
): readonly unknown[] {
  const needed = new Set([...records].flatMap(([id, { subjects }]) => (id === itemId ? [] : subjects)));
  return (records.get(itemId)?.subjects ?? [])
    .filter((subject) => originals.has(subject) && !needed.has(subject))
    .map((subject) => originals.get(subject));
}

export async function restoreStored(path: StoredPath): Promise<void> {
  const { kind, store, scene } = path;
  const [item, { node }] = [withoutCover(path.item), scene.bundle.header];
  if (await leavesToOthers(scene, store, item, FIRST_HOLDERS)) return;
  await withStoreLock(scene, store, {
    isNeeded() {
      const { records } = recordsIn(scene.host, store);
      // A killed run can have left a store without records.
      return records.has(item.id) || (records.size === 0 && isOwnStore(store));
    },
    async work(confirm) {
      const sight = await lookAgain(path, true);
      const { records } = sight.scene.state;
      const record = records.get(item.id);
      if (record !== undefined) {
        if (await leavesToOthers(scene, store, item)) return;
        const released = releasedOriginals(sight.scene.state, item.id);
        records.set(item.id, { ...record, replaces: appliedLine(record, sight) });
        confirm();
        await kind.restore?.(sight, released);
        records.delete(item.id);
      }
      tidy(sceneOf(scene, store, sight.scene.state));
    },
  }).catch((error: unknown) => {
    // A node that can only read there has changed nothing.
    if (!isReadOnly(error) || holds(store, item, node)) throw error;
  });
}
