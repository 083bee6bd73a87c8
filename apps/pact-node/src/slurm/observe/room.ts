/**
 * Reports which reserved nodes have room for test jobs. No user's job starts there, so the room only grows, and no job has to wait
 * at the head of the queue, where it could preempt another one.
 *
 * The checks are `cpu` for one job, `room` for two, `empty` for a node without jobs, and `host` for a machine without slurmd.
 */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { linesOf, type SlurmClient } from '../client.ts';
import { canLift, isOutOfService, reasonIn } from '../nodes.ts';
import { nodesOf, runsSlurmd } from './names.ts';

interface NodeRoom {
  readonly name: string;
  readonly state: string;
  readonly reason: string;
  readonly isEmpty: boolean;
  /** How many more jobs of one core fit. */
  readonly free: number;
}

type RoomOrder = Pick<ObserverOrder, 'nodes' | 'peers' | 'slurmNames'>;

const FORMAT = '--Format=NodeList: ,StateLong: ,CPUsState: ,Threads: ,Memory: ,AllocMem: ,Reason: ';

export async function listRoom(slurm: SlurmClient): Promise<readonly NodeRoom[]> {
  return linesOf(await slurm.ask(['sinfo', '--all', '--noheader', '--Node', FORMAT])).map((line) => {
    const [name = '', state = '', cpus = '', threads, memory, usedMemory, ...words] = line
      .trim()
      .split(/\s+/u);
    // The idle CPUs of a drained node count as "other".
    const [used = 0, , , total = 0] = cpus.split('/').map(Number);
    const isFull = used > 0 && Number(usedMemory) >= Number(memory);
    const free = isFull ? 0 : Math.floor((total - used) / (Number(threads) || 1));
    return { name, state, reason: reasonIn(state, words), isEmpty: used === 0, free };
  });
}

function linesFor(order: RoomOrder, nodeId: string, node: NodeRoom | undefined): readonly string[] {
  if (node === undefined)
    return runsSlurmd(order, nodeId)
      ? [`broken room ${nodeId} no partition has the node`]
      : [`works host ${nodeId}`, `broken room ${nodeId} the node runs no slurmd`];
  if (isOutOfService(node) && !canLift(node)) return [`broken room ${nodeId} the node is ${node.state}`];
  const { free, isEmpty, state } = node;
  return [
    ...(isEmpty || free > 0 ? [`works cpu ${nodeId}`] : []),
    isEmpty || free > 1 ? `works room ${nodeId}` : `unknown room ${nodeId} the node is ${state}`,
    isEmpty ? `works empty ${nodeId}` : `unknown empty ${nodeId} the node is ${state}`,
  ];
}

/** The nodes with the most room come first, and those that are out of service last. */
export function roomLines(order: RoomOrder, all: readonly NodeRoom[]): readonly string[] {
  const meritOf = (node: NodeRoom | undefined): number =>
    node === undefined || isOutOfService(node) ? -1 : node.isEmpty ? Number.MAX_SAFE_INTEGER : node.free;
  return [...order.nodes, ...(order.peers ?? [])]
    .map((nodeId) => ({ nodeId, node: nodesOf(order, nodeId, all)[0] }))
    .sort((a, b) => meritOf(b.node) - meritOf(a.node))
    .flatMap(({ nodeId, node }) => linesFor(order, nodeId, node));
}

/** Returns the lines for a Slurm that does not respond, or refuses the reservation. `isFinal`: more waiting will not help. */
export function failureLines(order: RoomOrder, failure: string, isFinal: boolean): readonly string[] {
  const reason = failure.replaceAll(/\s+/gu, ' ').slice(-200);
  return [...order.nodes, ...(order.peers ?? [])].flatMap((nodeId) => [
    ...(isFinal &&
    order.nodes.includes(nodeId) &&
    order.slurmNames !== undefined &&
    !runsSlurmd(order, nodeId)
      ? [`works host ${nodeId}`]
      : []),
    `${isFinal ? 'broken' : 'unknown'} room ${nodeId} cannot reserve the node: ${reason}`,
  ]);
}
