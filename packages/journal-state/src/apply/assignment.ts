/** Moves of nodes between virtual clusters (`AssignNode`). */
import { isNarrow, layersOf } from '../config/layers-of.ts';
import { JournalStateError } from '../errors.ts';
import { parseStateDelta, mapKinds, compareKeys } from '../parse/delta.ts';
import { refuse } from '../parse/fields.ts';
import { nodesIn } from '../parse/scope.ts';
import { protectedReaders } from '../policy/reach.ts';
import { checkMovedAgainstRollouts } from '../rollouts/guards.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  ComputeNodeId,
  EntryScope,
  EntrySeq,
  Identity,
  JournalCommand,
  NewConfigEntry,
  NodeMove,
  StateDelta,
  VClusterId,
} from '../types.ts';
import { appendSpecial, ask } from './append.ts';
import type { Appended } from './append.ts';
import { checkNodeList } from './node-list.ts';
import { NO_CHANGES, NO_VCLUSTERS } from './outcome.ts';
import type { StateChanges } from './outcome.ts';
import { checkHistory, checkName, checkNames } from './quota.ts';

export type AssignNodes = Extract<JournalCommand, { readonly type: 'AssignNode' | 'AssignNodes' }>;

/**
 * Moves nodes by appending one entry in their scope. If the old or the new virtual cluster requires a second person,
 * the entry is a PendingApproval. If the nodes are already there, no entry is appended. In old logs, a command without
 * an author moves the node without an entry. @throws JournalStateError with the code of the broken rule. Then nothing
 * has changed
 */
export function assignNodes(
  tables: Tables,
  command: AssignNodes,
): Appended | { readonly changes: StateChanges } {
  checkMoves(tables, command);
  if (command.remove === true) return removeNodes(tables, command);
  const { author, message, vcluster_id } = command;
  const scope = scopeOf(command);
  const nodes = nodesIn(scope);
  const from = tables.nodes.assignment(nodes[0] ?? '');
  if (author === undefined || from === vcluster_id) {
    const assigned = nodes.filter((id) => tables.nodes.assign(id, vcluster_id, tables.entries.length));
    return { changes: assigned.length > 0 ? { staleOverlays: NO_VCLUSTERS, assigned } : NO_CHANGES };
  }
  checkHistory(tables, author);
  if (vcluster_id !== null && tables.policies.twoPersons.has(vcluster_id))
    for (const id of nodes) checkLasting(tables, id);
  const assignment: NodeMove = { from, to: vcluster_id };
  const words = moveWords(assignment);
  const entry: NewConfigEntry = {
    author,
    emergency_reason: null,
    entry_type: 'Commit',
    message: message === undefined ? words : `${words}: ${message}`,
    parent: null,
    policy_ref: null,
    scope,
    state_delta: null,
    ttl_seconds: null,
  };
  return isProtected(tables, from, vcluster_id)
    ? ask(tables, entry, 'Commit', { assignment })
    : appendSpecial(tables, entry, { assignment });
}

/** Returns true if a second person must approve the move. */
export function needsApproval(tables: Tables, command: AssignNodes): boolean {
  const from = tables.nodes.assignment(nodesIn(scopeOf(command))[0] ?? '');
  return from !== command.vcluster_id && isProtected(tables, from, command.vcluster_id);
}

/** Like `needsApproval`, but also for the removal of a node without a virtual cluster. */
export const moveWantsApproval = (tables: Tables, command: AssignNodes): boolean =>
  needsApproval(tables, command) || (command.remove === true && isProtected(tables));

/** Returns true if one of the virtual clusters requires a second person, or one whose templates list all nodes. */
const isProtected = (tables: Tables, ...vclusters: readonly (VClusterId | null)[]): boolean =>
  vclusters.some((id) => id !== null && tables.policies.twoPersons.has(id)) ||
  protectedReaders(tables, () => true).length > 0;

/** Removes nodes and all that they declare. Removing them again changes nothing. */
function removeNodes(tables: Tables, command: AssignNodes): Appended | { readonly changes: StateChanges } {
  const entry = removalEntry(tables, command);
  const nodes = nodesIn(entry.scope);
  if (nodes.every((id) => !tables.nodes.has(id))) return { changes: NO_CHANGES };
  checkHistory(tables, entry.author);
  const from = tables.nodes.assignment(nodes[0] ?? '');
  const assignment: NodeMove = { from, removed: true, to: null };
  return isProtected(tables, from)
    ? ask(tables, entry, 'Commit', { assignment })
    : appendSpecial(tables, entry, { assignment });
}

/** Removes a node without asking for an approval, because its removal has had one. @throws JournalStateError */
export function removeApproved(
  tables: Tables,
  node_id: ComputeNodeId,
  author: Identity,
  message: string,
): Appended {
  const command = { type: 'AssignNode', node_id, vcluster_id: null, remove: true, author, message } as const;
  checkMoves(tables, command);
  const assignment: NodeMove = { from: tables.nodes.assignment(node_id), removed: true, to: null };
  return appendSpecial(tables, removalEntry(tables, command), { assignment });
}

