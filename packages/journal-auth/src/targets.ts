/** Finds the scopes that a request concerns. The table of roles decides who can access them. */
import { config, fromJson, type journal, type policy, type stream } from '@pact-journal/journal-proto';
import { JournalStateError, moveOf, nodesIn, parseEntryScope, scopesIn } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { nodeSetOf } from '@pact-journal/journal-state/internal/names';
import type {
  Change,
  ConfigEntry,
  EntryScope,
  EntrySeq,
  JournalView,
  NewConfigEntry,
  Scope,
} from '@pact-journal/journal-state';

/** The target of a call. `everything` means all scopes, or a scope that the request does not name. */
export type CallTarget =
  | { readonly kind: 'global' | 'everything' }
  | { readonly kind: 'vcluster'; readonly id: string }
  | {
      readonly kind: 'node';
      readonly id: string;
      /** A role for one of them covers the target. The default is the present virtual cluster of the node. */
      readonly vclusters?: readonly string[];
    }
  /** The configuration of a compute node from the time when it belonged to this virtual cluster. */
  | { readonly kind: 'formerNode'; readonly id: string; readonly vclusterId: string };

const EVERYTHING: readonly CallTarget[] = [{ kind: 'everything' }];
export const GLOBAL: readonly CallTarget[] = [{ kind: 'global' }];

/** A missing scope means all scopes. */
export const scope = (wire: config.Scope | undefined): readonly CallTarget[] => {
  switch (wire?.scope?.$case) {
    case 'global':
      return GLOBAL;
    case 'vclusterId':
      return vcluster(wire.scope.value);
    case 'nodeId':
      return node(wire.scope.value);
    case 'nodes':
      return several(wire.scope.value.nodeIds);
    case undefined:
      return EVERYTHING;
  }
};
export const vcluster = (id: string | undefined): readonly CallTarget[] =>
  id === undefined || id === '' ? EVERYTHING : [{ kind: 'vcluster', id }];
const nodeTarget = (id: string): CallTarget => (id === '' ? { kind: 'everything' } : { kind: 'node', id });
export const node = (id: string): readonly CallTarget[] => [nodeTarget(id)];
/** Without a name, the request is malformed. Only administrators get that answer. */
export const several = (ids: readonly string[]): readonly CallTarget[] =>
  ids.length === 0 ? EVERYTHING : ids.map(nodeTarget);
/** The scope of a listing. Without one, the service lists only what the caller can read. */
export const listed = (wire: config.Scope | undefined): readonly CallTarget[] =>
  wire?.scope === undefined ? [] : scope(wire);

/** Everyone gets the same answer about a compute node that the journal does not know. */
export const knownNode = (
  { nodeId }: { readonly nodeId: string },
  view: JournalView,
): readonly CallTarget[] => (nodeId !== '' && view.nodeState(nodeId) === undefined ? [] : node(nodeId));

/** A missing entry contains no secret. */
export const entryAt = (
  { sequence }: { readonly sequence: number },
  view: JournalView,
): readonly CallTarget[] => {
  const entry = view.entry(sequence as EntrySeq);
  return entry === undefined ? [] : readingTargets(entry, view);
};

/** Like `entryAt`, but an entry with several scopes has no targets. The service must call `readableEntryAt`, which checks each part. */
export const entryPartAt = (
  request: { readonly sequence: number },
  view: JournalView,
): readonly CallTarget[] => {
  const entry = view.entry(request.sequence as EntrySeq);
  return entry === undefined || entry.change !== undefined || nodesIn(entry.scope).length > 1
    ? []
    : readingTargets(entry, view);
};

/**
 * Returns the targets of reading an entry or a pending approval. The people of both virtual clusters can read the move of a
 * compute node, its request, and the decision about it.
 */
export function readingTargets(
  entry: Pick<ConfigEntry, 'assignment' | 'change' | 'decision' | 'scope'>,
  view: JournalView,
): readonly CallTarget[] {
  const { change, scope } = entry;
  if (change !== undefined) return ofChange(change, view);
  const move = moveOf(entry, view);
  const moved = move === undefined ? [] : nodesIn(scope);
  if (move === undefined || moved.length === 0) return ofScope(scope);
  return moved.map((id) => {
    const vclusters = [move.from, move.to, view.assignment(id)].filter((name) => typeof name === 'string');
    return { kind: 'node', id, vclusters };
  });
}
/**
 * Returns the virtual clusters to which a compute node belonged after the entries `from` to `to`. Its configuration from that
 * time contains theirs, so the present virtual cluster alone does not allow to read it.
 */
