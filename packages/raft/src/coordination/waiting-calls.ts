import type { LockRequest } from './state/commands.ts';
import type { Locks } from './state/locks.ts';

/** The request of a call. It can change while the call waits. */
export interface QueuePlace {
  request: LockRequest;
}

interface Waiter {
  readonly place: QueuePlace;
  readonly resume: () => void;
  /** True if the lock has gone to an abandoned request during the wait. */
  isStarved: boolean;
}

/**
 * The calls of a session that wait for locks.
 *
 * If many calls have a timeout, each can give up just before its turn, and the lock would pass from one abandoned request
 * to the next. Once that has happened, a call that gives up exchanges its request with the newest call, which has the most
 * time left.
 */
export class WaitingCalls {
  readonly #locks: Locks;
  /** By lock and by the number of the request. */
  readonly #waiters = new Map<string, Map<number, Waiter>>();

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  /** Calls `resume` when the wait is over. Returns a function that must be called then, or when the call gives up. */
  add(place: QueuePlace, resume: () => void): () => void {
    const { lock, request } = place.request;
    const waiter = { place, resume, isStarved: false };
    const waiters = this.#waiters.get(lock) ?? new Map<number, Waiter>();
    this.#waiters.set(lock, waiters.set(request, waiter));
    return () => {
      waiters.delete(place.request.request);
      if (waiters.size === 0) this.#waiters.delete(lock);
      else if (waiter.isStarved && this.#waits(place)) passOn(place, waiters);
    };
  }

  granted({ lock, request }: LockRequest): void {
    const waiters = this.#waiters.get(lock);
    const waiter = waiters?.get(request);
    if (waiter !== undefined) waiter.resume();
    else for (const each of waiters?.values() ?? []) each.isStarved = true;
  }

  /** Ends all waits, or those whose request no longer waits in the state. */
  resume(which: 'all' | 'decided'): void {
    for (const waiters of this.#waiters.values())
      for (const { place, resume } of waiters.values()) if (which === 'all' || !this.#waits(place)) resume();
  }

  #waits({ request }: QueuePlace): boolean {
    return this.#locks.tokenOf(request) === 0;
  }
}

function passOn(place: QueuePlace, waiters: Map<number, Waiter>): void {
  let newest = place.request.request;
  for (const request of waiters.keys()) newest = Math.max(newest, request);
  const heir = waiters.get(newest);
  if (heir === undefined) return;
  waiters.delete(newest);
  waiters.set(place.request.request, heir);
  [heir.place.request, place.request] = [place.request, heir.place.request];
}
