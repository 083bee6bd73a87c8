import type { ClockStep } from '../clock-types.ts';
import { singleScope, scopeKey } from '../parse/scope.ts';
import type { ConfigEntry, EntrySeq, Identity, Scope, Timestamp } from '../types.ts';
import { shifted } from './clock-history.ts';

/** An emergency that has not ended. */
export interface ActiveEmergency {
  /** The nodes that this applies to. */
  readonly scope: Scope;
  /** The EmergencyStart entry. */
  readonly sequence: EntrySeq;
  /** When the emergency began. */
  readonly started_at: Timestamp;
  /** The person or program that is responsible. */
  readonly author: Identity;
  /** The explanation that its author has given. */
  readonly reason: string | null;
  /** The TTL of the start, or null. It replaces the time limit of the policy. */
  readonly ttl_seconds: number | null;
}

/** Active emergencies. The table follows from the EmergencyStart and EmergencyEnd entries. */
export class EmergencyTable {
  readonly #active = new Map<string, ActiveEmergency>();

  get size(): number {
    return this.#active.size;
  }

  get(scope: Scope): ActiveEmergency | undefined {
    return this.#active.get(scopeKey(scope));
  }

  /** Returns all of them, the oldest first. */
  all(): Iterable<ActiveEmergency> {
    return this.#active.values();
  }

  start(entry: ConfigEntry): void {
    const { sequence, timestamp, author, emergency_reason, ttl_seconds } = entry;
    const scope = singleScope(entry.scope);
    this.#active.set(scopeKey(scope), {
      scope,
      sequence,
      started_at: timestamp,
      author,
      reason: emergency_reason,
      ttl_seconds,
    });
  }

  end(scope: Scope): void {
    this.#active.delete(scopeKey(scope));
  }

  /** Corrects the starts after the journal has set its time back. @internal */
  moveBack(step: ClockStep): void {
    for (const [key, emergency] of this.#active)
      if (emergency.sequence >= step.first)
        this.#active.set(key, { ...emergency, started_at: shifted(emergency.started_at, step) });
  }

  capturePresent(): Iterable<ActiveEmergency> {
    return [...this.#active.values()];
  }

  restorePresent(emergency: ActiveEmergency): void {
    this.#active.set(scopeKey(emergency.scope), emergency);
  }
}