function formerly(id: string, view: JournalView, from: number, to = from): readonly CallTarget[] {
  const all = view.assignments(id);
  const first = Math.max(
    0,
    all.findLastIndex(({ at }) => at <= from),
  );
  return all
    .slice(first)
    .flatMap(({ at, vcluster_id: vclusterId }): readonly CallTarget[] =>
      at > to || vclusterId === null ? [] : [{ kind: 'formerNode', id, vclusterId }],
    );
}

/** Like `formerly`, but the first node stands for all that were in its virtual cluster. The nodes must be targets too. */
function formerVClusters(ids: readonly string[], view: JournalView, sequence: number): Iterable<CallTarget> {
  const targets = new Map<string, CallTarget>();
  for (const id of ids) {
    const vclusterId = view.assignments(id).findLast(({ at }) => at <= sequence)?.vcluster_id ?? null;
    if (vclusterId !== null && !targets.has(vclusterId))
      targets.set(vclusterId, { kind: 'formerNode', id, vclusterId });
  }
  return targets.values();
}

/** Returns the targets for the configuration of a scope, now or after an earlier entry. */
export const configAt = (
  wire: config.Scope | undefined,
  asOf: number | undefined,
  view: JournalView,
): readonly CallTarget[] => {
  if (asOf === undefined) return scope(wire);
  return [...scope(wire), ...nodesOf(wire).flatMap((id) => formerly(id, view, asOf))];
};

const nodesOf = (wire: config.Scope | undefined): readonly string[] => {
  if (wire?.scope?.$case === 'nodeId') return [wire.scope.value];
  return wire?.scope?.$case === 'nodes' ? wire.scope.value.nodeIds : [];
};

const ofScope = (of: EntryScope): readonly CallTarget[] => {
  if (of === 'Global') return GLOBAL;
  return 'VCluster' in of ? vcluster(of.VCluster) : nodesIn(of).map(nodeTarget);
};

/** Returns the targets of an operation. For several nodes, one node stands for all in the same virtual cluster. */
export function operationTargets(of: EntryScope, view: JournalView): readonly CallTarget[] {
  const nodes = nodeSetOf(of);
  if (nodes === undefined) return ofScope(of);
  const samples = new Map<string | undefined, string>();
  for (const id of nodes) samples.set(view.assignment(id), id);
  return several([...samples.values()]);
}

/** Returns the targets of recording an operation. */
export const recording = (
  { operation }: journal.RecordOperationRequest,
  view: JournalView,
): readonly CallTarget[] =>
  operation?.scope?.scope?.$case === 'nodeId'
    ? operationTargets({ Node: operation.scope.scope.value }, view)
    : scope(operation?.scope);

export const isForOneScope = ({ operation }: journal.RecordOperationRequest): boolean =>
  nodesOf(operation?.scope).every((Node) => nodeSetOf({ Node }) === undefined);

/** Rights follow the effect. Only administrators can access a group without nodes. */
export function ofChange(
  change: Change,
  { nodeGroups, review }: Pick<JournalView, 'nodeGroups' | 'review'>,
): readonly CallTarget[] {
  const groups = [
    ...change.groups.map(({ name }) => name),
    ...change.values.flatMap(({ scope: of }) => (of !== 'Global' && 'Group' in of ? [of.Group] : [])),
  ];
  if (review === undefined || groups.some((name) => nodeGroups?.nodesOf(name).length === 0))
    return EVERYTHING;
  return review.reach(change).flatMap(ofScope);
}

/** Undoing restores values from a time when the nodes could belong to others. */
function committing(change: Change, view: JournalView): readonly CallTarget[] {
  const { undoes, values } = change;
  if (undoes === undefined) return ofChange(change, view);
  const former = values.flatMap(({ scope: of }) =>
    of !== 'Global' && 'Group' in of
      ? EVERYTHING
      : nodesIn(of).flatMap((id) => formerly(id, view, undoes - 1)),
  );
  return [...ofChange(change, view), ...former];
}

/** The action and the targets both need the change, and a large one takes long to parse. */
const parsedChanges = new WeakMap<Uint8Array, Change>();

