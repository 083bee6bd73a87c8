/** A site belongs to the role that has created it. Names are free to choose, so a name alone must not give access to another role's site. */
import { nodesIn } from '../../parse/scope.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ConfigEntry, EntryScope } from '../../types.ts';

/** A stored entry, or a proposed one, which has no sequence. */
export type SiteEntry = Pick<ConfigEntry, 'author' | 'policy_ref' | 'scope'> &
  Partial<Pick<ConfigEntry, 'change' | 'sequence'>>;

export interface SiteOwner {
  /** Empty for the administrators. */
  readonly role: string;
  /** For an operator: the virtual clusters of the role and of the change. */
  readonly vclusters: ReadonlySet<string>;
}

const OPERATOR = /^pact-(?:ops|regulated)-/u;

/** Returns the role if it is an operator's role, and otherwise an empty string. */
export const tenantOf = (role: string): string => (OPERATOR.test(role) ? role : '');

/** Returns the owner that a site would have if this entry were its first one. */
export function ownerOf({ nodes }: Tables, { author, change, scope, sequence }: SiteEntry): SiteOwner {
  const role = tenantOf(author.role);
  if (role === '') return { role, vclusters: new Set() };
  const vclustersIn = (each: EntryScope | { readonly Group: string }): readonly string[] => {
    if (each === 'Global' || 'Group' in each) return [];
    if ('VCluster' in each) return [each.VCluster];
    return nodesIn(each).flatMap((id) => nodes.assignmentAt(id, sequence ?? Infinity) ?? []);
  };
  const scopes = change?.values.map((part) => part.scope) ?? [scope];
  return { role, vclusters: new Set([role.replace(OPERATOR, ''), ...scopes.flatMap(vclustersIn)]) };
}

/** A user with several roles can create a site that spans their virtual clusters. An entry records only one role, so each of them counts. */
export function isWithin(user: SiteOwner, owner: SiteOwner): boolean {
  if (user.role !== owner.role && (user.role === '' || owner.vclusters.size < 2)) return false;
  return [...user.vclusters].every((id) => owner.vclusters.has(id));
}
