/** Finds the nodes of an order in Slurm, which can have other names for them. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';

export type NamedNodes = Pick<ObserverOrder, 'slurmNames'>;

/** Returns true if the journal knows that the node runs slurmd. Only a job on that node itself can then prove it. */
export const runsSlurmd = ({ slurmNames = {} }: NamedNodes, nodeId: string): boolean =>
  Object.hasOwn(slurmNames, nodeId);

/** Returns Slurm's nodes on that machine. Without a report of its names, it can have its full or its short one. */
export function nodesOf<Node extends { readonly name: string }>(
  order: NamedNodes,
  nodeId: string,
  all: readonly Node[],
): readonly Node[] {
  const reported = runsSlurmd(order, nodeId) ? order.slurmNames?.[nodeId] : undefined;
  const names = reported ?? [nodeId, nodeId.replace(/\..*/u, '')];
  return [...new Set(names)].flatMap((name) => all.find((node) => node.name === name) ?? []);
}
