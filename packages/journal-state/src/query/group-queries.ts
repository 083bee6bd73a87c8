/** Queries about groups of nodes and their values. */
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, ConfigEntry } from '../types.ts';
import { siteIn } from './changes/identity.ts';
import { siteReferenceOf } from './changes/recent.ts';
import { declarations, type Declaration } from './declarations.ts';

export class GroupQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns the nodes that a group had right after an entry. */
  nodesAt(group: string, sequence: number): readonly ComputeNodeId[] {
    return this.#tables.groups.at(group, sequence).nodes;
  }

  /** Returns the nodes of a group, or none. */
  nodesOf(group: string): readonly ComputeNodeId[] {
    return this.#tables.groups.get(group) ?? [];
  }

  /** Returns a function for the `policy_ref` of the entry that has last set the nodes of a group. The removal of a node does not count. */
  owners(): (group: string) => string | undefined {
    const { entries, groups } = this.#tables;
    // One large entry can set all groups.
    const known = new Map<number, Pick<ConfigEntry, 'policy_ref'> & { readonly isRemoval: boolean }>();
    return (group) => {
      for (const sequence of groups.changesOf(group)) {
        if (!known.has(sequence)) {
          const entry = entries.get(sequence);
          const isForeign = siteIn(entry) !== undefined && siteReferenceOf(this.#tables, entry) === undefined;
          const policy_ref = isForeign ? null : entry.policy_ref;
          known.set(sequence, { policy_ref, isRemoval: entry.assignment?.removed === true });
        }
        const found = known.get(sequence);
        if (found?.isRemoval === false) return found.policy_ref ?? undefined;
      }
      return undefined;
    };
  }

  /** Returns the groups with values that some of these nodes have left since an entry. */
  leftSince(sequence: number, nodeIds: readonly ComputeNodeId[]): readonly string[] {
    const { groups, scopes } = this.#tables;
    return [...scopes.groups.keys()].filter((name) => {
      if (groups.at(name).sequence <= sequence) return false;
      const [then, now] = [new Set(groups.at(name, sequence).nodes), new Set(groups.get(name))];
      return nodeIds.some((id) => then.has(id) && !now.has(id));
    });
  }

  /** Returns what the groups declare, sorted by their names. */
  declarations(): Iterable<Declaration> {
    return declarations(
      this.#tables,
      [...this.#tables.scopes.groups.keys()].sort().map((Group) => ({ Group })),
    );
  }
}
