import { RaftError } from '@pact-journal/raft-core';
import { waitUntil } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import type { Group } from './group.ts';

/** How long work may take to end after it was asked to, by default. */
export const DRAIN_TIMEOUT_MS = 10_000;

/** What this process does under its locks: held locks, leaderships and running jobs. A stop waits for all of it. */
export class Leases {
  readonly #group: Group;
  readonly #stopping = new AbortController();
  readonly #running = new Set<{ readonly what: string }>();
  readonly #drains = new Set<() => void>();

  constructor(group: Group) {
    this.#group = group;
  }

  /** Aborts with the error `stopped` when no new work may begin. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Records that work begins. Returns a function that must be called at its end. */
  begin(what: string): () => void {
    const work = { what };
    this.#running.add(work);
    return () => {
      this.#running.delete(work);
      if (this.#running.size === 0) this.#endDrains();
    };
  }

  /** Asks all work to end, and waits for it. Warns of the work that still runs after the timeout or the abort. */
  async drain(timeoutMs: number, options: WaitingOptions): Promise<void> {
    this.#stopping.abort(new RaftError('stopped', 'this process was stopped, and takes no more locks'));
    if (this.#running.size === 0) return;
    const list = (): string => {
      const names = [...new Set([...this.#running].map(({ what }) => what))];
      return names.slice(0, 10).join(', ') + (names.length > 10 ? ` and ${names.length - 10} more` : '');
    };
    await waitUntil<void>(
      options,
      () => `waiting for the work under ${list()} to end`,
      (resolve) => {
        this.#drains.add(resolve);
        return this.#group.clock.setTimer(timeoutMs, resolve);
      },
    ).catch(() => undefined);
    if (this.#running.size === 0) return;
    this.#group.warn(
      `this process stops and gives up ${list()}, although the work has not ended; ` +
        'end it when its signal aborts, or raise drainTimeoutMs',
    );
    this.#running.clear();
    this.#endDrains();
  }

  #endDrains(): void {
    for (const resolve of this.#drains) resolve();
    this.#drains.clear();
  }
}

/** Names a lock for people: `lock "accounts"`, `leader "mail"` or `cron "report"`. */
export function describeLock(name: string): string {
  const at = name.indexOf('/');
  return `${at < 0 ? 'lock' : name.slice(0, at)} ${JSON.stringify(name.slice(at + 1))}`;
}

/** Resolves after a time, or rejects when the signal aborts. */
export function pause(group: Group, ms: number, options: WaitingOptions = {}): Promise<void> {
  return waitUntil(options, group.explain, (resolve) => group.clock.setTimer(ms, resolve));
}
