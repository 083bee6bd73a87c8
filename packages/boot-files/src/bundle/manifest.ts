/** Translates configuration to the manifest of `pact-node`. docs/internals/node-protocol.md describes the format. */
import { createHash } from 'node:crypto';
import { cachedSha256, deliveredRecord } from '../delivered.ts';
import { declaredFiles, type FileRules } from '../kinds/files.ts';
import { kernelFiles } from '../kinds/kernel.ts';
import { PRESET_PATH, serviceFiles } from '../kinds/services.ts';
import { VERSION_PATH, type OmittedItem, type SystemFile } from '../system-file.ts';
import { leftOutOf, type PartialConfig } from '../translate.ts';
import { fileItems, generatedItem } from './file-items.ts';
import type { ManifestItem } from './item.ts';
import { interfaceItems, mountItems, sysctlItems, unitItems } from './system-items.ts';

/** The node applies the lists in this order. Owners need their users, and services need everything else. */
const LISTS = ['users', 'directories', 'files', 'kernel', 'network', 'mounts', 'units', 'last'] as const;

const SEPARATOR = '\u001F';
const USERS = /^\/(?:etc|run|usr\/lib)\/sysusers\.d\//u;

export interface ManifestRules extends FileRules {
  /** Returns true if the node declares this path. A declared file wins over a generated one. */
  readonly isDeclared: (path: string) => boolean;
}

/** Returns the lists and the contents of one part of a bundle. `identity`: the version and the hostname of the node. */
export function manifestFiles(
  config: PartialConfig,
  rules: ManifestRules,
  suffix: string,
  identity: readonly SystemFile[] = [],
): readonly SystemFile[] {
  const { files = new Map(), kernel = new Map(), mounts = new Map() } = config;
  const { network = new Map(), services = new Map() } = config;
  const declared = declaredFiles(files, rules);
  const presets = serviceFiles(services).files.filter(({ path }) => path === PRESET_PATH);
  const generated = [
    ...[...kernelFiles(kernel).files, ...presets].map((file) => generatedItem(file, '')),
    ...sysctlItems(kernel),
    ...interfaceItems(network),
    ...mountItems(mounts),
    ...unitItems(services),
  ].filter(({ file }) => file === undefined || !rules.isDeclared(file.path));
  const written = [...generated.flatMap(({ file }) => file ?? []), ...declared.files];
  const items = [
    ...fileItems(files, declared, identity),
    ...generated,
    ...deliveredRecord(written, suffix).map((file) => generatedItem(file, '')),
    ...(rules.onlyPublic ? [] : leftOutOf(config, rules).flatMap(omittedItem)),
  ];
  return [...listsOf(items, suffix), ...contentsOf(items)];
}

/** Packages and GPUs describe the image and the hardware, so a node lacks nothing without them. */
function omittedItem({ kind, key, reason }: OmittedItem): readonly ManifestItem[] {
  if (kind === 'packages' || kind === 'gpu') return [];
  const name = oneLine(`${kind} ${key}`);
  return [{ type: 'omitted', key: name, name, args: [oneLine(reason)] }];
}

const oneLine = (text: string): string => text.replaceAll(/\p{Cc}/gu, '?');

function listOf({ type, key }: ManifestItem): (typeof LISTS)[number] {
  switch (type) {
    case 'directory':
      return 'directories';
    case 'file':
    case 'link':
    case 'absent':
      return key === VERSION_PATH ? 'last' : USERS.test(key) ? 'users' : 'files';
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
  if (type !== 'file' && type !== 'link' && type !== 'absent') return jobs;
  if (USERS.test(key)) return [...jobs, 'system/users'];
  return /^(?:\/usr(?:\/local)?|\/etc|\/run)?(?:\/lib)?\/systemd\/system(?:\/|\.conf)/u.test(key)
    ? [...jobs, 'system/units']
    : jobs;
}

function listsOf(items: readonly ManifestItem[], suffix: string): readonly SystemFile[] {
  const lists = new Map(LISTS.map((name) => [name, new Map<string, string>()]));
  for (const item of items) {
    const { type, key, name, args } = item;
    const id = `${type}-${createHash('sha256').update(key).digest('hex').slice(0, 24)}`;
    lists
      .get(listOf(item))
      ?.set(id, `${[id, type, name, jobsOf(item).join(' '), ...args].join(SEPARATOR)}\n`);
  }
  return [...lists].flatMap(([name, lines], at) =>
    lines.size === 0
      ? []
      : [
          {
            path: `/manifest/${String(at)}-${name}${suffix}`,
            content: Buffer.from([...lines.values()].join('')),
          },
        ],
  );
}

function contentsOf(items: readonly ManifestItem[]): readonly SystemFile[] {
  const contents = new Map<string, SystemFile>();
  for (const content of items.map(({ file }) => file?.content)) {
    if (!(content instanceof Uint8Array)) continue;
    const path = `/content/${cachedSha256(content)}`;
    contents.set(path, { path, content, mode: 0o600 });
  }
  return [...contents.values()];
}
