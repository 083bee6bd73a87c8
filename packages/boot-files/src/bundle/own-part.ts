/** Builds the end of a node's bundle from its plan. It reads no journal, so it can run in another process. */
import { ArchivePart, joinParts, type PackedPart } from '../archive/part.ts';
import { deliveredRecord } from '../delivered.ts';
import { NO_FILES } from '../kinds/files.ts';
import { fillSysctls, type SysctlTemplate } from '../kinds/kernel.ts';
import { sharedDigest, shortDigest } from '../short-digest.ts';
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
  type Manifest,
  type ManifestRules,
} from './manifest.ts';
import { makeOwnPatch } from './own-patch.ts';
import { shortEnd } from './short-end.ts';
import { sysctlItems } from './system-items.ts';
import { ownValuesOf, versionFile, type SlicedPlan } from '../plan.ts';

export interface BundleRest {
  readonly items: readonly ManifestItem[];
  /** The lines for the record of delivered files. */
  readonly delivered: readonly Uint8Array[];
}

type OwnPlan<Part = unknown> = SlicedPlan<Part, BundleRest> & {
  readonly shared: { readonly declaredPaths: readonly [ReadonlySet<string>] };
  readonly own: { readonly onlyPublic: boolean };
};

export type NodeBundlePlan = OwnPlan<PackedPart> & {
  /** `partNames`: the lines of the header that name all parts, also those that are left out. */
  readonly own: {
    readonly partNames: string;
    readonly patches?: readonly SystemFile[];
    /** The checksums of the pieces of the node's stored bundle. */
    readonly pieces?: string;
    /** The node has its own items already, and they have this digest. */
    readonly keptDigest?: string;
  };
};

export function ownSlice(config: PartialConfig, rules: ManifestRules): BundleRest {
  const { items, leftOut, delivered } = itemsOf(config, rules);
  return { items: [...items, ...omittedItems(leftOut, rules)], delivered: [delivered] };
}

export interface BuiltBundle {
  readonly tag: string;
  /** Returns a tar.gz. */
  read(header: string): Promise<readonly Uint8Array[]>;
}

/** Returns the digest of the node's own items in a tag. Returns undefined for a tag without one. */
export const ownDigestIn = (tag: string): string | undefined => /^"[\w-]{22}([\w-]{22})\./u.exec(tag)?.[1];

const filesOf = ({ lists, contents }: Manifest): readonly SystemFile[] => [
  ...lists,
  ...contents.map(contentFile),
];

/** The lists contain the hashes of the contents. */
const digestOfLists = ({ lists }: Manifest): string =>
  shortDigest(Buffer.concat(lists.map(({ content }) => content as Uint8Array)));

export const ownDigestOf = (plan: OwnPlan): string => digestOfLists(manifestOf(ownItems(plan), 'node'));

export function buildBundle(plan: NodeBundlePlan): BuiltBundle {
  const { keptDigest, partNames, patches = [], pieces, version } = plan.own;
  const digest = sharedDigest(partNames + String(version));
  const versionFiles = (): readonly SystemFile[] =>
    filesOf(manifestOf(fileItems(new Map(), { files: versionFile(version), actions: [] }), 'version'));
  if (keptDigest !== undefined && version !== undefined)
    return {
      tag: digest + keptDigest,
      read: (header) =>
        joinParts(
          [...plan.shared.parts, ...shortEnd(header, { digest, partNames, patches, versionFiles })],
          'tar.gz',
        ),
    };
  const manifest = manifestOf(ownItems(plan), 'node');
  return {
    // An end without a version has other first entries, so `ownDigestIn` must not accept its tag.
    tag: digest + (version === undefined ? '-' : '') + digestOfLists(manifest),
    read: (header) => {
      const files = [
        { path: '/header', content: Buffer.from(header + partNames) },
        ...versionFiles(),
        ...filesOf(manifest),
      ];
      const content = pieces === undefined ? undefined : makeOwnPatch(lastPart(files).tar, pieces);
      const last = lastPart(
        [...patches, ...(content ? [{ path: '/patches/own', content }] : files)],
        content !== undefined,
      );
      return joinParts([...plan.shared.parts, last], 'tar.gz');
    },
  };
}

const lastPart = (files: readonly SystemFile[], isDense = false): ArchivePart =>
  new ArchivePart((tar) => [...tar.entries(files), tar.end], isDense);

function ownItems({ shared, own }: OwnPlan): readonly ManifestItem[] {
  const isDeclared = (path: string): boolean => shared.declaredPaths[0].has(path);
  const rules = { ...NO_FILES, onlyPublic: own.onlyPublic, isDeclared };
  const { hostname, rests, sysctls } = ownValuesOf({ shared, own }, (config) => ownSlice(config, rules));
  const items = [
    ...fileItems(new Map(), { files: hostname, actions: [] }),
    ...shared.sysctls.flatMap((template) => ownSysctls(template, sysctls ?? new Map(), rules)),
  ];
  const delivered: Uint8Array[] = [];
  for (const rest of rests) {
    items.push(...rest.items);
    delivered.push(...rest.delivered);
  }
  return [...items, ...deliveredRecord(delivered, '-node').map(joinedItem)];
}

function ownSysctls(
  template: SysctlTemplate,
  own: ItemsByKey,
  rules: ManifestRules,
): readonly ManifestItem[] {
  const { joined, files, leftOut } = fillSysctls(template, own);
  const generated = [...joined.map(joinedItem), ...files.map((file) => generatedItem(file, ''))];
  const written = generated.filter(({ key }) => !rules.isDeclared(key));
  return [...written, ...sysctlItems(own), ...omittedItems(leftOut, rules)];
}
