/** Above this many writes per interval, clients get the writes of others once per interval. */
const BUSY = { writes: 32, intervalMs: 20 };
const CONCERNED_MAX = 10_000;

/**
 * The polls of clients that wait for new entries. Entries that do not concern a client, such as the renewals of others, wait
 * for its timeout. An answer costs as much as dozens of writes, so a busy member collects the writes.
 */
export class Polls {
  readonly #waiting = new Map<string, () => void>();
  /** The processes that an entry has concerned since their last poll. */
  readonly #concerned = new Set<string>();
  #interval: NodeJS.Timeout | undefined;
  /** In this interval. */
  #writes = 0;
  #isBusy = false;

  /** Resolves when the poll is due. `isBehind`: there are new entries already. */
  wait(client: string, ms: number, isBehind: boolean): Promise<void> | undefined {
    this.#waiting.get(client)?.();
    const isConcerned = this.#concerned.delete(client);
    if (isBehind && (isConcerned || !this.#isBusy)) return undefined;
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(client);
        resolve();
      };
      const timer = setTimeout(wake, ms).unref();
      this.#waiting.set(client, wake);
    });
  }

  /** Answers the present or the next poll of a client. */
  wake(client: string): void {
    if (this.#concerned.size >= CONCERNED_MAX) this.#concerned.clear();
    const wake = this.#waiting.get(client);
    if (wake === undefined) this.#concerned.add(client);
    else wake();
  }

  wakeAll(): void {
    if (this.#waiting.size > 0) this.#waiting.forEach((wake) => wake());
  }

  written(): void {
    if ((this.#writes += 1) > BUSY.writes) this.#isBusy = true;
    if (!this.#isBusy) this.wakeAll();
    this.#interval ??= setTimeout(this.#endInterval, BUSY.intervalMs).unref();
  }

  readonly #endInterval = (): void => {
    if (this.#isBusy) this.wakeAll();
    [this.#isBusy, this.#writes] = [this.#writes > BUSY.writes, 0];
    this.#interval = this.#isBusy ? this.#interval?.refresh() : undefined;
  };
}
