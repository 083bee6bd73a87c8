/** A new mount can cover a path that is already applied. The path then exists twice, and each has its own record and original. */
import { dirname } from 'node:path';
import { isPath, MOUNT, withHead, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { copyPath } from '../../state/records.ts';
import { makePrivateFolder, rename, statOf } from '../../system/files.ts';
import { unmountedPoints } from './mount-table.ts';

const UPPER = '-upper';

/** A second slash names the same path with another text. */
export const subjectOf = ({ id, key: path }: BundleItem): string => (id.endsWith(UPPER) ? `/${path}` : path);

/** Returns the item as other nodes know it. */
export const withoutCover = <Item extends BundleItem>(item: Item): Item =>
  item.id.endsWith(UPPER) ? withHead(item, { id: item.id.slice(0, -UPPER.length) }) : item;

/** Marks the covered records, which rest until their mount has gone. Returns the bundle with items for the upper paths. */
export function withUpperPaths(scene: Scene): Bundle {
  const {
    bundle,
    state: { records },
  } = scene;
  const mounts = new Set(MOUNT.all(bundle.items).map(({ id }) => id));
  const coming = unmountedPoints(scene).filter(({ id }) => mounts.has(id) && !records.has(id));
  if (coming.length === 0 && ![...records.values()].some(({ coveredBy }) => coveredBy !== undefined))
    return bundle;
  for (const [id, record] of records)
    if (record.coveredBy !== undefined && !records.has(record.coveredBy))
      records.set(id, { ...record, coveredBy: undefined });
  const items = bundle.items.flatMap((item) => {
    const record = records.get(item.id);
    if (record === undefined || record.subjects.length === 0 || !isPath(item)) return item;
    const coveredBy =
      record.coveredBy ?? coming.find(({ point }) => `${subjectOf(item)}/`.startsWith(`${point}/`))?.id;
    if (coveredBy === undefined) return item;
    records.set(item.id, { ...record, coveredBy });
    return mounts.has(coveredBy) ? withHead(item, { id: item.id + UPPER }) : [];
  });
  return { ...bundle, items };
}

/**
 * Call this when a mount has gone. A path that is still declared now leads to the file system below, so it needs that original.
 * The former one has no place to return to, and is kept like a manual version.
 */
export function forgetOriginalsBelow({ host, state }: Scene, point: string): void {
  for (const [id, { coveredBy, isEnded, subjects }] of state.records)
    for (const subject of coveredBy === undefined && isEnded !== true ? subjects : []) {
      if (!subject.startsWith(`${point}/`) || !state.originals.delete(subject)) continue;
      const [copy, kept] = [copyPath(host, subject), `${host.state}/manual/${id}-unmounted`];
      if (statOf(copy) === undefined) continue;
      makePrivateFolder(dirname(kept));
      rename(copy, kept);
      say(`${subject} has replaced a file of the former mount ${point}: that file is now ${kept}`);
    }
}
