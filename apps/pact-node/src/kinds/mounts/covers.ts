/** A new mount can cover a path that is already applied. The path then exists twice, and each has its own record and original. */
import { parseItem, type Bundle, type BundleItem } from '../../bundle/bundle.ts';
import type { Scene } from '../kind.ts';
import { unmountedPoints } from './mount-table.ts';

const UPPER = '-upper';

/** A second slash names the same path with another text. */
export const subjectOf = ({ id, args: [path = ''] }: BundleItem): string =>
  id.endsWith(UPPER) ? `/${path}` : path;

/** Returns the item as other nodes know it. */
export const withoutCover = (item: BundleItem): BundleItem =>
  item.id.endsWith(UPPER) ? parseItem(item.line.replace(UPPER, '')) : item;

/** Marks the covered records, which rest until their mount has gone. Returns the bundle with items for the upper paths. */
export function withUpperPaths(scene: Scene, isPath: (item: BundleItem) => boolean): Bundle {
  const {
    bundle,
    state: { records },
  } = scene;
  const mounts = new Set(bundle.items.flatMap(({ id, type }) => (type === 'mount' ? id : [])));
  for (const [id, record] of records)
    if (record.coveredBy !== undefined && !records.has(record.coveredBy))
      records.set(id, { ...record, coveredBy: undefined });
  const coming = unmountedPoints(scene).filter(({ id }) => mounts.has(id) && !records.has(id));
  const items = bundle.items.flatMap((item) => {
    const record = records.get(item.id);
    if (record === undefined || record.subjects.length === 0 || !isPath(item)) return item;
    const coveredBy =
      record.coveredBy ?? coming.find(({ point }) => `${subjectOf(item)}/`.startsWith(`${point}/`))?.id;
    if (coveredBy === undefined) return item;
    records.set(item.id, { ...record, coveredBy });
    return mounts.has(coveredBy) ? parseItem(item.line.replace(item.id, item.id + UPPER)) : [];
  });
  return { ...bundle, items };
}
