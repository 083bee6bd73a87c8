/** Converts between the compact values of a change and one delta per scope. */
import { LISTED_NODES_MAX } from '../limits.ts';
import { formatScope, nodesIn, scopeOfNodes } from '../parse/scope.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ConfigEntry, DeltaItem, Scope, ScopeChange, StateDelta } from '../types.ts';
import { scopeKey, type LayerScope } from './layer.ts';

/** The new values of one scope. */
export interface ChangePart {
  readonly scope: LayerScope;
  readonly delta: StateDelta;
}

/** Returns one part per scope, and so one per node. */
export function* partsOf({ values }: Pick<Change, 'values'>): Generator<ChangePart, void, undefined> {
  for (const { node_values = [], scope, state_delta } of values) {
    if (scope === 'Global' || !('Nodes' in scope)) {
      yield { scope, delta: state_delta };
      continue;
    }
    for (const [at, Node] of scope.Nodes.entries()) {
      let delta = state_delta;
      for (const { key, kind, values: own } of node_values)
        delta = {
          ...delta,
          [kind]: delta[kind].map((item) => (item.key === key ? { ...item, value: own[at] ?? null } : item)),
        };
      yield { scope: { Node }, delta };
    }
  }
}

const indexes = new WeakMap<Change, ReadonlyMap<string, StateDelta>>();

/** Returns what a change declares for one scope, or undefined. */
export function deltaIn(change: Change, scope: LayerScope): StateDelta | undefined {
  const index =
    indexes.get(change) ?? new Map(Array.from(partsOf(change), (part) => [scopeKey(part.scope), part.delta]));
  indexes.set(change, index);
  return index.get(scopeKey(scope));
}

/** Returns the entry as if it had changed only this scope, for a reader who has rights only there. */
export function entryIn(entry: ConfigEntry, scope: Scope): ConfigEntry {
  const { change, ...rest } = entry;
  return change === undefined ? entry : { ...rest, scope, state_delta: deltaIn(change, scope) ?? null };
}

/** Returns the scopes of a change as text: `group gpu`, or `4 scopes`. */
export function formatChange({ groups, moves, values }: Change): string {
  const scopes = [
    ...values.map(({ scope }) => scope),
    ...groups.map(({ name }) => ({ Group: name })),
    ...moves.map(({ nodes }) => scopeOfNodes(nodes)),
  ];
  const nodes = scopes.flatMap(nodesIn);
  const others = new Set(scopes.filter((scope) => nodesIn(scope).length === 0).map(formatScope));
  const [only = '', ...more] = [...others, ...(nodes.length === 0 ? [] : [formatScope(scopeOfNodes(nodes))])];
  return more.length === 0 && only.length <= NAME_LENGTH_MAX
    ? only
    : `${String(others.size + new Set(nodes).size)} scopes`;
}

const NAME_LENGTH_MAX = 40;

interface NodePart {
  readonly node: string;
  readonly delta: StateDelta;
}

/** The opposite of `partsOf`. Nodes share a list if their items differ only in the values. */
export function packParts(parts: Iterable<ChangePart>): readonly ScopeChange[] {
  const packed: ScopeChange[] = [];
  const alike = new Map<string, NodePart[]>();
  for (const { scope, delta } of parts) {
    if (scope === 'Global' || !('Node' in scope)) {
      packed.push({ scope, state_delta: delta });
      continue;
    }
    const shape = JSON.stringify(
      DELTA_KINDS.map((kind) =>
        delta[kind].map(({ action, key, spec, value }) => [
          action,
          key,
          spec,
          kind === 'mounts' ? value : value === null,
        ]),
      ),
    );
    const nodes = alike.get(shape) ?? [];
    nodes.push({ node: scope.Node, delta });
    alike.set(shape, nodes);
  }
  for (const nodes of alike.values()) {
    nodes.sort((a, b) => (a.node < b.node ? -1 : 1));
    for (let at = 0; at < nodes.length; at += LISTED_NODES_MAX)
      packed.push(...packNodes(nodes.slice(at, at + LISTED_NODES_MAX)));
  }
  return packed;
}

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
