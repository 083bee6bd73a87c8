import { bisect } from '../bisect.ts';
import { assert } from '../errors.ts';
import { utf8Exceeds } from '../canonical.ts';
import { HOST_LIST_SIZE_BYTES_MAX, ID_SIZE_BYTES_MAX, SIZE_LIMITS } from '../limits.ts';
import type { ComputeNodeId, EntryScope, GroupScope, NodeList, Scope } from '../types.ts';
import { id, isRecord, refuse, refuseSize, text } from './fields.ts';
import { foldNames } from './fold-names.ts';
import { hostListOf, nodeSetOf } from './node-set.ts';

const EXPECTED = '"Global", {"VCluster": id} or {"Node": id}';

/** Parses a scope. @throws JournalStateError `malformed` or `tooLarge` */
export function parseScope(json: unknown, path = 'scope'): Scope {
  if (json === 'Global') return 'Global';
  if (!isRecord(json)) return refuse(path, EXPECTED, json);
  const fields = Object.keys(json);
  if (fields.length !== 1) return refuse(path, EXPECTED, json);
  if (fields[0] === 'VCluster') return { VCluster: id(json['VCluster'], `${path}.VCluster`) };
  if (fields[0] === 'Node') return { Node: id(json['Node'], `${path}.Node`) };
  return refuse(path, EXPECTED, json);
}

/** Parses the scope of an entry, which can be a list of nodes. @throws JournalStateError `malformed` or `tooLarge` */
export function parseEntryScope(json: unknown, path = 'scope'): EntryScope {
  const isList = isRecord(json) && Object.hasOwn(json, 'Nodes') && Object.keys(json).length === 1;
  return isList ? { Nodes: parseNodes(json['Nodes'], `${path}.Nodes`) } : parseScope(json, path);
}

/** Parses the scope of an operation, which can be a host list. @throws JournalStateError `malformed` or `tooLarge` */
export function parseOperationScope(json: unknown, path: string): Scope {
  const Node = isRecord(json) && Object.keys(json).length === 1 ? json['Node'] : undefined;
  const nodes = typeof Node === 'string' ? nodeSetOf({ Node }) : undefined;
  // A short text that is a valid name stays valid, as in older logs.
  if (nodes === undefined || !utf8Exceeds(String(Node), ID_SIZE_BYTES_MAX)) return parseScope(json, path);
  const list = text(Node, `${path}.Node`, HOST_LIST_SIZE_BYTES_MAX);
  for (const name of nodes.lastNames()) id(name, `${path}.Node`);
  return { Node: list };
}

/** Parses the names of a `NodeList`. @throws JournalStateError `malformed` or `tooLarge` */
export function parseNodes(json: unknown, path: string): readonly ComputeNodeId[] {
  if (!Array.isArray(json)) return refuse(path, 'an array of nodes', json);
  if (json.length < 2) return refuse(path, 'at least 2 nodes', json.length);
  if (json.length > SIZE_LIMITS.listedNodes)
    return refuseSize(path, `${String(SIZE_LIMITS.listedNodes)} nodes`);
  let before = '';
  return json.map((name: unknown, at) => {
    const node = id(name, `${path}[${String(at)}]`);
    if (node <= before) refuse(`${path}[${String(at)}]`, 'sorted and without repeats', node);
    before = node;
    return node;
  });
}

/** Returns the scope of an entry that changes these nodes. There must be at least one. */
export function scopeOfNodes(names: Iterable<ComputeNodeId>): EntryScope {
  const Nodes = [...new Set(names)].sort();
  const [first] = Nodes;
  assert(first !== undefined, 'an entry has a scope');
  return Nodes.length === 1 ? { Node: first } : { Nodes };
}

/** Returns true for the scope of an entry that changes several nodes. */
export function isNodeList(scope: EntryScope): scope is NodeList {
  return scope !== 'Global' && 'Nodes' in scope;
}

/** Returns each scope whose configuration the entry changes: one per node of a list, or the scope itself. */
export function scopesIn(scope: EntryScope): readonly Scope[] {
  return isNodeList(scope) ? scope.Nodes.map((name) => ({ Node: name })) : [scope];
}

/** Returns the nodes to which the entry applies by name. */
export function nodesIn(scope: EntryScope | GroupScope): readonly ComputeNodeId[] {
  if (scope === 'Global' || 'VCluster' in scope || 'Group' in scope) return [];
  return 'Node' in scope ? [scope.Node] : scope.Nodes;
}

/** Returns the scope of an entry whose type allows no list of nodes. */
export function singleScope(scope: EntryScope): Scope {
  assert(!isNodeList(scope), 'only changes of the configuration have several nodes');
  return scope;
}

/** Returns true if the entry applies to this node by name. */
export function namesNode(scope: EntryScope, nodeId: ComputeNodeId): boolean {
  if (scope === 'Global' || 'VCluster' in scope) return false;
  if ('Node' in scope) return scope.Node === nodeId;
  return placeIn(scope, nodeId) >= 0;
}

/** Returns the position of a node in a list, or -1. */
export function placeIn({ Nodes }: NodeList, nodeId: ComputeNodeId): number {
  const low = bisect(Nodes.length, (at) => (Nodes[at] ?? '') < nodeId);
  return Nodes[low] === nodeId ? low : -1;
}

/** Returns a scope as text: `global`, `vcluster ml-training`, `node n17`, `nodes n[001-512]`. */
export function formatScope(scope: EntryScope | GroupScope): string {
  if (scope === 'Global') return 'global';
  if ('Group' in scope) return `group ${scope.Group}`;
  if ('Nodes' in scope) return `nodes ${foldNames(scope.Nodes)}`;
  if ('VCluster' in scope) return `vcluster ${scope.VCluster}`;
  const list = hostListOf(scope);
  return list === undefined ? `node ${scope.Node}` : `nodes ${list}`;
}

/** Returns true if both scopes are the same. */
export function sameScope(a: EntryScope, b: EntryScope): boolean {
  if (a === 'Global' || b === 'Global') return a === b;
  if ('VCluster' in a) return 'VCluster' in b && a.VCluster === b.VCluster;
  if ('Node' in a) return 'Node' in b && a.Node === b.Node;
  return (
    'Nodes' in b && a.Nodes.length === b.Nodes.length && a.Nodes.every((name, at) => name === b.Nodes[at])
  );
}

export type LayerScope = Scope | GroupScope;

/** Returns a text that identifies the scope. */
export function scopeKey(scope: LayerScope): string {
  if (scope === 'Global') return 'global';
  if ('Group' in scope) return `group/${scope.Group}`;
  return 'VCluster' in scope ? `vcluster/${scope.VCluster}` : `node/${scope.Node}`;
}
