/** Builds the end of a node's bundle from its plan. It reads no journal, so it can run in another process. */
import { hash } from 'node:crypto';
import { ArchivePart, joinParts, type PackedPart } from '../archive/part.ts';
import { deliveredRecord } from '../delivered.ts';
import { share } from '../joined.ts';
import { NO_FILES } from '../kinds/files.ts';
import { fillSysctls, type SysctlTemplate } from '../kinds/kernel.ts';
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
import { makeOwnPatch } from './own-patch.ts';
import { sysctlItems } from './system-items.ts';
import { restsOf, type SlicedPlan } from '../plan.ts';

/** Characters in a tag: 132 bits. */
const TAG_LENGTH = 22;

export interface BundleRest {
  readonly items: readonly ManifestItem[];
  /** The lines for the record of delivered files. */
  readonly delivered: readonly Uint8Array[];
}

export type NodeBundlePlan = SlicedPlan<PackedPart, BundleRest> & {
  readonly shared: { readonly declaredPaths: readonly [ReadonlySet<string>] };
  /** `partNames`: the lines of the header that name all parts, also those that are left out. */
  readonly own: {
    readonly partNames: string;
    readonly onlyPublic: boolean;
    readonly patches?: readonly SystemFile[];
    /** The checksums of the pieces of the node's stored bundle. */
    readonly pieces?: string;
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

export function buildBundle(plan: NodeBundlePlan): BuiltBundle {
  const { partNames, patches = [], pieces } = plan.own;
  const { lists, contents } = manifestOf(ownItems(plan), 'node');
  // The lists contain the hashes of the contents.
  const listed = Buffer.concat([
    Buffer.from(partNames),
    ...lists.map(({ content }) => content as Uint8Array),
  ]);
  return {
    tag: hash('sha256', listed, 'base64url').slice(0, TAG_LENGTH),
    read: (header) => {
      const files = [
        { path: '/header', content: Buffer.from(header + partNames) },
        ...lists,
        ...contents.map(contentFile),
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

function ownItems({ shared, own }: NodeBundlePlan): readonly ManifestItem[] {
  const isDeclared = (path: string): boolean => shared.declaredPaths[0].has(path);
  const rules = { ...NO_FILES, onlyPublic: own.onlyPublic, isDeclared };
  const items = [
    ...fileItems(new Map(), { files: own.identity, actions: [] }),
    ...shared.sysctls.flatMap((template) => ownSysctls(template, own.sysctls ?? new Map(), rules)),
  ];
  const delivered: Uint8Array[] = [];
  for (const slice of shared.slices) slice.delivered.forEach(share);
  for (const rest of restsOf({ shared, own }, (config) => ownSlice(config, rules))) {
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
