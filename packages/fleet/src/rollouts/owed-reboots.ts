/** A later commit ends a catch-up by replacing its values. But if it only declares them again, a node can still need its reboot. */
import { DELTA_KINDS, entrySeq, type JournalState } from '@pact-journal/journal-state';
import { rebootOf, type ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';

/** Returns true if the rollout of this commit has given the node its turn, or still waits for it. */
function isTakenBy(state: JournalState, commit: number, nodeId: string): boolean {
  const mark = state.entry(entrySeq(commit))?.rollout;
  if (mark?.step !== 'complete') return false;
  const { catchingUp } = state.rollouts;
  return (
    state.rollouts.places(mark.id).get(nodeId)?.wasOff === false ||
    catchingUp.some(({ id, waiting }) => id === mark.id && waiting?.has(nodeId))
  );
}

/** Returns true if a node waits to reboot for a value that is still declared, and no later rollout takes care of that node. */
export function hasOwedReboots(state: JournalState, { change, plan, waiting }: ActiveRollout): boolean {
  const isOwedBy = (Node: string): boolean =>
    change.values.some(({ state_delta }) =>
      DELTA_KINDS.some((kind) =>
        state_delta[kind].some(({ key, value }) => {
          const item = state.effectiveItem({ Node }, kind, key);
          return (
            (item?.value ?? null) === value && (item === undefined || !isTakenBy(state, item.set_by, Node))
          );
        }),
      ),
    );
  return [...(waiting?.keys() ?? [])].some(
    (nodeId) => rebootOf(plan, nodeId) !== undefined && isOwedBy(nodeId),
  );
}
