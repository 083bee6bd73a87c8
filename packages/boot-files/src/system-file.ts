import type { DeltaKind, EffectiveItem } from '@pact-journal/journal-state';

export { fileSpecOf } from '@pact-journal/journal-state/internal/items';

/** A file, a directory or a symbolic link in the root file system of a compute node. */
export interface SystemFile {
  /** Absolute, without `.`, `..` and empty parts. */
  readonly path: string;
  readonly content: Uint8Array | { readonly link: string } | { readonly directory: true };
  /** Permission bits. Default: 0o644. */
  readonly mode?: number;
  /** Default: 0, which is root. */
  readonly uid?: number;
  readonly gid?: number;
  /** The item that the file contains completely. Undefined if there are several, or if the content is secret. */
  readonly declared?: DeclaredItem;
}

export type DeclaredItem = Item & { readonly kind: DeltaKind; readonly key: string };

/** Takes only what was declared: an item of the journal can have other fields, too. */
export function declaredItem(kind: DeltaKind, key: string, { value, spec }: Item): DeclaredItem {
  return spec === undefined ? { kind, key, value } : { kind, key, value, spec };
}

/** The present value of a key. */
export type Item = Pick<EffectiveItem, 'value' | 'spec'>;

/** The present items of one kind, by key. */
export type ItemsByKey = ReadonlyMap<string, Item>;

/** Configuration as files, and the items that files cannot contain. */
export interface Translation {
  readonly files: readonly SystemFile[];
  readonly leftOut: readonly OmittedItem[];
}

export interface OmittedItem {
  readonly kind: DeltaKind;
  readonly key: string;
  readonly reason: string;
}

/** The first line of each file that is made from other configuration than files. */
export const GENERATED_MARK =
  '# From the configuration journal. Edit it there: the next boot replaces this file.';

/** Contains only the sequence of the newest entry, so that a shell script can read it. */
export const VERSION_PATH = '/etc/pact/version';

export function textFile(path: string, lines: readonly string[], mode?: number): SystemFile {
  const content = Buffer.from([GENERATED_MARK, ...lines, ''].join('\n'));
  return mode === undefined ? { path, content } : { path, content, mode };
}

export function linkTo(link: string, path: string): SystemFile {
  return { path, content: { link }, mode: 0o777 };
}
