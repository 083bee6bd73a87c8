import { assert } from '../errors.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Change, ComputeNodeId, ConfigEntry, EntrySeq, RolloutPlan, Timestamp } from '../types.ts';

/** The entries of a rollout. */
export interface RolloutRecord {
  /** The entry that has started it. */
  readonly id: EntrySeq;
  readonly waves: readonly EntrySeq[];
  /** The entry that has completed or undone it. */
  readonly end?: EntrySeq;
}

/** A rollout that has not ended. */
export interface ActiveRollout extends RolloutRecord {
  readonly change: Change;
  readonly plan: RolloutPlan;
  readonly isPaused: boolean;
  /** Its newest entry. */
  readonly last: EntrySeq;
  /** The time of that entry. */
  readonly since: Timestamp;
  /** The nodes that get the change. True if a node was off when its wave began. */
  readonly reached: ReadonlyMap<ComputeNodeId, boolean>;
}

type Mutable = { -readonly [Name in keyof ActiveRollout]: ActiveRollout[Name] } & {
  readonly waves: EntrySeq[];
  readonly reached: Map<ComputeNodeId, boolean>;
};

export const rolloutName = (id: number): string => `rollout-${String(id)}`;

/** All rollouts. The table follows from the entries. */
export class RolloutTable {
  /** The oldest first. */
  readonly #all = new Map<number, RolloutRecord>();
  readonly #active = new Map<number, Mutable>();
  #around: { readonly sequence: number; readonly found: readonly RolloutRecord[] } | undefined;

  get active(): ReadonlyMap<number, ActiveRollout> {
    return this.#active;
  }

  get all(): ReadonlyMap<number, RolloutRecord> {
    return this.#all;
  }

  /** Returns the rollout whose change a node gets now. */
  of(nodeId: ComputeNodeId): ActiveRollout | undefined {
    for (const rollout of this.#active.values()) if (rollout.reached.has(nodeId)) return rollout;
    return undefined;
  }

  /** Returns the rollouts that were active right before an entry. Keeps the last result, because all subscribers ask for it. */
  before(sequence: number): readonly RolloutRecord[] {
    if (this.#around?.sequence !== sequence) {
      const found = [...this.#all.values()].filter(
        ({ id, end = Infinity }) => id < sequence && sequence <= end,
      );
      this.#around = { sequence, found };
    }
    return this.#around.found;
  }

  follow({ change, rollout, scope, sequence, timestamp }: ConfigEntry): void {
    if (rollout === undefined) return;
    this.#around = undefined;
    if (rollout.step === 'start') {
      assert(change !== undefined, 'a rollout has a change');
      const times = { last: sequence, since: timestamp, isPaused: false };
      const started = { id: sequence, change, plan: rollout.plan, waves: [], reached: new Map(), ...times };
      this.#active.set(sequence, started);
      this.#all.set(sequence, started);
      return;
    }
    const active = this.#active.get(rollout.id);
    assert(active !== undefined, 'only an active rollout has steps');
    active.last = sequence;
    active.since = timestamp;
    active.isPaused = rollout.step === 'pause';
    if (rollout.step === 'wave') {
      active.waves.push(sequence);
      for (const nodeId of nodesIn(scope)) active.reached.set(nodeId, false);
      for (const nodeId of rollout.off ?? []) active.reached.set(nodeId, true);
    } else if (rollout.step === 'complete' || rollout.step === 'undo') {
      this.#active.delete(active.id);
      this.#all.set(active.id, { id: active.id, waves: active.waves, end: sequence });
    }
  }
}
