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
import { sysctlItems } from './system-items.ts';

/** Characters in a tag: 132 bits. */
const TAG_LENGTH = 22;

export interface NodeBundlePlan {
  readonly shared: {
    /** What precedes the node's own part in the tar.gz. */
    readonly parts: readonly PackedPart[];
    /** For each shared slice, its lines in the record of delivered files. */
    readonly slices: readonly (readonly Uint8Array[])[];
    /** At most one. */
    readonly sysctls: readonly SysctlTemplate[];
    readonly declaredPaths: readonly [ReadonlySet<string>];
  };
  readonly own: {
    /** The lines of the header that name all parts, also those that are left out. */
    readonly partNames: string;
    readonly onlyPublic: boolean;
    /** The version and the hostname of the node. */
    readonly identity: readonly SystemFile[];
    readonly sysctls: ItemsByKey | undefined;
    /** A number refers to a shared slice. */
    readonly slices: readonly (number | PartialConfig | ReturnType<typeof itemsOf>)[];
  };
}

export interface BuiltBundle {
  readonly tag: string;
  /** Returns a tar.gz. */
  read(header: string): Promise<readonly Uint8Array[]>;
}

export function buildBundle(plan: NodeBundlePlan): BuiltBundle {
  const { partNames } = plan.own;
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
      return joinParts(
        [...plan.shared.parts, new ArchivePart((tar) => [...tar.entries(files), tar.end])],
        'tar.gz',
      );
    },
  };
}

function ownItems({ shared, own }: NodeBundlePlan): readonly ManifestItem[] {
  const isDeclared = (path: string): boolean => shared.declaredPaths[0].has(path);
  const rules = { ...NO_FILES, onlyPublic: own.onlyPublic, isDeclared };
  const items = [
    ...fileItems(new Map(), { files: own.identity, actions: [] }),
    ...shared.sysctls.flatMap((template) => ownSysctls(template, own.sysctls ?? new Map(), rules)),
  ];
  const delivered: Uint8Array[] = [];
  for (const slice of own.slices) {
    if (typeof slice === 'number') delivered.push(...(shared.slices[slice] ?? []).map(share));
    else {
      const found = 'delivered' in slice ? slice : itemsOf(slice, rules);
      items.push(...found.items, ...omittedItems(found.leftOut, rules));
      delivered.push(found.delivered);
    }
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
