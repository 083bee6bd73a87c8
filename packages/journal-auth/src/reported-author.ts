/** The authors of records that compute nodes report. */
import { RECORD_TYPES, type Author, type Identity, type NewConfigEntry } from '@pact-journal/journal-state';
import { isReserved, NODE_ROLE, type Caller } from './caller.ts';

/** The roles under which agents write about themselves. */
const AGENT_ROLES: readonly string[] = [NODE_ROLE, 'pact-service-agent'];

/**
 * Returns the author of a record of what was done on a node. If the node reports it, the person or program that did it
 * stays the author. `author`: the author by the credentials of the caller. `claimed`: the one in the request.
 */
export function reportedAuthor(
  caller: Caller,
  author: Identity | undefined,
  claimed: () => Identity | undefined,
): Author | undefined {
  const given = caller.kind === 'node' ? claimed() : undefined;
  if (caller.kind !== 'node' || given === undefined) return author;
  const { principal, principal_type, role } = given;
  const isUnknown = principal.trim() === '' || role.trim() === '';
  if (isUnknown || isReserved(principal) || AGENT_ROLES.includes(role)) return author;
  return { principal, principal_type, reported_by: caller.nodeId, role };
}

/** Like {@link reportedAuthor}. All entries that record nothing of this kind have the author of the credentials. */
export function entryAuthor(
  caller: Caller,
  author: Identity | undefined,
  type: NewConfigEntry['entry_type'] | undefined,
  claimed: () => Identity | undefined,
): Author | undefined {
  return type !== undefined && RECORD_TYPES.includes(type) ? reportedAuthor(caller, author, claimed) : author;
}
