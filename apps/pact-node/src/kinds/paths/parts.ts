/** Joins the edit of a path and its named parts to one item, so that the file has one original and one check. */
import {
  COMMANDS,
  digestOf,
  EDIT,
  isPath,
  OMITTED,
  PART,
  parseItem,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { withoutPart, type Bundle } from '../../bundle/bundle.ts';
import { openFile, withDerived, type DerivedItem } from '../../bundle/derived.ts';
import { groupedBy, type Scene } from '../../scene.ts';
import { leftOut } from '../reports.ts';
import { isSecret } from './rules.ts';

const idOf = (path: string): string => `${EDIT.type}-${digestOf(path)}`;

/** `items`: the parts, and what else is declared for the path. A later mode or owner wins. */
function joined({ bundle }: Scene, path: string, items: readonly BundleItem[]): DerivedItem {
  const [name, [own]] = [`files ${path}`, EDIT.all(items)];
  const parts = PART.all(items).toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const all = own === undefined ? parts : [own, ...parts];
  if (all.length < items.length)
    return leftOut(parts[0]?.name ?? name, 'the whole path is declared, so it can have no part');
  const contents = [own, ...parts].map((each) => bundle.contents.get(each?.sha256 ?? '') ?? Buffer.alloc(0));
  let start = 0;
  const rules = {
    ...(own?.rules ?? { edit: 'attributes' as const }),
    parts: parts.map((part, at) => ({ ...part.rules, start: (start += contents[at]?.length ?? 0) })),
  };
  const content = Buffer.concat(contents);
  const fields = {
    ...openFile(path, content),
    mode: all.findLast(({ mode }) => mode !== undefined)?.mode,
    owner: all.findLast(({ owner }) => owner !== '')?.owner ?? '',
    isSecret: all.some(isSecret),
    rules,
  };
  const head = { id: idOf(path), name, jobs: [...new Set(all.flatMap(({ jobs }) => jobs))] };
  return { ...EDIT.make(head, fields), content };
}

export function withParts(scene: Scene): Bundle {
  const { bundle, state } = scene;
  const recorded = (path: string): BundleItem => parseItem(state.records.get(idOf(path))?.line ?? '');
  const keys = new Set(PART.all(bundle.items).map(({ key }) => key));
  // A file keeps the lines of a part that has no usable value now.
  const held = new Set(
    [
      ...OMITTED.all(bundle.items).map(({ name }) => withoutPart(name).slice('files '.length)),
      ...(bundle.header.isPartial
        ? [...keys].map(withoutPart).filter((path) => isSecret(recorded(path)))
        : []),
    ].filter((path) => EDIT.read(recorded(path))?.rules.parts !== undefined),
  );
  if (keys.size + held.size === 0) return bundle;
  const paths = new Set([...keys].map(withoutPart));
  const pathOf = ({ key }: BundleItem): string => (keys.has(key) ? withoutPart(key) : key);
  const byPath = groupedBy(
    bundle.items.filter((item) => isPath(item) && paths.has(pathOf(item))),
    pathOf,
  );
  const derived = [
    ...[...byPath].flatMap(([path, items]) => (held.has(path) ? [] : joined(scene, path, items))),
    ...Array.from(held, (path) =>
      leftOut(`files ${path}`, 'it stays as it is until all its edits have a value'),
    ),
  ];
  const edited = new Set([...held, ...EDIT.all(derived).map(({ path }) => path)]);
  const items = bundle.items.flatMap((item) => {
    if (item.type === PART.type || (item.type === EDIT.type && edited.has(item.key))) return [];
    return item.type === COMMANDS.type && edited.has(pathOf(item))
      ? COMMANDS.changed(item, { path: pathOf(item) })
      : item;
  });
  const others = items.filter(({ type }) => type !== COMMANDS.type);
  const whole = withDerived({ ...bundle, items: others }, derived);
  return { ...whole, items: [...whole.items, ...COMMANDS.all(items)] };
}
