import { hasEnded } from '../calls/failures.ts';
import { waitUntil } from '../calls/waiting.ts';
import type { Group } from './group.ts';
import { Leases, pause } from './leases.ts';
import { Session } from './session.ts';

export interface SessionKeeperOptions {
  /** The random name of the data directory, or of a client. */
  readonly directory: string;
  readonly ttlMs: number;
  /** Returns a new random name. */
  readonly newName: () => string;
}

interface Waiter {
  readonly resolve: (session: Session) => void;
  readonly reject: (error: unknown) => void;
}

const RETRY_MS = 100;

/** The present session of this process. After a loss, the next use opens another one. */
export class SessionKeeper {
  /** @internal */
  readonly leases: Leases;
  readonly #group: Group;
  readonly #options: SessionKeeperOptions;
  readonly #waiters = new Set<Waiter>();
  #current: Session | undefined;
  #isOpening = false;

  constructor(group: Group, options: SessionKeeperOptions) {
    this.#group = group;
    this.#options = options;
    this.leases = new Leases(group);
  }

  /** Returns a valid session. Waits as long as there is no majority, or until the signal aborts. */
  async get(signal?: AbortSignal): Promise<Session> {
    if (this.#current?.isValid === true) return this.#current;
    this.#current?.end();
    return await waitUntil<Session>({ signal }, this.#group.explain, (resolve, reject) => {
      const waiter = { resolve, reject };
      this.#waiters.add(waiter);
      if (!this.#isOpening) void this.#open();
      return () => this.#waiters.delete(waiter);
    });
  }

  /** Ends the session in this process only, so that its locks count as lost. @internal */
  abandon(): void {
    this.#current?.end();
    this.#current = undefined;
  }

  /** Ends the session, so that others get its locks at once. */
  async stop(): Promise<void> {
    const session = this.#current;
    session?.end();
    if (session !== undefined) await this.#group.propose({ type: 'end', session: session.name });
  }

  async #open(): Promise<void> {
    const { directory, ttlMs, newName } = this.#options;
    this.#isOpening = true;
    try {
      while (this.#waiters.size > 0) {
        const session = await Session.open(this.#group, this.leases, {
          name: newName(),
          directory,
          ttlMs,
        }).catch((error: unknown) => {
          if (hasEnded(error)) throw error;
          return undefined;
        });
        if (this.leases.stopping.aborted) session?.end();
        this.leases.stopping.throwIfAborted();
        if (session?.isValid === true) {
          this.#current = session;
          for (const { resolve } of this.#waiters) resolve(session);
          return;
        }
        await pause(this.#group, RETRY_MS);
      }
    } catch (error) {
      for (const { reject } of this.#waiters) reject(error);
    } finally {
      this.#isOpening = false;
    }
  }
}
