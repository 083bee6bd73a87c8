/** Converts between the compact values of a change and one delta per scope. */
import { assert } from '../errors.ts';
import { LISTED_NODES_MAX } from '../limits.ts';
import { formatScope, nodesIn, placeIn, scopeOfNodes, type LayerScope, scopeKey } from './scope.ts';
import { stepIn } from './step-in.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ConfigEntry, DeltaItem, DeltaKind, Scope, ScopeChange, StateDelta } from '../types.ts';

/** The new values of one scope. */
export interface ChangePart {
  readonly scope: LayerScope;
  readonly delta: StateDelta;
}

/** Returns one part per scope, and so one per node. */
export function* partsOf({ values }: Pick<Change, 'values'>): Generator<ChangePart, void, undefined> {
  for (const value of values) {
    const { scope, state_delta } = value;
    if (scope === 'Global' || !('Nodes' in scope)) yield { scope, delta: state_delta };
    else for (const [at, Node] of scope.Nodes.entries()) yield { scope: { Node }, delta: deltaAt(value, at) };
  }
}

/** Returns the delta of the node at this position of the list. */
function deltaAt({ node_values = [], state_delta }: ScopeChange, at: number): StateDelta {
  let delta = state_delta;
  for (const { key, kind, values: own } of node_values)
    delta = {
      ...delta,
      [kind]: delta[kind].map((item) => (item.key === key ? { ...item, value: own[at] ?? null } : item)),
    };
  return delta;
}

/** Like `partsOf`, but all nodes of a list have the values of the first one. This is faster if only scopes and keys matter. */
export const keysOf = ({ values }: Pick<Change, 'values'>): Iterable<ChangePart> =>
  partsOf({ values: values.map(({ scope, state_delta }) => ({ scope, state_delta })) });

/** Returns the parts that contain files. */
export const partsWithFiles = ({ values }: Pick<Change, 'values'>): Iterable<ChangePart> =>
  partsOf({ values: values.filter(({ state_delta }) => state_delta.files.length > 0) });

/** Longer lists are searched, because an index of their nodes would block a reader who needs only one. */
const INDEXED_NODES_MAX = 5_000;

const indexes = new WeakMap<
  Change,
  { readonly deltas: Map<string, StateDelta>; readonly long: readonly ScopeChange[] }
>();

const isLong = ({ scope }: ScopeChange): boolean => nodesIn(scope).length > INDEXED_NODES_MAX;

/** Returns what a change declares for one scope, or undefined. */
export function deltaIn(change: Change, scope: LayerScope): StateDelta | undefined {
  let index = indexes.get(change);
  if (index === undefined) {
    const parts = partsOf({ values: change.values.filter((value) => !isLong(value)) });
    const deltas = new Map(Array.from(parts, (part) => [scopeKey(part.scope), part.delta]));
    indexes.set(change, (index = { deltas, long: change.values.filter(isLong) }));
  }
  const known = index.deltas.get(scopeKey(scope));
  if (known !== undefined || scope === 'Global' || !('Node' in scope)) return known;
  for (const value of index.long) {
    const at = placeIn({ Nodes: nodesIn(value.scope) }, scope.Node);
    if (at < 0) continue;
    const delta = deltaAt(value, at);
    if (delta !== value.state_delta) index.deltas.set(scopeKey(scope), delta);
    return delta;
  }
  return undefined;
}

/** Returns the entry as if it had changed only this scope, for a reader who has rights only there. */
export function entryIn(entry: ConfigEntry, scope: Scope): ConfigEntry {
  const { change, ...rest } = entry;
  return change === undefined
    ? stepIn(entry, scope)
    : { ...rest, scope, state_delta: deltaIn(change, scope) ?? null };
}

/** Returns what ends with the TTL of an entry. A rollout with a TTL comes from an ordinary entry, so its change has one part. */
export function temporaryPartOf(
  entry: Pick<ConfigEntry, 'change' | 'scope' | 'state_delta'>,
): Pick<ConfigEntry, 'scope' | 'state_delta'> {
  const { scope, state_delta } = entry.change?.values[0] ?? entry;
  assert(scope === 'Global' || !('Group' in scope), 'the values of a group have no TTL');
  return { scope, state_delta };
}

