/** Items that the node derives from declared ones. They have records and a way back, like all others. */
import { hash } from 'node:crypto';
import { digestOf } from '../state/records.ts';
import { parseItem, SEPARATOR, type Bundle, type BundleItem } from './bundle.ts';

export type DerivedItem = BundleItem & { readonly content?: Buffer };

export const itemFrom = ({ id, type, name, jobs, args }: Omit<BundleItem, 'line'>): BundleItem =>
  parseItem([id, type, name, jobs.join(' '), ...args].join(SEPARATOR));

/** `key` identifies the item within its type. */
export const derivedItem = (
  type: string,
  name: string,
  args: readonly string[],
  key = args[0] ?? '',
): BundleItem => itemFrom({ id: `${type}-${digestOf(key)}`, type, name, jobs: [], args });

/** With `isBlock`, the lines are added to a file of the image. */
export function derivedFile(
  name: string,
  path: string,
  lines: readonly string[],
  isBlock = false,
): DerivedItem {
  const content = Buffer.from(lines.map((line) => `${line}\n`).join(''));
  const args = [path, hash('sha256', content), '644', '0:0', 'public'];
  return {
    ...(isBlock ? derivedItem('edit', name, [...args, '{"edit":"block"}']) : derivedItem('file', name, args)),
    content,
  };
}

/** Of several items with one ID, the first one counts. A declared path wins over a derived file. */
export function withDerived(bundle: Bundle, derived: readonly DerivedItem[]): Bundle {
  if (derived.length === 0) return bundle;
  const [items, contents] = [new Map(bundle.items.map((item) => [item.id, item])), new Map(bundle.contents)];
  const paths = new Set(bundle.items.map(({ args }) => args[0]));
  for (const { content, ...item } of derived) {
    if (items.has(item.id) || (content !== undefined && paths.has(item.args[0]))) continue;
    items.set(item.id, item);
    if (content !== undefined) contents.set(item.args[1] ?? '', content);
  }
  return { ...bundle, items: [...items.values()], contents };
}

export const textOf = ({ contents }: Bundle, { args }: BundleItem): string =>
  contents.get(args[1] ?? '')?.toString() ?? '';
