/** Finds the locks that a change must carry. They follow the work through promises, timers and callbacks. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { LockRequest } from './state/commands.ts';

/** What this module needs of a `HeldLock`. */
export interface Lease {
  readonly request: LockRequest;
  readonly isValid: boolean;
  /** True if it was released before it could be lost. */
  readonly wasReleased: boolean;
}

/** One call of a function of the program under a lease. */
interface Work<Held> {
  readonly lease: Held;
  /** Returns the lease of the callbacks that outlive the function. */
  readonly afterwards: () => Held | undefined;
  /** `left` if the work has given up the lease itself, and so continues without it. */
  phase: 'running' | 'ended' | 'left';
}

export class LeaseContext<Held extends Lease> {
  readonly #storage = new AsyncLocalStorage<readonly Work<Held>[]>();
  /** The leases that the running code has found to be held. */
  readonly #checked = new Set<Held>();

  /** Runs a function under a lease, and under the leases of the surrounding work. */
  async run<Result>(
    lease: Held,
    call: () => Promise<Result> | Result,
    afterwards: () => Held | undefined = () => (lease.wasReleased ? undefined : lease),
  ): Promise<Result> {
    const work: Work<Held> = { lease, afterwards, phase: 'running' };
    try {
      return await this.#storage.run([...this.#around(lease), work], call);
    } finally {
      if (work.phase === 'running') work.phase = 'ended';
    }
  }

  /** Returns the leases of the calling code, with the one that it has passed. */
  leases(passed: Held | undefined): readonly Held[] {
    const works = passed === undefined ? this.#works() : this.#around(passed);
    if (passed === undefined && works.length + this.#checked.size === 0) return [];
    return [...new Set([...works.map(leaseOf), ...this.#checked, passed])].filter(
      (lease) => lease !== undefined,
    );
  }

  /** Returns the leases whose work has not ended, and has started the calling code. */
  running(): readonly Held[] {
    return this.#works().flatMap(({ phase, lease }) => (phase === 'running' ? lease : []));
  }

  /** A program that checks a lease relies on it. So its changes need the lease until its next `await`. */
  noteCheck(lease: Held): void {
    if (this.#checked.size === 0) queueMicrotask(() => this.#checked.clear());
    this.#checked.add(lease);
  }

  /** Lets the calling work continue without a lease that it gives up. */
  leave(lease: Held): void {
    this.#checked.delete(lease);
    for (const work of this.#works()) if (leaseOf(work) === lease) work.phase = 'left';
  }

  /** Like `leave`, but only for the caller and what it starts. Concurrent parts of the same work still need the lease. */
  leaveAlone(lease: Held): void {
    this.#checked.delete(lease);
    const others = this.#works().filter((work) => leaseOf(work) !== lease);
    if (others.length < this.#works().length) this.#storage.enterWith(others);
  }

  /** Runs code of the library. Its timers and sockets serve all callers, so they must not keep the leases of one. */
  outside<Result>(call: () => Result): Result {
    return this.#works().length === 0 ? call() : this.#storage.run([], call);
  }

  /** Returns a function that runs listeners under the present leases, as a timer does. */
  capture(): <Result>(call: () => Result) => Result {
    const works = this.#works();
    return (call) => (works.length === 0 ? this.outside(call) : this.#storage.run(works, call));
  }

  /** A program that takes a lock again, or from a timer of earlier work, gets no earlier lease. */
  #around({ request }: Held): readonly Work<Held>[] {
    return this.#works().filter((work) => isActive(work) && work.lease.request.lock !== request.lock);
  }

  #works(): readonly Work<Held>[] {
    return this.#storage.getStore() ?? [];
  }
}

function leaseOf<Held>({ phase, lease, afterwards }: Work<Held>): Held | undefined {
  if (phase === 'left') return undefined;
  return phase === 'running' ? lease : afterwards();
}

function isActive(work: Work<Lease>): boolean {
  return work.phase === 'running' || leaseOf(work)?.isValid === true;
}
