/** Items that the node derives from declared ones. They have records and a way back, like all others. */
import { hash } from 'node:crypto';
import {
  digestOf,
  EDIT,
  FILE,
  withContent,
  type BundleItem,
  type FieldsOf,
  type ItemFormat,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from './bundle.ts';

export type DerivedItem = BundleItem & { readonly content?: Buffer };

/** `key` identifies the item within its type. */
export const derivedItem = <Fields>(
  format: ItemFormat<Fields>,
  name: string,
  key: string,
  fields: NoInfer<Fields>,
): BundleItem => format.make({ id: `${format.type}-${digestOf(key)}`, name, jobs: [] }, fields);

/** Returns the fields of a file that root owns, and that every user can read. */
export const openFile = (path: string, content: Buffer): FieldsOf<typeof FILE> => ({
  path,
  sha256: hash('sha256', content),
  mode: 0o644,
  owner: '0:0',
  isSecret: false,
});

/** With `isBlock`, the lines are added to a file of the image. */
export function derivedFile(
  name: string,
  path: string,
  lines: readonly string[],
  isBlock = false,
): DerivedItem {
  const content = Buffer.from(lines.map((line) => `${line}\n`).join(''));
  const file = openFile(path, content);
  return {
    ...(isBlock
      ? derivedItem(EDIT, name, path, { ...file, rules: { edit: 'block' } })
      : derivedItem(FILE, name, path, file)),
    content,
  };
}

/** Of several items with one ID, the first one counts. A declared path wins over a derived file. */
export function withDerived(bundle: Bundle, derived: readonly DerivedItem[]): Bundle {
  if (derived.length === 0) return bundle;
  const [ids, keys] = [new Set(derived.map(({ id }) => id)), new Set(derived.map(({ key }) => key))];
  const rivals = bundle.items.filter(({ id, key }) => ids.has(id) || keys.has(key));
  const [taken, paths] = [new Set(rivals.map(({ id }) => id)), new Set(rivals.map(({ key }) => key))];
  const items = [...bundle.items];
  let contents: Map<string, Buffer> | undefined;
  for (const { content, ...item } of derived) {
    if (taken.has(item.id) || (content !== undefined && paths.has(item.key))) continue;
    taken.add(item.id);
    items.push(item);
    if (content !== undefined)
      (contents ??= new Map(bundle.contents)).set(withContent(item)?.sha256 ?? '', content);
  }
  return { ...bundle, items, contents: contents ?? bundle.contents };
}
