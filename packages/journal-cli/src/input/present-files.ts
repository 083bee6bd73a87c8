/** Reads what a change of a path begins with. */
import type { JournalClient } from '@pact-journal/journal-client';
import {
  nodesIn,
  scopesIn,
  type DeltaItem,
  type EntryScope,
  type GroupScope,
} from '@pact-journal/journal-state';
import { Draft } from '@pact-journal/site-config/internal/plan';
import { readPresent } from '../site/present.ts';

export type ChangedScope = EntryScope | GroupScope;

/** Returns the item in effect for the scope, or for each node of a list. A group without its own has the items of its nodes. */
export async function presentFiles(
  journal: JournalClient,
  scope: ChangedScope,
  path: string,
): Promise<readonly (Pick<DeltaItem, 'value'> | undefined)[]> {
  const present = await readPresent(journal, nodesIn(scope));
  const declarations = present.declarations.filter(({ kind, item }) => kind === 'files' && item.key === path);
  const draft = new Draft({ ...present, declarations }, new Map());
  if (scope === 'Global' || !('Group' in scope))
    return scopesIn(scope).map((each) => draft.effectiveItem(each, 'files', path));
  const own = declarations.find(({ group }) => group === scope.Group);
  return own
    ? [own.item]
    : Array.from(draft.nodesIn(scope), (Node) => draft.effectiveItem({ Node }, 'files', path));
}
