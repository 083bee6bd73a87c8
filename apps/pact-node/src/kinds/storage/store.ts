/**
 * A store is a state folder on the file system of its paths, which all nodes use together. It has the records and the originals
 * of the items that a node has changed there, and the holders: the nodes that have applied each one.
 */
import { parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { ExitError } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import {
  loadRecords,
  noRecords,
  removeUnusedCopies,
  saveRecords,
  type NodeRecords,
} from '../../state/records.ts';
import { isWithin } from '../../system/access/mounts.ts';
import {
  hasCode,
  ignoring,
  listFolder,
  makePrivateFolder,
  removeFile,
  removeIfEmpty,
  statOf,
  syncPath,
  writeFile,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { removeTree } from '../../system/trees.ts';
import { removeEmptyFolders } from '../paths/places.ts';

/** This node has kept nothing in a store that belongs to a user, or that it cannot enter. It can still compare the paths there. */
export const NOT_OUR_STORE: readonly string[] = ['FOREIGN', 'EACCES'];

/** Only the holder of the lock can put damaged records aside. */
export function recordsIn(host: Host, store: string, isLocked = false): NodeRecords {
  try {
    return loadRecords({ ...host, state: store }, isLocked);
  } catch (error) {
    if (isLocked || !(error instanceof ExitError || hasCode(error, ...NOT_OUR_STORE))) throw error;
    return noRecords();
  }
}

/** Returns a scene in which a kind works on the store instead of the state folder. What other nodes hold there is declared too. */
export function sceneOf(scene: Scene, store: string, state: NodeRecords, ownId = ''): Scene {
  const others = [...state.records].flatMap(([id, { line }]) => (id === ownId ? [] : parseItem(line)));
  return {
    ...scene,
    host: { ...scene.host, state: store },
    bundle: { ...scene.bundle, items: [...scene.bundle.items, ...others] },
    state,
  };
}

const holdersOf = (store: string, { id }: BundleItem): string => `${store}/holders/${id}`;
/** The name of the node is encoded as in a URL, which keeps dots. */
const holderFile = (store: string, item: BundleItem, node: string): string =>
  `${holdersOf(store, item)}/@${node}`;

export const holds = (store: string, item: BundleItem, node: string): boolean =>
  ignoring(NOT_OUR_STORE, () => statOf(holderFile(store, item, node))) !== undefined;

/** Needs no lock. It does nothing if no node has changed the item, or if this node cannot write there. */
export function hold(store: string, item: BundleItem, node: string): void {
  try {
    if (statOf(holdersOf(store, item)) !== undefined && !holds(store, item, node))
      writeFile(holderFile(store, item, node), '');
  } catch {
    // Another holder restores the original.
  }
}

export function release(store: string, item: BundleItem, node: string): void {
  if (holds(store, item, node)) removeFile(holderFile(store, item, node));
}

/** Returns up to `count` holders besides this node. */
export function otherHolders(
  store: string,
  item: BundleItem,
  node: string,
  count = Infinity,
): readonly string[] {
  const names = ignoring(NOT_OUR_STORE, () => listFolder(holdersOf(store, item), count + 1)) ?? [];
  return names.flatMap((name) => (name === `@${node}` ? [] : name.slice(1))).slice(0, count);
}

/** Makes the record of an item durable, with this node as a holder. */
export function saveHeld({ host, state, bundle }: Scene, item: BundleItem): void {
  makePrivateFolder(holdersOf(host.state, item));
  writeFile(holderFile(host.state, item, bundle.header.node), '');
  for (const folder of [holdersOf(host.state, item), `${host.state}/holders`]) syncPath(folder);
  saveRecords(host, state);
  syncPath(`${host.state}/..`);
}

/** Drops all that the records no longer need. Files that the store has saved from being lost stay. */
export function tidy(scene: Scene): void {
  const { host, state } = scene;
  const at = (name: string): string => `${host.state}/${name}`;
  const records = [...state.records.values()];
  const needed = new Set(records.flatMap(({ subjects }) => subjects));
  for (const subject of state.originals.keys()) if (!needed.has(subject)) state.originals.delete(subject);
  removeEmptyFolders(scene);
  const paths = records.map(({ line }) => parseItem(line).key);
  for (const folder of state.folders)
    if (!paths.some((path) => isWithin(path, folder))) state.folders.delete(folder);
  if (records.length > 0) saveRecords(host, state);
  else for (const name of ['records.json', 'records.json.new']) removeFile(at(name));
  syncPath(host.state);
  removeUnusedCopies(host, state);
  for (const id of listFolder(at('holders'))) if (!state.records.has(id)) removeTree(at(`holders/${id}`));
  for (const name of ['holders', 'originals', 'edits', 'purged']) removeIfEmpty(at(name));
  if (records.length > 0) return;
  // A node that was killed while it asked for the lock may never ask again. A live one retries.
  for (const request of listFolder(host.state).filter((name) => name.startsWith('lock-'))) {
    for (const token of listFolder(at(request))) removeFile(at(`${request}/${token}`));
    removeIfEmpty(at(request));
  }
}
