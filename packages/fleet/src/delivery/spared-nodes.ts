/** An observer drains a node whose test job fails, unless the site has turned that check off. */
import { entrySeq, type JournalState } from '@pact-journal/journal-state';
import { isTurnedOff, JOB_CHECK, type ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';

export function withSparedNodes(journal: JournalState, order: ObserverOrder): ObserverOrder {
  const facts = {
    acceptedLosses: acceptedLossesIn(journal.entry(entrySeq(order.rollout))?.message),
    policyOf: (nodeId: string) => journal.review.policyOfNode(nodeId),
  };
  const spared =
    order.phase === 'after' ? order.nodes.filter((nodeId) => isTurnedOff(facts, nodeId, JOB_CHECK)) : [];
  return spared.length === 0 ? order : { ...order, spared };
}
