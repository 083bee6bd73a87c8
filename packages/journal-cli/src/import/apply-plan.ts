/** Commits what an import plans. */
import {
  formatScope,
  scopeOfNodes,
  scopesIn,
  type ComputeNodeId,
  type Identity,
  type VClusterId,
} from '@pact-journal/journal-state';
import type { AssignReceipt, EntryReceipt, JournalClient } from '@pact-journal/journal-client';
import { APPENDS_MAX, changeEach } from '../input/each-node.ts';
import { commitEntry } from '../input/new-entry.ts';
import { partsOf, type Change, type Plan } from './plan.ts';

export interface Reason {
  readonly author: Identity;
  readonly message: string;
}

export interface Applied {
  readonly assigned: number;
  /** The number of scopes with new values. */
  readonly changed: number;
  /** The number of these changes that wait for approval by a second person. */
  readonly pending: number;
}

/** Creates the virtual clusters, then assigns the nodes, then sets their own values. */
export async function applyPlan(journal: JournalClient, plan: Plan, reason: Reason): Promise<Applied> {
  const commit = ({ scope, delta }: Change): Promise<EntryReceipt> =>
    journal.append(commitEntry({ scope, delta, ...reason }));
  const moves = plan.moves.flatMap(({ nodes, to }) => partsOf(nodes).map((part) => ({ part, to })));
  const clusters = await each(plan.vclusters, ({ scope }) => formatScope(scope), commit);
  const assigned = await each(
    moves,
    ({ part }) => formatScope(scopeOfNodes(part)),
    ({ part, to }) => assign(journal, part, to, reason),
  );
  const nodes = await each(plan.nodes, ({ scope }) => formatScope(scope), commit);
  return {
    assigned: moves.reduce((count, { part }) => count + part.length, 0),
    changed: [...plan.vclusters, ...plan.nodes].reduce(
      (count, { scope }) => count + scopesIn(scope).length,
      0,
    ),
    pending: [...clusters, ...assigned, ...nodes].filter((receipt) => receipt.pending_approval === true)
      .length,
  };
}

function assign(
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  to: VClusterId,
  reason: Reason,
): Promise<AssignReceipt> {
  const [first] = nodes;
  return first !== undefined && nodes.length === 1
    ? journal.assignNode(first, to, reason)
    : journal.assignNodes(nodes, to, reason);
}

/** Throws if one of the changes failed, after it has tried all of them. */
async function each<Item, Receipt>(
  items: readonly Item[],
  nameOf: (item: Item) => string,
  change: (item: Item) => Promise<Receipt>,
): Promise<readonly Receipt[]> {
  const { done, failure } = await changeEach(items, nameOf, change, APPENDS_MAX);
  if (failure !== undefined) throw failure;
  return done.map(({ result }) => result);
}
