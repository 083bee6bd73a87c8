import { hasEnded } from '../calls/failures.ts';
import { checkWait, onAbort, WAIT_OPTIONS, waitFor } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import type { Group } from './group.ts';
import { LeaseContext } from './lease-context.ts';
import { describeLock, pause } from './leases.ts';
import type { Session } from './session.ts';
import type { LockRequest } from './state/commands.ts';

const RETRY_MS = 100;

export const leaseContext: LeaseContext<HeldLock> = new LeaseContext();
export const locksBySignal: WeakMap<AbortSignal, HeldLock> = new WeakMap();

/** A lock that this process holds. */
export class HeldLock {
  /**
   * The fencing token. Each holder of the lock has a higher one than all before it. Send it with each request, and let
   * the receiver reject lower tokens than the highest one that it has seen.
   */
  readonly token: number;
  /** Aborts when the work must end: the lock is released or lost, or this process is being stopped. */
  readonly signal: AbortSignal;
  /** @internal */
  readonly request: LockRequest;
  readonly #group: Group;
  readonly #session: Session;
  readonly #over = new AbortController();
  readonly #cleanUps: readonly (() => void)[];
  #state: 'held' | 'released' | 'lost' = 'held';
  #released: Promise<void> | undefined;

  constructor(group: Group, session: Session, request: LockRequest, token: number) {
    this.#group = group;
    this.#session = session;
    this.request = request;
    this.token = token;
    this.signal = checkedOnRead(this.#over.signal, () => session.endIfExpired());
    session.noteToken(request, token);
    locksBySignal.set(this.signal, this);
    this.#cleanUps = [
      this.beginWork(),
      onAbort(session.leases.stopping, () => this.askToEnd('must be released, because this process stops')),
      onAbort(session.signal, () => this.#end('lost', LOST)),
    ];
  }

  /** True while no other process can have the lock. */
  get isHeld(): boolean {
    if (this.isValid) leaseContext.noteCheck(this);
    return this.isValid;
  }

  /** Like `isHeld`, for the library. Later changes do not depend on this check. @internal */
  get isValid(): boolean {
    return this.#state === 'held' && this.#session.isValid;
  }

  /** @internal */
  get wasReleased(): boolean {
    return this.#state === 'released';
  }

  /** False if the group has ended the session, even if this process has not noticed that yet. @internal */
  get isInState(): boolean {
    return this.#group.state.locks.tokenOf(this.request) === this.token;
  }

  /** Releases the lock. Resolves when another process can get it, or without a majority when the lock has expired. */
  async release(options: WaitingOptions = {}): Promise<void> {
    checkWait('release', options, WAIT_OPTIONS);
    this.#session.endIfExpired();
    if (this.isValid) leaseContext.leave(this);
    this.#end('released', 'was released');
    this.#released ??= withdraw(this.#group, this.#session, this.request);
    const why = (): string =>
      `waiting to release ${describeLock(this.request.lock)}: ${this.#group.explain()}`;
    await waitFor(this.#released, options, why);
  }

  /** Calls `release`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /** Makes a stop wait until the returned function is called. @internal */
  beginWork(): () => void {
    return this.#session.leases.begin(describeLock(this.request.lock));
  }

  /** Aborts the signal, but keeps the lock. @internal */
  askToEnd(what: string): void {
    this.#over.abort(this.#error(what));
  }

  /** Runs the work of a lock, a leader or a job, and then releases the lock. Fails if the lock was lost before. @internal */
  async guard<Result>(work: (lock: HeldLock) => Promise<Result> | Result): Promise<Result> {
    const end = this.beginWork();
    try {
      const result = await leaseContext.run(this, () => work(this));
      this.#session.endIfExpired();
      if (this.#state === 'lost') throw this.#error(`${LOST}; its work had not ended`);
      return result;
    } finally {
      const released = this.release();
      end();
      await released;
    }
  }

  #end(state: 'released' | 'lost', what: string): void {
    if (this.#state !== 'held') return;
    this.#state = state;
    for (const cleanUp of this.#cleanUps) cleanUp();
    this.askToEnd(what);
  }

  #error(what: string): DOMException {
    return new DOMException(`${describeLock(this.request.lock)} ${what}`, 'AbortError');
  }
}

const LOST = 'was lost, because this process hung, was cut off or stopped';

/** A process that was blocked gets its timers late. So reading the signal first checks the time. */
function checkedOnRead(signal: AbortSignal, check: () => void): AbortSignal {
  const read = (name: 'aborted' | 'reason') => (): unknown => {
    check();
    return Reflect.get(AbortSignal.prototype, name, signal);
  };
  const throwIfAborted = (): void => {
    check();
    AbortSignal.prototype.throwIfAborted.call(signal);
  };
  return Object.defineProperties(signal, {
    aborted: { get: read('aborted') },
    reason: { get: read('reason') },
    throwIfAborted: { value: throwIfAborted },
  });
}

/** Removes a request from the state. If that fails until the session is over, the others remove it with the session. */
export async function withdraw(group: Group, session: Session, request: LockRequest): Promise<void> {
  session.noteToken(request, 0);
  while (session.isValid) {
    try {
      await group.propose({ type: 'release', ...request }, { signal: session.signal });
      return session.forget(request);
    } catch (error) {
      if (hasEnded(error) || !session.isValid) return;
      await pause(group, RETRY_MS);
    }
  }
}
