import type { Group } from './group.ts';

/** The others wait longer than the owner, in case their clocks are faster. */
export const PATIENCE = 1.12;
const CHECKS_PER_TTL = 10;
const CHECK_INTERVAL_MAX_MS = 100;

/** Ends the sessions of processes that no longer renew them. Every member watches, and the leader acts. */
export class SessionExpiry {
  readonly #group: Group;
  /** When this member has seen the last renewal. */
  readonly #renewedAt = new Map<string, number>();
  /** Sessions for which a proposal has no answer yet. */
  readonly #ending = new Set<string>();
  readonly #intervalMs: number;
  readonly #leads: () => boolean;
  #stopped = false;

  /** `leads` returns true while this member leads with a current state. */
  constructor(group: Group, ttlMs: number, leads: () => boolean) {
    this.#leads = leads;
    this.#group = group;
    this.#intervalMs = Math.min(ttlMs / CHECKS_PER_TTL, CHECK_INTERVAL_MAX_MS);
    group.onChange((change) => {
      if (change.type === 'renewed') this.#renewedAt.set(change.session, group.clock.now());
      else if (change.type === 'ended') this.#renewedAt.delete(change.session);
      else if (change.type === 'restored') this.#renewedAt.clear();
    });
    this.#check();
  }

  stop(): void {
    this.#stopped = true;
  }

  #check(): void {
    if (this.#stopped) return;
    const { state, clock } = this.#group;
    const now = clock.now();
    for (const [session, { ttlMs, renewals }] of state.sessions) {
      const renewedAt = this.#renewedAt.get(session);
      if (renewedAt === undefined) this.#renewedAt.set(session, now);
      else if (now - renewedAt > PATIENCE * ttlMs && this.#leads()) this.#end(session, renewals);
    }
    clock.setTimer(this.#intervalMs, () => this.#check());
  }

  /** A renewal that is committed before prevents it. */
  #end(session: string, renewals: number): void {
    if (this.#ending.has(session)) return;
    this.#ending.add(session);
    this.#group
      .propose({ type: 'end', session, renewals })
      .catch(() => undefined)
      .finally(() => this.#ending.delete(session));
  }
}
