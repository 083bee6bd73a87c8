/** Lets a kind of path work on storage that outlasts the node, or that nodes share. The originals then stay on that storage. */
import type { BundleItem, Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { cached, groupedBy, type Scene } from '../../scene.ts';
import { STORED } from '../../state/records.ts';
import type { Comparisons, ItemKind, KindHooks, KindRules, Sight } from '../kind.ts';
import { withoutCover } from '../mounts/covers.ts';
import { NOT_MOUNTED } from '../paths/places.ts';
import { moveToStore } from './former-records.ts';
import { locator, type PathStorage } from './locate.ts';
import {
  putStored,
  releasedOriginals,
  restoreStored,
  type DeclaredPath,
  type StoredPath,
} from './shared-steps.ts';
import { hold, recordsIn, sceneOf } from './store.ts';

interface Located<Observed> extends PathStorage {
  readonly found: Observed;
}

const declaredIds = cached(({ items }: Bundle) => new Set(items.map(({ id }) => id)));
const isDeclared = ({ bundle }: Scene, { id }: BundleItem): boolean => declaredIds(bundle).has(id);

/** The node's own original of a stored item is only the mount point. */
export function withStores<Declared extends DeclaredPath, Observed, Original, Item extends BundleItem>(
  kind: ItemKind<Declared, Observed, Original, Item>,
): ItemKind<Declared, Located<Observed>, Original | string, Item> {
  type Outer = Sight<Declared, Located<Observed>, Item>;
  const local = ({ item, declared, observed, scene }: Outer): Sight<Declared, Observed, Item> => ({
    item,
    declared,
    observed: observed.found,
    scene,
  });
  // The steps give a kind only values that it has made itself.
  const stored = (sight: Outer, store: string): StoredPath => ({
    ...sight,
    store,
    kind: kind as unknown as StoredPath['kind'],
  });
  const inStore = (sight: Outer, store: string): Sight<Declared, Observed, Item> => ({
    ...local(sight),
    item: withoutCover(sight.item),
    scene: sceneOf(sight.scene, store, recordsIn(sight.scene.host, store), sight.item.id),
  });
  const ownOriginals = (originals: readonly (Original | string)[]): readonly Original[] =>
    originals.filter((each): each is Original => typeof each !== 'string');
  async function adopt(outer: Outer, store: string): Promise<boolean> {
    const { item, observed, scene } = outer;
    const record = scene.state.records.get(item.id);
    if (record === undefined) return false;
    // Another node can have changed the path since this one has found it right.
    if (isDeclared(scene, item)) hold(store, withoutCover(item), scene.bundle.header.node);
    if (record.subjects.includes(STORED + item.id)) return false;
    // Any other original of the state folder belongs to a path below the mount.
    const isOfPath = observed.isOwn || record.began <= scene.state.withoutStoresUntil;
    if (isOfPath && record.subjects.length > 0) await moveToStore(stored(outer, store), record);
    scene.state.originals.set(STORED + item.id, observed.point);
    scene.state.records.set(item.id, {
      ...record,
      subjects: [...(isOfPath ? [] : record.subjects), STORED + item.id],
    });
    return true;
  }

  return {
    ...(kind as KindRules<Item> & KindHooks),
    declare: (item, scene) => kind.declare(item, scene),
    async observer(scene, all) {
      const locate = locator(
        scene,
        all.map(({ path }) => path),
      );
      const scenes = new Map<string | undefined, Scene>([[undefined, scene]]);
      const storages = new Map<Declared, PathStorage>();
      // A path that cannot be reached must fail alone.
      const errors = new Map<Declared, unknown>();
      for (const declared of all)
        try {
          const storage = locate(declared.path);
          const { store } = storage;
          if (store !== undefined && !scenes.has(store))
            scenes.set(store, sceneOf(scene, store, recordsIn(scene.host, store)));
          storages.set(declared, storage);
        } catch (error) {
          errors.set(declared, error);
        }
      const readers = new Map<string | undefined, (declared: Declared, item: Item) => Observed>();
      for (const [store, some] of groupedBy(
        [...storages.keys()],
        (declared) => storages.get(declared)?.store,
      ))
        readers.set(store, await kind.observer(scenes.get(store) ?? scene, some));
      return (declared, item) => {
        const storage = storages.get(declared);
        if (storage === undefined) throw errors.get(declared);
        const { point, store, isOwn } = storage;
        const found = readers.get(store)?.(declared, store === undefined ? item : withoutCover(item));
        return { point, store, isOwn, found: found as Observed };
      };
    },
    fields: Object.fromEntries(
      Object.entries<(declared: unknown, observed: Observed) => Reason | string | undefined>(
        kind.fields as never,
      ).map(([name, compare]) => [
        name,
        (declared: unknown, { found }: Located<Observed>) => compare(declared, found),
      ]),
    ) as Comparisons<Declared, Located<Observed>>,
    circumstances(sight) {
      const { item, observed, scene } = sight;
      const found = kind.circumstances?.(local(sight)) ?? {};
      if (found.present === undefined) return found;
      if (observed.store !== undefined) return { present: [[STORED + item.id, observed.point]] };
      if (scene.host.isBooting || isDeclared(scene, item)) return found;
      // The original is on a file system that has gone. After a boot, the node finds the item when that is mounted again.
      const point = scene.state.originals.get(STORED + item.id) ?? observed.point;
      const isAway = point !== observed.point && scene.state.records.get(item.id)?.subjects.length === 1;
      return isAway ? { obstacle: NOT_MOUNTED } : found;
    },
    keep: (sight, present, isAsDeclared) =>
      kind.keep === undefined || typeof present === 'string'
        ? present
        : kind.keep(local(sight), present, isAsDeclared),
    isAsSeen: (sight) => sight.observed.store === undefined && kind.isAsSeen?.(local(sight)) === true,
    adopt: (sight) => sight.observed.store !== undefined && adopt(sight, sight.observed.store),
    put: (sight) =>
      sight.observed.store === undefined
        ? kind.put(local(sight))
        : putStored(stored(sight, sight.observed.store)),
    accept(sight) {
      const { item, observed, scene } = sight;
      kind.accept?.(local(sight));
      if (observed.store !== undefined) hold(observed.store, withoutCover(item), scene.bundle.header.node);
    },
    restore: (sight, originals) =>
      sight.observed.store === undefined
        ? kind.restore?.(local(sight), ownOriginals(originals))
        : restoreStored(stored(sight, sight.observed.store)),
    foreseePut(sight) {
      const { store } = sight.observed;
      return kind.foreseePut?.(store === undefined ? local(sight) : inStore(sight, store)) ?? [];
    },
    foreseeRestore(sight, originals) {
      const { store } = sight.observed;
      if (store === undefined) return kind.foreseeRestore?.(local(sight), ownOriginals(originals)) ?? [];
      const held = inStore(sight, store);
      const { state } = held.scene;
      if (!state.records.has(held.item.id)) return [];
      return kind.foreseeRestore?.(held, releasedOriginals(state, held.item.id) as readonly Original[]) ?? [];
    },
  };
}
