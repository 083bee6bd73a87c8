/** Computes the effect of an entry without appending it. */
import { fromJson } from '@pact-journal/journal-proto';
import {
  appendChecked,
  changesConfiguration,
  deltaSize,
  emptyDelta,
  isNodeList,
  parseNewEntry,
  type ComputeNodeId,
  type JournalState,
  type NewConfigEntry,
  type NodeList,
  type Scope,
  type StateDelta,
  type NamedKey,
  DELTA_KINDS,
} from '@pact-journal/journal-state';
import { type Steps, type Moment, sameDeclared } from '@pact-journal/journal-state/internal/config';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';

/** Maximum number of different changes in a preview. */
const NODE_CHANGES_MAX = 100;

/** The same change of some nodes. */
export interface NodesChange {
  readonly nodeIds: ComputeNodeId[];
  readonly delta: StateDelta;
}

export interface Preview {
  /** The change of the scope's configuration. Empty for several nodes. */
  readonly delta: StateDelta;
  /** For several nodes: the first different changes, the most frequent one first. */
  readonly nodes: readonly NodesChange[];
  /** Number of affected compute nodes. */
  readonly affectedNodes: number;
  /** Number of virtual clusters whose overlays would be built again. */
  readonly affectedVclusters: number;
  /** The reason why the journal would refuse the entry, or an empty string. */
  readonly refusal: string;
  /** True if a second person would have to approve the entry. */
  readonly wantsApproval: boolean;
}

/** Decodes and checks the entry of a request. Each of the two takes long if it lists many nodes. */
export function* entryInSteps(bytes: Uint8Array, field: string): Steps<NewConfigEntry> {
  const json = fromJson(bytes, field);
  yield;
  const entry = parseNewEntry(json, 'entry');
  yield;
  return entry;
}

/** Computes the preview in steps, because several nodes can take long. */
export function* previewSteps(
  state: JournalState,
  entry: NewConfigEntry,
  staged: { readonly rollout?: RolloutPlan } = {},
  supersedes = false,
): Steps<Preview> {
  const isRollback = entry.entry_type === 'Rollback';
  const replacing = supersedes && { supersedes };
  const command = { ...appendChecked(entry), ...replacing, ...(!isRollback && staged) };
  let result = yield* state.review.checkSteps(command, (part) => state.check(part));
  const change =
    isRollback && staged.rollout && (result?.type !== 'ValidationError' || result.code === 'rolloutActive')
      ? yield* state.config.stagedRollbackSteps(entry, staged.rollout)
      : undefined;
  if (typeof change === 'object') result = state.check({ ...change, ...replacing });
  const refusal =
    typeof change === 'string' ? change : result?.type === 'ValidationError' ? result.reason : '';
  const wantsApproval =
    refusal === '' &&
    (typeof change === 'object' ? state.review.wantsApproval(change.change) : state.wantsApproval(entry));
  const changes = refusal === '' && changesConfiguration(entry.entry_type);
  if (isNodeList(entry.scope)) {
    const nodes = changes ? yield* changesOfNodes(state, entry, entry.scope) : [];
    const affectedNodes = nodes.reduce((sum, { nodeIds }) => sum + nodeIds.length, 0);
    return {
      delta: emptyDelta(),
      nodes: nodes.slice(0, NODE_CHANGES_MAX),
      affectedNodes,
      affectedVclusters: 0,
      refusal,
      wantsApproval,
    };
  }
  const delta = changes ? changeBy(state, entry, entry.scope) : emptyDelta();
  return {
    delta,
    nodes: [],
    affectedNodes: state.nodesReached(entry.scope, delta),
    affectedVclusters: deltaSize(delta) > 0 ? affectedVClusters(state, entry.scope) : 0,
    refusal,
    wantsApproval,
  };
}

/** Returns the different changes, the most frequent one first. Nodes that would not change are not included. */
function* changesOfNodes(
  state: JournalState,
  entry: NewConfigEntry,
  { Nodes }: NodeList,
): Steps<readonly NodesChange[]> {
  const changes = new Map<string, NodesChange>();
  const changeOf = changesBy(state, entry);
  let last: { readonly delta: StateDelta; readonly what: string } | undefined;
  for (const id of Nodes) {
    const delta = changeOf(id);
    yield;
    if (deltaSize(delta) === 0) continue;
    if (last === undefined || !isSame(last.delta, delta)) last = { delta, what: JSON.stringify(delta) };
    const { what } = last;
    const same = changes.get(what);
    if (same === undefined) changes.set(what, { nodeIds: [id], delta });
    else same.nodeIds.push(id);
  }
  return [...changes.values()].sort((a, b) => b.nodeIds.length - a.nodeIds.length);
}

const FIELDS = ['action', 'key', 'previous', 'previous_spec', 'spec', 'value'] as const;

/** Successive nodes mostly have the same change, and its JSON takes longer than this comparison. */
const isSame = (a: StateDelta, b: StateDelta): boolean =>
  a === b ||
  DELTA_KINDS.every(
    (kind) =>
      a[kind].length === b[kind].length &&
      a[kind].every((item, at) => FIELDS.every((field) => item[field] === b[kind][at]?.[field])),
  );

/** Returns how an entry would change the configuration of its scope, or of one of its nodes. */
export function changeBy(state: JournalState, entry: NewConfigEntry, scope: Scope): StateDelta {
  if (entry.entry_type === 'Rollback' && entry.parent === null) return emptyDelta();
  return state.config.at().difference(state.config.with(state.wholeEntry({ ...entry, scope })), scope);
}

/** Like `changeBy`. Successive nodes mostly have the same complete items and values, and then get the same object. */
function changesBy(state: JournalState, entry: NewConfigEntry): (id: ComputeNodeId) => StateDelta {
  const [{ config }, isRollback] = [state, entry.entry_type === 'Rollback'];
  if (isRollback && entry.parent === null) return emptyDelta;
  const now = config.at();
  let draft: { whole: StateDelta | null; keys: readonly NamedKey[]; after: Moment } | undefined;
  let last: { values: ReturnType<typeof config.valuesOf>; delta: StateDelta } | undefined;
  return (Node) => {
    // Items that need no completion for one node need none for the others.
    if (draft?.whole !== entry.state_delta) {
      const { state_delta: whole } = state.wholeEntry({ ...entry, scope: { Node } });
      if (draft === undefined || JSON.stringify(draft.whole) !== JSON.stringify(whole)) {
        const keys = DELTA_KINDS.flatMap((kind) => whole?.[kind].map(({ key }) => ({ kind, key })) ?? []);
        draft = { whole, keys, after: config.with({ ...entry, state_delta: whole }) };
        last = undefined;
      }
    }
    if (isRollback) return now.difference(draft.after, { Node });
    const values = config.valuesOf(Node, draft.keys);
    if (last?.values.every((value, at) => sameDeclared(value, values[at])) !== true)
      last = { values, delta: now.difference(draft.after, { Node }) };
    return last.delta;
  };
}

function affectedVClusters(state: JournalState, scope: Scope): number {
  if (scope === 'Global') return [...state.vclusters()].length;
  return 'VCluster' in scope ? 1 : 0;
}
