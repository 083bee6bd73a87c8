import { assert } from '../errors.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Change, ComputeNodeId, ConfigEntry, EntrySeq, Timestamp } from '../types.ts';
import type { RolloutPlan, RolloutStep, Survey } from '../rollout-types.ts';
import { isNodeStep } from '../parse/step-in.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import { beforeStep, type TakenStep } from './clock-history.ts';
import {
  addBoots,
  addWave,
  correctNodeTimes,
  followNodes,
  isLate,
  turnsAfterUndo,
  asRolling,
  withoutReservation,
  type Place,
  type NodeTurn,
} from './rollout-nodes.ts';
import { awaitsCanary, followReservation, markReservedCanary } from './rollout-reservations.ts';
import { changeAt, replacedPart } from './rollout-revisions.ts';
import { entrySeq } from '../parse/fields.ts';

/** The entries of a rollout. */
export interface RolloutRecord {
  /** The entry that has started it. */
  readonly id: EntrySeq;
  readonly waves: readonly EntrySeq[];
  /** The entry that has completed or undone it. */
  readonly end?: EntrySeq;
  /** The nodes that were never asked to reboot after the undo, because a person has ended this. */
  readonly skipped?: readonly ComputeNodeId[];
  /** The steps before or after its end that contain the output of nodes. */
  readonly notes?: readonly EntrySeq[];
  /** The nodes that had to drain at its commit or undo. Each keeps its values until its `wave` or `revert`, or until `settled`. */
  readonly held?: readonly ComputeNodeId[];
  /** The steps `revert`. Only an undone rollout with `held` has this field. */
  readonly reverts?: readonly EntrySeq[];
  /** The entry that has ended the wait for late nodes. */
  readonly settled?: EntrySeq;
  /** The nodes that have left the catch-up without passing. Only a committed rolling plan has this field. */
  readonly unchecked?: readonly ComputeNodeId[];
  /** The steps `replace` and `rebase`. Each contains the change from then on. @internal */
  readonly revisions?: readonly EntrySeq[];
  /** This record stands for the values that the step `id` has taken from that rollout. It counts as undone from its start. @internal */
  readonly partOf?: EntrySeq;
  /** For a replaced rollout: the entry before the newer change. That change precedes the undo, but counts as a later one. @internal */
  readonly keptAfter?: EntrySeq;
}

/** A rollout that still takes steps. */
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
  /** The nodes that must drain or prepare before their wave, or before they revert. Only a rolling plan has this field. */
  readonly waiting?: ReadonlyMap<ComputeNodeId, NodeTurn>;
  /** The catch-up no longer watches the nodes that have passed, and `reached` omits them. */
  readonly isResting?: boolean;
  /** The newer rollout that has replaced these values. A node gives them up when it joins one of its waves. @internal */
  readonly successor?: number;
  /** Why the leader has paused the catch-up. */
  readonly stopped?: string;
  /** When a person has resumed it after that. Earlier failures no longer count. */
  readonly forgivenMs?: number;
  /** The newest survey, with the entry and the time of its phase. */
  readonly survey?: Survey & { readonly entry: EntrySeq; readonly atMs: number };
  /** The newest pause for an unknown result. It covers all earlier waves, and has a `reason` until a person resumes. */
  readonly unknown?: {
    readonly entry: EntrySeq;
    readonly reason?: string;
    /** The pause has ended a proof before its canary got the change. @internal */
    readonly isBeforeProof?: true;
  };
}

/** The change of a rollout, and the nodes that have got it. */
export type RolloutReach = Pick<ActiveRollout, 'change' | 'id' | 'reached'>;

/** The subscribers of all nodes read a rollout just after its end. */
const ENDED_KEPT = 4;

type Mutable = { -readonly [Name in keyof ActiveRollout]: ActiveRollout[Name] } & {
  readonly waves: EntrySeq[];
  readonly reached: Map<ComputeNodeId, Place>;
  readonly waiting?: Map<ComputeNodeId, NodeTurn>;
};

