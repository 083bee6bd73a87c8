/** Repeats the requests of a command that time out. The export of a server has its own retries. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isBackupError, type BackupError } from '../errors.ts';
import type { ByteSource, ObjectInfo, ObjectStore } from './object-store.ts';

const PAUSES_MS = [250, 1_000];
/** After this time, a request that has already been repeated is given up. In milliseconds. */
const PATIENCE_MS = 60_000;

export type RepeatListener = (error: BackupError) => void;

/** Runs an idempotent request up to three times while it rejects with `slow`. */
export async function repeatIfSlow<Result>(
  request: () => Promise<Result>,
  onRepeat: RepeatListener,
): Promise<Result> {
  const untilMs = performance.now() + PATIENCE_MS;
  for (const [attempt, pauseMs] of PAUSES_MS.entries()) {
    try {
      return await request();
    } catch (error) {
      if (!isBackupError(error, 'slow') || (attempt > 0 && performance.now() > untilMs)) throw error;
      onRepeat(error);
    }
    await sleep(pauseMs);
  }
  return request();
}

export class RepeatingStore implements ObjectStore {
  readonly #store: ObjectStore;
  readonly #onRepeat: RepeatListener;

  constructor(store: ObjectStore, onRepeat: RepeatListener) {
    this.#store = store;
    this.#onRepeat = onRepeat;
  }

  get url(): string {
    return this.#store.url;
  }

  get exclusive(): boolean {
    return this.#store.exclusive;
  }

  /** Makes only one attempt, because it is not idempotent. */
  create(key: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    return this.#store.create(key, bytes, signal);
  }

  write(key: string, source: ByteSource, signal?: AbortSignal): Promise<void> {
    return repeatIfSlow(() => this.#store.write(key, source, signal), this.#onRepeat);
  }

  get(key: string, maxBytes: number): Promise<Uint8Array> {
    return repeatIfSlow(() => this.#store.get(key, maxBytes), this.#onRepeat);
  }

  read(key: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    return repeatIfSlow(() => this.#store.read(key, offset, maxBytes), this.#onRepeat);
  }

  /** Continues an interrupted listing after its last key. */
  async *list(prefix: string, after?: string): AsyncGenerator<ObjectInfo> {
    let last = after;
    const open = (): AsyncIterator<ObjectInfo> => this.#store.list(prefix, last)[Symbol.asyncIterator]();
    let listing = open();
    const reopen: RepeatListener = (error) => {
      this.#onRepeat(error);
      listing = open();
    };
    for (;;) {
      const next = await repeatIfSlow(() => listing.next(), reopen);
      if (next.done === true) return;
      last = next.value.key;
      yield next.value;
    }
  }

  remove(keys: readonly string[]): Promise<void> {
    return repeatIfSlow(() => this.#store.remove(keys), this.#onRepeat);
  }

  removeUnfinished(prefix: string, beforeMs: number): Promise<void> {
    return repeatIfSlow(() => this.#store.removeUnfinished(prefix, beforeMs), this.#onRepeat);
  }

  close(): void {
    this.#store.close();
  }
}
