/** The nodes as the controller lists them, and who has taken one out of service. */
import { inBatches } from '../system/programs.ts';
import { linesOf, type SlurmClient } from './client.ts';

export interface SlurmNode {
  readonly name: string;
  /** As in sinfo, such as `mixed` or `drained`. A `*` follows if the node does not respond. */
  readonly state: string;
  /** The default partition if the node is in it. */
  readonly partition: string;
  readonly isInDefault: boolean;
  readonly address: string;
  readonly port: number;
  /** `none` for a node that is in service. */
  readonly reason: string;
}

type NodeStatus = Pick<SlurmNode, 'reason' | 'state'>;

/** Marks the drains that pact-node may end. */
export const DRAIN_REASON = 'pact-rollout';

const FORMAT = '--Format=NodeList: ,StateLong: ,Partition: ,NodeAddr: ,Port: ,Reason: ';
const CONFIG_REASON =
  /^(?:Low |gres\/|(?:Prolog|Epilog) error|(?:Core|Mem)Spec|SlurmdSpoolDir|batch job complete failure)/u;
const FAULT_REASON = /^(?:none$|NHC|Node unexpectedly|batch job|Kill task|Duplicate jobid|Not responding)/u;

export const isClosed = (state: string): boolean => /^(?:drain|down|fail|inval)/u.test(state);

/** Slurm 24.11 keeps showing the old reason for a while after a node has resumed. */
export const reasonIn = (state: string, words: readonly string[]): string =>
  isClosed(state) ? words.join(' ') : 'none';

/** Returns the nodes that are in a partition, with one call. Without `names`, it returns all of them. */
export async function listNodes(
  slurm: SlurmClient,
  names?: readonly string[],
): Promise<readonly SlurmNode[]> {
  if (names?.length === 0) return [];
  // For a single name, the controller sends only that node.
  const filter = names?.length === 1 ? [`--nodes=${names.join()}`] : [];
  const [nodes, wanted] = [new Map<string, SlurmNode>(), names && new Set(names)];
  for (const line of linesOf(
    await slurm.ask(['sinfo', '--all', '--noheader', '--Node', FORMAT, ...filter]),
  )) {
    const [name = '', state = '', marked = '', address = '', port, ...words] = line.trim().split(/\s+/u);
    const [partition, isInDefault] = [marked.replace(/\*$/u, ''), marked.endsWith('*')];
    if (wanted?.has(name) !== false && (isInDefault || !nodes.has(name)))
      nodes.set(name, {
        name,
        state,
        partition,
        isInDefault,
        address,
        port: Number(port),
        reason: reasonIn(state, words),
      });
  }
  return [...nodes.values()];
}

export const isInvalid = ({ state }: NodeStatus): boolean => state.startsWith('inval');
export const isSilent = ({ state }: NodeStatus): boolean => state.endsWith('*');

/** A drain for a rollout does not count. */
export const isOutOfService = (node: NodeStatus): boolean =>
  node.reason !== DRAIN_REASON && (isClosed(node.state) || isSilent(node));

/** Returns true if Slurm has drained the node for a reason that a wrong configuration causes. */
export const isMisconfigured = (node: NodeStatus): boolean =>
  isInvalid(node) || CONFIG_REASON.test(node.reason);

/** Returns true if Slurm itself or NHC has taken the node out of service. An administrator's drain has another reason. */
export const isRejected = (node: NodeStatus): boolean =>
  isOutOfService(node) && (isMisconfigured(node) || isSilent(node) || FAULT_REASON.test(node.reason));

/** Describes the first few. */
export const describeNodes = (nodes: readonly SlurmNode[]): string =>
  nodes
    .slice(0, 4)
    .map(({ name, state, reason }) => `${name} ${state} ${reason}`)
    .join(', ') + (nodes.length > 4 ? ` and ${String(nodes.length - 4)} more` : '');

export async function resumeNodes(slurm: SlurmClient, names: readonly string[]): Promise<void> {
  for (const batch of inBatches(names))
    await slurm.ask(['scontrol', 'update', `NodeName=${batch.join()}`, 'State=RESUME']);
}
