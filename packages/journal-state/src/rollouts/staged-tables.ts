/** A view of the tables in which the change of a rollout is committed. It copies only the layers that differ. */
import { KeyCell, UNSET } from '../config/cell.ts';
import { keysOf } from '../config/change-parts.ts';
import type { Layer, LayerScope } from '../config/layer.ts';
import { VersionReader } from '../config/resolve.ts';
import { nodesIn } from '../parse/scope.ts';
import { GroupTable } from '../tables/groups.ts';
import { assignedTo, type NodeTable, type PresentNode } from '../tables/nodes.ts';
import type { ScopeTable } from '../config/scopes.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ComputeNodeId, VClusterId } from '../types.ts';
import { declarationsAt, keysIn, scopesAt, type Staged } from './as-if.ts';

/** The view follows later entries. It is only for reading the present configuration, groups and assignments. */
export function stagedTables(tables: Tables, staged: Staged): Tables {
  const groups = stagedGroups(tables, staged);
  return overlaid(tables, {
    scopes: stagedScopes(tables, staged),
    nodes: stagedNodes(tables.nodes, staged),
    groups: overlaid(tables.groups, {
      of: (nodeId) => groups().of(nodeId),
      get: (name) => groups().get(name),
      all: () => groups().all(),
    }),
  });
}

/** Returns an object in which these members replace the original ones. The tables have private fields, so it cannot inherit. */
function overlaid<Base extends object>(base: Base, own: Partial<Base>): Base {
  return new Proxy(base, {
    get(_, name): unknown {
      if (Object.hasOwn(own, name)) return Reflect.get(own, name);
      const value: unknown = Reflect.get(base, name);
      return typeof value === 'function' && name !== 'sha256' ? value.bind(base) : value;
    },
  });
}

function stagedScopes(tables: Tables, staged: Staged): ScopeTable {
  const { scopes } = tables;
  const allKeys = [
    ...new Set(
      staged.change.values.flatMap(({ state_delta }) =>
        DELTA_KINDS.flatMap((kind) =>
          state_delta[kind].flatMap(({ key }) => scopes.keys.find(kind, key) ?? []),
        ),
      ),
    ),
  ];
  const copies = new Map<Layer, Layer>();
  const layerFor = (layer: Layer): Layer => {
    const known = copies.get(layer);
    if (known?.revision === layer.revision && known.version === layer.version) return known;
    const kept = allKeys.filter((of) => of.kept > 0 && layer.cell(of)?.isKept === true);
    const keys = new Set([...keysIn(tables, staged, layer.scope), ...kept]);
    const cells = Array.from(keys, (of) => {
      const wider = scopesAt(tables, layer.scope, { staged });
      const declared = declarationsAt(tables, wider, of, { staged }, new VersionReader(tables.entries)).at(
        -1,
      );
      const old = layer.cell(of);
      if (old?.isKept === true && declared?.set_by === old.setBy) return old;
      const cell = new KeyCell(layer.scope, of);
      cell.set({ seq: staged.id, setBy: declared === undefined ? UNSET : staged.id }, declared);
      return cell;
    });
    if (cells.length === 0) return layer;
    const copy = layer.with(cells);
    copies.set(layer, copy);
    return copy;
  };
  const find = (scope: LayerScope): Layer | undefined => {
    const layer = scopes.find(scope);
    return layer && layerFor(layer);
  };
  return overlaid(scopes, {
    get global() {
      return layerFor(scopes.global);
    },
    groups: overlaid(scopes.groups, { get: (Group) => find({ Group }) }),
    find,
    findVCluster: (VCluster) => find({ VCluster }),
    findNode: (Node) => find({ Node }),
  });
}

function stagedGroups({ groups }: Tables, { change }: Staged): () => GroupTable {
  let known = { revision: -1, table: groups };
  return () => {
    if (change.groups.length === 0) return groups;
    if (known.revision !== groups.revision) {
      known = { revision: groups.revision, table: new GroupTable() };
      for (const group of groups.all()) known.table.set(group);
      for (const group of change.groups) known.table.set({ order: groups.at(group.name).order, ...group });
    }
    return known.table;
  };
}

function stagedNodes(nodes: NodeTable, { change, id }: Staged): NodeTable {
  const moved = new Map(change.moves.flatMap((move) => move.nodes.map((name) => [name, move.to] as const)));
  const named = new Set([
    ...moved.keys(),
    ...Array.from(keysOf(change), ({ scope }) => nodesIn(scope)).flat(),
  ]);
  const assignment = (nodeId: ComputeNodeId): VClusterId | null => {
    const to = moved.get(nodeId);
    return to === undefined ? nodes.assignment(nodeId) : to;
  };
  function* withNamed(others: Iterable<PresentNode>): Generator<PresentNode, void, undefined> {
    for (const node of others) if (!named.has(node.node_id)) yield node;
    for (const node_id of named) {
      const assignments = [{ at: id, vcluster_id: assignment(node_id) }];
      yield { ...nodes.get(node_id), node_id, state: 'Committed', assignments };
    }
  }
  return overlaid(nodes, {
    assignment,
    all: () => withNamed(nodes.all()),
    *membersOf(vclusterId) {
      for (const node of withNamed(nodes.membersOf(vclusterId)))
        if (assignedTo(node) === vclusterId) yield node;
    },
  });
}
