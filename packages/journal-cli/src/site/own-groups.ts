/** Finds the groups that a site can prune. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Site } from '@pact-journal/site-config/internal/files';
import type { Present } from '@pact-journal/site-config/internal/plan';
import { all } from './present.ts';

/** Returns the groups that the site no longer has, if the last change of their nodes came from it. */
export async function ownGroups(
  journal: JournalClient,
  { id, isWhole, members }: Site,
  { groups }: Present,
): Promise<ReadonlySet<string>> {
  const mentioned = new Set(members.flatMap(({ scope }) => ('Group' in scope ? [scope.Group] : [])));
  const others = groups.filter(({ name }) => !mentioned.has(name));
  if (isWhole !== true || id === undefined || others.length === 0) return new Set();
  const own = await all(journal.changes.siteGroups(id));
  return new Set(own.filter((name) => !mentioned.has(name)));
}
