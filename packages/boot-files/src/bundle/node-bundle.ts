/** Plans the bundle of a node. docs/internals/node-protocol.md describes the format. */
import { joinParts } from '../archive/part.ts';
import type { Cache, Sized } from '../cache.ts';
import { cachedSha256, deliveredRecord } from '../delivered.ts';
import { isLargeAndShared, share } from '../joined.ts';
import { isPrivateFile } from '../kinds/files.ts';
import { sysctlTemplate, type SysctlTemplate } from '../kinds/kernel.ts';
import type { SlicedConfig } from '../slices.ts';
import type { ItemsByKey, SystemFile } from '../system-file.ts';
import type { PartialConfig } from '../translate.ts';
import type { ManifestItem } from './item.ts';
import { itemsOf, joinedItem, manifestOf, omittedItems, type ManifestRules } from './manifest.ts';
import type { NodeBundlePlan } from './own-part.ts';
import { contentPart, largestOf, PackedManifest, type PartAccess, type BundlePart } from './parts.ts';
import { sysctlItems } from './system-items.ts';

export interface PartName {
  /** The SHA-256 of the tar. */
  readonly hash: string;
  readonly access: PartAccess;
}

export interface BootBundle {
  /** The header of the bundle names all parts. It contains those that `isLeftOut` does not select. */
  plan(isLeftOut?: (part: PartName) => boolean): Promise<NodeBundlePlan>;
  /** Returns a public part of this bundle as a tar.gz, or undefined if none has this hash. */
  publicPart(hash: string): Promise<readonly Uint8Array[]> | undefined;
}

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
    this.template = sysctlTemplate(all, own);
    // Two keys can name the same parameter.
    const ownPaths = new Set(sysctlItems(own).map(({ key }) => key));
    const items = sysctlItems(all).filter(({ key }) => !ownPaths.has(key));
    this.manifest = new PackedManifest(manifestOf(items, 'kernel', this.template.pieces), 'public');
  }

  get sizeBytes(): number {
    return this.template.sizeBytes + this.manifest.sizeBytes;
  }
}

/** `identity`: the version and the hostname of the node. */
export function bundleOf(
  config: SlicedConfig,
  identity: readonly SystemFile[],
  onlyPublic: boolean,
  cache: Cache,
): BootBundle {
  const { declaredPaths, sysctls } = config;
  const rules = { ...config.rules(onlyPublic), isDeclared: (path: string) => declaredPaths.has(path) };
  const purpose = onlyPublic ? 'public bundle' : 'bundle';
  const manifests = [
    ...config.base.once(purpose, (items) => new PackedSlice(items, rules, 'base')).manifests,
  ];
  const kernel = sysctls?.once('bundle', (all) => new PackedSysctls(all.kernel ?? new Map(), sysctls.own));
  if (kernel !== undefined) manifests.push(kernel.manifest);
  const [delivered, large]: [(readonly Uint8Array[])[], BundlePart[]] = [[], []];
  const slices = config.slices.map((slice) => {
    if (!('own' in slice)) {
      const packed = slice.once(
        purpose,
        (each) => new PackedSlice(each, rules, `group-${Object.keys(each).join()}`),
      );
      manifests.push(...packed.manifests);
      return delivered.push(packed.delivered) - 1;
    }
    // Only files need the journal.
    if (slice.own.files === undefined) return slice.own;
    const own = itemsOf(slice.own, rules);
    const { items, parts } = withoutLarge(own.items, cache);
    large.push(...parts);
    return { ...own, items };
  });
  return withParts(
    [...new Set([...manifests.flatMap((manifest) => manifest.parts(cache)), ...large])],
    {
      slices: delivered,
      sysctls: kernel === undefined ? [] : [kernel.template],
      declaredPaths: [declaredPaths],
    },
    { onlyPublic, identity, sysctls: sysctls?.own, slices },
  );
}

/** Moves the largest contents that other nodes have too into parts. */
function withoutLarge(
  all: readonly ManifestItem[],
  cache: Cache,
): { readonly items: readonly ManifestItem[]; readonly parts: readonly BundlePart[] } {
  const contents = all.flatMap(({ file }) =>
    file !== undefined && isLargeAndShared(file) ? [file.content] : [],
  );
  const large = largestOf([...new Map(contents.map((content) => [cachedSha256(content), content])).values()]);
  const moved = new Set(large.map(cachedSha256));
  const items = all.map((item) => {
    const { file, ...rest } = item;
    return file?.content instanceof Uint8Array && moved.has(cachedSha256(file.content)) ? rest : item;
  });
  return { items, parts: large.map((content) => contentPart(content, accessOf(content, all), cache)) };
}

const accessOf = (content: Uint8Array, items: readonly ManifestItem[]): PartAccess =>
  items.some(({ file, isPrivate }) => file?.content === content && isPrivate === true) ? 'private' : 'public';

function withParts(
  parts: readonly BundlePart[],
  shared: Omit<NodeBundlePlan['shared'], 'parts'>,
  own: Omit<NodeBundlePlan['own'], 'partNames'>,
): BootBundle {
  return {
    plan: async (isLeftOut) => {
      const names = parts.map((part) => `part ${part.hash} ${String(part.body.tar.length)} ${part.access}\n`);
      const included = parts
        .filter((part) => isLeftOut?.(part) !== true)
        .flatMap(({ head, body }) => [head, body]);
      const packed = await Promise.all(included.map((part) => part.portable('tar.gz')));
      return { shared: { ...shared, parts: packed }, own: { ...own, partNames: names.join('') } };
    },
    publicPart: (wanted) => {
      const part = parts.find((each) => each.hash === wanted && each.access === 'public');
      return part && joinParts([part.body], 'tar.gz');
    },
  };
}
