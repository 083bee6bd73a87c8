import { assert } from '../errors.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Change, ComputeNodeId, ConfigEntry, EntrySeq, Timestamp } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';

/** The entries of a rollout. */
export interface RolloutRecord {
  /** The entry that has started it. */
  readonly id: EntrySeq;
  readonly waves: readonly EntrySeq[];
  /** The entry that has completed or undone it. */
  readonly end?: EntrySeq;
  /** The nodes that were never asked to reboot after the undo, because a person has ended this. */
  readonly skipped?: readonly ComputeNodeId[];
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
  /** The nodes that get the change. */
  readonly reached: ReadonlyMap<ComputeNodeId, Place>;
}

/** How a node has joined a rollout. */
export interface Place {
  readonly wave: EntrySeq;
  /** The node was not connected when its wave began. */
  readonly wasOff: boolean;
  /** The boot that the node must end for the change. */
  readonly boot?: string;
  /** The boot that it must end after the undo. */
  readonly bootBack?: string;
}

/** Adds the nodes of the entry of a wave. */
function addWave(reached: Map<ComputeNodeId, Place>, { rollout, scope, sequence: wave }: ConfigEntry): void {
  const [connected, off] = [
    { wave, wasOff: false },
    { wave, wasOff: true },
  ];
  for (const nodeId of nodesIn(scope)) reached.set(nodeId, connected);
  for (const nodeId of (rollout?.step === 'wave' && rollout.off) || []) reached.set(nodeId, off);
  if (rollout?.step === 'wave') addBoots(reached, nodesIn(scope), 'boot', rollout.boots);
}

function addBoots(
  reached: Map<ComputeNodeId, Place>,
  nodes: readonly ComputeNodeId[],
  field: 'boot' | 'bootBack',
  boots?: readonly string[],
): void {
  let at = 0;
  for (const nodeId of boots ? nodes : []) {
    const place = reached.get(nodeId);
    if (place?.wasOff === false) reached.set(nodeId, { ...place, [field]: boots?.[at++] ?? '' });
  }
}

/** The change of a rollout, and the nodes that have got it. */
export type RolloutReach = Pick<ActiveRollout, 'change' | 'id' | 'reached'>;

/** The subscribers of all nodes read a rollout just after its end. */
const ENDED_KEPT = 4;

type Mutable = { -readonly [Name in keyof ActiveRollout]: ActiveRollout[Name] } & {
  readonly waves: EntrySeq[];
  readonly reached: Map<ComputeNodeId, Place>;
};

type RolloutsRow =
  | RolloutRecord
  | (Omit<ActiveRollout, 'reached'> & { readonly reached: readonly (readonly [ComputeNodeId, Place])[] });

/** All rollouts. The table follows from the entries. */
export class RolloutTable {
  /** The oldest first. */
  readonly #all = new Map<number, RolloutRecord>();
  readonly #active = new Map<number, Mutable>();
  readonly #returning = new Map<number, Mutable>();
  readonly #ended = new Map<number, RolloutReach>();
  #around: { readonly sequence: number; readonly found: readonly RolloutRecord[] } | undefined;

  get active(): ReadonlyMap<number, ActiveRollout> {
    return this.#active;
  }

  /** The undone rollouts whose nodes still reboot into the old configuration. */
  get returning(): ReadonlyMap<number, ActiveRollout> {
    return this.#returning;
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

  /** Reads the entries of a rollout that has ended. */
  reachOf({ id, waves }: RolloutRecord, entries: EntryLog): RolloutReach {
    const known = this.#active.get(id) ?? this.#ended.get(id);
    if (known !== undefined) return known;
    const { change } = entries.get(id);
    assert(change !== undefined, 'a rollout has a change');
    const reach = { id, change, reached: new Map<ComputeNodeId, Place>() };
    for (const wave of waves) addWave(reach.reached, entries.get(wave));
    if (this.#ended.size >= ENDED_KEPT) this.#ended.clear();
    this.#ended.set(id, reach);
    return reach;
  }

  follow(entry: ConfigEntry): void {
    const { change, rollout, sequence, timestamp } = entry;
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
    const active = this.#active.get(rollout.id) ?? this.#returning.get(rollout.id);
    assert(active !== undefined, 'only an active rollout has steps');
    active.last = sequence;
    active.since = timestamp;
    active.isPaused = rollout.step === 'pause';
    if (rollout.step === 'wave') {
      active.waves.push(sequence);
      addWave(active.reached, entry);
    } else if (rollout.step === 'complete' || rollout.step === 'undo') {
      this.#active.delete(active.id);
      this.#all.set(active.id, { id: active.id, waves: active.waves, end: sequence });
      if (rollout.step === 'undo' && active.plan.reboot !== undefined && active.reached.size > 0)
        this.#returning.set(active.id, { ...active, end: sequence });
    } else if (rollout.step === 'reboot') {
      addBoots(active.reached, nodesIn(entry.scope), 'bootBack', rollout.boots);
    } else if (rollout.step === 'settle') {
      const { id, waves, end = sequence, reached } = active;
      this.#returning.delete(id);
      if (rollout.reason === undefined) return;
      const skipped = [...reached].flatMap(([name, { boot, bootBack }]) => (boot && !bootBack ? name : []));
      this.#all.set(id, { id, waves, end, skipped });
    }
  }

  capturePresent(): Iterable<RolloutsRow> {
    return Array.from(this.#all.values(), (record) => {
      const active = this.#active.get(record.id) ?? this.#returning.get(record.id);
      return active === undefined
        ? record
        : { ...active, waves: [...active.waves], reached: [...active.reached] };
    });
  }

  restorePresent(row: RolloutsRow): void {
    const active =
      'reached' in row ? { ...row, waves: [...row.waves], reached: new Map(row.reached) } : undefined;
    if (active?.end !== undefined) {
      this.#returning.set(row.id, active);
      this.#all.set(row.id, { id: row.id, waves: active.waves, end: active.end });
      return;
    }
    if (active !== undefined) this.#active.set(row.id, active);
    this.#all.set(row.id, active ?? row);
  }
}
