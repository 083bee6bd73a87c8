import { isAdministrator } from '../apply/content.ts';
import type { Identity } from '../basic-types.ts';
import type { KnownContents } from '../items/validate.ts';
import type { Decrypt } from '../secret-types.ts';
import { ERASED, PLAIN_SECRET } from '../tables/content-index.ts';
import type { ContentTable } from '../tables/contents.ts';
import type { Tables } from '../tables/tables.ts';
import { fileUses } from '../apply/content-use.ts';
import { Secrecy } from './secrecy.ts';

const PATHS_MAX = 100;

const secrecies = new WeakMap<Tables, { readonly version: string; readonly found: Secrecy }>();

const words = (found: ReadonlyMap<string, { readonly where: string; readonly more: number }>): string[] =>
  Array.from(
    found,
    ([path, { where, more }]) => `${path} ${where}${more === 0 ? '' : ` and ${String(more)} more`}`,
  );

/** How the contents of secret files are stored. @internal */
export class SecretQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Lets `fileContent` return encrypted contents. A restored journal needs this again. */
  decryptWith(decrypt: Decrypt): void {
    this.#tables.contents.decrypt = decrypt;
  }

  /** Returns the contents that an author can declare. Other people's secrets count as missing, so no message can quote them. */
  contentsFor(author: Identity): KnownContents {
    const { contents } = this.#tables;
    const has = (hash: string): boolean =>
      contents.access(hash) === 'secret'
        ? isAdministrator(author) || contents.isKnownTo(hash, author.principal)
        : contents.access(hash) === 'public';
    const read = (hash: string): Uint8Array | undefined => {
      try {
        return has(hash) ? contents.get(hash) : undefined;
      } catch (error) {
        // A journal outside a member has no keys. The validator then warns that it has not checked the content.
        if (contents.access(hash) === 'secret') return undefined;
        throw error;
      }
    };
    return { has, read };
  }

  /** The key for new secrets, or undefined if they are not encrypted. */
  get keyId(): string | undefined {
    return this.#tables.contents.keyId;
  }

  /** Returns the present key and those that contents still need, the oldest first. */
  keys(): ReturnType<ContentTable['keys']> {
    return this.#tables.contents
      .keys()
      .filter(({ contents, key_id }) => contents > 0 || key_id === this.keyId);
  }

  /** Which files and nodes have secrets now. Do not keep a reference. */
  get secrecy(): Secrecy {
    const version = [this.#tables.entries.length, this.count, this.removals].join();
    const known = secrecies.get(this.#tables);
    const found = known?.version === version ? known.found : new Secrecy(this.#tables, known?.found);
    secrecies.set(this.#tables, { version, found });
    return found;
  }

  /** Returns those of the contents that are in use. It reads every declared file. */
  usedAmong(hashes: Pick<ReadonlySet<string>, 'has' | 'size'>): ReadonlySet<string> {
    const used = new Set<string>();
    for (const { hash } of hashes.size === 0 ? [] : fileUses(this.#tables))
      if (hashes.has(hash)) used.add(hash);
    return used;
  }

  /** The number of secret contents. */
  get count(): number {
    return this.#tables.contents.secretCount;
  }

  /** The number of secrets that are not encrypted. */
  get plainCount(): number {
    return this.#tables.contents.count(PLAIN_SECRET);
  }

  get erasedCount(): number {
    return this.#tables.contents.count(ERASED);
  }

  /** Increases when older log entries or snapshots contain data that must not stay on a disk. */
  get removals(): number {
    return this.#tables.contents.removals;
  }

  isErased(hash: string): boolean {
    return this.#tables.contents.isErased(hash);
  }

  /** Returns true if the journal has first stored `hash` after `other`. Erased contents count too. */
  isNewer(hash: string, other: string): boolean {
    const { index } = this.#tables.contents;
    return (index.find(hash) ?? -1) > (index.find(other) ?? Infinity);
  }

  /** Returns the size of a file in bytes, or 0 if it is not stored. */
  sizeOf(hash: string): number {
    return this.#tables.contents.sizeOf(hash);
  }

  /** Returns the secrets that the present key has not encrypted, with their keys. */
  unsealed(): ReturnType<ContentTable['unsealed']> {
    return this.#tables.contents.unsealed();
  }

  /** Returns the key that has encrypted a content, or undefined. */
  keyOf(hash: string): string | undefined {
    return this.#tables.contents.keyOf(hash);
  }

  /** Returns the hashes of the contents that need this key, and are not in use. */
  unusedWith(keyId: string): readonly string[] {
    const hashes = new Set(this.#tables.contents.withKey(keyId));
    for (const hash of this.usedAmong(hashes)) hashes.delete(hash);
    return [...hashes];
  }

  /** Returns the files in use that need one of these keys, each path once: `/etc/a of global and 2 more`. */
  filesWith(keyIds: readonly string[]): string[] {
    const found = new Map<string, { readonly where: string; more: number }>();
    for (const { hash, path, where } of keyIds.length === 0 ? [] : fileUses(this.#tables)) {
      if (!keyIds.includes(this.#tables.contents.keyOf(hash) ?? '')) continue;
      const known = found.get(path);
      if (known !== undefined) known.more += 1;
      else if (found.size < PATHS_MAX) found.set(path, { where: where(), more: 0 });
      else return [...words(found), 'further files'];
    }
    return words(found);
  }
}
