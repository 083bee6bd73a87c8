/**
 * Finds the earlier rollouts of a change's items that had `--drain`, `--reboot` or `--together`. Only their command line had these options,
 * so the author of a correction cannot see them in the site.
 */
import { VARIABLES_FOLDER } from '../../config/template.ts';
import { UPDATES_PATH } from '../../items/updates.ts';
import { cellAt, type ScopedKey } from '../../moment/fields.ts';
import { itemIn } from '../../moment/item-merge.ts';
import { canonicalKey } from '../../parse/canonical-key.ts';
import { packParts, partsOf } from '../../parse/change-parts.ts';
import { deltaSize, mapKinds } from '../../parse/delta.ts';
import { keysOf, nodesSeeing } from '../../policy/reach.ts';
import type { RolloutPlan } from '../../rollout-types.ts';
import type { Steps } from '../../steps.ts';
import type { RolloutRecord } from '../../tables/rollouts.ts';
import type { Tables } from '../../tables/tables.ts';
import { ClockQueries } from '../clock-queries.ts';
import type { Change, ComputeNodeId, DeltaItem } from '../../types.ts';
import { grantsAccess, textOf } from '../grants.ts';

const DAY_MS = 86_400_000;
/** How long after its end a rollout still counts. A failed one is usually corrected, but a finished one only if a mistake shows soon. */
const FAILED_MS = 30 * DAY_MS;
const FINISHED_MS = DAY_MS;
const ENDED_MAX = 200;

export interface Precaution {
  readonly rollout: number;
  readonly plan: RolloutPlan;
  /** Some nodes still wait for it. */
  readonly isOpen: boolean;
  /** The nodes that get the same items from both changes. Sorted. */
  readonly nodes: readonly ComputeNodeId[];
}

export interface PrecautionQuestion {
  readonly nowMs: number;
  /** A removal of access must not wait for jobs only because the account was a part of a larger change. */
  readonly removesAccess: boolean;
}

const isCareful = ({ reboot, rolling }: RolloutPlan): boolean =>
  (reboot ?? rolling?.drain ?? rolling?.together) !== undefined;

const isTemplate = ({ spec }: DeltaItem): boolean => spec !== undefined && 'template' in spec;

/** Returns true if the first file is a variable that the second one can read. */
function feeds(tables: Tables, variable: DeltaItem, template: DeltaItem): boolean {
  if (!variable.key.startsWith(VARIABLES_FOLDER) || !isTemplate(template)) return false;
  return textOf(tables, template.value)?.includes(variable.key.slice(VARIABLES_FOLDER.length)) ?? true;
}

/** Returns the part of a change whose keys, groups and nodes the other one names too. A template and its variables count as one item. */
function sharedPart(tables: Tables, change: Change, other: Change): Change {
  const isRelevant = (item: DeltaItem): boolean => item.key.startsWith(VARIABLES_FOLDER) || isTemplate(item);
  const inputs = other.values.flatMap(({ state_delta }) => state_delta.files.filter(isRelevant));
  const isRelated = (item: DeltaItem): boolean =>
    isRelevant(item) && inputs.some((each) => feeds(tables, item, each) || feeds(tables, each, item));
  const moved = new Set(other.moves.flatMap(({ nodes }) => nodes));
  const parts = Array.from(partsOf(change), ({ scope, delta }) => ({
    scope,
    delta: mapKinds((kind) =>
      delta[kind].filter(
        (item) =>
          keysOf(other).has(`${kind} ${canonicalKey(kind, item.key)}`) ||
          (kind === 'files' && isRelated(item)),
      ),
    ),
  }));
  return {
    groups: change.groups.filter(({ name }) => other.groups.some((each) => each.name === name)),
    moves: change.moves.map((move) => ({ ...move, nodes: move.nodes.filter((id) => moved.has(id)) })),
    values: packParts(parts.filter(({ delta }) => deltaSize(delta) > 0)),
  };
}

