/** Compares two configurations of a node, item by item. The nodes of a class share the comparison of their shared slices. */
import type { Sized } from '../cache.ts';
import { hostnameFile } from '../kinds/hostname.ts';
import type { SlicedConfig } from '../slices.ts';
import type { PartialConfig } from '../translate.ts';
import { fileItems } from './file-items.ts';
import type { ManifestItem } from './item.ts';
import { itemsOf, omittedItems } from './manifest.ts';

/** The names of items, by a text that changes with the item. */
type Lines = ReadonlyMap<string, string>;

export interface NodeItems {
  readonly base: Lines;
  readonly shared: readonly Lines[];
  readonly own: readonly Lines[];
}

const NAMES_MAX = 2_000;
/** The memory of a line. */
const LINE_BYTES = 400;

const linesOf = (items: readonly ManifestItem[]): Lines =>
  new Map(
    items
      .filter(({ name }) => name !== '')
      .map((item) => [JSON.stringify({ ...item, file: undefined }), item.name]),
  );

export function nodeItems(config: SlicedConfig, onlyPublic: boolean): NodeItems {
  const { slices, sysctls } = config;
  // A declared file can displace a generated one. Its own name stands for that change.
  const rules = { ...config.rules(onlyPublic), isDeclared: () => false };
  const read = (part: PartialConfig): Sized & { readonly lines: Lines } => {
    const { items, leftOut } = itemsOf(part, rules);
    const lines = linesOf([...items, ...omittedItems(leftOut, rules)]);
    return { lines, sizeBytes: lines.size * LINE_BYTES };
  };
  const purpose = `lines ${String(onlyPublic)}`;
  const shared = slices.flatMap((slice) => ('own' in slice ? [] : [slice.once(purpose, read).lines]));
  const own = slices.flatMap((slice) => ('own' in slice ? [read(slice.own()).lines] : []));
  if (sysctls !== undefined) {
    const ownSysctls = sysctls.own();
    const inherited = sysctls.once(purpose, ({ kernel }) =>
      read({ kernel: new Map([...(kernel ?? [])].filter(([key]) => !ownSysctls.has(key))) }),
    );
    shared.push(inherited.lines);
    own.push(read({ kernel: ownSysctls }).lines);
  }
  own.push(
    linesOf(fileItems(new Map(), { files: hostnameFile(config.nodeId, config.journal), actions: [] })),
  );
  return { base: config.base.once(purpose, read).lines, shared, own };
}

/** Returns the lines that only one side has. The order of several such steps does not matter. */
function difference(one: Lines, ...others: readonly Lines[]): Lines {
  const found = new Map(one);
  for (const other of others)
    for (const [line, name] of other) if (!found.delete(line)) found.set(line, name);
  return found;
}

const differences = new WeakMap<Lines, WeakMap<Lines, Lines>>();

function sharedDifference(one: Lines, other: Lines): Lines {
  const known = differences.get(one) ?? new WeakMap<Lines, Lines>();
  const found = known.get(other) ?? difference(one, other);
  differences.set(one, known.set(other, found));
  return found;
}

/** Returns the sorted names of the items that are added, changed or ended, or undefined if they are too many. */
export function changedNames(before: NodeItems, after: NodeItems): readonly string[] | undefined {
  const shared = [after.base, ...before.shared, ...after.shared].reduce(sharedDifference, before.base);
  if (shared.size > 4 * NAMES_MAX) return undefined;
  const names = new Set(difference(shared, ...before.own, ...after.own).values());
  return names.size > NAMES_MAX ? undefined : [...names].sort();
}
