/** A deliberate bug. `find` must occur exactly once in the file below `src/coordination`. */
export interface CoordinationMutant {
  readonly bug: string;
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  /** The first seed to simulate. The bug shows soon after it. */
  readonly seed: number;
}

/** The simulator must find each of them. */
export const COORDINATION_MUTANTS: readonly CoordinationMutant[] = [
  {
    bug: 'a process counts its session from the answer to a renewal, not from the request',
    file: 'session.ts',
    find: 'Math.max(this.#validUntil, sentAt + this.#ttlMs)',
    replace: 'this.#group.clock.now() + this.#ttlMs',
    seed: 3,
  },
  {
    bug: 'a process that was paused trusts its timers',
    file: 'held-lock.ts',
    find: "return this.#state === 'held' && this.#session.isValid;",
    replace: "return this.#state === 'held';",
    seed: 1,
  },
  {
    bug: 'the others end a session before its owner knows',
    file: 'session-expiry.ts',
    find: 'const PATIENCE = 1.12;',
    replace: 'const PATIENCE = 0.75;',
    seed: 1,
  },
  {
    bug: 'a session ends although it was renewed meanwhile',
    file: 'state/coordination-state.ts',
    find: 'if (command.renewals !== undefined && command.renewals !== session.renewals) return REFUSED;',
    replace: '',
    seed: 16,
  },
  {
    bug: 'a late request of an ended process ends the session of the next one',
    file: 'state/coordination-state.ts',
    find: 'if (former.some(([, { openedAt }]) => openedAt > after)) return REFUSED;',
    replace: '',
    seed: 10,
  },
  {
    bug: 'a process that waited for a lock gets an old token',
    file: 'state/locks.ts',
    find: 'next.token = index;',
    replace: 'next.token = 1;',
    seed: 1,
  },
  {
    bug: 'a request without an answer keeps the lock',
    file: 'lock.ts',
    find: 'let mayBeQueued = true;',
    replace: 'let mayBeQueued = false;',
    seed: 2,
  },
  {
    bug: 'a request that was released before it arrived gets the lock',
    file: 'state/locks.ts',
    find: 'if (this.#releasedEarly.delete(keyOf(queued))) return undefined;',
    replace: '',
    seed: 2,
  },
  {
    bug: 'a process that received the whole state does not notice that it got the lock',
    file: 'session.ts',
    find: "else if (change.type === 'restored') this.#restored();",
    replace: '',
    seed: 3,
  },
  {
    bug: 'an old scheduled time can be claimed again',
    file: 'state/claimed-runs.ts',
    find: 'dropped ?? floor',
    replace: 'floor',
    seed: 2,
  },
  {
    bug: 'a value is overwritten although it has changed',
    file: 'state/maps.ts',
    find: 'if (version !== undefined && version !== (this.get(name, key)?.version ?? 0)) return undefined;',
    replace: '',
    seed: 1,
  },
];
