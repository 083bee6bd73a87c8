import type { SentFields } from '../protocol/items.ts';
import type { SystemFile } from '../system-file.ts';

/** One line of a manifest. */
export type ManifestItem = SentFields & ItemSource;

interface ItemSource {
  /** Identifies the item within its type. */
  readonly key: string;
  /** The kind and the key of the declaration, for reports. Empty if the node does not report the item. */
  readonly name: string;

  /** What follows a change, such as `restart/munge.service`. */
  readonly jobs?: readonly string[];
  readonly file?: SystemFile;
  /** True for a declared file that the port without TLS does not serve. */
  readonly isPrivate?: boolean;
  /** Instead of `file`: the node joins these pieces to the content with this SHA-256. */
  readonly join?: { readonly sha256: string; readonly runs: readonly Uint8Array[] };
}
