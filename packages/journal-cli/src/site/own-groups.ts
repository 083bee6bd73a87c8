/** Finds the groups that a site can prune. */
import { nodesIn } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Site } from '@pact-journal/site-config/internal/files';
import type { Present } from '@pact-journal/site-config/internal/plan';
import { all, reportsOrigins } from './present.ts';

/** Returns the groups that the site no longer has, if the last change of their nodes came from it. */
export async function ownGroups(
  journal: JournalClient,
  { id, isWhole, members }: Site,
  { groups }: Present,
  level: number,
): Promise<ReadonlySet<string>> {
  const mentioned = new Set(members.flatMap(({ scope }) => ('Group' in scope ? [scope.Group] : [])));
  const others = groups.filter(({ name }) => !mentioned.has(name));
  if (isWhole !== true || id === undefined || others.length === 0) return new Set();
  const own = await (reportsOrigins(level) ? all(journal.changes.siteGroups(id)) : groupsInLog(journal, id));
  return new Set(own.filter((name) => !mentioned.has(name)));
}

async function groupsInLog(journal: JournalClient, id: string): Promise<readonly string[]> {
  const latest = new Map<string, { readonly nodes: Set<string>; readonly site: string | null }>();
  for await (const { assignment, change, group, policy_ref, scope } of journal.entries({
    entry_types: ['Commit', 'PolicyUpdate', 'Rollback'],
  })) {
    // A removed node leaves its groups.
    for (const node of assignment?.removed === true ? nodesIn(scope) : [])
      for (const { nodes } of latest.values()) nodes.delete(node);
    for (const { name, nodes } of group === undefined ? (change?.groups ?? []) : [group]) {
      const before = latest.get(name)?.nodes;
      // A change of the order repeats the nodes.
      if (before === undefined || before.size !== nodes?.length || nodes.some((node) => !before.has(node)))
        latest.set(name, { nodes: new Set(nodes), site: policy_ref });
    }
  }
  return [...latest].flatMap(([name, { site }]) => (site === id ? [name] : []));
}
