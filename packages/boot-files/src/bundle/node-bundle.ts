/** Assembles the bundle of a node. docs/internals/node-protocol.md describes the format. */
import { hash } from 'node:crypto';
import { ArchivePart, joinParts } from '../archive/part.ts';
import type { Cache, Sized } from '../cache.ts';
import { deliveredRecord } from '../delivered.ts';
import { isShared, LARGE_BYTES_MIN, share } from '../joined.ts';
import { isPrivateFile } from '../kinds/files.ts';
import { SysctlTemplate } from '../kinds/kernel.ts';
import type { SlicedConfig, SysctlSlice } from '../slices.ts';
import type { ItemsByKey, SystemFile } from '../system-file.ts';
import type { PartialConfig } from '../translate.ts';
import { fileItems, generatedItem } from './file-items.ts';
import type { ManifestItem } from './item.ts';
import {
  contentFile,
  itemsOf,
  joinedItem,
  manifestOf,
  omittedItems,
  type ManifestRules,
} from './manifest.ts';
import { contentPart, largestOf, PackedManifest, type PartAccess, type BundlePart } from './parts.ts';
import { sysctlItems } from './system-items.ts';

export interface PartName {
  /** The SHA-256 of the tar. */
  readonly hash: string;
  readonly access: PartAccess;
}

export interface BootBundle {
  readonly tag: string;
  /** Returns a tar.gz. Its header names all parts, and it contains those that `isLeftOut` does not select. */
  read(header: string, isLeftOut?: (part: PartName) => boolean): Promise<readonly Uint8Array[]>;
  /** Returns a public part of this bundle as a tar.gz, or undefined if none has this hash. */
  publicPart(hash: string): Promise<readonly Uint8Array[]> | undefined;
}

/** Characters in a tag: 132 bits. */
const TAG_LENGTH = 22;

/** A shared slice. Its public parts do not depend on the caller, so a cache needs only one version of them. */
class PackedSlice implements Sized {
  readonly manifests: readonly PackedManifest[];
  /** The lines for the record of delivered files. */
  readonly delivered: readonly Uint8Array[];

  constructor(config: PartialConfig, rules: ManifestRules, name: string) {
    const files = [...(config.files ?? [])];
    const open = itemsOf(
      { ...config, files: new Map(files.filter(([, item]) => !isPrivateFile(item, rules))) },
      rules,
    );
    const closed = itemsOf({ files: new Map(files.filter(([, item]) => isPrivateFile(item, rules))) }, rules);
    this.delivered = [share(open.delivered), share(closed.delivered)];
    const record = name === 'base' ? deliveredRecord(this.delivered, '').map(joinedItem) : [];
    const rest = [...closed.items, ...record, ...omittedItems([...open.leftOut, ...closed.leftOut], rules)];
    this.manifests = [
      new PackedManifest(manifestOf(open.items, name, [open.delivered]), 'public'),
      new PackedManifest(manifestOf(rest, `${name}-private`, [closed.delivered]), 'private'),
    ];
  }

  get sizeBytes(): number {
    return this.manifests.reduce((size, manifest) => size + manifest.sizeBytes, 0);
  }
}

class PackedSysctls implements Sized {
  readonly template: SysctlTemplate;
  readonly manifest: PackedManifest;

  constructor(all: ItemsByKey, own: ItemsByKey) {
    this.template = new SysctlTemplate(all, own);
    // Two keys can name the same parameter.
    const ownPaths = new Set(sysctlItems(own).map(({ key }) => key));
    const items = sysctlItems(all).filter(({ key }) => !ownPaths.has(key));
    this.manifest = new PackedManifest(manifestOf(items, 'kernel', this.template.pieces), 'public');
  }

  get sizeBytes(): number {
    return this.template.sizeBytes + this.manifest.sizeBytes;
  }
}

