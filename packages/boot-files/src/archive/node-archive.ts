/** Plans the archive of a node: finds the parts that it shares, and reads what its own part needs from the journal. */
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

type LargeFile = SystemFile & { readonly content: Uint8Array };

class EncodedSlice implements Sized {
  /** Its only files are the declared directories that the node's own part must declare again. */
  readonly rest: Translated;
  readonly part: ArchivePart | undefined;
  readonly large: readonly LargeFile[];

  constructor(config: PartialConfig, rules: FileRules) {
    const translated = translate(config, rules);
    const { generated, declared } = translated;
    const small = [...generated, ...declared.filter((file) => !isLargeAndShared(file))];
    this.part = small.length === 0 ? undefined : ArchivePart.of(small);
    this.large = declared.filter(isLargeAndShared);
    this.rest = { ...translated, generated: [], declared: declared.filter(isResetFolder) };
  }

  get sizeBytes(): number {
    return (this.part?.sizeBytes ?? 0) + this.rest.delivered.length;
  }
}

export function planArchive(
  config: SlicedConfig,
  identity: readonly SystemFile[],
  onlyPublic: boolean,
  cache: Cache,
): ArchivePlan<ArchivePart> {
  const rules = config.rules(onlyPublic);
  const purpose = onlyPublic ? 'public archive' : 'archive';
  const parts = [config.base.once(purpose, (items) => basePart(items, rules))];
  const [shared, large]: [Translated[], LargeFile[]] = [[], []];
  const slices = config.slices.map((slice) => {
    if (!('own' in slice)) {
      const encoded = slice.once(purpose, (items) => new EncodedSlice(items, rules));
      if (encoded.part !== undefined) parts.push(encoded.part);
      large.push(...encoded.large);
      return shared.push(encoded.rest) - 1;
    }
    // Only files need the journal.
    if (slice.own.files === undefined) return slice.own;
    const own = translate(slice.own, rules);
    large.push(...own.declared.filter(isLargeAndShared));
    return { ...own, declared: own.declared.filter((file) => !isLargeAndShared(file)) };
  });
  parts.push(...large.map((file) => largePart(file, cache)));
  const { sysctls } = config;
  const template = sysctls?.once('archive', ({ kernel = new Map() }) => sysctlTemplate(kernel, sysctls.own));
  return {
    shared: { parts, slices: shared, sysctls: template === undefined ? [] : [template] },
    own: { identity, sysctls: sysctls?.own, slices },
  };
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
