/** The moments of the nodes whose configuration differs from the committed one because of rollouts. */
import { deltaIn, packParts, partsOf } from '../parse/change-parts.ts';
import { deltaSize, mapKinds } from '../parse/delta.ts';
import type { LayerScope } from '../parse/scope.ts';
import type { ActiveRollout, RolloutRecord } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ComputeNodeId, EntrySeq, StateDelta } from '../types.ts';
import type { MomentLayer } from './layer.ts';
import { Moment, type Proposed } from './moment.ts';
import { hiddenItems, ItemMerge, startingValue } from './item-merge.ts';
import { checkedAs } from '../tables/rollout-nodes.ts';
import { changeAt } from '../tables/rollout-revisions.ts';
import { isAccount } from './fields.ts';

/** The change of a rollout. Without `end`, a node has it before its commit. With `end`, a node lacks it after that commit. */
export interface Staged {
  readonly id: EntrySeq;
  readonly change: Change;
  readonly end?: EntrySeq;
  /** The node still has the change after this undo, except for the keys that later commits have changed. */
  readonly undone?: EntrySeq;
}

const keptChanges = new WeakMap<ActiveRollout, Staged>();

/** Returns the same object each time, so that the nodes share their moment. */
function keptOf(rollout: ActiveRollout): Staged {
  const { id, change, end = id, keptAfter: undone = end } = rollout;
  const kept = keptChanges.get(rollout) ?? { id, change, undone };
  keptChanges.set(rollout, kept);
  return kept;
}

const NONE: readonly Staged[] = [];

/** First the commits are taken back, the newest first. Then the uncommitted changes follow, the oldest first. */
const inOrder = (staging: Staged[]): readonly Staged[] =>
  staging.sort((a, b) => (b.end ?? -1) - (a.end ?? -1) || a.id - b.id);

/** Returns how the configuration of a node differs from the committed one now. `without`: as if the node lacked this change, and all that share its check. */
export function stagingOf(
  { rollouts }: Tables,
  nodeId: ComputeNodeId,
  without?: ActiveRollout,
): readonly Staged[] {
  if (rollouts.active.size + rollouts.catchingUp.size + rollouts.returning.size === 0) return NONE;
  const staging: Staged[] = [];
  const checkOf = (each: ActiveRollout): number => {
    const place = each.reached.get(nodeId);
    return place === undefined ? each.id : checkedAs(each.id, place);
  };
  const isLeftOut = (each: ActiveRollout): boolean =>
    without !== undefined && checkOf(each) === checkOf(without);
  // Without its successor, the node would still have the replaced values.
  const wasTakenOver = ({ held, successor }: ActiveRollout): boolean =>
    without !== undefined && successor === without.id && held?.includes(nodeId) === true;
  for (const each of rollouts.active.values())
    if (!isLeftOut(each) && each.reached.has(nodeId)) staging.push(each);
  for (const each of rollouts.catchingUp.values())
    if (isLeftOut(each) || each.waiting?.get(nodeId)?.isHeld === true) staging.push(each);
  for (const each of rollouts.returning.values())
    if (each.waiting?.has(nodeId) === true || wasTakenOver(each)) staging.push(keptOf(each));
  return inOrder(staging);
}

/** Like `stagingOf`, right after an entry. Other scopes than nodes never differ. `records`: the rollouts that can matter. */
export function stagingAt(
  { entries, rollouts, scopes }: Tables,
  scope: LayerScope,
  at = Number.MAX_SAFE_INTEGER,
  records: Iterable<RolloutRecord> = rollouts.all.values(),
): readonly Staged[] {
  if (scope === 'Global' || !('Node' in scope)) return NONE;
  const staging: Staged[] = [];
  for (const record of records) {
    const { id, end, held, reverts, settled = Infinity } = record;
    const hasEnded = end !== undefined && end <= at;
    if (id > at || (hasEnded && (settled <= at || held?.includes(scope.Node) !== true))) continue;
    const { change: last, reached } = rollouts.reachOf(record, entries);
    const change = (record.revisions?.at(-1) ?? at) > at ? changeAt(record, entries, at) : last;
    if (hasEnded && reverts !== undefined) {
      const own = scopes.find(scope)?.number ?? -1;
      if (!reverts.some((each) => each <= at && entries.isOfScope(each, own)))
        staging.push({ id, change, undone: record.keptAfter ?? end });
      continue;
    }
    const hasChange = (reached.get(scope.Node)?.wave ?? Infinity) <= at;
    if (hasChange !== hasEnded) staging.push({ id, change, ...(hasEnded && { end }) });
  }
  return inOrder(staging);
}

