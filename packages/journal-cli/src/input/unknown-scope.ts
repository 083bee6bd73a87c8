import type { JournalClient } from '@pact-journal/journal-client';
import type { Scope } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { knownNodes } from './known-nodes.ts';
import { similarNode } from './suggestions.ts';
import { remarkVCluster } from './unknown-vcluster.ts';

/** If a list is empty and the name of the scope is unknown, it is probably misspelled. */
export async function remarkUnknown(
  context: CliContext,
  journal: JournalClient,
  scope: Scope | undefined,
): Promise<void> {
  // This is only a hint. The listing itself has succeeded.
  if (scope === undefined || scope === 'Global') return;
  if ('VCluster' in scope) {
    await remarkVCluster(context, journal, scope.VCluster);
  } else {
    const known = await knownNodes(journal, [scope.Node]).catch(() => new Map([[scope.Node, null]]));
    if (known.has(scope.Node)) return;
    const hint = await similarNode(journal, scope.Node);
    context.out.note(`there is no node ${JSON.stringify(scope.Node)}${hint}`);
  }
}
