/** Translates configuration to the manifest of `pact-node`. docs/internals/node-protocol.md describes the format. */
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { SYSUSERS_PATH } from '@pact-journal/journal-state/internal/items';
import { cachedSha256, deliveredLines } from '../delivered.ts';
import { isShared, runsOf, type JoinedFile } from '../joined.ts';
import { declaredFiles, type FileRules } from '../kinds/files.ts';
import { kernelFiles } from '../kinds/kernel.ts';
import { mountFiles } from '../kinds/mounts.ts';
import { PRESET_PATH, serviceFiles } from '../kinds/services.ts';
import { generatorFor } from '../mounts/generator.ts';
import { networkOf } from '../network/links.ts';
import { encodeItem } from '../protocol/items.ts';
import { digestOf } from '../protocol/lines.ts';
import { VERSION_PATH, type ItemsByKey, type OmittedItem, type SystemFile } from '../system-file.ts';
import type { PartialConfig } from '../translate.ts';
import { fileItems, generatedItem } from './file-items.ts';
import type { ManifestItem } from './item.ts';
import { interfaceItems, mountItems, packageItems, sysctlItems, unitItems } from './system-items.ts';

/** `pact-report` applies the lists in this order. `pact-node` orders the items by its own stages. */
const LISTS = [
  'users',
  'directories',
  'files',
  'kernel',
  'network',
  'mounts',
  'units',
  'last',
  'packages',
] as const;

export interface ManifestRules extends FileRules {
  /** Returns true if the node declares this path. A declared file wins over a generated one. */
  readonly isDeclared: (path: string) => boolean;
}

export interface Manifest {
  /** The lists of items, and the list of the contents that the node joins. */
  readonly lists: readonly SystemFile[];
  readonly contents: readonly Uint8Array[];
}

/** A reference to a smaller piece would save nothing. */
const SHARED_PIECE_BYTES_MIN = 512;
const NOTHING: ItemsByKey = new Map();

/** `delivered`: the lines for the record of delivered files. */
export function itemsOf(
  config: PartialConfig,
  rules: ManifestRules,
): {
  readonly items: readonly ManifestItem[];
  readonly leftOut: readonly OmittedItem[];
  readonly delivered: Uint8Array;
} {
  const {
    files = NOTHING,
    kernel = NOTHING,
    mounts = NOTHING,
    network = NOTHING,
    services = NOTHING,
    packages = NOTHING,
  } = config;
  const declared = declaredFiles(files, rules);
  const [sysctls, units, interfaces] = [kernelFiles(kernel), serviceFiles(services), networkOf(network)];
  const presets = units.files.filter(({ path }) => path === PRESET_PATH);
  const mountUnits = mountFiles(mounts);
  const generated = [
    ...[...sysctls.files, ...presets].map((file) => generatedItem(file, '')),
    ...sysctlItems(kernel),
    ...interfaceItems(interfaces, network),
    ...generatorFor(mountUnits.files).map((file): ManifestItem => ({
      ...generatedItem(file, ''),
      jobs: ['system/units'],
    })),
    ...mountItems(mounts),
    ...unitItems(services),
    ...packageItems(packages),
  ].filter(({ file }) => file === undefined || !rules.isDeclared(file.path));
  return {
    items: [...fileItems(files, declared), ...generated],
    leftOut: [sysctls, mountUnits, units, interfaces, declared].flatMap(({ leftOut }) => leftOut),
    delivered: deliveredLines([...generated.flatMap(({ file }) => file ?? []), ...declared.files]),
  };
}

export function omittedItems(
  leftOut: readonly OmittedItem[],
  { onlyPublic }: FileRules,
): readonly ManifestItem[] {
  return (onlyPublic ? [] : leftOut).map(({ kind, key, reason }) => {
    const name = oneLine(`${kind} ${key}`);
    return { type: 'omitted', key: name, name, reason: oneLine(reason) };
  });
}

