import type { StateChange, LockRequest } from './commands.ts';

/** A request for a lock. The first one of a queue holds it. */
export interface QueuedRequest extends LockRequest {
  /** The index of the entry that granted the lock; 0 while the request waits. Each holder has a higher one. */
  token: number;
}

/** The token of a request that was released before it arrived. */
const RELEASED = -1;

function keyOf({ session, request }: LockRequest): string {
  return `${request} ${session}`;
}

/** The locks that are taken, each with the requests that wait for it. */
export class Locks {
  readonly #queues = new Map<string, Map<string, QueuedRequest>>();
  /** Their process gave up, and would never release them. */
  readonly #releasedEarly = new Map<string, QueuedRequest>();

  /** Returns the token, 0 if the request has to wait, or undefined if it was released before. */
  acquire({ lock, session, request }: LockRequest, index: number): number | undefined {
    const queued = { lock, session, request, token: this.#queues.has(lock) ? 0 : index };
    // A request arrives at most once.
    if (this.#releasedEarly.delete(keyOf(queued))) return undefined;
    this.#add(queued);
    return queued.token;
  }

  /** Releases a lock, or stops to wait for it. If the request arrives later, it is refused. */
  release(request: LockRequest, index: number): readonly StateChange[] {
    if (this.#queues.get(request.lock)?.delete(keyOf(request)) === true)
      return this.#grant(request.lock, index);
    this.#releasedEarly.set(keyOf(request), { ...request, token: RELEASED });
    return [];
  }

  /** Removes all requests of a session. */
  removeSession(session: string, index: number): readonly StateChange[] {
    for (const requests of [this.#releasedEarly, ...this.#queues.values()])
      for (const [key, each] of requests) if (each.session === session) requests.delete(key);
    return [...this.#queues.keys()].flatMap((lock) => this.#grant(lock, index));
  }

  /** Returns the token of a request, 0 while it waits, or undefined if it is unknown. */
  tokenOf(request: LockRequest): number | undefined {
    return this.#queues.get(request.lock)?.get(keyOf(request))?.token;
  }

  /** @internal */
  holderOf(lock: string): QueuedRequest | undefined {
    const [first] = this.#queues.get(lock)?.values() ?? [];
    return first;
  }

  save(): readonly QueuedRequest[] {
    const all = [...this.#queues.values(), this.#releasedEarly];
    return all.flatMap((requests) => [...requests.values()].map((each) => ({ ...each })));
  }

  load(requests: readonly QueuedRequest[]): void {
    this.#queues.clear();
    this.#releasedEarly.clear();
    for (const each of requests) {
      if (each.token === RELEASED) this.#releasedEarly.set(keyOf(each), each);
      else this.#add(each);
    }
  }

  #add(request: QueuedRequest): void {
    const queue = this.#queues.get(request.lock) ?? new Map<string, QueuedRequest>();
    this.#queues.set(request.lock, queue.set(keyOf(request), request));
  }

  /** Grants the lock to the first request, unless it has it already. */
  #grant(lock: string, index: number): readonly StateChange[] {
    const next = this.holderOf(lock);
    if (next === undefined) this.#queues.delete(lock);
    if (next?.token !== 0) return [];
    next.token = index;
    return [{ type: 'granted', request: next, token: index }];
  }
}
