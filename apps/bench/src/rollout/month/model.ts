/**
 * The values that the administrators expect. It shares no code with the product.
 *
 * Each field has a committed value, and at most one open value. A newer change replaces the open value for good, so the field returns to
 * its committed value if the newer change is undone. The other fields of the older change continue.
 */
import type { FieldValues } from '../values.ts';

export class ModelChange {
  readonly values: FieldValues;
  /** The entry with which the journal has accepted it. */
  id: number | undefined;
  state: 'requested' | 'open' | 'committed' | 'undone' | 'replaced' = 'requested';
  isPaused = false;
  /** Machines drain for it. Even a change of a live field does, if it corrects one that had `--drain`. */
  drains = false;
  /** Its state when its author was revoked. */
  revokedIn: ModelChange['state'] | undefined;
  /** It was refused or paused, or has never reached all machines. */
  neededHelp = false;
  /** Per type of hardware, when the journal has recorded its first pass. */
  readonly provenAt = new Map<number, number>();

  constructor(values: FieldValues) {
    this.values = values;
  }

  get isBad(): boolean {
    return Object.values(this.values).some((value) => value.startsWith('sickens'));
  }

  get name(): string {
    const values = Object.entries(this.values).map((pair) => pair.join('='));
    return `${this.id === undefined ? 'request' : `rollout-${String(this.id)}`} (${values.join(' ')})`;
  }
}

export class Model {
  /** The oldest first. */
  readonly accepted: ModelChange[] = [];
  readonly fields: readonly string[];
  readonly #first: FieldValues;
  readonly #committed = new Map<string, ModelChange>();
  readonly #open = new Map<string, ModelChange>();

  constructor(first: FieldValues) {
    this.#first = first;
    this.fields = Object.keys(first);
  }

  /** Returns the change whose value a field should get, or undefined for its first value. */
  ownerOf(field: string): ModelChange | undefined {
    return this.#open.get(field) ?? this.#committed.get(field);
  }

  /** A bad value is never expected before its commit. */
  expected(field: string): string {
    const owner = this.ownerOf(field);
    return ((owner?.isBad === true ? this.#committed.get(field) : owner)?.values ?? this.#first)[field] ?? '';
  }

  /** Returns the newest change that has set this value. */
  originOf(field: string, value: string | undefined): ModelChange | undefined {
    return this.accepted.findLast(({ values }) => values[field] === value);
  }

  accept(change: ModelChange, id: number): void {
    change.id = id;
    change.state = 'open';
    this.accepted.push(change);
    for (const field of Object.keys(change.values)) {
      const older = this.#open.get(field);
      this.#open.set(field, change);
      if (older && ![...this.#open.values()].includes(older)) older.state = 'replaced';
    }
  }

  /** Does nothing for a change that was wholly replaced. */
  end(change: ModelChange, state: 'committed' | 'undone'): void {
    for (const [field, owner] of this.#open) {
      if (owner !== change) continue;
      change.state = state;
      this.#open.delete(field);
      if (state === 'committed') this.#committed.set(field, change);
    }
  }
}