type RolloutsRow =
  | RolloutRecord
  | (Omit<ActiveRollout, 'reached' | 'waiting'> & {
      readonly reached: readonly (readonly [ComputeNodeId, Place])[];
      readonly waiting?: readonly (readonly [ComputeNodeId, NodeTurn])[];
    });

/** Returns what stays in memory when a rollout is over. */
const recordOf = (
  { id, waves, notes, held, reverts, unchecked, revisions, partOf, keptAfter }: RolloutRecord,
  end: EntrySeq,
): RolloutRecord => ({
  id,
  waves,
  end,
  ...(notes && { notes }),
  ...(held && { held }),
  ...(reverts && { reverts }),
  ...(unchecked && { unchecked }),
  ...(revisions && { revisions }),
  ...(keptAfter !== undefined && { keptAfter }),
  ...(partOf !== undefined && { partOf }),
});

const lateNodesOf = ({ reached, waiting }: ActiveRollout): readonly ComputeNodeId[] => [
  ...[...reached].flatMap(([nodeId, place]) => (isLate(place) ? nodeId : [])),
  ...(waiting?.keys() ?? []),
];

/** All rollouts. The table follows from the entries. */
export class RolloutTable {
  /** The oldest first. */
  readonly #all = new Map<number, RolloutRecord>();
  readonly #order: number[] = [];
  readonly #unread = this.#all.keys();
  readonly #active = new Map<number, Mutable>();
  readonly #returning = new Map<number, Mutable>();
  readonly #catchingUp = new Map<number, Mutable>();
  readonly #ended = new Map<number, RolloutReach & Pick<Mutable, 'reached'>>();
  #around: { readonly sequence: number; readonly found: readonly RolloutRecord[] } | undefined;

  get active(): ReadonlyMap<number, ActiveRollout> {
    return this.#active;
  }

  /** The undone rollouts whose nodes still drain or reboot for the old configuration. */
  get returning(): ReadonlyMap<number, ActiveRollout> {
    return this.#returning;
  }

  /** The committed rollouts with nodes that have not passed yet. The order differs after a restore. */
  get catchingUp(): ReadonlyMap<number, ActiveRollout> {
    return this.#catchingUp;
  }

