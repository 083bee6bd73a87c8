/** The nodes as the controller lists them, and who has taken one out of service. */
import { inBatches } from '../system/programs.ts';
import { linesOf, type SlurmClient } from './client.ts';

export interface SlurmNode {
  readonly name: string;
  /** As in sinfo, such as `mixed` or `drained`. A `*` follows if the node does not respond. */
  readonly state: string;
  /** The default partition comes first if the node is in it. */
  readonly partitions: readonly string[];
  readonly isInDefault: boolean;
  readonly address: string;
  readonly port: number;
  /** `none` for a node that is in service. */
  readonly reason: string;
}

type NodeStatus = Pick<SlurmNode, 'reason' | 'state'>;

/** Marks the drains that pact-node may end. */
export const DRAIN_REASON = 'pact-rollout';
/** Marks a node that an observer has drained. Only an undo or a person ends that drain. */
export const FAILED_JOB_REASON = 'pact-test: the test job failed';

/** Slurm appends these to an existing reason, after ` : `. */
const ABSENCE =
  /^(?:Not responding|Node unexpectedly rebooted|reboot (?:requested|issued|timed out)|Reboot ASAP|ResumeTimeout reached)$/u;

const FORMAT = '--Format=NodeList: ,StateLong: ,Partition: ,NodeAddr: ,Port: ,Reason: ';
/** The controller has rejected the node's registration. */
const REJECTION = /^(?:Low (?:RealMemory|TmpDisk|CPUs|socket\*)|gres\/|(?:Core|Mem)Spec)/u;
const CONFIG_REASON = new RegExp(
  `${REJECTION.source}|^(?:(?:Prolog|Epilog) error|SlurmdSpoolDir|batch job complete failure)`,
  'u',
);
const FAULT_REASON = /^(?:none$|NHC|Node unexpectedly|batch job |Kill task|Duplicate jobid|Not responding)/u;

/** NHC writes an existing reason back with other spaces. */
const partsOf = (reason: string): readonly string[] => reason.trim().split(/\s+:\s+/u);

/** Returns true for `DRAIN_REASON`, also after Slurm or NHC has edited it. Any other addition comes from a person. */
export function isRolloutReason(reason: string): boolean {
  const [first, ...added] = partsOf(reason);
  return first === DRAIN_REASON && added.every((part) => ABSENCE.test(part));
}

/** Returns true if Slurm or NHC has written this reason. */
export const isAutomaticReason = (reason: string): boolean =>
  CONFIG_REASON.test(reason) ||
  FAULT_REASON.test(reason) ||
  partsOf(reason).every((part) => ABSENCE.test(part));

/** Returns true if the reason ends with an absence or a rejected registration. Slurm checks both again after a resume. */
export const isTransientReason = (reason: string): boolean =>
  REJECTION.test(reason) || partsOf(reason).every((part) => ABSENCE.test(part));

/** Takes a state of sinfo, or one flag of scontrol. */
export const isClosed = (state: string): boolean =>
  /^(?:drain|down|fail|future|inval|reboot(?:\^|_issued))/iu.test(state);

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
    const { partitions = [], isInDefault: wasInDefault = false } = nodes.get(name) ?? {};
    if (wanted?.has(name) !== false)
      nodes.set(name, {
        name,
        state,
        partitions: isInDefault ? [partition, ...partitions] : [...partitions, partition],
        isInDefault: isInDefault || wasInDefault,
        address,
        port: Number(port),
        reason: reasonIn(state, words),
      });
  }
  return [...nodes.values()];
}

export const isInvalid = ({ state }: NodeStatus): boolean => state.startsWith('inval');
export const isSilent = ({ state }: NodeStatus): boolean => state.endsWith('*');

/** A resumed node can keep its reason, to which Slurm appends when it loses the node. With a drain, the state would be `drained`. */
const isLostAfterRollout = ({ reason, state }: NodeStatus): boolean =>
  isRolloutReason(reason) && state.startsWith('down');

export const isDrainedForRollout = (node: NodeStatus): boolean =>
  isRolloutReason(node.reason) && !node.state.startsWith('fail') && !isLostAfterRollout(node);

/** A drain for a rollout does not count. */
export const isOutOfService = (node: NodeStatus): boolean =>
  !isDrainedForRollout(node) && (isClosed(node.state) || isSilent(node));

/** Returns true if Slurm has drained the node for a reason that a wrong configuration causes. */
export const isMisconfigured = (node: NodeStatus): boolean =>
  isInvalid(node) || CONFIG_REASON.test(node.reason);

/** Returns true for a drain that a test inside a reservation can lift: Slurm has set it for a wrong configuration, and still reaches the node. */
export const canLift = (node: NodeStatus): boolean =>
  /^drain(?:ed|ing)\$?$/u.test(node.state) && CONFIG_REASON.test(node.reason) && !REJECTION.test(node.reason);

/** Returns true if Slurm itself or NHC has taken the node out of service. An administrator's drain has another reason. */
export const isRejected = (node: NodeStatus): boolean =>
  isOutOfService(node) &&
  (isMisconfigured(node) || isSilent(node) || isLostAfterRollout(node) || FAULT_REASON.test(node.reason));

/** Returns true if a person or a script has set the node down, which ends all its jobs. */
export const isSetDown = (node: NodeStatus): boolean => node.state.startsWith('down') && !isRejected(node);

/** Describes the first few. */
export const describeNodes = (nodes: readonly SlurmNode[]): string =>
  nodes
    .slice(0, 4)
    .map(({ name, state, reason }) => `${name} ${state} ${reason}`)
    .join(', ') + (nodes.length > 4 ? ` and ${String(nodes.length - 4)} more` : '');

export async function drainNode(slurm: SlurmClient, name: string, reason: string): Promise<void> {
  await slurm.ask(['scontrol', 'update', `NodeName=${name}`, 'State=DRAIN', `Reason=${reason}`]);
}

export async function resumeNodes(slurm: SlurmClient, names: readonly string[]): Promise<void> {
  for (const batch of inBatches(names))
    await slurm.ask(['scontrol', 'update', `NodeName=${batch.join()}`, 'State=RESUME']);
}