/** Returns the items of a change that no entry after `end` and up to `at` has replaced. The commits in `ignored` do not count. */
function lastingItems(
  { scopes }: Tables,
  { scope, delta }: { readonly scope: LayerScope; readonly delta: StateDelta },
  end: number,
  ignored: readonly Pick<Staged, 'end'>[],
  at = Infinity,
): StateDelta {
  return mapKinds((kind) =>
    delta[kind].filter(({ key }) => {
      const of = scopes.keys.find(kind, key);
      for (const { seq } of (of && scopes.find(scope)?.cell(of)?.versions()) ?? []) {
        if (seq <= end) break;
        if (seq <= at && !ignored.some((each) => each.end === seq)) return false;
      }
      return true;
    }),
  );
}

/** No node keeps such an item after an undo or its removal, because it would hide a later lock in the wider scope. */
function isCopiedAccount(tables: Tables, scope: LayerScope, key: string, at: number): boolean {
  if (!isAccount('files', key)) return false;
  const then = new Moment(tables, at);
  return (
    then.layer(scope).get('files', key) === undefined &&
    startingValue(then, { scope, kind: 'files', key }) !== undefined
  );
}

/** Returns the items of an ended rollout in which a waiting node still differs. The node never keeps a value past its TTL. */
function heldItems(
  tables: Tables,
  part: { readonly scope: LayerScope; readonly delta: StateDelta },
  last: number,
  staging: readonly Staged[],
  at = Infinity,
): StateDelta {
  const { fold, rollouts, scopes } = tables;
  const isLacking = (sequence: number): boolean => staging.some(({ end }) => end === sequence);
  // The commit of the rest of a rollout is older than the change that has replaced this part of it.
  const rest = rollouts.all.get(rollouts.all.get(last)?.partOf ?? -1);
  const { files, ...others } = lastingItems(tables, part, last, rest ? [...staging, rest] : staging, at);
  const lasting = {
    ...others,
    files: files.filter(({ key }) => !isCopiedAccount(tables, part.scope, key, last)),
  };
  if (!isLacking(last)) return lasting;
  return mapKinds((kind) =>
    lasting[kind].filter(({ key }) => {
      const of = scopes.keys.find(kind, key);
      for (const { seq, setBy } of (of && scopes.find(part.scope)?.cell(of)?.versions()) ?? []) {
        if (seq > last || isLacking(seq)) continue;
        const expiry = fold.endedBy(setBy);
        return expiry === undefined || expiry < seq || expiry > at;
      }
      return true;
    }),
  );
}

const hasHeldNodes = ({ waiting }: ActiveRollout): boolean =>
  [...(waiting?.values() ?? [])].some(({ isHeld }) => isHeld === true);

/** Returns true if later commits have replaced each value of a committed rollout, and no node still lacks those commits. */
export function isReplaced(tables: Tables, { change, end, keptAfter, partOf }: ActiveRollout): boolean {
  if (end === undefined) return false;
  const { all, catchingUp } = tables.rollouts;
  const holding = [...[...catchingUp.values()].filter(hasHeldNodes), all.get(partOf ?? -1) ?? {}];
  for (const part of partsOf(change))
    if (deltaSize(lastingItems(tables, part, keptAfter ?? end, holding)) > 0) return false;
  return change.groups.length + change.moves.length === 0;
}

/** Returns true if the end of a catch-up could give its change to a node that has not drained. */
export const holdsBack = (tables: Tables, rollout: ActiveRollout): boolean =>
  hasHeldNodes(rollout) && !isReplaced(tables, rollout);

const entryWith = (change: Change): Proposed => ({
  change,
  entry_type: 'Commit',
  parent: null,
  scope: 'Global',
  state_delta: null,
});

