/** Retries writes while the disk is full. */
import { doubled, pause } from '@pact-journal/utilities/internal/timing';
import { isWalStorageError } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';

/** The missing resource: disk space or a file descriptor. */
export type Shortage = 'diskFull' | 'tooManyFiles';

/** Pause between two attempts. It doubles up to the maximum. */
const [PAUSE_MIN_MS, PAUSE_MAX_MS] = [50, 1_000];

/**
 * Retries writes that fail because the disk is full or no file descriptor is left. For the caller, the write is only
 * slow. Other errors are not retried. If an fsync fails because the disk is full, a retry is safe, because each attempt
 * writes all data again.
 */
export class WriteRetrier {
  readonly #path: string;
  readonly #warn: WarningHandler;
  readonly #stopped = new AbortController();
  #shortage: Shortage | undefined;

  constructor(path: string, warn: WarningHandler) {
    this.#path = path;
    this.#warn = warn;
  }

  /** The resource that a write waits for. Undefined if no write waits. */
  get shortage(): Shortage | undefined {
    return this.#shortage;
  }

  /** Runs `work` until it succeeds or fails for another reason. A failed attempt must have no effect. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        const result = await work();
        const waited = this.#shortage !== undefined;
        this.#shortage = undefined;
        if (waited) this.#report('writesResumed', `writes to ${this.#path} succeed again`);
        return result;
      } catch (error) {
        const shortage = shortageIn(error);
        if (shortage === undefined || this.#stopped.signal.aborted) throw error;
        if (shortage.code !== this.#shortage) this.#begin(shortage);
        await pause(doubled(attempt, PAUSE_MIN_MS, PAUSE_MAX_MS), this.#stopped.signal);
      }
    }
  }

  #begin({ code, message }: { readonly code: Shortage; readonly message: string }): void {
    this.#shortage = code;
    this.#report(
      'writesPaused',
      `${message}. Until then, this member stores nothing. It retries automatically`,
    );
  }

  #report(code: 'writesPaused' | 'writesResumed', message: string): void {
    this.#warn({ code, message, path: this.#path });
  }

  /** Ends all retries: a waiting write fails, and so do later ones if a resource is missing. */
  stop(): void {
    this.#stopped.abort();
  }
}

function shortageIn(error: unknown): { readonly code: Shortage; readonly message: string } | undefined {
  if (!isWalStorageError(error)) return undefined;
  const { code, message } = error;
  return code === 'diskFull' || code === 'tooManyFiles' ? { code, message } : undefined;
}