  /** The rollouts whose change is not committed, but can be on a node. */
  get uncommitted(): readonly ActiveRollout[] {
    return [
      ...this.#active.values(),
      ...[...this.#returning.values()].filter(({ waiting }) => waiting?.size),
    ];
  }

  get all(): ReadonlyMap<number, RolloutRecord> {
    return this.#all;
  }

  /** The keys of `all`. @internal */
  get order(): readonly number[] {
    // The map only grows, and an iterator sees new keys as long as it has not reached its end.
    while (this.#order.length < this.#all.size) this.#order.push(this.#unread.next().value ?? -1);
    return this.#order;
  }

  /** Returns the oldest uncommitted rollout whose change a node gets now. */
  of(nodeId: ComputeNodeId): ActiveRollout | undefined {
    for (const rollout of this.#active.values()) if (rollout.reached.has(nodeId)) return rollout;
    return undefined;
  }

  /** Returns the rollouts that were active, or held nodes back, right before an entry. Keeps the last result, because all subscribers ask for it. */
  before(sequence: number): readonly RolloutRecord[] {
    if (this.#around?.sequence !== sequence) {
      const found = [...this.#all.values()].filter(
        ({ id, end = Infinity, held, settled = Infinity }) =>
          (id < sequence || end === sequence) && sequence <= (held ? settled : end),
      );
      this.#around = { sequence, found };
    }
    return this.#around.found;
  }

  /** Reads the entries of a rollout that has ended. */
  reachOf(record: RolloutRecord, entries: EntryLog): RolloutReach {
    const { id, partOf, waves } = record;
    const known = this.#active.get(id) ?? this.#ended.get(id);
    if (known !== undefined) return known;
    const [whole, last] = [this.#all.get(partOf ?? -1), changeAt(record, entries)];
    const change = whole === undefined ? last : replacedPart(changeAt(whole, entries, id - 1), last);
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
      const started = {
        id: sequence,
        change,
        plan: rollout.plan,
        waves: [],
        reached: new Map(),
        ...times,
        ...(rollout.plan.rolling && { waiting: new Map() }),
      };
      this.#active.set(sequence, started);
      this.#all.set(sequence, started);
      return;
    }
    const active = this.#stepping(rollout.id);
    assert(active !== undefined, 'only an active rollout has steps');
    active.last = sequence;
    active.since = timestamp;
    if (rollout.step === 'replace' || rollout.step === 'rebase') return this.#revise(active, entry, rollout);
    if (rollout.step === 'release') return this.#release(active, nodesIn(entry.scope));
    // The nodes of a paused rollout accept jobs again.
    if (rollout.step === 'pause')
      for (const [nodeId, turn] of active.waiting ?? [])
        active.waiting?.set(nodeId, withoutReservation(turn));
    const isBeforeProof = awaitsCanary(active);
    followReservation(active, rollout, nodesIn(entry.scope), this.#returning.has(active.id));
    if (!isNodeStep(rollout.step)) active.isPaused = rollout.step === 'pause';
    else if (rollout.failures !== undefined) active.notes = [...(active.notes ?? []), sequence];
    if (rollout.step === 'wave') {
      active.waves.push(sequence);
      addWave(active.reached, entry);
      const ended = this.#ended.get(active.id);
      if (ended !== undefined) addWave(ended.reached, entry);
      this.#takeOver(active, entry);
    } else if (rollout.step === 'observe' && rollout.survey !== undefined) {
      active.survey = { ...rollout.survey, entry: sequence, atMs: timestampToMs(timestamp) ?? 0 };
      if (this.#returning.has(active.id)) this.#all.set(active.id, recordOf(active, active.end ?? sequence));
    } else if (rollout.step === 'pause' && rollout.unknown === true) {
      active.unknown = {
        entry: sequence,
        reason: rollout.reason ?? '',
        ...(isBeforeProof && { isBeforeProof }),
      };
    } else if (rollout.step === 'resume' && active.unknown?.reason !== undefined) {
      const { reason: _accepted, ...unknown } = active.unknown;
      active.unknown = unknown;
    } else if (rollout.step === 'pause' && rollout.reason !== undefined && active.end !== undefined) {
      active.stopped = rollout.reason;
    } else if (rollout.step === 'resume' && active.stopped !== undefined) {
      delete active.stopped;
      active.forgivenMs = timestampToMs(timestamp) ?? 0;
    } else if (rollout.step === 'complete' || rollout.step === 'undo') {
      this.#active.delete(active.id);
      this.#all.set(active.id, recordOf(active, sequence));
      if (rollout.step === 'undo') this.#beginReturn(active, entry, rollout);
      if (rollout.step === 'complete' && active.waiting) this.#beginCatchUp(active, sequence);
    } else if (rollout.step === 'revert') {
      active.reverts = [...(active.reverts ?? []), sequence];
      this.#all.set(active.id, recordOf(active, active.end ?? sequence));
    } else if (rollout.step === 'reboot') {
      addBoots(active.reached, nodesIn(entry.scope), 'bootBack', rollout.boots);
    } else if (rollout.step === 'rest') {
      rest(active);
    } else if (rollout.step === 'settle') {
      if (this.#catchingUp.has(active.id)) return this.#endCatchUp(active, sequence);
      const { id, end = sequence, reached } = active;
      this.#returning.delete(id);
      const skipped = [...reached].flatMap(([name, { boot, bootBack }]) => (boot && !bootBack ? name : []));
      this.#all.set(id, {
        ...recordOf(active, end),
        ...(rollout.reason !== undefined && { skipped }),
        ...(active.held && { settled: sequence }),
      });
    }
    if (active.waiting) followNodes(active.reached, active.waiting, entry, rollout);
    if (rollout.step === 'wave') markReservedCanary(active, nodesIn(entry.scope));
  }

  #stepping(id: number): Mutable | undefined {
    return this.#active.get(id) ?? this.#returning.get(id) ?? this.#catchingUp.get(id);
  }

  /** The rollout gets a new object, because caches recognize its change by that. */
  #revise(rollout: Mutable, entry: ConfigEntry, step: RolloutStep): void {
    const [{ change, sequence, timestamp }, { id, plan, reached, revisions = [] }] = [entry, rollout];
    assert(change !== undefined, 'a revision has a change');
    const revised = { ...rollout, change, revisions: [...revisions, sequence] };
    this.#active.set(id, revised);
    this.#all.set(id, revised);
    if (step.kept === undefined) return;
    const part = { id: sequence, partOf: id, change: replacedPart(rollout.change, change), plan, waves: [] };
    this.#beginReturn(
      { ...part, reached: new Map(reached), isPaused: false, last: sequence, since: timestamp },
      entry,
      step,
    );
  }

  /** Ends a reservation, or else a turn that an uncommitted change no longer needs, or the node's way back after an undo. */
  #release({ id, reached, waiting }: Mutable, nodes: readonly ComputeNodeId[]): void {
    for (const nodeId of nodes) {
      const turn = waiting?.get(nodeId);
      if (turn?.reservedMs !== undefined) waiting?.set(nodeId, withoutReservation(turn));
      else if (this.#active.has(id)) waiting?.delete(nodeId);
      else if (turn === undefined && this.#returning.has(id)) reached.delete(nodeId);
    }
  }

  /** The nodes of a wave go straight from the values that its rollout has replaced to the new ones. Its reboot also ends their way back. */
  #takeOver({ id, reached }: Mutable, { scope, sequence }: ConfigEntry): void {
    for (const older of this.#returning.values()) {
      const nodes =
        older.successor === id ? nodesIn(scope).filter((nodeId) => older.waiting?.delete(nodeId)) : [];
      if (nodes.length === 0) continue;
      for (const nodeId of nodes) if (reached.get(nodeId)?.boot) older.reached.delete(nodeId);
      older.reverts = [...(older.reverts ?? []), sequence];
      this.#all.set(older.id, recordOf(older, older.end ?? sequence));
    }
  }

  #beginReturn(given: Mutable, entry: ConfigEntry, undo: RolloutStep): void {
    const rollout =
      given.plan.rolling === undefined && this.#active.has(undo.by ?? -1)
        ? { ...given, ...asRolling(given) }
        : given;
    const [{ change, id, reached }, { by = -1, kept = 'reboot' }] = [rollout, undo];
    const { reboot: _needless, ...withoutReboot } = rollout.plan;
    const plan: RolloutPlan = kept === 'reboot' ? rollout.plan : withoutReboot;
    if (kept === 'live')
      for (const [nodeId, place] of reached) reached.set(nodeId, { ...place, hasDrained: false });
    const hasSuccessor = this.#active.get(by)?.plan.rolling !== undefined;
    for (const older of hasSuccessor ? this.#returning.values() : [])
      if (older.successor === id) older.successor = by;
    // A node can keep values, but not a virtual cluster or a group that it has left.
    const waiting = turnsAfterUndo(
      change.moves.length + change.groups.length > 0 ? new Map() : reached,
      entry,
      undo,
      hasSuccessor,
    );
    if (waiting.size === 0 && (plan.reboot === undefined || reached.size === 0)) {
      if (rollout.survey?.reviews === true && reached.size > 0)
        this.#returning.set(id, { ...rollout, plan, end: entry.sequence, waiting });
      return;
    }
    const late = waiting.size > 0 && { held: [...waiting.keys()], reverts: [] };
    const undone = {
      ...rollout,
      plan,
      end: entry.sequence,
      ...(plan.rolling && { waiting }),
      ...late,
      ...(hasSuccessor && { successor: by }),
      ...(by > 0 && !this.#active.has(by) && { keptAfter: entrySeq(by - 1) }),
    };
    this.#returning.set(id, undone);
    this.#all.set(id, recordOf(undone, undone.end));
  }

  #beginCatchUp(rollout: Mutable, end: EntrySeq): void {
    const held: ComputeNodeId[] = [];
    for (const [nodeId, turn] of rollout.waiting ?? []) {
      if (turn.invited === undefined) continue;
      rollout.waiting?.set(nodeId, { ...turn, isHeld: true });
      held.push(nodeId);
    }
    Object.assign(rollout, { end, unchecked: [] }, held.length > 0 && { held });
    if (held.length === 0) rest(rollout);
    const late = lateNodesOf(rollout);
    // A node can be broken for months. Only its newest rollout waits for it, so the catch-ups do not pile up.
    for (const older of this.#catchingUp.values()) {
      const taken = late.filter((nodeId) => {
        const place = older.reached.get(nodeId);
        return place !== undefined && isLate(place) && place.drains !== true && older.reached.delete(nodeId);
      });
      older.unchecked = [...(older.unchecked ?? []), ...taken];
      if (taken.length > 0 && lateNodesOf(older).length === 0) this.#endCatchUp(older, end);
    }
    this.#all.set(rollout.id, rollout);
    if (late.length > 0) this.#catchingUp.set(rollout.id, rollout);
    else this.#endCatchUp(rollout, end);
  }

  #endCatchUp(rollout: Mutable, settled: EntrySeq): void {
    const unchecked = [...(rollout.unchecked ?? []), ...lateNodesOf(rollout)];
    this.#catchingUp.delete(rollout.id);
    this.#all.set(rollout.id, { ...recordOf(rollout, rollout.end ?? settled), unchecked, settled });
  }

