/** Reduces an entry that changes several scopes to the part that a user can read. */
import { status } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { readingTargets } from '@pact-journal/journal-auth/internal/roles';
import { nodesIn, scopeOfNodes } from '@pact-journal/journal-state';
import type { Change, ConfigEntry, NodeMove } from '@pact-journal/journal-state';
import { packParts, partsOf } from '@pact-journal/journal-state/internal/commands';
import { stepIn } from '@pact-journal/journal-state/internal/rollouts';
import { RpcError } from '@pact-journal/rpc-server';
import type { JournalMember } from '../member/member.ts';
import { noEntry, notFound } from '../rpc/errors.ts';

type Context = Pick<JournalMember, 'access' | 'journal'>;
type CanRead = (item: Parameters<typeof readingTargets>[0]) => boolean;

/** Returns the entry itself if the caller can read all of it, and undefined if no part concerns the caller. */
export function readablePart(
  entry: ConfigEntry,
  caller: Caller,
  context: Context,
  action: 'follow' | 'read' = 'follow',
): ConfigEntry | undefined {
  const { access, journal } = context;
  const canRead: CanRead = (item) => access.canRead(caller, readingTargets(item, journal()), action);
  if (access.canRead(caller, [{ kind: 'everything' }])) return entry;
  if (isForeignNote(entry, caller, context)) return undefined;
  // The record of a site is global, but has items of all its scopes.
  if (canRead(entry)) return entry.rollout?.step === 'acknowledge' ? stepIn(entry, 'Global') : entry;
  if (caller.kind !== 'user') return undefined;
  if (entry.change !== undefined) {
    const change = partOfChange(entry.change, entry.sequence, canRead, context);
    return change && { ...withoutGroupNodes(entry), change };
  }
  const nodes = nodesIn(entry.scope).filter((Node) => canRead({ scope: { Node } }));
  // For the global scope, `stepIn` removes the names and outputs of all nodes.
  return nodes.length === 0 ? undefined : { ...stepIn(entry, 'Global'), scope: scopeOfNodes(nodes) };
}

/**
 * Steps such as a pause, an abort or an acknowledgement are stored as global. A caller gets them only with a part of their change.
 * The nodes of a group without values are global too, and a caller gets them only if it can read all of them.
 */
export function isForeignNote(
  { change, group, rollout, scope }: ConfigEntry,
  caller: Caller,
  context: Context,
): boolean {
  if (group !== undefined) {
    const nodes = (group.nodes ?? []).map((id) => ({ kind: 'node', id }) as const);
    return !context.access.canRead(caller, nodes.length > 0 ? nodes : [{ kind: 'everything' }], 'follow');
  }
  if (scope !== 'Global' || change !== undefined) return false;
  const first = rollout && rollout.step !== 'start' ? context.journal().entry(rollout.id) : undefined;
  return first !== undefined && readablePart(first, caller, context) === undefined;
}

/** The message of `group set` lists all nodes of the group, even if they belong to other virtual clusters. */
export function withoutGroupNodes(entry: ConfigEntry): ConfigEntry {
  const [group] = entry.change?.groups ?? [];
  if (group === undefined) return entry;
  const words = `group ${group.name}`;
  if (entry.message?.startsWith(`${words}: `) !== true) return entry;
  const reason = entry.message.indexOf(': ', words.length + 2);
  return { ...entry, message: words + (reason < 0 ? '' : entry.message.slice(reason)) };
}

/** Returns the caller's part of an entry. Throws NOT_FOUND or PERMISSION_DENIED. */
export function readableEntryAt(
  sequence: number,
  caller: Caller,
  context: Context,
  action: 'follow' | 'read',
): ConfigEntry {
  const entry = context.journal().entry(sequence);
  if (entry === undefined) throw notFound(noEntry(sequence, context.journal().entryCount));
  const part = readablePart(entry, caller, context, action);
  if (part !== undefined) return part;
  throw new RpcError(
    status.PERMISSION_DENIED,
    `you are not allowed to read entry ${String(sequence)}: it belongs to other scopes`,
  );
}

/** The values of a group need permission for all its nodes. With permission for some, the entry is listed, and its effect shows what they got. */
function partOfChange(
  change: Change,
  sequence: number,
  canRead: CanRead,
  { journal }: Context,
): Change | undefined {
  const readsNode = (Node: string): boolean => canRead({ scope: { Node } });
  const readsMove = ({ from, to }: NodeMove): boolean =>
    [from, to].some((VCluster) => VCluster !== null && canRead({ scope: { VCluster } }));
  const values = change.values.flatMap((value) => {
    const nodes = nodesIn(value.scope);
    if (nodes.length === 0)
      return canRead({ scope: 'Global', change: { groups: [], moves: [], values: [value] } }) ? [value] : [];
    const own = new Set(nodes.filter(readsNode));
    if (own.size === 0) return [];
    if (own.size === nodes.length) return [value];
    return packParts(
      [...partsOf({ values: [value] })].filter(({ scope }) => nodesIn(scope).some((id) => own.has(id))),
    );
  });
  const moves = change.moves
    .map((move) => (readsMove(move) ? move : { ...move, nodes: move.nodes.filter(readsNode) }))
    .filter(({ nodes }) => nodes.length > 0);
  const groups = change.groups
    .map((group) => ({ ...group, nodes: group.nodes?.filter(readsNode) ?? [] }))
    .filter(({ nodes }) => nodes.length > 0);
  const policies =
    change.policies?.filter(({ vcluster_id }) => canRead({ scope: { VCluster: vcluster_id } })) ?? [];
  const wasOwn = (id: string): boolean => {
    const VCluster =
      journal()
        .assignments(id)
        .findLast(({ at }) => at <= sequence)?.vcluster_id ?? null;
    return readsNode(id) && (VCluster === null || canRead({ scope: { VCluster } }));
  };
  // A node that has joined the group or the caller's virtual cluster later does not make the group's earlier entries readable.
  const hasReached = (group: string): boolean => {
    const { nodeGroups } = journal();
    return nodeGroups.nodesOf(group).some(readsNode) && nodeGroups.nodesAt(group, sequence).some(wasOwn);
  };
  const isConcerned =
    policies.length + values.length + moves.length + groups.length > 0 ||
    change.values.some(({ scope }) => scope !== 'Global' && 'Group' in scope && hasReached(scope.Group));
  return isConcerned
    ? {
        groups,
        moves,
        ...(policies.length > 0 && { policies }),
        ...(change.undoes !== undefined && { undoes: change.undoes }),
        values,
      }
    : undefined;
}
