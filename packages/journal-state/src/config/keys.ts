import { detached } from '../canonical.ts';
import { LargeMap } from '../log/large.ts';
import { recordDigest } from '../tables/table-digest.ts';
import type { DeltaKind } from '../types.ts';
import type { ConfigKey } from './cell.ts';

/** Compares keys by code units, which is the order in the effective configuration. */
export function compareKeys(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** All keys that any scope has ever declared. */
export class KeyTable {
  readonly #kinds: { readonly [Kind in DeltaKind]: LargeMap<string, ConfigKey> } = {
    mounts: new LargeMap(),
    files: new LargeMap(),
    network: new LargeMap(),
    services: new LargeMap(),
    kernel: new LargeMap(),
    packages: new LargeMap(),
    gpu: new LargeMap(),
  };

  find(kind: DeltaKind, key: string): ConfigKey | undefined {
    return this.#kinds[kind].get(key);
  }

  intern(kind: DeltaKind, key: string): ConfigKey {
    const keys = this.#kinds[kind];
    let known = keys.get(key);
    if (known === undefined) {
      // During a restore, the key can share memory with the text of an entry.
      known = { kind, key: detached(key), digest: recordDigest(key, recordDigest(kind)), cells: [], kept: 0 };
      keys.set(known.key, known);
    }
    return known;
  }
}
