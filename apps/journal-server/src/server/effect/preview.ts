/** Computes the effect of an entry without appending it. */
import { fromJson } from '@pact-journal/journal-proto';
import {
  appendChecked,
  changesConfiguration,
  DELTA_KINDS,
  deltaSize,
  diffConfigs,
  emptyDelta,
  inheritedValue,
  inherits,
  isNodeList,
  parseNewEntry,
  restoredKeys,
  sameDeclared,
  type ComputeNodeId,
  type DeltaKind,
  type EffectiveConfig,
  type EffectiveItem,
  type EntrySeq,
  type JournalState,
  type NamedKey,
  type NewConfigEntry,
  type NodeList,
  type RolloutPlan,
  type Scope,
  type StateDelta,
  type Steps,
} from '@pact-journal/journal-state';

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
): Steps<Preview> {
  const command = { ...appendChecked(entry), ...staged };
  const result = yield* state.review.checkSteps(command, (part) => state.check(part));
  const refusal = result?.type === 'ValidationError' ? result.reason : '';
  const wantsApproval = refusal === '' && state.wantsApproval(entry);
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
    const delta = changeOf({ Node: id });
    yield;
    if (deltaSize(delta) === 0) continue;
    if (last?.delta !== delta) last = { delta, what: JSON.stringify(delta) };
    const { what } = last;
    const same = changes.get(what);
    if (same === undefined) changes.set(what, { nodeIds: [id], delta });
    else same.nodeIds.push(id);
  }
  return [...changes.values()].sort((a, b) => b.nodeIds.length - a.nodeIds.length);
}

/** Returns how an entry would change the configuration of its scope, or of one of its nodes. */
export function changeBy(state: JournalState, entry: NewConfigEntry, scope: Scope): StateDelta {
  return changesBy(state, entry)(scope);
}

/** Like `changeBy`. The nodes of a rollback share the entries that it reads. */
function changesBy(state: JournalState, entry: NewConfigEntry): (scope: Scope) => StateDelta {
  if (entry.entry_type !== 'Rollback') return changesByDelta(state, entry);
  if (entry.parent === null) return emptyDelta;
  const [wayBack, only] = [state.config.wayBack(entry.parent), restoredKeys(entry.state_delta)];
  return only === undefined ? wayBack : (scope) => selectKeys(wayBack(scope), only);
}

/** Successive nodes mostly have the same values, and then get the same object. */
function changesByDelta(state: JournalState, entry: NewConfigEntry): (scope: Scope) => StateDelta {
  let last: { readonly whole: StateDelta; readonly inputs: Inputs; readonly change: StateDelta } | undefined;
  return (scope) => {
    const { state_delta: whole } = state.wholeEntry({ ...entry, scope });
    if (whole === null) return emptyDelta();
    const inputs = inputsOf(state, scope, whole);
    const isAlike =
      last?.inputs.every((item, at) => sameDeclared(item, inputs[at])) === true &&
      (last.whole === whole || JSON.stringify(last.whole) === JSON.stringify(whole));
    if (last === undefined || !isAlike) {
      const present = presentItems(state, scope, whole);
      last = { whole, inputs, change: diffConfigs(present, withDelta(present, whole, state, scope)) };
    }
    return last.change;
  };
}

type Inputs = readonly (EffectiveItem | undefined)[];

/** Returns all values of a scope on which the result of a delta depends. */
function inputsOf(state: JournalState, scope: Scope, delta: StateDelta): Inputs {
  const inputs: Inputs[number][] = [];
  for (const kind of DELTA_KINDS)
    for (const { action, key } of delta[kind]) {
      inputs.push(state.effectiveItem(scope, kind, key));
      if (action === 'Unset' || kind === 'network') inputs.push(state.config.inherited(scope, kind, key));
    }
  return inputs;
}

function selectKeys(delta: StateDelta, keys: readonly NamedKey[]): StateDelta {
  const kinds = DELTA_KINDS.map((kind) => {
    const names = new Set(keys.flatMap((named) => (named.kind === kind ? [named.key] : [])));
    return [kind, delta[kind].filter(({ key }) => names.has(key))] as const;
  });
  return Object.fromEntries(kinds) as unknown as StateDelta;
}

/** Returns the part of the present configuration that a delta changes, because the rest can be much larger. */
function presentItems(state: JournalState, scope: Scope, delta: StateDelta): EffectiveConfig {
  const kinds = DELTA_KINDS.map((kind) => {
    const items = delta[kind].flatMap(({ key }) => {
      const item = state.effectiveItem(scope, kind, key);
      return item === undefined ? [] : [[key, item] as const];
    });
    return [kind, new Map(items)] as const;
  });
  return Object.fromEntries(kinds) as unknown as EffectiveConfig;
}

/** Returns a configuration with a delta on top. */
export function withDelta(
  config: EffectiveConfig,
  delta: StateDelta,
  state: JournalState,
  scope: Scope,
): EffectiveConfig {
  const set_by = state.entryCount as EntrySeq;
  const merged = (kind: DeltaKind): ReadonlyMap<string, EffectiveItem> => {
    const items = new Map(config[kind]);
    for (const { action, key, value, spec } of delta[kind]) {
      const isPartial = kind === 'network' && inherits(value);
      const inherited =
        action === 'Unset' || isPartial ? state.config.inherited(scope, kind, key) : undefined;
      if (isPartial) items.set(key, { value: inheritedValue(value ?? '', inherited?.value), set_by });
      else if (inherited !== undefined) items.set(key, inherited);
      else if (action === 'Remove' || action === 'Unset') items.delete(key);
      else items.set(key, { value, set_by, ...(spec === undefined ? {} : { spec }) });
    }
    return items;
  };
  return {
    mounts: merged('mounts'),
    files: merged('files'),
    network: merged('network'),
    services: merged('services'),
    kernel: merged('kernel'),
    packages: merged('packages'),
    gpu: merged('gpu'),
  };
}

function affectedVClusters(state: JournalState, scope: Scope): number {
  if (scope === 'Global') return [...state.vclusters()].length;
  return 'VCluster' in scope ? 1 : 0;
}