  /** Corrects the times in unfinished rollouts after the journal has set its time back. Their waits would otherwise not end. @internal */
  moveBack(step: TakenStep): void {
    const corrected = (ms: number): number => timestampToMs(beforeStep(msToTimestamp(ms), step)) ?? 0;
    for (const table of [this.#active, this.#returning, this.#catchingUp])
      for (const rollout of table.values()) {
        const { forgivenMs, since, survey } = rollout;
        rollout.since = beforeStep(since, step);
        if (forgivenMs !== undefined) rollout.forgivenMs = corrected(forgivenMs);
        if (survey !== undefined) rollout.survey = { ...survey, atMs: corrected(survey.atMs) };
        correctNodeTimes(rollout.reached, rollout.waiting, corrected);
      }
  }

  capturePresent(): Iterable<RolloutsRow> {
    return Array.from(this.#all.values(), (record) => {
      const active = this.#stepping(record.id);
      if (active === undefined) return record;
      const { waiting, ...others } = active;
      const copies = { waves: [...active.waves], reached: [...active.reached] };
      return { ...others, ...copies, ...(waiting && { waiting: [...waiting] }) };
    });
  }

  restorePresent(row: RolloutsRow): void {
    if (!('reached' in row)) return void this.#all.set(row.id, row);
    const { waiting, ...others } = row;
    const copies = { waves: [...row.waves], reached: new Map(row.reached) };
    const active = { ...others, ...copies, ...(waiting && { waiting: new Map(waiting) }) };
    const undoneBy = active.unchecked === undefined ? active.end : undefined;
    const ended = undoneBy === undefined ? this.#catchingUp : this.#returning;
    (active.end === undefined ? this.#active : ended).set(row.id, active);
    this.#all.set(row.id, undoneBy === undefined ? active : recordOf(active, undoneBy));
  }
}

function rest(rollout: Mutable): void {
  rollout.isResting = true;
  for (const [nodeId, place] of rollout.reached) if (!isLate(place)) rollout.reached.delete(nodeId);
}
