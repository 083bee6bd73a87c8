/** Encodes the slices of a node's configuration for an archive. */
import type { Cache, Sized } from '../cache.ts';
import { cachedSha256 } from '../delivered.ts';
import { isLargeAndShared, wholeFile } from '../joined.ts';
import type { FileRules } from '../kinds/files.ts';
import { sysctlTemplate } from '../kinds/kernel.ts';
import type { SlicedConfig } from '../slices.ts';
import type { SystemFile } from '../system-file.ts';
import { recordsOf, translate, type PartialConfig, type Translated } from '../translate.ts';
import { isResetFolder } from './cpio.ts';
import type { ArchivePlan } from './own-parts.ts';
import { ArchivePart } from './part.ts';
import { planBoot } from '../plan.ts';

type LargeFile = SystemFile & { readonly content: Uint8Array };

class EncodedSlice implements Sized {
  /** Its only files are the declared directories that the node's own part must declare again. */
  readonly rest: Translated;
  readonly parts: readonly ArchivePart[];
  readonly large: readonly LargeFile[];

  constructor(config: PartialConfig, rules: FileRules) {
    const translated = translate(config, rules);
    const { generated, declared } = translated;
    const small = [...generated, ...declared.filter((file) => !isLargeAndShared(file))];
    this.parts = small.length === 0 ? [] : [ArchivePart.of(small)];
    this.large = declared.filter(isLargeAndShared);
    this.rest = { ...translated, generated: [], declared: declared.filter(isResetFolder) };
  }

  get sizeBytes(): number {
    return (this.parts[0]?.sizeBytes ?? 0) + this.rest.delivered.length;
  }
}

export function planArchive(
  config: SlicedConfig,
  onlyPublic: boolean,
  cache: Cache,
): ArchivePlan<ArchivePart> {
  const rules = config.rules(onlyPublic);
  const purpose = onlyPublic ? 'public archive' : 'archive';
  return planBoot(config, purpose, {
    base: ({ once }) => [once(purpose, (items) => basePart(items, rules))],
    sysctls: ({ once, own }) => ({
      rest: once('archive', ({ kernel = new Map() }) => sysctlTemplate(kernel, own())),
    }),
    shared: ({ once }) => {
      const { parts, large, rest } = once(purpose, (items) => new EncodedSlice(items, rules));
      return { parts, large: large.map((file) => largePart(file, cache)), rest };
    },
    own: (items) => {
      const own = translate(items, rules);
      const large = own.declared.filter(isLargeAndShared).map((file) => largePart(file, cache));
      return { large, rest: { ...own, declared: own.declared.filter((file) => !isLargeAndShared(file)) } };
    },
  });
}

/** Declared files come last, so they win over generated ones with the same path. */
function basePart(config: PartialConfig, rules: FileRules): ArchivePart {
  const translated = translate(config, rules);
  const { files, joined } = recordsOf([translated], '');
  return ArchivePart.of([
    ...files,
    ...joined.map(wholeFile),
    ...translated.generated,
    ...translated.declared,
  ]);
}

/** The key is the content, so the part outlives changes that do not affect the file. */
function largePart(file: LargeFile, cache: Cache): ArchivePart {
  const { path, content, mode, uid, gid } = file;
  return cache.get(JSON.stringify([cachedSha256(content), path, mode, uid, gid]), () =>
    ArchivePart.of([file]),
  );
}
