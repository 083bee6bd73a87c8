import type { SetCommand, StateChange } from './commands.ts';
import { stringify } from './json-text.ts';

/** A stored value. */
export interface StoredValue {
  /** The value as JSON. */
  readonly json: string;
  /** The index of the entry that wrote it. */
  readonly version: number;
  /** The value ends with this session. */
  readonly session?: string;
}

interface StoredMap {
  /** The value that was written first is the first one. */
  readonly values: Map<string, StoredValue>;
  sizeBytes: number;
  /** The keys that end with a session, in the same order. */
  ephemeral?: Map<string, string>;
}

/** The replicated maps. */
export class Maps {
  readonly #maps = new Map<string, StoredMap>();

  get(map: string, key: string): StoredValue | undefined {
    return this.#maps.get(map)?.values.get(key);
  }

  entries(map: string): IterableIterator<[string, StoredValue]> {
    return (this.#maps.get(map)?.values ?? new Map<string, StoredValue>()).entries();
  }

  /** Returns the keys that have changed, or undefined if the version does not match. */
  set(
    { map: name, key, value, version, maxBytes }: SetCommand,
    index: number,
    session?: string,
  ): readonly string[] | undefined {
    if (version !== undefined && version !== (this.get(name, key)?.version ?? 0)) return undefined;
    const map = this.#maps.get(name) ?? { values: new Map<string, StoredValue>(), sizeBytes: 0 };
    const changed = this.#delete(map, key) || value !== undefined ? [key] : [];
    if (value !== undefined) {
      const stored = { json: stringify(value), version: index };
      this.#put(map, key, session === undefined ? stored : { ...stored, session });
    }
    const limit = maxBytes ?? Infinity;
    // Finding the first key is slow after many were deleted.
    if (map.sizeBytes > limit)
      for (const oldest of map.values.keys()) {
        this.#delete(map, oldest);
        if (oldest !== key) changed.push(oldest);
        if (map.sizeBytes <= limit) break;
      }
    if (map.values.size === 0) this.#maps.delete(name);
    else this.#maps.set(name, map);
    return changed;
  }

  /** @internal */
  removeSession(session: string): readonly StateChange[] {
    const ended = [...this.#maps].flatMap(([map, { ephemeral = [] }]) =>
      [...ephemeral].flatMap(([key, owner]) => (owner === session ? { map, key } : [])),
    );
    for (const each of ended) this.set({ ...each, type: 'set' }, 0);
    return ended.map((each) => ({ ...each, type: 'written' }));
  }

  /** Returns all values. Later changes do not affect the result. */
  save(): readonly (readonly [map: string, key: string, value: StoredValue])[] {
    return [...this.#maps].flatMap(([name, { values }]) =>
      [...values].map(([key, value]) => [name, key, value] as const),
    );
  }

  clear(): void {
    this.#maps.clear();
  }

  load(name: string, key: string, value: StoredValue): void {
    const map = this.#maps.get(name) ?? { values: new Map<string, StoredValue>(), sizeBytes: 0 };
    this.#maps.set(name, map);
    this.#put(map, key, value);
  }

  #put(map: StoredMap, key: string, value: StoredValue): void {
    map.values.set(key, value);
    if (value.session !== undefined) (map.ephemeral ??= new Map()).set(key, value.session);
    map.sizeBytes += key.length + value.json.length;
  }

  #delete(map: StoredMap, key: string): boolean {
    const value = map.values.get(key);
    if (value === undefined) return false;
    map.sizeBytes -= key.length + value.json.length;
    map.ephemeral?.delete(key);
    return map.values.delete(key);
  }
}
