/** A new mount can cover a path that is already applied. The path then exists twice, and each has its own record and original. */
import { isPath, MOUNT, withHead, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import type { Scene } from '../../scene.ts';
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
