import {
  changesConfiguration,
  deltaSize,
  moveOf,
  namesNode,
  NO_VCLUSTER,
  nodesIn,
} from '@pact-journal/journal-state';
import { stepIn } from '@pact-journal/journal-state/internal/rollouts';
import type { ConfigEntry, EntrySeq, JournalView, Scope } from '@pact-journal/journal-state';

/** The updates that a subscriber gets. */
export interface Interest {
  /** If it is empty, the subscriber gets no updates of nodes. */
  readonly nodeId: string;
  /** If it is empty: the node's assignment, or without a node all virtual clusters. */
  readonly vclusterId: string;
}

/**
 * Returns true if the subscriber gets the entry: it is about its node, its virtual cluster, or all nodes. A subscriber
 * without a node also gets the moves of nodes into its virtual cluster and out of it.
 */
export function concerns(interest: Interest, entry: ConfigEntry, view: JournalView): boolean {
  const { nodeId, vclusterId } = interest;
  const { scope } = entry;
  if (entry.change !== undefined) return changeFor(interest, entry, view) !== undefined;
  // A group can have the nodes of any virtual cluster.
  if (entry.group !== undefined) return nodeId !== '' || vclusterId === '';
  // A step such as a pause is stored as global, but changes no node, and can be about any virtual cluster.
  if (scope === 'Global')
    return entry.rollout === undefined || changesConfiguration(entry.entry_type) || isWatcherOfAll(interest);
  if (!('VCluster' in scope)) {
    if (nodeId !== '') return namesNode(scope, nodeId);
    const vclusters = vclustersOfMove(entry, view);
    return vclusterId === '' ? vclusters.length > 0 : vclusters.includes(vclusterId);
  }
  if (vclusterId !== '') return scope.VCluster === vclusterId;
  return nodeId === '' || scope.VCluster === view.assignment(nodeId);
}

/**
 * Returns an entry with its whole effect on the subscriber, or undefined if it has none. The
 * entry names the node only if the effect on it is not the one on its virtual cluster.
 */
export function changeFor(
  interest: Interest,
  entry: ConfigEntry,
  view: JournalView,
): ConfigEntry | undefined {
  const { change: _all, rollout: _step, ...plain } = stepIn(entry, { Node: interest.nodeId });
  if (isWatcherOfAll(interest)) return entry.change && entry;
  if (entry.proposal !== undefined || view.config === undefined) return undefined;
  const { nodeId, vclusterId } = interest;
  const VCluster = vclusterId === '' ? (view.assignment(nodeId) ?? NO_VCLUSTER) : vclusterId;
  const staged = view.rollouts?.effect(entry.sequence, nodeId, VCluster);
  if (staged !== undefined)
    return entry.change !== undefined && deltaSize(staged) === 0
      ? undefined
      : { ...plain, scope: { Node: nodeId }, state_delta: staged };
  const shared = view.config.effect(entry.sequence, { VCluster });
  const own = nodeId === '' ? shared : view.config.effect(entry.sequence, { Node: nodeId }, VCluster);
  const isShared = JSON.stringify(own) === JSON.stringify(shared);
  if (isShared && deltaSize(own) === 0 && !declaresForWatcher(interest, entry)) return undefined;
  return { ...plain, scope: isShared ? { VCluster } : { Node: nodeId }, state_delta: own };
}

/** A watcher needs each declaration of its scopes, even if the value in effect stays the same for now. */
function declaresForWatcher({ nodeId, vclusterId }: Interest, { change, entry_type }: ConfigEntry): boolean {
  if (nodeId !== '' || change === undefined || !changesConfiguration(entry_type)) return false;
  return change.values.some(
    ({ scope }) => scope === 'Global' || ('VCluster' in scope && scope.VCluster === vclusterId),
  );
}

/** Returns true if the delta of an entry can differ from its effect on the subscriber, so that `changeFor` must compute it. */
export function needsEffect(
  { nodeId, vclusterId }: Interest,
  entry: ConfigEntry,
  view: JournalView,
): boolean {
  const { change, entry_type, scope, state_delta } = entry;
  if (change !== undefined) return true;
  if (changesConfiguration(entry_type) && view.rollouts?.wasStaged(entry.sequence, nodeId) === true)
    return true;
  const hasInterfaces =
    entry_type === 'Rollback' || (changesConfiguration(entry_type) && (state_delta?.network.length ?? 0) > 0);
  if (!hasInterfaces || nodesIn(scope).length > 0) return false;
  return (
    view.config?.inheritsAttributes(nodeId === '' ? { VCluster: vclusterId } : { Node: nodeId }) === true
  );
}

/** Returns the old and the new virtual cluster if the entry is about a move of nodes. */
export function vclustersOfMove(entry: ConfigEntry, view: JournalView): readonly string[] {
  const { from, to } = moveOf(entry, view) ?? { from: null, to: null };
  return [from, to].filter((id) => id !== null);
}

/** Up to this number of entries, it is faster to check each one than to use the indexes. */
const SCAN_MAX = 256;

/**
 * Returns the entries of a subscriber, in order, from the sequence `from`. If there are many entries to check, it uses
 * the indexes of the scopes. So a node that was away for a million entries costs only its own updates.
 */
export function* entriesOf(
  interest: Interest,
  from: number,
  view: JournalView,
): Generator<ConfigEntry, void> {
  const to = view.entryCount;
  if (to - from <= SCAN_MAX || isWatcherOfAll(interest)) {
    for (let sequence = from; sequence < to; sequence += 1) {
      const entry = view.entry(sequence as EntrySeq);
      if (entry !== undefined && concerns(interest, entry, view)) yield entry;
    }
    return;
  }
  const with_moves = interest.nodeId === '';
  const lists = scopesOf(interest, view).map((scope) =>
    view.entries({ scope, from_sequence: from as EntrySeq, with_moves }),
  );
  let last = -1;
  // A change of several scopes can be in several lists, or only in the list of a group.
  const sources = [...lists, view.search?.changesFrom(from) ?? []].map((list) => {
    const entries = list[Symbol.iterator]();
    return { entries, head: entries.next() };
  });
  for (;;) {
    let first: (typeof sources)[number] | undefined;
    for (const source of sources) {
      if (source.head.done === true) continue;
      if (
        first === undefined ||
        first.head.done === true ||
        source.head.value.sequence < first.head.value.sequence
      ) {
        first = source;
      }
    }
    if (first === undefined || first.head.done === true) return;
    const entry = first.head.value;
    if (entry.sequence >= to) return;
    const isPlain = (entry.change ?? entry.rollout ?? entry.group) === undefined;
    if (entry.sequence > last && (isPlain || concerns(interest, entry, view))) yield entry;
    last = entry.sequence;
    first.head = first.entries.next();
  }
}

function isWatcherOfAll({ nodeId, vclusterId }: Interest): boolean {
  return nodeId === '' && vclusterId === '';
}

function scopesOf({ nodeId, vclusterId }: Interest, view: JournalView): Scope[] {
  const scopes: Scope[] = ['Global'];
  const vcluster = vclusterId === '' ? view.assignment(nodeId) : vclusterId;
  if (vcluster !== undefined) scopes.push({ VCluster: vcluster });
  if (nodeId !== '') scopes.push({ Node: nodeId });
  return scopes;
}