export function changeIn({ change }: { readonly change: Uint8Array }): Change {
  const parsed = parsedChanges.get(change) ?? parseChange(fromJson(change, 'change'));
  if (parsed.restores !== undefined)
    throw new JournalStateError('malformed', 'change.restores: only the journal sets this field');
  parsedChanges.set(change, parsed);
  return parsed;
}

/** Returns the targets of an entry that a client sends as JSON. A rollback restores the configuration after its parent. */
export const ofEntry = (
  { entry_type, parent, scope }: Partial<NewConfigEntry>,
  view: JournalView,
): readonly CallTarget[] => {
  if (scope === undefined) return EVERYTHING;
  const of = parseEntryScope(scope, 'entry.scope');
  if (entry_type !== 'Rollback' || typeof parent !== 'number') return ofScope(of);
  return [...ofScope(of), ...rolledBack(nodesIn(of), view, parent)];
};

/** Like `ofEntry`, for an entry that a client sends as a protobuf message. */
export const appending = ({ entry }: journal.AppendEntryRequest, view: JournalView): readonly CallTarget[] =>
  entry?.entryType === config.EntryType.ROLLBACK && entry.parent !== undefined
    ? [...scope(entry.scope), ...rolledBack(nodesOf(entry.scope), view, entry.parent)]
    : scope(entry?.scope);

/** Returns the owners of the values that a rollback gives back to these nodes. */
const rolledBack = (ids: readonly string[], view: JournalView, parent: number): readonly CallTarget[] => [
  ...formerVClusters(ids, view, parent),
  ...formerGroups(ids, view, parent),
];

/** Returns the targets of a submitted change, whether it is committed, rolled out or only planned. */
export function submitting(
  { subject }: journal.SubmitChangeRequest,
  view: JournalView,
): readonly CallTarget[] {
  switch (subject?.$case) {
    case 'entry':
      return ofEntry(fromJson(subject.value, 'entry'), view);
    case 'change':
      return committing(changeIn(subject.value), view);
    case 'move':
      return assigning(subject.value.nodeIds, subject.value);
    case 'group': {
      const { name, nodeIds } = subject.value;
      return ofChange({ groups: [{ name, nodes: nodeIds.toSorted() }], moves: [], values: [] }, view);
    }
    case 'policy':
      return vcluster(subject.value.vclusterId);
    case undefined:
      return EVERYTHING;
  }
}

/**
 * Everyone who could make the change of a rollout can pause, resume and abort it. An entry without a change starts none.
 * The service must refuse an entry that does not exist yet.
 */
export function steered(
  { action, sequence }: { readonly action?: string; readonly sequence: number },
  view: JournalView,
): readonly CallTarget[] {
  const entry = view.entry(sequence as EntrySeq);
  // Any request can be acknowledged, and not only a rollout.
  return entry !== undefined && (entry.change !== undefined || action === 'acknowledge')
    ? readingTargets(entry, view)
    : [];
}

/** Returns the targets of the earlier values that a rollback or an undoing change restores. */
export function restoringTargets(
  entry: Pick<ConfigEntry, 'change' | 'entry_type' | 'parent' | 'scope'>,
  view: JournalView,
): readonly CallTarget[] {
  if (entry.change !== undefined)
    return entry.change.undoes === undefined ? [] : committing(entry.change, view);
  return entry.entry_type === 'Rollback' ? ofEntry(entry, view) : [];
}

/** The service also leaves out the nodes that the caller cannot read. */
export const describing = (
  { between, changes, entries, policy, sequence, vclusterId }: journal.DescribeEffectRequest,
  view: JournalView,
): readonly CallTarget[] => [
  ...(sequence === undefined ? [] : entryPartAt({ sequence }, view)),
  ...(between === undefined ? [] : configAt(between.leftScope, between.leftAsOf, view)),
  ...(between === undefined ? [] : configAt(between.rightScope, between.rightAsOf, view)),
  ...changes.flatMap((change) => ofChange(changeIn({ change }), view)),
  ...entries.flatMap((entry) => ofEntry(fromJson(entry, 'entries'), view)),
  ...(policy === undefined ? [] : vcluster(vclusterId)),
];

/** A rollback also restores the values of groups that the nodes have left. These belong to the present nodes of each group. */
const formerGroups = (
  ids: readonly string[],
  { nodeGroups }: JournalView,
  parent: number,
): readonly CallTarget[] =>
  nodeGroups?.leftSince(parent, ids).flatMap((name) => {
    const nodes = nodeGroups.nodesOf(name);
    return nodes.length === 0 ? GLOBAL : several(nodes);
  }) ?? [];

