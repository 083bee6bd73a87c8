import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import type { Sha256 } from '../canonical.ts';
import { JournalStateError, assert } from '../errors.ts';
import { ENTRY_SIZE_BYTES_MAX } from '../limits.ts';
import { changesConfiguration, ENTRY_TYPES, fieldAfterHash, unhashedEntry } from '../parse/entry.ts';
import type { UnhashedEntry } from '../parse/entry.ts';
import { unhashedJson, type EntryParts } from '../parse/entry-json.ts';
import { entrySeq } from '../parse/fields.ts';
import type { Steps } from '../steps.ts';
import type { ConfigEntry, EntrySeq, EntryType, NewConfigEntry, Timestamp } from '../types.ts';
import type { Column } from '../past/column.ts';
import type { Past } from '../past/past.ts';
import type { ListState, StoredList } from '../past/stored-list.ts';
import { AuthorIndex } from './author-index.ts';
import { HASH_FIELD_LENGTH } from './chain-stretch.ts';
import { ChainedLog } from './chained-log.ts';
import { foldLists, hasFoldedLists, RecordParser } from '../parse/folded-lists.ts';
import type { VerifyLater } from './chained-log.ts';
import type { Indexed } from '../past/sorted.ts';
import { NodeLinks } from './node-links.ts';
import type { ScopePosition } from './node-links.ts';
import type { Allocate } from '../past/segment-log.ts';

const CACHE_SLOTS = 256;
const CACHED_SIZE_BYTES_MAX = 16 * 1024;
/** How many larger entries are kept. All nodes of a long list read the same entry when it changes. */
const LARGE_CACHE_SLOTS = 4;
/** Positions have 32 bits, which is enough for four billion entries. */
const ENTRIES_MAX = 0xffff_fffe;

const TYPE_NUMBERS: ReadonlyMap<EntryType, number> = new Map(
  ENTRY_TYPES.map((type, number) => [type, number]),
);

type IndexedEntry = Pick<ConfigEntry, 'sequence' | 'entry_type' | 'change'>;

/**
 * The numbers of an entry in the index. `KIND`: the number of its type times two, plus 1 if it has a `change`. `LINK`: the
 * sequence of the entry before it in its scope plus 1, or the place of its links if it has several scopes.
 */
const [KIND, SCOPE, LINK, AUTHOR, ROW_NUMBERS] = [0, 1, 2, 3, 4];

interface EntriesRow {
  readonly head: string;
  readonly changes: ListState;
  readonly types: readonly ListState[];
}

/** Fields of an entry that only the journal sets. */
export type EntryExtras = Pick<
  ConfigEntry,
  | 'assignment'
  | 'change'
  | 'clock'
  | 'group'
  | 'policy'
  | 'proposal'
  | 'decision'
  | 'keeps_origins'
  | 'keeps_until_changed'
  | 'rollout'
>;

/** The position of an entry that changes several nodes. `linkNodes` stores the position for each node. */
export const SEVERAL_NODES: ScopePosition = { number: 0xffff_ffff, newest: -1 };

/**
 * All entries as canonical JSON in bytes, with indexes by scope, type and author. An entry is parsed when it is read.
 * Recent entries are kept, because many readers need them.
 */
export class EntryLog {
  readonly #chain: ChainedLog;
  readonly #parser = new RecordParser();
  readonly #rows: Column;
  readonly #nodeLinks: NodeLinks;
  /** The sequences of the entries with a `change`, in ascending order. */
  readonly changes: StoredList;
  readonly authors: AuthorIndex;
  readonly #byType: readonly StoredList[];
  readonly #cache: (ConfigEntry | undefined)[] = new Array<ConfigEntry | undefined>(CACHE_SLOTS);
  readonly #largeCache: (ConfigEntry | undefined)[] = [];

  readonly #changeBytesMax: () => number;
  #foldsLists = false;
  /** Snapshots do not store it. */
  #newestConfig: number | undefined;
  #expected: { readonly entry: NewConfigEntry; readonly json: EntryParts } | undefined;

