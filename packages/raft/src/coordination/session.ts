import { waitUntil } from '../calls/waiting.ts';
import type { Group } from './group.ts';
import type { Leases } from './leases.ts';
import type { LockRequest } from './state/commands.ts';
import { WaitingCalls } from './waiting-calls.ts';
import type { QueuePlace } from './waiting-calls.ts';

/** A session is renewed this many times before it would end. */
const RENEWALS_PER_TTL = 7;

/**
 * The time in which this process may use its locks. It begins before a renewal is sent, and the others begin to count
 * when they have received the renewal. So this process always learns first that its session is over, whatever its clock
 * shows. Only the rates of the clocks must be similar.
 */
export class Session {
  readonly name: string;
  /** @internal */
  readonly leases: Leases;
  readonly #group: Group;
  readonly #ttlMs: number;
  readonly #over = new AbortController();
  readonly #waiting: WaitingCalls;
  /** The requests that the state may contain, with their tokens. */
  readonly #requests = new Map<number, number>();
  readonly #unsubscribe: () => void;
  #validUntil: number;
  #lastRequest = 0;

  private constructor(group: Group, leases: Leases, name: string, ttlMs: number, openedAt: number) {
    this.#group = group;
    this.name = name;
    this.#ttlMs = ttlMs;
    this.#validUntil = openedAt + ttlMs;
    this.leases = leases;
    this.#waiting = new WaitingCalls(group.state.locks);
    this.#unsubscribe = group.onChange((change) => {
      if (change.type === 'granted' && change.request.session === name) this.#waiting.granted(change.request);
      else if (change.type === 'restored') this.#restored();
    });
    this.#watch();
    this.#renewLater();
  }

  /** Opens a session. All earlier sessions of the same data directory end. Returns undefined if it must be repeated. */
  static async open(
    group: Group,
    leases: Leases,
    { name, directory, ttlMs }: { readonly name: string; readonly directory: string; readonly ttlMs: number },
  ): Promise<Session | undefined> {
    const after = await group.catchUp();
    const openedAt = group.clock.now();
    const { answer } = await group.propose({ type: 'open', session: name, directory, ttlMs, after });
    return answer === 'done' ? new Session(group, leases, name, ttlMs, openedAt) : undefined;
  }

  /** Aborts when the session is over. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** True while this process may use its locks. Checks the time, because a process that was paused gets its timers late. */
  get isValid(): boolean {
    return !this.#over.signal.aborted && this.#group.clock.now() < this.#validUntil;
  }

  /** Returns a new number for a request. */
  nextRequest(): number {
    this.#lastRequest += 1;
    this.#requests.set(this.#lastRequest, 0);
    return this.#lastRequest;
  }

  /** Ends the session on this side. */
  end(): void {
    if (this.#over.signal.aborted) return;
    this.#unsubscribe();
    this.#over.abort();
    this.#waiting.resume('all');
  }

  /** @internal */
  endIfExpired(): void {
    if (!this.isValid) this.end();
  }

  /** Resolves when a waiting request has its lock, or the session is over. @internal */
  async untilGranted(place: QueuePlace, signal: AbortSignal): Promise<void> {
    if (!this.isValid) return;
    await waitUntil<void>({ signal }, this.#group.explain, (resume) => this.#waiting.add(place, resume));
  }

  /** Records that no call has this request, and that the state does not contain it. @internal */
  forget({ request }: LockRequest): void {
    this.#requests.delete(request);
  }

  /** Records the token of a request while the program holds its lock, and 0 afterwards. @internal */
  noteToken({ request }: LockRequest, token: number): void {
    this.#requests.set(request, token);
  }

  /** After a data loss, the state can lack a held lock, or contain a released one. The session then ends. */
  #restored(): void {
    const own = this.#group.state.locks
      .save()
      .filter(({ session, token }) => session === this.name && token >= 0);
    const stored = new Map(own.map(({ request, token }) => [request, token]));
    const isIntact =
      own.every(({ request }) => this.#requests.has(request)) &&
      [...this.#requests].every(([request, token]) => token === 0 || stored.get(request) === token);
    if (isIntact) this.#waiting.resume('decided');
    // The end calls listeners of the program.
    else queueMicrotask(() => this.end());
  }

  #watch(): void {
    if (this.isValid)
      this.#group.clock.setTimer(this.#validUntil - this.#group.clock.now(), () => this.#watch());
    else this.end();
  }

  /** Renews the session at intervals. Does not wait for the answer, because the next renewal may be faster. */
  #renewLater(): void {
    this.#group.clock.setTimer(this.#ttlMs / RENEWALS_PER_TTL, () => {
      if (!this.isValid) return;
      void this.#renew();
      this.#renewLater();
    });
  }

  async #renew(): Promise<void> {
    const sentAt = this.#group.clock.now();
    try {
      const { answer } = await this.#group.propose({ type: 'renew', session: this.name });
      if (answer === 'refused') this.end();
      else if (this.isValid) this.#validUntil = Math.max(this.#validUntil, sentAt + this.#ttlMs);
    } catch {
      // The session is valid until its time is over.
    }
  }
}
