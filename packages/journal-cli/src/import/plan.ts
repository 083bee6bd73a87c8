/** Compares what an imported file declares with the journal. */
import {
  DELTA_KINDS,
  deltaSize,
  formatScope,
  LISTED_NODES_MAX,
  nodesIn,
  scopeOfNodes,
  type ComputeNodeId,
  type EntryScope,
  type StateDelta,
  type VClusterId,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { sameItem } from '@pact-journal/site-config/internal/files';
import type { Settings, Wanted } from '@pact-journal/site-config/internal/import';
import { declaredItems, noItems, type DeclaringScope, type Items } from '../input/declared.ts';
import { checkReadable, knownVClusters } from '../input/unknown-vcluster.ts';
import { listedNodes } from '../input/known-nodes.ts';

/** Nodes that move from one virtual cluster to another. */
export interface Move {
  readonly nodes: readonly ComputeNodeId[];
  readonly from: VClusterId | null;
  readonly to: VClusterId;
}

/** New values of a scope, or the same new values of several nodes. */
export interface Change {
  readonly scope: EntryScope;
  readonly delta: StateDelta;
}

export interface Plan {
  /** Virtual clusters that do not exist yet. */
  readonly created: readonly VClusterId[];
  readonly moves: readonly Move[];
  /** The changes of virtual clusters, with an empty one for each new cluster without values. */
  readonly vclusters: readonly Change[];
  readonly nodes: readonly Change[];
}

export const isEmpty = ({ moves, vclusters, nodes }: Plan): boolean =>
  moves.length + vclusters.length + nodes.length === 0;

/**
 * Returns what the journal lacks. An import removes no key. But if a node has an own value for a key of its virtual cluster in
 * the file, this value ends, so that the node boots with the one in the file.
 */
export async function planOf(journal: JournalClient, wanted: Wanted): Promise<Plan> {
  const [known, present, declared] = await Promise.all([
    knownVClusters(journal),
    listedNodes(journal),
    declaredItems(journal),
  ]);
  const created = [...wanted.vclusters.keys()].filter((name) => !known.includes(name));
  for (const name of created) await checkReadable(journal, name);
  const vclusters = [...wanted.vclusters].flatMap(([VCluster, settings]) => {
    const delta = missing(settings, declared.get(formatScope({ VCluster })));
    return created.includes(VCluster) || deltaSize(delta) > 0 ? [{ scope: { VCluster }, delta }] : [];
  });
  const changed = new Set(vclusters.flatMap(({ delta }) => keysOf(delta)));
  const nodes = [...new Set([...wanted.assignments.keys(), ...wanted.nodes.keys()])].flatMap((Node) => {
    const delta = changeOfNode(wanted, Node, declared.get(formatScope({ Node })), changed);
    return deltaSize(delta) > 0 ? [{ scope: { Node }, delta }] : [];
  });
  return { created, moves: movesOf(wanted, present), vclusters, nodes: combined(nodes) };
}

const keysOf = (delta: StateDelta): readonly string[] =>
  DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key }) => `${kind} ${key}`));

/** Combines equal changes of nodes, so that they need one entry. */
function combined(changes: readonly Change[]): readonly Change[] {
  const alike = new Map<string, { readonly nodes: ComputeNodeId[]; readonly delta: StateDelta }>();
  for (const { scope, delta } of changes) {
    const text = JSON.stringify(delta);
    const group = alike.get(text) ?? { nodes: [], delta };
    group.nodes.push(...nodesIn(scope));
    alike.set(text, group);
  }
  return [...alike.values()].flatMap(({ nodes, delta }) =>
    partsOf(nodes).map((part) => ({ scope: scopeOfNodes(part), delta })),
  );
}

/** Splits nodes into lists that fit into an entry. */
export function partsOf(nodes: readonly ComputeNodeId[]): readonly (readonly ComputeNodeId[])[] {
  const count = Math.ceil(nodes.length / LISTED_NODES_MAX);
  return Array.from({ length: count }, (_, at) =>
    nodes.slice(at * LISTED_NODES_MAX, (at + 1) * LISTED_NODES_MAX),
  );
}

function movesOf(
  { assignments }: Wanted,
  present: ReadonlyMap<ComputeNodeId, VClusterId | null>,
): readonly Move[] {
  const moves = new Map<string, Move & { readonly nodes: ComputeNodeId[] }>();
  for (const [node, to] of assignments) {
    const from = present.get(node) ?? null;
    if (from === to) continue;
    const key = JSON.stringify([from, to]);
    const move = moves.get(key) ?? { nodes: [], from, to };
    move.nodes.push(node);
    moves.set(key, move);
  }
  return [...moves.values()];
}

function changeOfNode(
  { assignments, nodes, vclusters }: Wanted,
  name: ComputeNodeId,
  declared: DeclaringScope | undefined,
  changed: ReadonlySet<string>,
): StateDelta {
  const delta = missing(nodes.get(name) ?? NOTHING, declared, changed);
  if (declared === undefined) return delta;
  const common = vclusters.get(assignments.get(name) ?? '') ?? NOTHING;
  for (const { kind, item } of common.values())
    if (declared.items[kind].some(({ key }) => key === item.key))
      delta[kind].push({ action: 'Unset', key: item.key, previous: null, value: null });
  return delta;
}

const NOTHING: Settings = new Map();

/**
 * Returns the settings that the scope does not declare, or declares differently. Also returns the ones in `changed`, which
 * the import changes in a wider scope: a value that a rollback restored would end then.
 */
function missing(
  settings: Settings,
  declared: DeclaringScope | undefined,
  changed: ReadonlySet<string> = new Set(),
): Items {
  const delta = noItems();
  for (const [name, { kind, item }] of settings) {
    const present = declared?.items[kind].find(({ key }) => key === item.key);
    if (changed.has(name) || !sameItem(item, present)) delta[kind].push(item);
  }
  return delta;
}
