/** Plans the bundle of a node. docs/internals/node-protocol.md describes the format. */
import { hash } from 'node:crypto';
import { joinParts } from '../archive/part.ts';
import type { Cache, Sized } from '../cache.ts';
import { cachedSha256, deliveredRecord } from '../delivered.ts';
import { isLargeAndShared, share } from '../joined.ts';
import { isPrivateFile } from '../kinds/files.ts';
import { sysctlTemplate, type SysctlTemplate } from '../kinds/kernel.ts';
import { encodePart } from '../protocol/header.ts';
import type { SlicedConfig } from '../slices.ts';
import type { ItemsByKey, SystemFile } from '../system-file.ts';
import type { PartialConfig } from '../translate.ts';
import type { ManifestItem } from './item.ts';
import { itemsOf, joinedItem, manifestOf, omittedItems, type ManifestRules } from './manifest.ts';
import { type NodeBundlePlan, ownDigestOf, ownSlice, type BundleRest } from './own-part.ts';
import { contentPart, largestOf, PackedManifest, type PartAccess, type BundlePart } from './parts.ts';
import type { PartPatch } from './patcher.ts';
import { sysctlItems } from './system-items.ts';
import { planBoot } from '../plan.ts';

/** What a node can get elsewhere. The keys are hashes of parts. */
interface Receiver {
  readonly known?: ReadonlySet<string>;
  readonly hasCache?: boolean;
  readonly patches?: ReadonlyMap<string, PartPatch | undefined> | undefined;
}

export interface BootBundle {
  readonly parts: readonly BundlePart[];
  /** Changes with the node's own items besides its version, and with some other commits. Members have different ones. */
  readonly ownRevision: string;
  /** Returns the digest of these items, as in the tag. */
  ownDigest(): string;
  /** The header of the bundle names all parts, also those that it does not contain. */
  plan(receiver?: Receiver): Promise<NodeBundlePlan>;
  /** Returns a public part of this bundle as a tar.gz, or undefined if none has this hash. */
  publicPart(hash: string): Promise<readonly Uint8Array[]> | undefined;
}

const NOTHING: BundleRest = { items: [], delivered: [] };

/** A shared slice. Its public parts do not depend on the caller, so a cache needs only one version of them. */
class PackedSlice implements Sized {
  readonly manifests: readonly PackedManifest[];
  /** Its lines for the record of delivered files, and their digest. */
  readonly delivered: readonly Uint8Array[];
  readonly digest: string;

  constructor(config: PartialConfig, rules: ManifestRules, name: string) {
    const files = [...(config.files ?? [])];
    const open = itemsOf(
      { ...config, files: new Map(files.filter(([, item]) => !isPrivateFile(item, rules))) },
      rules,
    );
    const closed = itemsOf({ files: new Map(files.filter(([, item]) => isPrivateFile(item, rules))) }, rules);
    this.delivered = [share(open.delivered), share(closed.delivered)];
    this.digest = hash('sha256', this.delivered.map(cachedSha256).join(), 'base64url');
    const rest = [...closed.items, ...omittedItems([...open.leftOut, ...closed.leftOut], rules)];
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

export function bundleOf(config: SlicedConfig, onlyPublic: boolean, cache: Cache): BootBundle {
  const { declaredPaths } = config;
  const rules = { ...config.rules(onlyPublic), isDeclared: (path: string) => declaredPaths.has(path) };
  const purpose = onlyPublic ? 'public bundle' : 'bundle';
  const slices: PackedSlice[] = [];
  const partsOf = (slice: PackedSlice): BundlePart[] => {
    slices.push(slice);
    return slice.manifests.flatMap((each) => each.parts(cache));
  };
  const { shared, own } = planBoot(config, purpose, {
    base: ({ once }) => partsOf(once(purpose, (items) => new PackedSlice(items, rules, 'base'))),
    sysctls: (slice) => {
      const packed = slice.once('bundle', (all) => new PackedSysctls(all.kernel ?? new Map(), slice.own()));
      return { parts: packed.manifest.parts(cache), rest: packed.template };
    },
    shared: ({ once }) => {
      const packed = once(purpose, (all) => new PackedSlice(all, rules, `group-${Object.keys(all).join()}`));
      return { parts: partsOf(packed), rest: NOTHING };
    },
    own: (items) => withoutLarge(ownSlice(items, rules), cache),
  });
  // The record of all shared slices is shared too. So a new output of a template leaves the node's own items as they are.
  const record = cache.get(`record ${slices.map(({ digest }) => digest).join()}`, () => {
    const items = deliveredRecord(
      slices.flatMap(({ delivered }) => delivered),
      '',
    ).map(joinedItem);
    return new PackedManifest(manifestOf(items, 'record'), 'private');
  });
  const parts = [...new Set([...shared.parts, ...record.parts(cache)])];
  return {
    parts,
    ownRevision: config.ownRevision,
    ownDigest: () =>
      ownDigestOf({ shared: { ...shared, declaredPaths: [declaredPaths] }, own: { ...own, onlyPublic } }),
    plan: async ({ known, hasCache = false, patches } = {}) => {
      const names = parts.map((part) =>
        encodePart({ hash: part.hash, sizeBytes: part.body.tar.length }, part.access),
      );
      const small: SystemFile[] = [];
      const included = parts.flatMap(({ hash, access, head, body }) => {
        if (known?.has(hash) === true) return [];
        const patch = patches?.get(hash);
        if (patch !== undefined && patch.part === undefined) small.push(patch.file);
        else if (!hasCache || access !== 'public') return patch?.part ?? [head, body];
        return [];
      });
      const packed = await Promise.all(included.map((part) => part.portable('tar.gz')));
      return {
        shared: { ...shared, parts: packed, declaredPaths: [declaredPaths] },
        own: { ...own, onlyPublic, partNames: names.join(''), ...(small.length > 0 && { patches: small }) },
      };
    },
    publicPart: (wanted) => {
      const part = parts.find((each) => each.hash === wanted && each.access === 'public');
      return part && joinParts([part.body], 'tar.gz');
    },
  };
}

/** Moves the largest contents that other nodes have too into parts. */
function withoutLarge(
  { items: all, delivered }: BundleRest,
  cache: Cache,
): { readonly rest: BundleRest; readonly large: readonly BundlePart[] } {
  const contents = all.flatMap(({ file }) =>
    file !== undefined && isLargeAndShared(file) ? [file.content] : [],
  );
  const large = largestOf([...new Map(contents.map((content) => [cachedSha256(content), content])).values()]);
  const moved = new Set(large.map(cachedSha256));
  const items = all.map((item) => {
    const { file, ...rest } = item;
    return file?.content instanceof Uint8Array && moved.has(cachedSha256(file.content)) ? rest : item;
  });
  return {
    rest: { items, delivered },
    large: large.map((content) => contentPart(content, accessOf(content, all), cache)),
  };
}

const accessOf = (content: Uint8Array, items: readonly ManifestItem[]): PartAccess =>
  items.some(({ file, isPrivate }) => file?.content === content && isPrivate === true) ? 'private' : 'public';
