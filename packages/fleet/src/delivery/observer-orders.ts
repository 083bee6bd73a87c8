/** Adds to an observer's order what the survey itself does not record. */
import { entrySeq, foldNames, type JournalState } from '@pact-journal/journal-state';
import { isTurnedOff, JOB_CHECK, type ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';
import type { SlurmNames } from './slurm-names.ts';

function changedBy(
  journal: JournalState,
  names: SlurmNames,
  id: number,
): NonNullable<ObserverOrder['changed']> {
  const places = [...journal.rollouts.places(id)];
  const firstWaveMs = journal.times.realMsOf(places[0]?.[1].wave ?? id) ?? 0;
  return {
    nodes: foldNames(places.flatMap(([nodeId]) => names.namesOf(nodeId)).sort()),
    since: Math.floor(firstWaveMs / 1_000),
  };
}

export function completeOrder(journal: JournalState, names: SlurmNames, order: ObserverOrder): ObserverOrder {
  const { nodes, peers = [], phase, rollout, working } = order;
  const facts = {
    acceptedLosses: acceptedLossesIn(journal.entry(entrySeq(rollout))?.message),
    policyOf: (nodeId: string) => journal.review.policyOfNode(nodeId),
  };
  // An observer drains a node whose test job fails, unless the site has turned that check off.
  const spared = phase === 'after' ? nodes.filter((nodeId) => isTurnedOff(facts, nodeId, JOB_CHECK)) : [];
  const slurmNames = names.of([...nodes, ...peers]);
  const counted = working?.map((checks, at) =>
    checks.filter((check) => !isTurnedOff(facts, nodes[at] ?? '', `observer:${check}`)),
  );
  return {
    ...order,
    ...(spared.length > 0 && { spared }),
    ...((order.reserves ?? Object.keys(slurmNames).length > 0) && { slurmNames }),
    ...(counted && { working: counted, changed: changedBy(journal, names, rollout) }),
  };
}