function sysctlsOf(
  slice: SysctlSlice,
  rules: ManifestRules,
): readonly [PackedManifest, readonly ManifestItem[]] {
  const { own } = slice;
  const { template, manifest } = slice.once(
    'bundle',
    ({ kernel = new Map() }) => new PackedSysctls(kernel, own),
  );
  const { joined, files, leftOut } = template.fill(own);
  const generated = [...joined.map(joinedItem), ...files.map((file) => generatedItem(file, ''))];
  const written = generated.filter(({ key }) => !rules.isDeclared(key));
  return [manifest, [...written, ...sysctlItems(own), ...omittedItems(leftOut, rules)]];
}

/** `identity`: the version and the hostname of the node. */
export function bundleOf(
  config: SlicedConfig,
  identity: readonly SystemFile[],
  onlyPublic: boolean,
  cache: Cache,
): BootBundle {
  const { journal, nodeId, sysctls } = config;
  const rules = {
    ...config.rules(onlyPublic),
    isDeclared: (path: string) => journal.effectiveItem({ Node: nodeId }, 'files', path) !== undefined,
  };
  const purpose = onlyPublic ? 'public bundle' : 'bundle';
  const manifests = [
    ...config.base.once(purpose, (items) => new PackedSlice(items, rules, 'base')).manifests,
  ];
  const items = [...fileItems(new Map(), { files: identity, actions: [] })];
  const delivered: Uint8Array[] = [];
  if (sysctls !== undefined) {
    const [manifest, own] = sysctlsOf(sysctls, rules);
    manifests.push(manifest);
    items.push(...own);
  }
  for (const slice of config.slices) {
    if ('own' in slice) {
      const own = itemsOf(slice.own, rules);
      items.push(...own.items, ...omittedItems(own.leftOut, rules));
      delivered.push(own.delivered);
    } else {
      const shared = slice.once(
        purpose,
        (each) => new PackedSlice(each, rules, `group-${Object.keys(each).join()}`),
      );
      manifests.push(...shared.manifests);
      delivered.push(...shared.delivered);
    }
  }
  items.push(...deliveredRecord(delivered, '-node').map(joinedItem));
  const { lists, contents } = manifestOf(items, 'node');
  const large = largestOf(contents.filter((content) => isShared(content, LARGE_BYTES_MIN)));
  const parts = new Set([
    ...manifests.flatMap((manifest) => manifest.parts(cache)),
    ...large.map((content) => contentPart(content, accessOf(content, items), cache)),
  ]);
  return assembled(
    [...parts],
    lists,
    contents.filter((content) => !large.includes(content)),
  );
}

const accessOf = (content: Uint8Array, items: readonly ManifestItem[]): PartAccess =>
  items.some(({ file, isPrivate }) => file?.content === content && isPrivate === true) ? 'private' : 'public';

function assembled(
  parts: readonly BundlePart[],
  lists: readonly SystemFile[],
  contents: readonly Uint8Array[],
): BootBundle {
  const names = parts
    .map((part) => `part ${part.hash} ${String(part.body.tar.length)} ${part.access}\n`)
    .join('');
  // The lists contain the hashes of the contents.
  const listed = Buffer.concat([Buffer.from(names), ...lists.map(({ content }) => content as Uint8Array)]);
  return {
    tag: hash('sha256', listed, 'base64url').slice(0, TAG_LENGTH),
    read: (header, isLeftOut) => {
      const files = [
        { path: '/header', content: Buffer.from(header + names) },
        ...lists,
        ...contents.map(contentFile),
      ];
      const included = parts
        .filter((part) => isLeftOut?.(part) !== true)
        .flatMap(({ head, body }) => [head, body]);
      return joinParts([...included, new ArchivePart((tar) => [...tar.entries(files), tar.end])], 'tar.gz');
    },
    publicPart: (wanted) => {
      const part = parts.find((each) => each.hash === wanted && each.access === 'public');
      return part && joinParts([part.body], 'tar.gz');
    },
  };
}
