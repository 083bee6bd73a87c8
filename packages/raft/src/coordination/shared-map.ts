import { callSafely, checkWait, WAIT_OPTIONS } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { checkInteger, refuse } from '../checks.ts';
import { proposeFenced } from './fenced-change.ts';
import type { Group } from './group.ts';
import { leaseContext } from './held-lock.ts';
import type { HeldLock } from './held-lock.ts';
import type { JsonValue, TransactCommand } from './state/commands.ts';
import type { StoredValue } from './state/maps.ts';
import type { SessionKeeper } from './session-keeper.ts';
import { checkKey, jsonOf, transactionOf, waitForSession } from './transaction.ts';
import type { MapChange } from './transaction.ts';

/** A value of a {@link SharedMap}. */
export interface MapEntry<Value> {
  readonly key: string;
  /** Undefined if the value was deleted. */
  readonly value: Value | undefined;
  /** Changes with each write; 0 if there is no value. */
  readonly version: number;
}

/** Options of {@link SharedMap.set}. A write may still happen after an abort. */
export interface SetOptions extends WaitingOptions {
  /** Writes only if the value still has this version; 0 if there must be no value. */
  readonly ifVersion?: number;
  /** Then deletes the values that were written first, until the map has at most this size. A larger value is an error. Default: no limit. */
  readonly maxBytes?: number;
  /**
   * Writes only while this lock is held. The work of `run`, of a leader and of a job passes its lock by itself. With null,
   * the write needs no lock.
   */
  readonly lock?: HeldLock | null | undefined;
  /** The group deletes the key when this process stops or loses its session. A later write without this option makes it permanent. */
  readonly ephemeral?: boolean;
}

const TRANSACT_OPTIONS = { ...WAIT_OPTIONS, lock: true, ephemeral: true } as const;
const SET_OPTIONS = { ...TRANSACT_OPTIONS, ifVersion: true, maxBytes: true } as const;

/** A map that all processes share. Each of them has all values in memory. */
export class SharedMap<Value> {
  readonly #name: string;
  readonly #group: Group;
  readonly #sessions: SessionKeeper | undefined;

  constructor(name: string, group: Group, sessions?: SessionKeeper) {
    this.#sessions = sessions;
    this.#name = name;
    this.#group = group;
  }

  /** Returns the newest value. */
  async get(key: string, options: WaitingOptions = {}): Promise<Value | undefined> {
    return (await this.entry(key, options)).value;
  }

  /** Returns the newest value with its version. */
  async entry(key: string, options: WaitingOptions = {}): Promise<MapEntry<Value>> {
    checkWait('reading a map', options, WAIT_OPTIONS);
    await this.#group.catchUp(options);
    return this.peek(key);
  }

  /** Returns the value that this process has. It can be some milliseconds old, or older if this process is cut off. */
  peek(key: string): MapEntry<Value> {
    checkKey(key);
    return entryOf(key, this.#group.state.maps.get(this.#name, key));
  }

  /** Returns all keys that this process has. */
  keys(): readonly string[] {
    return [...this.#group.state.maps.entries(this.#name)].map(([key]) => key);
  }

  /**
   * Writes a value. Returns false if the value has another version than `ifVersion`. Rejects with an `AbortError` if it
   * began under a lock that is no longer held. The changes of a process apply in the order of its calls.
   */
  set(key: string, value: Value, options: SetOptions = {}): Promise<boolean> {
    return this.#write(key, value, options, true);
  }

  /** Deletes a value, with the same results as `set`. */
  delete(key: string, options: Omit<SetOptions, 'maxBytes'> = {}): Promise<boolean> {
    return this.#write(key, undefined, options, false);
  }

  /** Makes all changes in one step. If a key has another version than its `ifVersion`, changes nothing and returns false. */
  async transact(
    changes: readonly MapChange<Value>[],
    options: Omit<SetOptions, 'ifVersion' | 'maxBytes'> = {},
  ): Promise<boolean> {
    checkWait('a transaction', options, TRANSACT_OPTIONS);
    return await this.#transact(transactionOf(this.#name, changes), options);
  }

  /**
   * Calls the listener for each change, in the same order on every process. After a long interruption, changes can be
   * combined. An error of the listener is reported to `onError`. Returns a function that ends it.
   */
  watch(listener: (entry: MapEntry<Value>) => void): () => void {
    if (typeof listener !== 'function') refuse('listener', 'it must be a function');
    const present = new Set(this.keys());
    const underLeases = leaseContext.capture();
    let isWatching = true;
    const report = (error: unknown): void =>
      this.#group.report(`a listener of map ${JSON.stringify(this.#name)}`, error);
    const changed = (key: string): void => {
      const stored = this.#group.state.maps.get(this.#name, key);
      if (stored === undefined) present.delete(key);
      else present.add(key);
      // This runs inside `apply`, and the listener must not.
      queueMicrotask(
        () => isWatching && callSafely(() => underLeases(() => listener(entryOf(key, stored))), report),
      );
    };
    const unsubscribe = this.#group.onChange((change) => {
      if (change.type === 'written' && change.map === this.#name) changed(change.key);
      else if (change.type === 'restored')
        for (const key of new Set([...present, ...this.keys()])) changed(key);
    });
    return () => {
      isWatching = false;
      unsubscribe();
    };
  }

  async #transact(command: TransactCommand, options: SetOptions): Promise<boolean> {
    const [group, { ephemeral = false }] = [this.#group, options];
    if (typeof ephemeral !== 'boolean') refuse('ephemeral', 'it must be true or false');
    const sessions = ephemeral ? this.#sessions : undefined;
    const prepare = sessions && (() => waitForSession(group, sessions, options));
    return (await proposeFenced(group, command, options, prepare)) === 'done';
  }

  async #write(
    key: string,
    value: Value | undefined,
    options: SetOptions,
    needsValue: boolean,
  ): Promise<boolean> {
    const { ifVersion: version, maxBytes } = options;
    const json = needsValue ? jsonOf(value) : undefined;
    checkWait('changing a map', options, SET_OPTIONS);
    checkKey(key);
    if (version !== undefined) checkInteger('ifVersion', version, 0);
    if (maxBytes !== undefined) checkInteger('maxBytes', maxBytes, 0);
    if (json !== undefined && key.length + json.length > (maxBytes ?? Infinity))
      refuse(
        'value',
        `with its key, it has ${key.length + json.length} bytes, but maxBytes is ${String(maxBytes)}`,
      );
    if (needsValue && (options.ephemeral ?? false) !== false)
      return await this.#transact(
        {
          ...transactionOf(this.#name, [
            { key, value, ...(version !== undefined && { ifVersion: version }) },
          ]),
          maxBytes,
        },
        options,
      );
    const command = {
      type: 'set',
      map: this.#name,
      key,
      value: value as JsonValue,
      version,
      maxBytes,
    } as const;
    return (await proposeFenced(this.#group, command, options)) === 'done';
  }
}

function entryOf<Value>(key: string, stored: StoredValue | undefined): MapEntry<Value> {
  const value = stored === undefined ? undefined : (JSON.parse(stored.json) as Value);
  return { key, value, version: stored?.version ?? 0 };
}
