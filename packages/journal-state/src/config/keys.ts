import { LargeList, LargeMap } from '../past/large.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { compareKeys, mapKinds } from '../parse/delta.ts';
import { Past } from '../past/past.ts';
import { recordDigest } from '../table-digest.ts';
import { DELTA_KINDS, type DeltaKind } from '../types.ts';
import type { ConfigKey } from './cell.ts';
import { VersionLog } from './versions.ts';

/** A path has endless spellings. Later ones stay separate keys, so that a change of one key stays small. */
const SPELLINGS_MAX = 16;
const NO_KEYS: readonly ConfigKey[] = [];

export const byKindAndKey = (a: ConfigKey, b: ConfigKey): number =>
  DELTA_KINDS.indexOf(a.kind) - DELTA_KINDS.indexOf(b.kind) || compareKeys(a.key, b.key);

/** All keys that any scope has ever declared. */
export class KeyTable {
  readonly #kinds = mapKinds(() => new LargeMap<string, ConfigKey>());
  /** The keys that are not in their canonical spelling, by `kind/canonical key`. */
  readonly #unusual = new LargeMap<string, readonly ConfigKey[]>();
  /** All keys by their numbers. */
  readonly numbered = new LargeList<ConfigKey>();
  readonly #versions: VersionLog;

  constructor(past = new Past()) {
    this.#versions = new VersionLog(past.column('versions'));
  }

  find(kind: DeltaKind, key: string): ConfigKey | undefined {
    return this.#kinds[kind].get(key);
  }

  all(kind: DeltaKind): Iterable<ConfigKey> {
    return this.#kinds[kind].values();
  }

  /** Returns the keys that mean the same as this one but are spelled differently, the canonical one first. */
  otherSpellings(kind: DeltaKind, key: string): readonly ConfigKey[] {
    const canonical = canonicalKey(kind, key);
    const unusual =
      this.#unusual.size === 0 ? NO_KEYS : (this.#unusual.get(`${kind}/${canonical}`) ?? NO_KEYS);
    if (canonical === key) return unusual;
    const usual = this.find(kind, canonical);
    return [...(usual === undefined ? [] : [usual]), ...unusual.filter((of) => of.key !== key)];
  }

  intern(kind: DeltaKind, key: string): ConfigKey {
    const keys = this.#kinds[kind];
    let known = keys.get(key);
    if (known === undefined) {
      known = this.#create(kind, key);
      this.numbered.push(known);
      keys.set(known.key, known);
      this.#noteSpelling(known);
    }
    return known;
  }

  /** Returns a view that keeps new keys to itself. @internal */
  draft(): Pick<KeyTable, 'find' | 'intern'> {
    const added: { [Kind in DeltaKind]?: Map<string, ConfigKey> } = {};
    const find: KeyTable['find'] = (kind, key) => added[kind]?.get(key) ?? this.find(kind, key);
    const add = (of: ConfigKey): ConfigKey => {
      (added[of.kind] ??= new Map()).set(of.key, of);
      return of;
    };
    return { find, intern: (kind, key) => find(kind, key) ?? add(this.#create(kind, key)) };
  }

  #create(kind: DeltaKind, key: string): ConfigKey {
    const [number, digest] = [this.numbered.length, recordDigest(key, recordDigest(kind))];
    return { kind, key, number, digest, versions: this.#versions, cells: [], kept: 0 };
  }

  #noteSpelling(of: ConfigKey): void {
    const canonical = canonicalKey(of.kind, of.key);
    if (canonical === of.key) return;
    const name = `${of.kind}/${canonical}`;
    const spellings = this.#unusual.get(name) ?? NO_KEYS;
    if (spellings.length < SPELLINGS_MAX) this.#unusual.set(name, [...spellings, of]);
  }
}