  /** `changeBytesMax`: returns the present limit for an entry with a `change`. */
  constructor(
    past: Past,
    sha256: Sha256,
    allocate?: Allocate,
    changeBytesMax = (): number => ENTRY_SIZE_BYTES_MAX,
  ) {
    this.#changeBytesMax = changeBytesMax;
    this.#chain = new ChainedLog(sha256, allocate);
    past.log('entries', this.#chain.log);
    this.#rows = past.column('entries');
    this.#nodeLinks = new NodeLinks(past.column('links'));
    this.changes = past.list();
    this.authors = new AuthorIndex(past);
    this.#byType = ENTRY_TYPES.map(() => past.list());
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

  /** Stores the lists of nodes in all later entries as ranges. */
  foldLists(): void {
    this.#foldsLists = true;
  }

  /** Lets the next `append` reuse this JSON, if it gets the same entry in its normal form. @internal */
  expect(entry: NewConfigEntry, json: EntryParts): void {
    this.#expected = { entry, json };
  }

  /** Returns an entry without a parent with the newest configuration entry as its parent. @internal */
  linked(entry: NewConfigEntry): NewConfigEntry {
    this.#newestConfig ??= Math.max(
      ...ENTRY_TYPES.filter(changesConfiguration)
        .map((type) => this.ofType(type))
        .map((list) => (list.length === 0 ? -1 : (list.at(list.length - 1) ?? -1))),
    );
    if (this.#newestConfig < 0) return entry;
    const linked = { ...entry, parent: entrySeq(this.#newestConfig) };
    if (this.#expected?.entry === entry) this.expect(linked, this.#expected.json);
    return linked;
  }

  /** Appends an entry in its normal form. @throws JournalStateError `tooLarge`. Then nothing is appended */
  append(
    entry: NewConfigEntry,
    timestamp: Timestamp,
    scope: ScopePosition,
    extras?: EntryExtras,
  ): ConfigEntry {
    const sequence = entrySeq(this.length);
    const unhashed = unhashedEntry(
      extras === undefined ? entry : { ...entry, ...extras },
      sequence,
      timestamp,
    );
    const known = extras === undefined && this.#expected?.entry === entry ? this.#expected.json : undefined;
    this.#expected = undefined;
    const json =
      known === undefined ? JSON.stringify(unhashed) : unhashedJson(entry, known, sequence, timestamp);
    const next = `,"${fieldAfterHash(unhashed)}":`;
    const stored = this.#foldsLists ? foldLists(json) : json;
    const isFolded = stored.length < json.length;
    const size = isFolded
      ? encodeUtf8(json).length + HASH_FIELD_LENGTH
      : this.#chain.prepare(json, json.indexOf(next));
    const sizeMax =
      (extras?.change ?? extras?.rollout) === undefined ? ENTRY_SIZE_BYTES_MAX : this.#changeBytesMax();
    if (size > sizeMax) {
      const limit = String(sizeMax);
      throw new JournalStateError(
        'tooLarge',
        `entry: has ${String(size)} bytes, may have ${limit}; split the change`,
      );
    }
    const appended = withHash(
      unhashed,
      isFolded ? this.#chain.appendFolded(json, stored, next) : this.#chain.commit(),
    );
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
    this.#rows.push(2 * type + Number(entry.change !== undefined));
    this.#rows.push(scope.number);
    this.#rows.push(scope.number === SEVERAL_NODES.number ? this.#nodeLinks.nextPlace : scope.newest + 1);
    this.#rows.push(this.authors.add(principal, entry.sequence));
    this.#byType[type]?.push(entry.sequence);
    if (changesConfiguration(entry.entry_type)) this.#newestConfig = entry.sequence;
  }

  /** Returns an entry, which must exist. */
  get(sequence: number): ConfigEntry {
    const cached = this.#cached(sequence);
    if (cached !== undefined) return cached;
    const bytes = this.#chain.log.record(sequence);
    // The entry was written by `append`, or its hash is verified before the log is used.
    const entry = this.#parser.parse(decodeUtf8(bytes)) as ConfigEntry;
    if (bytes.length <= CACHED_SIZE_BYTES_MAX && !hasFoldedLists(bytes))
      this.#cache[sequence % CACHE_SLOTS] = entry;
    else this.#largeCache[sequence % LARGE_CACHE_SLOTS] = entry;
    return entry;
  }

  /** Does the slow part of `get` in steps, if the entry lists many nodes. @internal */
  *prepare(sequence: number): Steps {
    if (this.#cached(sequence) !== undefined) return;
    const bytes = this.#chain.log.record(sequence);
    if (hasFoldedLists(bytes)) yield* this.#parser.prepare(decodeUtf8(bytes));
  }

  #cached(sequence: number): ConfigEntry | undefined {
    const small = this.#cache[sequence % CACHE_SLOTS];
    if (small?.sequence === sequence) return small;
    const large = this.#largeCache[sequence % LARGE_CACHE_SLOTS];
    return large?.sequence === sequence ? large : undefined;
  }

  typeOf(sequence: number): EntryType {
    return ENTRY_TYPES[this.#field(sequence, KIND) >>> 1] ?? 'Commit';
  }

  /** Stores the newest entry of each node before this one, which changes all of them. */
  linkNodes(sequence: EntrySeq, nodes: readonly ScopePosition[]): void {
    assert(this.#field(sequence, LINK) === this.#nodeLinks.nextPlace, 'links follow their entry');
    this.#nodeLinks.add(nodes);
  }

  isChange(sequence: number): boolean {
    return this.#field(sequence, KIND) % 2 === 1;
  }

  /** True if an entry changes several nodes. */
  get hasNodeLists(): boolean {
    return this.#nodeLinks.nextPlace > 0;
  }

  /** Returns true if the entry belongs to the scope with this number. */
  isOfScope(sequence: number, scope: number): boolean {
    const number = this.#field(sequence, SCOPE);
    return number === SEVERAL_NODES.number
      ? this.#nodeLinks.previous(this.#field(sequence, LINK), scope) !== undefined
      : number === scope;
  }

  /** Returns the number of the entry's scope. No scope has the number of an entry with several scopes. @internal */
  scopeNumberOf(sequence: number): number {
    return this.#field(sequence, SCOPE);
  }

  /** Returns true if the entry has a change or a list of nodes. */
  isShared(sequence: number): boolean {
    return this.#field(sequence, SCOPE) === SEVERAL_NODES.number || this.isChange(sequence);
  }

  /** Returns true if the entry belongs only to wanted scopes. `wanted` has a 1 for the number of each of them. */
  isWithin(sequence: number, wanted: Uint8Array): boolean {
    const number = this.#field(sequence, SCOPE);
    return number === SEVERAL_NODES.number
      ? this.#nodeLinks.isWithin(this.#field(sequence, LINK), wanted)
      : wanted[number] === 1;
  }

  /** Returns the sequence of the entry before this one in the scope with this number, or -1. */
  previousOfScope(sequence: number, scope: number): number {
    const link = this.#field(sequence, LINK);
    return this.#field(sequence, SCOPE) === SEVERAL_NODES.number
      ? (this.#nodeLinks.previous(link, scope) ?? -1)
      : link - 1;
  }

  authorNumberOf(sequence: number): number {
    return this.#field(sequence, AUTHOR);
  }

  /** Returns 0 if the entry does not exist. */
  #field(sequence: number, field: number): number {
    return sequence >= 0 && sequence < this.length ? this.#rows.at(sequence * ROW_NUMBERS + field) : 0;
  }

  /** Returns the number of an author, or undefined if the author has written no entry. */
  findAuthor(principal: string): number | undefined {
    return this.authors.find(principal);
  }

  /** Returns the sequences of the entries of this type, in ascending order. */
  ofType(type: EntryType): Indexed {
    return this.#byType[TYPE_NUMBERS.get(type) ?? 0] ?? [];
  }

  /** Returns the sequences of the entries of this author, in ascending order. */
  ofAuthor(author: number): Indexed {
    return this.authors.all.at(author)?.sequences ?? [];
  }

  capturePresent(): Iterable<EntriesRow> {
    const types = this.#byType.map((list) => list.freeze());
    return [{ head: this.headHash, changes: this.changes.freeze(), types }];
  }

  restorePresent({ head, changes, types }: EntriesRow): void {
    this.#chain.restoreHead(head);
    this.changes.restore(changes);
    types.forEach((state, type) => this.#byType[type]?.restore(state));
  }
}

/** Changes the object itself, because a copy of each of a million entries would take most of the time. */
function withHash(entry: UnhashedEntry, hash: string): ConfigEntry {
  entry.hash = hash;
  return entry as ConfigEntry;
}