export function joinedItem({ path, mode, pieces }: JoinedFile): ManifestItem {
  const runs = runsOf(pieces, SHARED_PIECE_BYTES_MIN);
  const [first, second] = runs;
  if (first !== undefined && second === undefined) return generatedItem({ path, mode, content: first }, '');
  const sha256 = runs.reduce((sum, run) => sum.update(run), createHash('sha256')).digest('hex');
  const fields = { path, sha256, mode, owner: '0:0', isSecret: false };
  return { type: 'file', key: path, name: '', ...fields, join: { sha256, runs } };
}

/** `name`: unique among the manifests of a bundle. `pieces`: the shared pieces that this manifest provides for joins. */
export function manifestOf(
  items: readonly ManifestItem[],
  name: string,
  pieces: readonly Uint8Array[] = [],
): Manifest {
  const contents = pieces.filter((piece) => isShared(piece, SHARED_PIECE_BYTES_MIN));
  let joins = '';
  for (const { file, join } of items) {
    if (file?.content instanceof Uint8Array) contents.push(file.content);
    if (join === undefined) continue;
    contents.push(...join.runs.filter((run) => !isShared(run, SHARED_PIECE_BYTES_MIN)));
    joins += `${[join.sha256, ...join.runs.map(cachedSha256)].join(' ')}\n`;
  }
  return {
    lists: [
      ...listsOf(items, name),
      ...(joins === '' ? [] : [{ path: `/joins/${name}`, content: Buffer.from(joins) }]),
    ],
    contents: [...new Map(contents.map((content) => [cachedSha256(content), content])).values()],
  };
}

export const contentFile = (content: Uint8Array): SystemFile => ({
  path: `/content/${cachedSha256(content)}`,
  content,
  mode: 0o600,
});

const oneLine = (text: string): string => text.replaceAll(/\p{Cc}/gu, '?');

function listOf({ type, key }: ManifestItem): (typeof LISTS)[number] {
  switch (type) {
    case 'directory':
      return 'directories';
    case 'file':
    case 'link':
    case 'absent':
      return key === VERSION_PATH ? 'last' : SYSUSERS_PATH.test(key) ? 'users' : 'files';
    case 'initial':
    case 'edit':
    case 'part':
    case 'purge':
    case 'commands':
    case 'account':
      return 'files';
    case 'package':
      return 'packages';
    case 'sysctl':
    case 'hostname':
    case 'cmdline':
      return 'kernel';
    case 'interface':
      return 'network';
    case 'mount':
      return 'mounts';
    case 'unit':
      return 'units';
    case 'omitted':
      return 'last';
  }
}

function jobsOf({ type, key, jobs = [] }: ManifestItem): readonly string[] {
  if (!['file', 'initial', 'link', 'absent', 'edit', 'part', 'purge'].includes(type)) return jobs;
  if (SYSUSERS_PATH.test(key)) return [...jobs, 'system/users'];
  return /^(?:\/usr(?:\/local)?|\/etc|\/run)?(?:\/lib)?\/systemd\/system(?:\/|\.conf)/u.test(key)
    ? [...jobs, 'system/units']
    : jobs;
}

/** Nodes have own values for the same few keys. */
const ids = new LRUCache<string, string>({ max: 1_000, memoMethod: (key) => digestOf(key) });

function listsOf(items: readonly ManifestItem[], suffix: string): readonly SystemFile[] {
  const lists = new Map<(typeof LISTS)[number], Map<string, string>>();
  for (const item of items) {
    const { type, key, name } = item;
    const id = `${type}-${ids.memo(key)}`;
    const list = listOf(item);
    const lines = lists.get(list) ?? new Map<string, string>();
    lists.set(list, lines.set(id, `${encodeItem({ id, name, jobs: jobsOf(item) }, item)}\n`));
  }
  return Array.from(lists, ([name, lines]) => ({
    path: `/${name === 'packages' ? 'optional' : 'lists'}/${String(LISTS.indexOf(name))}-${name}.${suffix}`,
    content: Buffer.from([...lines.values()].join('')),
  }));
}
