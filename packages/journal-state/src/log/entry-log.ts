import { decodeUtf8 } from '../canonical.ts';
import type { Sha256 } from '../canonical.ts';
import { JournalStateError, assert } from '../errors.ts';
import { ENTRY_SIZE_BYTES_MAX } from '../limits.ts';
import { ENTRY_TYPES, fieldAfterHash, unhashedEntry } from '../parse/entry.ts';
import type { UnhashedEntry } from '../parse/entry.ts';
import { entrySeq } from '../parse/fields.ts';
import type { ConfigEntry, EntrySeq, EntryType, NewConfigEntry, Timestamp } from '../types.ts';
import { ChainedLog } from './chained-log.ts';
import type { VerifyLater } from './chained-log.ts';
import { GrowableUint32, lowerBound } from './growable.ts';
import type { Indexed } from './growable.ts';
import { LargeList, LargeMap } from './large.ts';
import { NodeLinks } from './node-links.ts';
import type { ScopePosition } from './node-links.ts';
import type { Allocate } from './segment-log.ts';

const CACHE_SLOTS = 256;
const CACHED_SIZE_BYTES_MAX = 16 * 1024;
/** How many larger entries are kept. All nodes of a long list read the same entry when it changes. */
const LARGE_CACHE_SLOTS = 4;
/** Positions have 32 bits, which is enough for four billion entries. */
const ENTRIES_MAX = 0xffff_fffe;

const TYPE_NUMBERS: ReadonlyMap<EntryType, number> = new Map(
  ENTRY_TYPES.map((type, number) => [type, number]),
);

type IndexedEntry = Pick<ConfigEntry, 'sequence' | 'entry_type'>;

/** Fields of an entry that only the journal sets. */
export type EntryExtras = Pick<
  ConfigEntry,
  'assignment' | 'change' | 'group' | 'policy' | 'proposal' | 'decision' | 'keeps_until_changed' | 'rollout'
>;

/** The position of an entry that changes several nodes. `linkNodes` stores the position for each node. */
export const SEVERAL_NODES: ScopePosition = { number: 0xffff_ffff, newest: -1 };

/**
 * All entries as canonical JSON in bytes, with indexes by scope, type and author. An entry is parsed when it is read.
 * Recent entries are kept, because many readers need them.
 */
export class EntryLog {
  readonly #chain: ChainedLog;
  readonly #types = new GrowableUint32();
  readonly #scopes = new GrowableUint32();
  /** For each entry, the sequence of the entry before it in the same scope, plus 1. 0 for the first. */
  readonly #previous = new GrowableUint32();
  /** The same for each node of the entries that change several nodes. */
  readonly #nodeLinks = new NodeLinks();
  /** The sequences of the entries with a `change`, in ascending order. */
  readonly changes = new GrowableUint32();
  readonly #authors = new GrowableUint32();
  readonly #byType = ENTRY_TYPES.map(() => new GrowableUint32());
  readonly #byAuthor = new LargeList<GrowableUint32>();
  readonly #authorNumbers = new LargeMap<string, number>();
  readonly #cache: (ConfigEntry | undefined)[] = new Array<ConfigEntry | undefined>(CACHE_SLOTS);
  readonly #largeCache: (ConfigEntry | undefined)[] = [];

  readonly #changeBytesMax: () => number;

  /** `changeBytesMax`: returns the present limit for an entry with a `change`. */
  constructor(sha256: Sha256, allocate?: Allocate, changeBytesMax = (): number => ENTRY_SIZE_BYTES_MAX) {
    this.#changeBytesMax = changeBytesMax;
    this.#chain = new ChainedLog(sha256, allocate);
  }

  get length(): number {
    return this.#chain.length;
  }

  get headHash(): string {
    return this.#chain.headHash;
  }

  get segments(): ChainedLog['log'] {
    return this.#chain.log;
  }

