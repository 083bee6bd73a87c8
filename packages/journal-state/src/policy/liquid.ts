import { decodeUtf8 } from '../canonical.ts';
import type { ContentTable } from '../tables/contents.ts';
import { isLiquid } from '../config/global-origin.ts';
import type { ScopeTable } from '../config/scopes.ts';

/** Returns true if a scope declares a Liquid template. Such a template can read other nodes, and their groups. */
export const hasLiquid = (scopes: ScopeTable): boolean =>
  [...scopes.keys.all('files')].some(({ cells }) => cells.some(isLiquid));

/** Finds the names of the lists of nodes, and the ways to compute a name. It is a part of the rules, so it must not change. */
const LISTING =
  /\bnodes\b|(?<!\bnode\.)\bgroups\b|_exp\b|(?:\{\{-?|\b(?:in|if|elsif|unless|case|when|and|or|not|contains)|[=<>:,([]|\.\.)\s{0,64}\[/u;
/** A longer template would take too long to read. */
const READ_BYTES_MAX = 1024 * 1024;
const REMEMBERED_MAX = 4_096;

const listings = new WeakMap<ContentTable, Map<string, boolean>>();

/** Returns false if a Liquid template reads only its own node. The journal cannot read a secret one. */
export function canListNodes(contents: ContentTable, hash: string): boolean {
  if (contents.access(hash) !== 'public' || contents.sizeOf(hash) > READ_BYTES_MAX) return true;
  const known = listings.get(contents) ?? new Map<string, boolean>();
  if (known.size >= REMEMBERED_MAX) known.clear();
  // Names are ASCII, and other bytes need not be valid text.
  const ascii = (): Uint8Array =>
    (contents.get(hash) ?? new Uint8Array()).map((byte) => Math.min(byte, 0x7f));
  const canList = known.get(hash) ?? LISTING.test(decodeUtf8(ascii()));
  listings.set(contents, known.set(hash, canList));
  return canList;
}