/** Returns one part of a staging as an entry. */
export function proposalOf(
  tables: Tables,
  { change, end, undone }: Staged,
  staging: readonly Staged[],
  at?: number,
): Proposed {
  const last = end ?? undone;
  if (last === undefined) return entryWith(change);
  const parts = Array.from(partsOf(change), (part) => ({
    ...part,
    delta: heldItems(tables, part, last, staging, at),
  }));
  return entryWith({
    ...(end === undefined ? change : { groups: [], moves: [], undoes: end }),
    values: packParts(parts),
  });
}

/** Returns the uncommitted changes as one, for the nodes, moves and groups that they name. */
function joined(staging: readonly Staged[]): Change {
  const changes = staging.flatMap(({ change, end }) => (end === undefined ? change : []));
  const [only] = changes;
  if (only !== undefined && changes.length === 1) return only;
  return {
    groups: changes.flatMap(({ groups }) => groups),
    moves: changes.flatMap(({ moves }) => moves),
    values: changes.flatMap(({ values }) => values),
  };
}

/** Adds the fields that other uncommitted rollouts change in the same items, so that a new shell does not hide a lock. */
function withOtherFields(
  committed: Moment,
  scope: LayerScope,
  delta: StateDelta,
  id: number,
  ahead: readonly Staged[],
): StateDelta {
  const merge = new ItemMerge(committed.tables);
  return mapKinds((kind) =>
    delta[kind].map((item) => {
      const place = { scope, kind, key: item.key };
      const others = hiddenItems(committed, place, id, ahead);
      const joint =
        others.length === 0 ? item : merge.joined(place, startingValue(committed, place), others, item);
      return merge.contents.has(joint.value ?? '') ? item : joint;
    }),
  );
}

class StagedMoment extends Moment {
  readonly #writers: readonly ((layer: MomentLayer) => void)[];

  constructor(tables: Tables, staging: readonly Staged[], at?: number) {
    super(tables, at, staging[0] && { ...entryWith(joined(staging)), sequence: staging[0].id });
    const frozen = staging.map(({ id, change, end }) => ({ id, change, ...(end !== undefined && { end }) }));
    const ahead = staging.filter(({ end, undone }) => (end ?? undone) === undefined);
    this.#writers = staging.map(({ id, change, end, undone }) => {
      const last = end ?? undone;

      const write = this.writerOf(entryWith(end === undefined ? change : { ...change, undoes: end }));
      return (layer) => {
        const delta = deltaIn(change, layer.scope);
        if (delta === undefined) return;
        if (last === undefined)
          write(
            layer,
            ahead.length === 1
              ? delta
              : withOtherFields(new Moment(tables, at), layer.scope, delta, id, ahead),
            id,
          );
        else write(layer, heldItems(tables, { scope: layer.scope, delta }, last, frozen, at), end ?? id);
      };
    });
  }

  protected override writeTo(layer: MomentLayer): void {
    for (const write of this.#writers) write(layer);
  }
}

/** Returns the moment right after an entry, or now, as a node with this staging gets it. */
export const momentWith = (tables: Tables, staging: readonly Staged[], at?: number): Moment =>
  new StagedMoment(tables, staging, at);

/** A tree with one level per rollout of a staging. A branch is collected when its rollout is over. */
interface SharedMoments {
  moment?: Moment;
  readonly ahead: WeakMap<Staged, SharedMoments>;
  readonly behind: WeakMap<Staged, SharedMoments>;
}

const roots = new WeakMap<Tables, SharedMoments>();

function branchOf<Key extends object>(branches: WeakMap<Key, SharedMoments>, key: Key): SharedMoments {
  const branch = branches.get(key) ?? { ahead: new WeakMap(), behind: new WeakMap() };
  branches.set(key, branch);
  return branch;
}

/** Like `momentWith`, for a result of `stagingOf`. Nodes with the same staging share the moment, and so the drafts of the wider scopes. */
export function presentMoment(tables: Tables, staging: readonly Staged[]): Moment {
  let shared = branchOf(roots, tables);
  for (const each of staging) shared = branchOf(each.end === undefined ? shared.ahead : shared.behind, each);
  return (shared.moment ??= momentWith(tables, staging));
}