/** Returns the scope of a pending change. A missing one contains no secret. */
export const proposal = (
  { approvalId, decision }: policy.DecideApprovalRequest,
  view: JournalView,
): readonly CallTarget[] => {
  // Every spelling that the service accepts must find its entry here, such as one with leading zeros.
  const entry = /^\d+$/.test(approvalId) ? view.entry(Number(approvalId) as EntrySeq) : undefined;
  return entry === undefined ? [] : approvalScopes(entry, view, decision).flatMap(ofScope);
};

/** Returns the targets that the approver must be allowed to change. */
export function approvalTargets(
  entry: Pick<ConfigEntry, 'assignment' | 'change' | 'scope' | 'sequence'>,
  view: Pick<JournalView, 'review' | 'policy'>,
): readonly CallTarget[] {
  return approvalScopes(entry, view, 'approved').flatMap(ofScope);
}

/** Returns the scopes in which a decision needs a role. Authors can withdraw a request that others see only through a template. */
export function approvalScopes(
  entry: Parameters<typeof approvalTargets>[0],
  view: Pick<JournalView, 'review' | 'policy'>,
  decision: string,
): readonly Scope[] {
  const readers = decision === 'rejected' ? [] : (view.review?.readersOf(entry.sequence) ?? []);
  return [...changedScopes(entry, view), ...readers.map((VCluster) => ({ VCluster }))];
}

/** If the change moves compute nodes, these are the virtual clusters that require approval, even if the nodes have moved since. */
function changedScopes(
  { assignment, change, scope }: Pick<ConfigEntry, 'assignment' | 'change' | 'scope'>,
  view: Pick<JournalView, 'review' | 'policy'>,
): readonly Scope[] {
  if (change !== undefined && view.review !== undefined) return view.review.reach(change);
  if (assignment === undefined) return scopesIn(scope);
  const asking = [assignment.from, assignment.to].filter(
    (id) => id !== null && view.policy(id).two_person_approval,
  );
  return asking.length === 0 ? scopesIn(scope) : asking.map((id) => ({ VCluster: id ?? '' }));
}

/** Parses a scope from a listing. A name without a type can be a compute node or a virtual cluster. */
export const filtered = (filter: string | undefined): readonly CallTarget[] => {
  const [, kind, id = ''] = /^(vcluster|node) (.+)$/.exec(filter ?? '') ?? [];
  if (filter === 'global') return GLOBAL;
  // The service then lists only what the caller can read.
  if (kind === undefined) return [];
  return kind === 'node' ? node(id) : vcluster(id);
};

/**
 * Returns the compute node, and the virtual cluster of the request if the journal has another one. A node that the journal does not
 * know gets only what the virtual cluster declares.
 */
export const booting = (
  { nodeId, vclusterId }: { readonly nodeId: string; readonly vclusterId: string },
  view: JournalView,
): readonly CallTarget[] => {
  const isUnknown = nodeId === '' || (vclusterId !== '' && view.nodeState(nodeId) === undefined);
  if (isUnknown) return vcluster(vclusterId);
  const claimed = vclusterId !== '' && vclusterId !== view.assignment(nodeId);
  return claimed ? [...node(nodeId), ...vcluster(vclusterId)] : node(nodeId);
};

/** The update for an entry contains the configuration before it. A negative sequence means an open subscription. */
export function subscribing(request: stream.SubscribeRequest, view: JournalView): readonly CallTarget[] {
  const { fromSequence, nodeId } = request;
  if (nodeId === '' || fromSequence < 0) return booting(request, view);
  return [...booting(request, view), ...formerly(nodeId, view, fromSequence - 1, Infinity)];
}

/** Moving a compute node changes both virtual clusters. */
export const assigning = (
  nodeIds: readonly string[],
  { vclusterId }: { readonly vclusterId?: string | undefined },
): readonly CallTarget[] =>
  vclusterId === undefined ? several(nodeIds) : [...several(nodeIds), ...vcluster(vclusterId)];

/** The old and the new virtual cluster of a node. Nothing else matters, so a node without one can be added to any. */
export const moving = (
  { nodeId }: { readonly nodeId: string },
  view: JournalView,
  to: string | undefined,
): readonly CallTarget[] => {
  const from = view.assignment(nodeId);
  return [...(from === undefined ? [] : vcluster(from)), ...(to === undefined ? [] : vcluster(to))];
};