/** Returns the scopes of a change as text: `group gpu`, or `4 scopes`. */
export function formatChange(change: Change): string {
  return changeWords(change).text;
}

export function changeWords({ groups, moves, policies = [], values }: Change): {
  readonly text: string;
  readonly isCount: boolean;
} {
  const scopes = [
    ...values.map(({ scope }) => scope),
    ...policies.map(({ vcluster_id }) => ({ VCluster: vcluster_id })),
    ...groups.map(({ name }) => ({ Group: name })),
    ...moves.map(({ nodes }) => scopeOfNodes(nodes)),
  ];
  const nodes = scopes.flatMap(nodesIn);
  const others = new Set(scopes.filter((scope) => nodesIn(scope).length === 0).map(formatScope));
  const [only = '', ...more] = [...others, ...(nodes.length === 0 ? [] : [formatScope(scopeOfNodes(nodes))])];
  const isCount = more.length > 0 || only.length > NAME_LENGTH_MAX;
  return { isCount, text: isCount ? `${String(others.size + new Set(nodes).size)} scopes` : only };
}

const NAME_LENGTH_MAX = 40;

interface NodePart {
  readonly node: string;
  readonly delta: StateDelta;
}

/**
 * The opposite of `partsOf`. Nodes share a list if their items differ only in the values. The length of the lists is a part of the rules,
 * because `apply` compares an undoing change with this result.
 */
export function packParts(parts: Iterable<ChangePart>): readonly ScopeChange[] {
  const packed: ScopeChange[] = [];
  const alike = new Map<string, NodePart[]>();
  let nodes: NodePart[] = [];
  for (const { scope, delta } of parts) {
    if (scope === 'Global' || !('Node' in scope)) {
      packed.push({ scope, state_delta: delta });
      continue;
    }
    // Consecutive nodes are usually alike, and the text of a shape takes long.
    if (nodes[0] === undefined || !isAlike(nodes[0].delta, delta)) {
      const shape = shapeOf(delta);
      nodes = alike.get(shape) ?? [];
      alike.set(shape, nodes);
    }
    nodes.push({ node: scope.Node, delta });
  }
  for (const nodes of alike.values()) {
    nodes.sort((a, b) => (a.node < b.node ? -1 : 1));
    for (let at = 0; at < nodes.length; at += LISTED_NODES_MAX)
      packed.push(...packNodes(nodes.slice(at, at + LISTED_NODES_MAX)));
  }
  return packed;
}

/** Returns what the nodes of one list must have in common about the value of an item. */
const sharedValue = (kind: DeltaKind, { value }: DeltaItem): string | boolean | null =>
  kind === 'mounts' ? value : value === null;

const shapeOf = (delta: StateDelta): string =>
  JSON.stringify(
    DELTA_KINDS.map((kind) =>
      delta[kind].map((item) => [item.action, item.key, item.spec, sharedValue(kind, item)]),
    ),
  );

/** Returns true only for deltas with the same shape, but not for all of them. */
const isAlike = (a: StateDelta, b: StateDelta): boolean =>
  DELTA_KINDS.every(
    (kind) =>
      a[kind].length === b[kind].length &&
      a[kind].every((item, at) => {
        const other = b[kind][at];
        return (
          item.action === other?.action &&
          item.key === other.key &&
          item.spec === other.spec &&
          sharedValue(kind, item) === sharedValue(kind, other)
        );
      }),
  );

function packNodes(nodes: readonly NodePart[]): readonly ScopeChange[] {
  return nodes.slice(0, 1).map(({ delta: state_delta }) => {
    const node_values = DELTA_KINDS.flatMap((kind) =>
      state_delta[kind].flatMap(({ key, value }: DeltaItem, at) => {
        const values = nodes.map(({ delta }) => delta[kind][at]?.value ?? '');
        return values.every((each) => each === (value ?? '')) ? [] : [{ key, kind, values }];
      }),
    );
    const scope = scopeOfNodes(nodes.map(({ node }) => node));
    return node_values.length === 0 ? { scope, state_delta } : { node_values, scope, state_delta };
  });
}
