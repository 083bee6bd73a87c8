/** Finds the items of a change that a node ignores without a report. */
import { entrySeq, isNodeList, type JournalState } from '@pact-journal/journal-state';
import { itemsOfDelta, type ItemEffect } from '@pact-journal/journal-state/internal/effect';
import { needsOf } from '@pact-journal/journal/internal/member';

/** Returns the problem of a node without a present `pact-node`, or undefined. `reason` follows the name of the item. */
export type Unreported = (nodeId: string, reason: string) => string | undefined;

/** Returns undefined if all nodes can carry out the entries. A move brings only items that were declared earlier. */
export function unreportedIn(state: JournalState, sequences: readonly number[]): Unreported | undefined {
  const deltas = sequences.flatMap((sequence) => {
    const entry = state.entry(entrySeq(sequence));
    if (entry?.entry_type !== 'Rollback' || entry.change !== undefined)
      return (entry?.change?.values ?? [entry]).flatMap((each) => each?.state_delta ?? []);
    return state.config.effect(
      entry.sequence,
      isNodeList(entry.scope) ? { Node: entry.scope.Nodes[0] ?? '' } : entry.scope,
    );
  });
  const all = deltas
    .flatMap(itemsOfDelta)
    .filter(
      (item) => item.kind === 'gpu' || needsOf(item).some((need) => need !== 'mount' && need !== 'sudo'),
    );
  if (all.length === 0) return undefined;
  const ignored = [...new Map(all.map((item) => [`${item.kind} ${item.key}`, item])).values()];
  return (Node, reason) => {
    const reaches = ({ kind, key }: ItemEffect): boolean => {
      const statement = state.config.at().config({ Node }).origin(kind, key)?.get(kind, key);
      return statement === 'forbidden' ? kind === 'packages' : Boolean(statement);
    };
    const item = ignored.find(reaches);
    return item && `${item.kind} ${item.key}: ${reason}`;
  };
}