function removalEntry(tables: Tables, command: AssignNodes): NewConfigEntry {
  const { author, message } = command;
  if (author === undefined) return refuse('author', 'the person who removes the node', author);
  const scope = scopeOf(command);
  return {
    author,
    emergency_reason: null,
    entry_type: 'Commit',
    message: message === undefined ? 'removed' : `removed: ${message}`,
    parent: null,
    policy_ref: null,
    scope,
    state_delta: unsetAll(tables, nodesIn(scope)),
    ttl_seconds: null,
  };
}

const scopeOf = (command: AssignNodes): EntryScope =>
  command.type === 'AssignNode' ? { Node: command.node_id } : { Nodes: command.node_ids };

/** Returns an Unset for each key that one of the nodes declares. It changes nothing on the others. */
function unsetAll(tables: Tables, nodes: readonly ComputeNodeId[]): StateDelta {
  const layers = nodes.flatMap((id) => tables.scopes.findNode(id) ?? []);
  const delta = mapKinds((kind) => {
    const cells = layers.flatMap((layer) => layer.cells(kind).filter(({ isUnset }) => !isUnset));
    const keys = [...new Set(cells.map(({ of }) => of.key))].sort(compareKeys);
    return keys.map((key) => ({ action: 'Unset', key }));
  });
  return parseStateDelta(delta);
}

/** Returns the message of the entry, for places that show only messages. */
function moveWords({ from, to }: NodeMove): string {
  if (to === null) return `taken out of ${from ?? ''}`;
  return from === null ? `assigned to ${to}` : `moved from ${from} to ${to}`;
}

/**
 * Refuses a value with a TTL, because an older value would replace it later, and the second person has not seen that
 * one. @throws JournalStateError `nodeChanged`
 */
export function checkLasting(tables: Tables, nodeId: ComputeNodeId): void {
  for (const { of, setBy } of tables.scopes.findNode(nodeId)?.allCells() ?? []) {
    const until = setBy < 0 ? undefined : tables.expiryOf(setBy);
    if (until === undefined) continue;
    const what = `node ${nodeId} has ${of.kind} ${of.key} only until ${until}`;
    throw new JournalStateError(
      'nodeChanged',
      `node_id: ${what}; move it after that, or set the value for good`,
    );
  }
}

/** Checks the moves of one command against the present state. @throws JournalStateError with the code of the broken rule */
export function checkMoves(tables: Tables, command: AssignNodes): void {
  if (command.remove === true) checkRemoval(tables, command);
  checkMovedAgainstRollouts(tables, nodesIn(scopeOf(command)), command.vcluster_id);
  if (command.type === 'AssignNode') return checkAssignment(tables, command.node_id, command.vcluster_id);
  const { node_ids, vcluster_id } = command;
  checkNames(tables, node_ids);
  const [first = ''] = node_ids;
  const from = tables.nodes.assignment(first);
  for (const id of node_ids) {
    checkAssignment(tables, id, vcluster_id);
    const other = tables.nodes.assignment(id);
    if (other === from) continue;
    const belongs = `node ${id} belongs to ${other ?? 'no vcluster'}, and node ${first} to ${from ?? 'none'}`;
    throw new JournalStateError('nodeChanged', `node_ids: ${belongs}; move them with two commands`);
  }
}

/** Nodes in an emergency cannot be removed, because the emergency would stay active. */
function checkRemoval(tables: Tables, command: AssignNodes): void {
  if (command.vcluster_id !== null) refuse('vcluster_id', 'null if the node is removed', command.vcluster_id);
  checkNodeList(tables, removalEntry(tables, command));
  const active = nodesIn(scopeOf(command)).find((id) => tables.emergencies.get({ Node: id }) !== undefined);
  if (active === undefined) return;
  throw new JournalStateError('emergencyActive', `node_id: node ${active} is in an emergency; end it first`);
}

/** A2: a node cannot move from its own emergency into another one. */
export function checkAssignment(tables: Tables, nodeId: ComputeNodeId, vclusterId: VClusterId | null): void {
  checkName(tables, { Node: nodeId });
  if (vclusterId !== null) checkName(tables, { VCluster: vclusterId });
  if (vclusterId === null || tables.emergencies.get({ Node: nodeId }) === undefined) return;
  if (tables.emergencies.get({ VCluster: vclusterId }) === undefined) return;
  const where = `vcluster ${vclusterId}, where another emergency is under way`;
  throw new JournalStateError(
    'emergencyActive',
    `node_id: node ${nodeId} is in an emergency and cannot move to ${where}`,
  );
}

/**
 * Checks that the approver has seen the present state: the node has not moved, and has no new configuration that it
 * would bring along. @throws JournalStateError `nodeChanged` or `emergencyActive`
 */
export function checkApprovedMove(
  tables: Tables,
  nodeId: ComputeNodeId,
  { from, to }: NodeMove,
  asked: EntrySeq,
): void {
  const now = tables.nodes.assignment(nodeId);
  // A move is an entry of the node too.
  if (
    now !== from ||
    layersOf(tables, { Node: nodeId }).some((layer) => isNarrow(layer) && layer.version > asked)
  ) {
    const what = `node ${nodeId} has been moved or changed since approval ${String(asked)} was asked for`;
    throw new JournalStateError('nodeChanged', `pending: ${what}; ask for it again`, { path: 'pending' });
  }
  checkAssignment(tables, nodeId, to);
}
