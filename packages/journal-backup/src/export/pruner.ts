/** Applies the retention after each snapshot. If that fails, the export continues, and only the deletion is repeated. */
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import type { Repository } from '../format/repository.ts';
import { prune, type Retention } from '../retention.ts';

export interface PruneObserver {
  pruned(): void;
  /** `failures` counts the attempts since the export last began or resumed. */
  notPruned(error: unknown, failures: number): void;
}

const RETRY_MS = { first: 1_000, last: 600_000 } as const;

export class Pruner {
  readonly #repository: Repository;
  readonly #retention: Retention;
  readonly #observer: PruneObserver;
  #failures = 0;
  #retryMs = Infinity;

  constructor(repository: Repository, retention: Retention, observer: PruneObserver) {
    this.#repository = repository;
    this.#retention = retention;
    this.#observer = observer;
  }

  /** When to repeat a failed deletion, or Infinity. A time of performance.now. */
  get retryMs(): number {
    return this.#retryMs;
  }

  /** Call it when the export resumes. Earlier failures can have had the same cause. */
  storeWorks(): void {
    this.#failures = 0;
    if (this.#retryMs !== Infinity) this.#retryMs = 0;
  }

  /** Must not run during the upload of a snapshot. Never rejects. */
  async run(): Promise<void> {
    try {
      await prune(this.#repository, this.#retention, Date.now());
      this.#failures = 0;
      this.#retryMs = Infinity;
      this.#observer.pruned();
    } catch (error) {
      this.#failures += 1;
      this.#retryMs = performance.now() + backoffMs(this.#failures, RETRY_MS.first, RETRY_MS.last);
      this.#observer.notPruned(error, this.#failures);
    }
  }
}
