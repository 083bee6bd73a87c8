/** Compares the data that the initial members bring into a new group. */
import type { NodeId } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { AsyncStateMachine } from '../interfaces.ts';
import { usingSnapshot } from '../storage/machine-snapshot.ts';
import { differ, summarize } from './digest.ts';
import type { MachineSummary } from './digest.ts';

/** Null if the snapshot has no records. */
export type InitialState = MachineSummary | null;

export async function readInitialState(machine: AsyncStateMachine<unknown>): Promise<InitialState> {
  const hasData = await usingSnapshot(machine.snapshot(), ({ sections }) =>
    sections.some((section) => {
      const [first] = section.records();
      return first !== undefined;
    }),
  );
  return hasData ? await summarize(machine) : null;
}

/**
 * Returns the first of the sorted `ids` that has data. It starts the group, and empty members copy its snapshot. Returns
 * undefined if all are empty, or a state is unknown. Throws `damaged` if two certainly have different data.
 */
export function findSource(
  ids: readonly NodeId[],
  states: ReadonlyMap<NodeId, InitialState>,
): NodeId | undefined {
  if (!ids.every((id) => states.has(id))) return undefined;
  const [first, ...others] = ids.flatMap((id) => {
    const state = states.get(id) ?? null;
    return state === null ? [] : [{ ...state, id }];
  });
  const differing = others.filter((other) => first?.isCertain === true && differ(first, other));
  if (differing.length === 0) return first?.id;
  const names = differing.map(({ id }) => `member ${id}`).join(' and ');
  throw new RaftError(
    'damaged',
    `starting a new group: the data of ${names} differs from the data of member ${first?.id}; give each member the same data, or none`,
  );
}
