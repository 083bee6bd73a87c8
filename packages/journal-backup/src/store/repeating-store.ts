/** Repeats the requests of a command that fail temporarily. The export of a server has its own retries. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { isBackupError, type BackupError } from '../errors.ts';
import type { ByteSource, ObjectInfo, ObjectStore } from './object-store.ts';
import { isBusy, isUnreachable } from './s3-errors.ts';

const PAUSE_MS = { first: 250, last: 8_000 } as const;
/** After this time, a request that has already been repeated is given up. In milliseconds. */
const PATIENCE_MS = 60_000;

export type RepeatListener = (error: BackupError) => void;

const isSlowOrBusy = (error: BackupError): boolean => error.code === 'slow' || isBusy(error);

/** Repeats an idempotent request with growing pauses, for at least a minute. */
export async function repeatRequest<Result>(
  request: () => Promise<Result>,
  onRepeat: RepeatListener,
  canPass: (error: BackupError) => boolean = isSlowOrBusy,
): Promise<Result> {
  const untilMs = performance.now() + PATIENCE_MS;
  for (let failures = 1; ; failures += 1) {
    try {
      return await request();
    } catch (error) {
      if (!isBackupError(error) || !canPass(error) || (failures > 1 && performance.now() > untilMs))
        throw error;
      onRepeat(error);
    }
    await sleep(backoffMs(failures, PAUSE_MS.first, PAUSE_MS.last));
  }
}

export class RepeatingStore implements ObjectStore {
  readonly #store: ObjectStore;
  readonly #onRepeat: RepeatListener;
  #hasResponded = false;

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
    return this.#repeat(() => this.#store.write(key, source, signal));
  }

  get(key: string, maxBytes: number): Promise<Uint8Array> {
    return this.#repeat(() => this.#store.get(key, maxBytes));
  }

  read(key: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    return this.#repeat(() => this.#store.read(key, offset, maxBytes));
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
      const next = await this.#repeat(() => listing.next(), reopen);
      if (next.done === true) return;
      last = next.value.key;
      yield next.value;
    }
  }

  remove(keys: readonly string[]): Promise<void> {
    return this.#repeat(() => this.#store.remove(keys));
  }

  removeUnfinished(prefix: string, beforeMs: number): Promise<void> {
    return this.#repeat(() => this.#store.removeUnfinished(prefix, beforeMs));
  }

  close(): void {
    this.#store.close();
  }

  /** A bucket that has responded before is probably restarting. Otherwise, its address is probably wrong. */
  async #repeat<Result>(request: () => Promise<Result>, onRepeat = this.#onRepeat): Promise<Result> {
    const canPass = (error: BackupError): boolean =>
      isSlowOrBusy(error) || (this.#hasResponded && isUnreachable(error));
    const result = await repeatRequest(request, onRepeat, canPass);
    this.#hasResponded = true;
    return result;
  }
}
