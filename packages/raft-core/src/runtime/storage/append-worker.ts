import type { Entry, HardState, Message, Snapshot } from '../../core/types.ts';
import type { LogAppend, Clock, LogStore } from '../interfaces.ts';
import { entriesSizeBytes } from '../peers/message-size.ts';

/** A write that the core requests. */
export interface AppendRequest extends LogAppend {
  /** Installed before `entries` are written. It replaces the log. */
  readonly snapshot: Snapshot | undefined;
  readonly responses: readonly Message[];
}

/** The cost of one `LogStore.append`. */
export interface AppendReport {
  readonly durationMs: number;
  readonly entries: number;
  readonly bytes: number;
  readonly requests: number;
}

export interface AppendWorkerHooks {
  /** Called when the write is durable. */
  onDurable(responses: readonly Message[]): void;
  installSnapshot(snapshot: Snapshot, hardState: HardState | undefined): Promise<void>;
  onReport(report: AppendReport): void;
  /** Called once. Nothing is retried: after a failed fsync, a second one may succeed although the data was lost. */
  onFailure(error: unknown): void;
}

/** Limit per write. Encoding more at once would block the event loop. */
const MERGE_MAX_BYTES = 8 * 1024 * 1024;

type Work = AppendRequest | (() => Promise<void>);

/**
 * Executes `MsgStorageAppend` requests one at a time, in order. Requests that arrive while the disk is busy are merged
 * into one `LogStore.append` (group commit). A commit index alone causes no write: it is saved with the next append, or
 * by `flushHint`.
 */
export class AppendWorker {
  readonly #logStore: LogStore;
  readonly #clock: Clock;
  readonly #hooks: AppendWorkerHooks;
  #queue: Work[] = [];
  #queuedBytes = 0;
  #hint: HardState | undefined;
  #running: Promise<void> | undefined;
  #busySince: number | undefined;
  #stopped = false;

  constructor(logStore: LogStore, clock: Clock, hooks: AppendWorkerHooks) {
    this.#logStore = logStore;
    this.#clock = clock;
    this.#hooks = hooks;
  }

  /** Bytes of entries that are not durable yet. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Returns how long the current append or job has been running, in milliseconds; 0 if the worker is idle. */
  busyMs(): number {
    return this.#busySince === undefined ? 0 : this.#clock.now() - this.#busySince;
  }

  /** If `afterSending` is true, an idle worker starts only after the messages of this turn are sent. */
  enqueue(request: AppendRequest, afterSending = false): void {
    if (this.#stopped) return;
    const onlyHint =
      request.entries.length === 0 &&
      request.snapshot === undefined &&
      !request.mustSync &&
      request.responses.length === 0;
    // A commit index must not become durable before its entries, so it keeps its place behind them.
    if (onlyHint && this.#queue.length === 0) {
      this.#hint = request.hardState ?? this.#hint;
      return;
    }
    this.#queuedBytes += entriesSizeBytes(request.entries);
    this.#queue.push(request);
    this.#start(afterSending);
  }

  /** Runs `job` after the queued writes. No append overlaps with it. The node fails if it rejects. */
  enqueueJob(job: () => Promise<void>): void {
    if (this.#stopped) return;
    this.#queue.push(job);
    this.#start();
  }

  /** Writes a commit index that is still waiting for an append. */
  flushHint(): void {
    if (this.#hint === undefined || this.#stopped || this.#running !== undefined) return;
    const hardState = this.#hint;
    this.enqueueJob(async () => {
      if (this.#hint !== hardState) return;
      this.#hint = undefined;
      await this.#logStore.append({ entries: [], hardState, mustSync: false });
    });
  }

  /** Stops after the queued work. Never resolves if the disk hangs. */
  async drain(): Promise<void> {
    this.flushHint();
    while (this.#running !== undefined) await this.#running;
    this.#stopped = true;
  }

  /** Discards the queue and resolves after the current write. Never resolves if the disk hangs. */
  async abandon(): Promise<void> {
    this.#stopped = true;
    this.#queue = [];
    while (this.#running !== undefined) await this.#running;
  }

  #start(afterSending = false): void {
    this.#running ??= this.#run(afterSending).finally(() => {
      this.#running = undefined;
      if (this.#queue.length > 0 && !this.#stopped) this.#start();
    });
  }

  async #run(afterSending: boolean): Promise<void> {
    try {
      if (afterSending) await new Promise<void>((resolve) => this.#clock.defer(resolve));
      for (let work = this.#queue.shift(); work !== undefined && !this.#stopped; work = this.#queue.shift()) {
        this.#busySince = this.#clock.now();
        if (typeof work === 'function') await work();
        else await this.#append(work);
        this.#busySince = undefined;
      }
    } catch (error) {
      this.#stopped = true;
      this.#queue = [];
      this.#busySince = undefined;
      this.#hooks.onFailure(error);
    }
  }

  async #append(first: AppendRequest): Promise<void> {
    const requests = first.snapshot === undefined ? this.#takeMergeable(first) : [first];
    const entries = mergeEntries(requests);
    const hardState = requests.reduce((latest, request) => request.hardState ?? latest, this.#hint);
    const mustSync = requests.some((request) => request.mustSync);
    if (entries.length > 0 || mustSync || first.snapshot !== undefined) {
      this.#hint = undefined;
      await this.#write({ entries, hardState, mustSync, snapshot: first.snapshot }, requests);
    } else {
      // Only a commit index is left to write. The responses do not depend on it.
      this.#hint = hardState;
    }
    if (this.#stopped) return;
    const [only] = requests;
    this.#hooks.onDurable(
      requests.length === 1 && only !== undefined
        ? only.responses
        : requests.flatMap((request) => request.responses),
    );
  }

  async #write(work: Omit<AppendRequest, 'responses'>, requests: readonly AppendRequest[]): Promise<void> {
    const { entries, hardState, mustSync, snapshot } = work;
    const startedAt = this.#clock.now();
    try {
      if (snapshot !== undefined) await this.#hooks.installSnapshot(snapshot, hardState);
      if (entries.length > 0 || (mustSync && snapshot === undefined)) {
        await this.#logStore.append({ entries, hardState, mustSync });
      }
    } finally {
      for (const request of requests) this.#queuedBytes -= entriesSizeBytes(request.entries);
    }
    const bytes = entriesSizeBytes(entries);
    const durationMs = this.#clock.now() - startedAt;
    this.#hooks.onReport({ durationMs, entries: entries.length, bytes, requests: requests.length });
  }

  /** Returns `first` and the queued requests after it, up to the next job, the next snapshot or the size limit. */
  #takeMergeable(first: AppendRequest): readonly AppendRequest[] {
    const requests = [first];
    let bytes = entriesSizeBytes(first.entries);
    let taken = 0;
    for (const work of this.#queue) {
      if (typeof work === 'function' || work.snapshot !== undefined || bytes >= MERGE_MAX_BYTES) break;
      requests.push(work);
      bytes += entriesSizeBytes(work.entries);
      taken++;
    }
    this.#queue.splice(0, taken);
    return requests;
  }
}

/** Concatenates the entries. Where two appends overlap, the later one wins. */
function mergeEntries(requests: readonly AppendRequest[]): readonly Entry[] {
  const [only] = requests;
  if (requests.length === 1 && only !== undefined) return only.entries;
  const merged: Entry[] = [];
  for (const { entries } of requests) {
    const next = entries[0];
    if (next === undefined) continue;
    const head = merged[0];
    if (head !== undefined) merged.length = Math.max(0, Math.min(merged.length, next.index - head.index));
    for (const entry of entries) merged.push(entry);
  }
  return merged;
}