export class Precautions {
  readonly #tables: Tables;
  /** The first entry of a rollout can be large. Null stands for a plan without precautions. */
  readonly #plans = new Map<number, RolloutPlan | null>();

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns the precautions that apply to a change, the newest first. */
  *of(change: Change, { nowMs, removesAccess }: PrecautionQuestion): Steps<readonly Precaution[]> {
    const { entries, rollouts } = this.#tables;
    const found: Precaution[] = [];
    for (const record of this.#candidates()) {
      const plan = yield* this.#planOf(record.id);
      if (plan === null) continue;
      const { end, id, settled = end } = record;
      const late = rollouts.catchingUp.get(id);
      const isOpen = end === undefined || (late?.waiting?.size ?? 0) > 0;
      // A change with `together` has no canary, so only the correction of an open one inherits that.
      if (!isOpen && plan.rolling?.together === true) continue;
      const ageMs = nowMs - (new ClockQueries(this.#tables).msOf(late?.last ?? settled ?? id) ?? 0);
      if (!isOpen && ageMs > (entries.typeOf(end) === 'Commit' ? FINISHED_MS : FAILED_MS)) continue;
      const own = sharedPart(
        this.#tables,
        rollouts.active.get(id)?.change ?? entries.get(id).change ?? change,
        change,
      );
      const earlier = this.#stillCounting(record, own, removesAccess);
      const reached = new Set(nodesSeeing(this.#tables, earlier));
      const nodes = nodesSeeing(this.#tables, sharedPart(this.#tables, change, earlier)).filter((node) =>
        reached.has(node),
      );
      if (nodes.length > 0) found.push({ rollout: id, plan, isOpen, nodes: nodes.toSorted() });
      yield;
    }
    return found;
  }

  #candidates(): readonly RolloutRecord[] {
    const { rollouts } = this.#tables;
    const ids = new Set([
      ...rollouts.active.keys(),
      ...rollouts.catchingUp.keys(),
      ...rollouts.order.slice(-ENDED_MAX),
    ]);
    for (const id of this.#plans.keys()) if (!ids.has(id)) this.#plans.delete(id);
    return [...ids]
      .sort((a, b) => b - a)
      .flatMap((id) => rollouts.all.get(id) ?? [])
      .filter(({ partOf }) => partOf === undefined);
  }

  *#planOf(id: number): Steps<RolloutPlan | null> {
    const known = this.#plans.get(id);
    if (known !== undefined) return known;
    yield* this.#tables.entries.prepare(id);
    const { rollout } = this.#tables.entries.get(id);
    const plan = rollout?.step === 'start' && isCareful(rollout.plan) ? rollout.plan : null;
    this.#plans.set(id, plan);
    return plan;
  }

  /** Leaves out the items that a later commit or rollout has changed, because its author has kept or declined the precaution. */
  #stillCounting({ end, id }: RolloutRecord, change: Change, removesAccess: boolean): Change {
    const tables = this.#tables;
    const isEmpty = change.values.length + change.groups.length + change.moves.length === 0;
    const newer = end === undefined || isEmpty ? [] : this.#candidates().filter((each) => each.id > id);
    const later = newer.flatMap((each) => tables.entries.get(each.id).change ?? []);
    const counts = (place: ScopedKey): boolean => {
      if (place.kind === 'files' && removesAccess && grantsAccess(place)) return false;
      if (end === undefined) return true;
      // `updates adopt` decides for each version of this file which nodes must reboot.
      if (place.kind === 'files' && place.key === UPDATES_PATH) return false;
      const isCommittedSince =
        (cellAt(tables, place)?.seq ?? -1) > (tables.entries.typeOf(end) === 'Commit' ? end : id);
      return !isCommittedSince && later.every((each) => itemIn(each, place) === undefined);
    };
    const parts = Array.from(partsOf(change), ({ scope, delta }) => ({
      scope,
      delta: mapKinds((kind) => delta[kind].filter(({ key }) => counts({ scope, kind, key }))),
    }));
    const values = packParts(parts.filter(({ delta }) => deltaSize(delta) > 0));
    // The journal knows the nodes of a group or a move only as long as they differ from the committed ones.
    return end === undefined ? { ...change, values } : { groups: [], moves: [], values };
  }
}
