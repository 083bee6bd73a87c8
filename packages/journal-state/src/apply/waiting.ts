/**
 * Checks a change again after it has waited, because permissions and policies can change meanwhile. The leader runs these checks before it
 * proposes a command, so they need no feature level.
 */
import { JournalStateError } from '../errors.ts';
import { nodesIn } from '../parse/scope.ts';
import { certifiedName } from '../principals.ts';
import { checkRequired } from '../rollouts/guards.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, ConfigEntry, Identity } from '../types.ts';
import { wantsApproval } from './change-reach.ts';

/** Returns the reason if the author is a revoked user or a decommissioned node. */
export function revocationOf({ nodes, revokedUsers }: Tables, { principal }: Identity): string | undefined {
  const isRevoked = principal.startsWith('node:')
    ? nodes.get(principal.slice('node:'.length))?.enrollment?.state === 'Revoked'
    : revokedUsers.has(certifiedName(principal) ?? '');
  return isRevoked ? `its author ${principal} was revoked` : undefined;
}

/** Returns the nodes that an entry changes by name or through a group, after the entry `at` or now. */
const nodesOf = ({ groups }: Tables, entry: ConfigEntry, at?: number): readonly ComputeNodeId[] =>
  (entry.change?.values ?? [entry]).flatMap(({ scope }) =>
    scope !== 'Global' && 'Group' in scope ? groups.at(scope.Group, at).nodes : nodesIn(scope),
  );

/**
 * An entry stores only one of its author's roles. So the author is known to have permission only in the virtual clusters that the change
 * reached when it was requested.
 */
function lostPermission(tables: Tables, entry: ConfigEntry): string | undefined {
  const { assignment, author, change, sequence } = entry;
  if (!/^pact-(?:ops|regulated)-/u.test(author.role) || assignment !== undefined) return undefined;
  const permitted = new Set([
    ...nodesOf(tables, entry, sequence).map((id) => tables.nodes.assignmentAt(id, sequence)),
    ...(change?.values ?? []).flatMap(({ scope }) =>
      scope !== 'Global' && 'VCluster' in scope ? scope.VCluster : [],
    ),
  ]);
  const isForeign = (id: ComputeNodeId): boolean =>
    tables.nodes.has(id) && !permitted.has(tables.nodes.assignment(id));
  return nodesOf(tables, entry).some(isForeign)
    ? `it now reaches a node outside the virtual clusters for which ${author.principal} requested it`
    : undefined;
}

/** Returns why the author of a request or a rollout may no longer make its change, or undefined. */
export const objectionToAuthor = (tables: Tables, entry: ConfigEntry): string | undefined =>
  revocationOf(tables, entry.author) ?? lostPermission(tables, entry);

/** Returns why a rollout that no node has yet must not start now, or undefined. */
export function objectionToStart(tables: Tables, { change, id, plan }: ActiveRollout): string | undefined {
  const entry = tables.entries.get(id);
  const objection = objectionToAuthor(tables, entry);
  if (objection !== undefined) return objection;
  if (entry.decision === undefined && wantsApproval(tables, change))
    return 'a policy now requires approval by a second person: request the change again';
  try {
    checkRequired(tables, change, plan);
    return undefined;
  } catch (error) {
    if (error instanceof JournalStateError && error.code === 'rolloutRequired') return error.message;
    throw error;
  }
}
