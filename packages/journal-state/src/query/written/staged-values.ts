/**
 * Lists the values in which nodes differ from the committed configuration because of rollouts. A canary has a change before
 * its commit, and a node that must drain gets it later. A reader keeps these values as a node's narrowest layer.
 */
import type { ConfigKey } from '../../config/cell.ts';
import { Moment } from '../../moment/moment.ts';
import { momentWith, stagingAt } from '../../moment/staged.ts';
import { EMPTY_DELTA } from '../../parse/delta.ts';
import { nodesIn } from '../../parse/scope.ts';
import type { Steps } from '../../steps.ts';
import { changeAt } from '../../tables/rollout-revisions.ts';
import type { RolloutRecord } from '../../tables/rollouts.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ComputeNodeId, StateDelta } from '../../types.ts';
import type { WrittenValues } from '../../written-types.ts';
import { keysIn, plainDelta, ValueList } from './declarations.ts';

/** A listing searches all rollouts once per so many entries. */
const BLOCK_ENTRIES = 1_024;

/** The keys of a rollout. A change with moves or groups can reach every key. */
type Footprint = ReadonlySet<ConfigKey> | 'all';

/** An entry, and what else it has changed. */
export interface StagingCause {
  readonly sequence: number;
  /** The oldest entry that the reader can have applied last. */
  readonly since: number;
  readonly keys: Iterable<ConfigKey>;
  /** The nodes that have got another virtual cluster or other groups. */
  readonly rearranged: readonly ComputeNodeId[];
  /** The nodes of which the reader knows nothing yet. */
  readonly arrived: readonly ComputeNodeId[];
}

export class StagedValues {
  readonly #tables: Tables;
  readonly #footprints = new WeakMap<RolloutRecord, Footprint>();
  #block = { start: 0, end: 0, records: NO_RECORDS };

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns the rollouts that can have been on a node after one of the entries from `since` to `sequence`. */
  openBetween(since: number, sequence: number): readonly RolloutRecord[] {
    const { entries, rollouts } = this.#tables;
    if (rollouts.all.size === 0) return NO_RECORDS;
    if (since < this.#block.start || sequence >= this.#block.end) {
      const end = Math.min(entries.length, sequence + BLOCK_ENTRIES);
      const records = [...rollouts.all.values()].filter((record) => isOpen(record, since, end - 1));
      this.#block = { start: since, end, records };
    }
    const { records } = this.#block;
    return records.length === 0 ? records : records.filter((record) => isOpen(record, since, sequence));
  }

  /** Returns true if a step of the rollout, or a change of these keys, can give its nodes other values. */
  isTouched(
    record: RolloutRecord,
    { keys, sequence, since }: Omit<StagingCause, 'arrived' | 'rearranged'>,
  ): boolean {
    const { end, revisions = [], settled } = record;
    if ([end, settled, ...revisions].some((at) => isBetween(at, since, sequence))) return true;
    const footprint = this.#footprintOf(record);
    if (footprint === 'all') return true;
    for (const of of keys) if (footprint.has(of)) return true;
    return false;
  }

  reachesAllKeys(record: RolloutRecord): boolean {
    return this.#footprintOf(record) === 'all';
  }

  /** Returns the waves of a rollout after the entry `since`, and the steps in which nodes go back. */
  stepsOf({ reverts = [], waves }: RolloutRecord, since: number, sequence: number): readonly number[] {
    return [...waves, ...reverts].filter((at) => isBetween(at, since, sequence));
  }

  /** Returns the whole layer of each wanted node for which it has changed. */
  *changedBy(
    cause: StagingCause,
    isWanted: (nodeId: ComputeNodeId) => boolean,
  ): Steps<readonly WrittenValues[]> {
    const { arrived, sequence, since } = cause;
    const records = this.openBetween(since, sequence);
    const present = new StagedLayers(this.#tables, records, sequence);
    const earlier = [...new Set([sequence - 1, since])].map(
      (at) => new StagedLayers(this.#tables, records, at),
    );
    const unknown = new Set(arrived);
    const list = new ValueList();
    for (const Node of this.#candidates(records, cause)) {
      if (!isWanted(Node)) continue;
      const delta = present.of(Node);
      const text = JSON.stringify(delta);
      if (unknown.has(Node) || earlier.some((layers) => JSON.stringify(layers.of(Node)) !== text))
        list.add({ scope: { Node }, delta });
      yield;
    }
    return list.values({ replaces: true, staged: true });
  }

  #candidates(records: readonly RolloutRecord[], cause: StagingCause): ReadonlySet<ComputeNodeId> {
    const { entries } = this.#tables;
    const nodes = new Set(cause.arrived);
    const add = (ids: readonly ComputeNodeId[]): void => ids.forEach((id) => nodes.add(id));
    if (records.length > 0) add(cause.rearranged);
    for (const record of records) {
      const isTouched = this.isTouched(record, cause);
      if (isTouched) add(record.held ?? []);
      for (const step of this.stepsOf(record, isTouched ? -1 : cause.since, cause.sequence))
        add(nodesIn(entries.get(step).scope));
    }
    return nodes;
  }

  #footprintOf(record: RolloutRecord): Footprint {
    const known = this.#footprints.get(record);
    if (known !== undefined) return known;
    const { entries, rollouts } = this.#tables;
    const whole = rollouts.all.get(record.partOf ?? -1) ?? record;
    const changes = [whole.id, ...(whole.revisions ?? [])].map((at) => changeAt(whole, entries, at));
    const deltas = changes.flatMap(({ values }) => values.map(({ state_delta }) => state_delta));
    const footprint = changes.some(({ groups, moves }) => groups.length + moves.length > 0)
      ? 'all'
      : new Set(deltas.flatMap((delta) => keysIn(this.#tables, delta)));
    this.#footprints.set(record, footprint);
    return footprint;
  }
}

const NO_RECORDS: readonly RolloutRecord[] = [];

const isBetween = (at: number | undefined, since: number, sequence: number): boolean =>
  at !== undefined && at > since && at <= sequence;

function isOpen({ end, held, id, settled }: RolloutRecord, since: number, sequence: number): boolean {
  const last = held === undefined ? end : settled;
  return id <= sequence && (last === undefined || since < last);
}

/** The staged layers right after one entry. Nodes with the same rollouts share the drafts of the wider scopes. */
class StagedLayers {
  readonly #records: readonly RolloutRecord[];
  readonly #committed: Moment;
  readonly #moments = new Map<string, Moment>();

  constructor(tables: Tables, records: readonly RolloutRecord[], at: number) {
    this.#records = records;
    this.#committed = new Moment(tables, at);
  }

  of(Node: ComputeNodeId): StateDelta {
    const { at, tables } = this.#committed;
    const staging = stagingAt(tables, { Node }, at, this.#records);
    if (staging.length === 0) return EMPTY_DELTA;
    const key = JSON.stringify(staging.map(({ id, end, undone }) => [id, end, undone]));
    const moment = this.#moments.get(key) ?? momentWith(tables, staging, at);
    this.#moments.set(key, moment);
    return plainDelta(this.#committed.difference(moment, { Node }));
  }
}