  /** Appends an entry in its normal form. @throws JournalStateError `tooLarge`. Then nothing is appended */
  append(
    entry: NewConfigEntry,
    timestamp: Timestamp,
    scope: ScopePosition,
    extras?: EntryExtras,
    /** @deprecated Ignored. */
    _text?: unknown,
  ): ConfigEntry {
    const sequence = entrySeq(this.length);
    const unhashed = unhashedEntry({ ...entry, ...extras, sequence, timestamp });
    const json = JSON.stringify(unhashed);
    const split = json.indexOf(`,"${fieldAfterHash(unhashed)}":`);
    const size = this.#chain.prepare(json, split);
    const sizeMax =
      (extras?.change ?? extras?.rollout) === undefined ? ENTRY_SIZE_BYTES_MAX : this.#changeBytesMax();
    if (size > sizeMax) {
      const limit = String(sizeMax);
      throw new JournalStateError(
        'tooLarge',
        `entry: has ${String(size)} bytes, may have ${limit}; split the change`,
      );
    }
    const appended = withHash(unhashed, this.#chain.commit());
    this.restored(appended, entry.author.principal, scope);
    return appended;
  }

  /** Appends an entry from a snapshot. Returns false if its hash is wrong. With `verify`, the hash is checked later. */
  restore(bytes: Uint8Array, text: string, hash: string, verify?: VerifyLater): boolean {
    return verify === undefined
      ? this.#chain.appendVerified(bytes, text, hash)
      : this.#chain.appendClaimed(bytes, text, hash, verify);
  }

  /** Call this after the last entry was restored. */
  allRestored(verify: VerifyLater): void {
    this.#chain.claimed(verify);
  }

  /** Adds the newest entry to the indexes. Call this after `restore`. */
  restored(entry: IndexedEntry, principal: string, scope: ScopePosition): void {
    assert(entry.sequence < ENTRIES_MAX, 'sequences fit in 32 bits');
    const type = TYPE_NUMBERS.get(entry.entry_type) ?? 0;
    const author = this.#authorNumber(principal);
    this.#types.push(type);
    this.#scopes.push(scope.number);
    this.#previous.push(scope.newest + 1);
    this.#authors.push(author);
    this.#byType[type]?.push(entry.sequence);
    this.#byAuthor.at(author)?.push(entry.sequence);
  }

  #authorNumber(principal: string): number {
    const known = this.#authorNumbers.get(principal);
    if (known !== undefined) return known;
    const number = this.#byAuthor.length;
    this.#authorNumbers.set(principal, number);
    this.#byAuthor.push(new GrowableUint32());
    return number;
  }

  /** Returns an entry, which must exist. */
  get(sequence: number): ConfigEntry {
    const cached = this.#cache[sequence % CACHE_SLOTS];
    if (cached?.sequence === sequence) return cached;
    const large = this.#largeCache[sequence % LARGE_CACHE_SLOTS];
    if (large?.sequence === sequence) return large;
    const bytes = this.#chain.log.record(sequence);
    // The entry was written by `append`, or its hash is verified before the log is used.
    const entry = JSON.parse(decodeUtf8(bytes)) as ConfigEntry;
    if (bytes.length <= CACHED_SIZE_BYTES_MAX) this.#cache[sequence % CACHE_SLOTS] = entry;
    else this.#largeCache[sequence % LARGE_CACHE_SLOTS] = entry;
    return entry;
  }

  typeOf(sequence: number): EntryType {
    return ENTRY_TYPES[this.#types.at(sequence)] ?? 'Commit';
  }

  /** Stores the newest entry of each node before this one, which changes all of them. */
  linkNodes(sequence: EntrySeq, nodes: readonly ScopePosition[]): void {
    this.#nodeLinks.add(sequence, nodes);
  }

  isChange(sequence: number): boolean {
    const at = lowerBound(this.changes, sequence);
    return at < this.changes.length && this.changes.at(at) === sequence;
  }

  /** True if an entry changes several nodes. */
  get hasNodeLists(): boolean {
    return this.#nodeLinks.size > 0;
  }

  /** Returns true if the entry belongs to the scope with this number. */
  isOfScope(sequence: number, scope: number): boolean {
    const number = this.#scopes.at(sequence);
    return number === SEVERAL_NODES.number ? this.#nodeLinks.has(sequence, scope) : number === scope;
  }

  /** Returns true if the entry belongs only to wanted scopes. `wanted` has a 1 for the number of each of them. */
  isWithin(sequence: number, wanted: Uint8Array): boolean {
    const number = this.#scopes.at(sequence);
    return number === SEVERAL_NODES.number
      ? this.#nodeLinks.isWithin(sequence, wanted)
      : wanted[number] === 1;
  }

  /** Returns the sequence of the entry before this one in the scope with this number, or -1. */
  previousOfScope(sequence: number, scope: number): number {
    return this.#scopes.at(sequence) === SEVERAL_NODES.number
      ? this.#nodeLinks.previous(sequence, scope)
      : this.#previous.at(sequence) - 1;
  }

  authorNumberOf(sequence: number): number {
    return this.#authors.at(sequence);
  }

  /** Returns the number of an author, or undefined if the author has written no entry. */
  findAuthor(principal: string): number | undefined {
    return this.#authorNumbers.get(principal);
  }

  /** Returns the sequences of the entries of this type, in ascending order. */
  ofType(type: EntryType): Indexed {
    return this.#byType[TYPE_NUMBERS.get(type) ?? 0] ?? [];
  }

  /** Returns the sequences of the entries of this author, in ascending order. */
  ofAuthor(author: number): Indexed {
    return this.#byAuthor.at(author) ?? [];
  }
}

/** Changes the object itself, because a copy of each of a million entries would take most of the time. */
function withHash(entry: UnhashedEntry, hash: string): ConfigEntry {
  entry.hash = hash;
  return entry as ConfigEntry;
}
