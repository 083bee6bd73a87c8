import { hasEnded, wasRefused } from '../calls/failures.ts';
import { checkWait, onAbort, TIMEOUT_MS, WAIT_OPTIONS, watchWait } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { refuse } from '../checks.ts';
import type { Group } from './group.ts';
import { HeldLock, leaseContext, withdraw } from './held-lock.ts';
import { describeLock } from './leases.ts';
import type { Leases } from './leases.ts';
import type { SessionKeeper } from './session-keeper.ts';

const SELF_WAIT_WARNING_MS = 1_000;

/** A lock that one process at a time can hold. Requests get it in their order. */
export class Lock {
  /** @internal */
  readonly name: string;
  /** @internal */
  readonly group: Group;
  readonly #sessions: SessionKeeper;

  constructor(name: string, group: Group, sessions: SessionKeeper) {
    this.name = name;
    this.group = group;
    this.#sessions = sessions;
  }

  /** @internal */
  get leases(): Leases {
    return this.#sessions.leases;
  }

  /**
   * Waits for the lock, also while there is no majority. Fails with `stopped` if this process stops. Do not call it while
   * you hold the lock: it waits for you too.
   */
  async acquire(options: WaitingOptions = {}): Promise<HeldLock> {
    checkWait('acquire', options, WAIT_OPTIONS);
    return await this.#call(options, async ({ signal }) => {
      const cancel = this.#warnOfOwnWork();
      try {
        for (;;) {
          const held = await this.#take(signal, true);
          if (held !== undefined) return held;
        }
      } finally {
        cancel?.();
      }
    });
  }

  /** The work can also queue a request without awaiting it, so this is no error. */
  #warnOfOwnWork(): (() => void) | undefined {
    const own = leaseContext
      .running()
      .find(
        ({ request, token }) =>
          request.lock === this.name && this.group.state.locks.tokenOf(request) === token,
      );
    return (
      own &&
      this.group.clock.setTimer(SELF_WAIT_WARNING_MS, () => {
        if (own.isValid)
          this.group.warn(
            `the work that holds ${describeLock(this.name)} has requested it again: if it awaits that request, it never ends`,
          );
      })
    );
  }

  /** Returns the lock if it is free, else undefined. Without a majority, it warns and returns undefined after 30 seconds. */
  async tryAcquire(options: WaitingOptions = {}): Promise<HeldLock | undefined> {
    checkWait('tryAcquire', options, WAIT_OPTIONS);
    return await this.#call(options, async (call) => {
      const cancel = this.group.clock.setTimer(TIMEOUT_MS, () => call.abort(this));
      try {
        return await this.#take(call.signal, false);
      } catch (error) {
        if (error !== this) throw error;
        this.group.warn(`gave up ${this.#why()}`);
        return undefined;
      } finally {
        cancel();
      }
    });
  }

  /**
   * Runs `work` while this process has the lock. `work` must stop if the signal of the lock aborts. Rejects with an
   * `AbortError` if the lock was lost before `work` ended. The options apply to the wait for the lock.
   */
  async run<Result>(
    work: (lock: HeldLock) => Promise<Result> | Result,
    options: WaitingOptions = {},
  ): Promise<Result> {
    if (typeof work !== 'function') refuse('work', 'it must be a function');
    checkWait('run', options, WAIT_OPTIONS);
    return await (await this.acquire(options)).guard(work);
  }

  /** Runs a call that the program can abort, and that ends when this process stops. */
  async #call<Result>(
    options: WaitingOptions,
    run: (call: AbortController) => Promise<Result>,
  ): Promise<Result> {
    const { stopping } = this.leases;
    options.signal?.throwIfAborted();
    stopping.throwIfAborted();
    const call = new AbortController();
    const unwatch = watchWait(options, this.#why, (reason) => call.abort(reason));
    const unlisten = onAbort(stopping, () => call.abort(stopping.reason));
    try {
      return await run(call);
    } finally {
      unwatch();
      unlisten();
    }
  }

  /** Makes one request. Returns undefined if it has failed, or if the lock is taken and it must not wait. */
  async #take(signal: AbortSignal, mayWait: boolean): Promise<HeldLock | undefined> {
    const { group } = this;
    const session = await this.#sessions.get(signal);
    signal.throwIfAborted();
    const place = { request: { lock: this.name, session: session.name, request: session.nextRequest() } };
    const tokenNow = (): number | undefined => group.state.locks.tokenOf(place.request);
    let held: HeldLock | undefined;
    let mayBeQueued = true;
    try {
      const { answer } = await group.propose(
        { type: 'acquire', ...place.request, ifFree: !mayWait },
        { signal },
      );
      if (answer === 'refused') session.end();
      mayBeQueued = tokenNow() !== undefined;
      if (mayWait && tokenNow() === 0) await session.untilGranted(place, signal);
      signal.throwIfAborted();
      const token = tokenNow() ?? 0;
      if (token > 0 && session.isValid) held = new HeldLock(group, session, place.request, token);
    } catch (error) {
      if (wasRefused(error)) mayBeQueued = false;
      if (signal.aborted || hasEnded(error) || wasRefused(error)) throw error;
    } finally {
      if (!mayBeQueued) session.forget(place.request);
      else if (held === undefined) void withdraw(group, session, place.request);
    }
    return held;
  }

  readonly #why = (): string => {
    const token = this.group.state.locks.holderOf(this.name)?.token;
    const holder = token === undefined ? '' : `it is held with token ${token}; `;
    return `waiting for ${describeLock(this.name)}: ${holder}${this.group.explain()}`;
  };
}
