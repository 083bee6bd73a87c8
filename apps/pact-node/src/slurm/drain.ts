/** The hooks that take a compute node out of service and bring it back. */
import { attempt, SlurmError, type SlurmClient } from './client.ts';
import { PATIENCE_SECONDS } from './health.ts';
import { listJobs, type SlurmJob } from './jobs.ts';
import {
  closedByPeople,
  isComputeNode,
  isRunning,
  ownNodes,
  stepProcesses,
  type OwnNode,
} from './machine.ts';
import {
  describeNodes,
  DRAIN_REASON,
  drainNode,
  FAILED_JOB_REASON,
  isMisconfigured,
  isRolloutReason,
  isSilent,
  isTransientReason,
  listNodes,
  resumeNodes,
} from './nodes.ts';
import { readNotes, updateNotes } from './notes.ts';
import {
  describeOwn,
  drainedNodes,
  forgetDrained,
  holderOf,
  outageWarnings,
  recordDrained,
} from './ownership.ts';
import { cancelPlaceholders, isReservedForTest } from './reservation.ts';

/** The hook `undone` must end within a minute. */
const CONTACT_SECONDS = 45;

/** A node in the state FUTURE has no jobs, and Slurm's other programs do not know its name. */
const visibleNames = (nodes: readonly OwnNode[]): readonly string[] =>
  nodes.filter(({ flags }) => !flags.includes('FUTURE')).map(({ name }) => name);

async function jobsOn(slurm: SlurmClient, nodes: readonly OwnNode[]): Promise<readonly SlurmJob[]> {
  const names = visibleNames(nodes);
  return names.length === 0 ? [] : listJobs(slurm, `--nodelist=${names.join()}`);
}

/** Returns when each job ends at the latest. A test job or an epilog ends within seconds, so only `drain` waits for those. A warning follows if the node is out of service. */
export async function jobEnds(slurm: SlurmClient): Promise<readonly string[]> {
  const nodes = await ownNodes(slurm);
  const ends = (await jobsOn(slurm, nodes))
    .filter((job) => job.state !== 'COMPLETING' && job.user !== slurm.settings.account)
    .map(({ endsAt }) => String(endsAt ?? 'unlimited'));
  return [...ends, ...(await outageWarnings(slurm, nodes, []))];
}

async function awaitSteps(slurm: SlurmClient): Promise<void> {
  while ((await stepProcesses(slurm)).length > 0) await slurm.sleep(2);
}

/** Returns when this machine has no job, and gets none. */
export async function drain(slurm: SlurmClient): Promise<void> {
  const [found, hasSlurmd] = [await attempt(ownNodes(slurm)), await isRunning(slurm, 'slurmd')];
  // Without slurmd, no job can arrive. So a rollout can repair such a node even if Slurm does not respond.
  if (found instanceof SlurmError && hasSlurmd) throw found;
  const nodes = found instanceof SlurmError ? [] : found;
  // If the node is still drained from an earlier change, that change can have stopped slurmd.
  updateNotes(slurm.host, { wasDead: false });
  // A node that is out of service already keeps its state and its reason.
  const open = nodes.filter(({ isClosed }) => !isClosed);
  const earlier = drainedNodes(slurm.host) ?? [];
  const own = nodes.filter((node) => holderOf(node, earlier) !== 'other');
  recordDrained(
    slurm.host,
    own.map(({ name }) => name),
  );
  for (const { name } of open) {
    await drainNode(slurm, name, DRAIN_REASON);
    updateNotes(slurm.host, { wasDead: !hasSlurmd });
  }
  for (const name of visibleNames(nodes)) await cancelPlaceholders(slurm, name);
  // Thousands of nodes can wait at once, so they ask the controller only when no step is left.
  await awaitSteps(slurm);
  // Jobs can take days, so an outage of the controller only prolongs the wait.
  await slurm.poll(
    Infinity,
    () => attempt(jobsOn(slurm, nodes)),
    (jobs) => !(jobs instanceof SlurmError) && jobs.length === 0,
  );
  // A job can outlive its slurmd.
  await awaitSteps(slurm);
}

/** Returns why a node that is drained for a rollout must not get jobs yet. */
function obstacleFor({ flags, reason }: OwnNode): string | undefined {
  if (flags.includes('INVALID_REG')) return 'the controller rejects it';
  if (flags.includes('REBOOT_ISSUED') || (flags.includes('REBOOT_REQUESTED') && flags.includes('DOWN')))
    return 'Slurm is rebooting it';
  return isRolloutReason(reason) || isTransientReason(reason)
    ? undefined
    : 'repair and resume it, or drain it with your own reason';
}

async function endDrain(slurm: SlurmClient, node: OwnNode): Promise<void> {
  const obstacle = obstacleFor(node);
  if (obstacle !== undefined) throw new SlurmError(`${describeOwn(node)}: ${obstacle}`);
  // RESUME would cancel the reboot that a person has asked for. In Slurm 24.11, a bare ASAP on a drained node looks the same.
  const state = node.flags.includes('REBOOT_REQUESTED') ? 'UNDRAIN' : 'RESUME';
  await slurm.ask(['scontrol', 'update', `NodeName=${node.name}`, `State=${state}`]);
}

/** The controller asks a resumed node to register again. It can then fail to reach it, reject it, or mark it down with its previous reason. */
async function awaitService(slurm: SlurmClient, names: readonly string[]): Promise<void> {
  const isAbsent = (node: OwnNode): boolean => {
    if (!node.isClosed) return node.flags.includes('NOT_RESPONDING');
    // Only another run of `idle` leaves a resumed node in this state.
    const isDrainedAgain = node.reason === DRAIN_REASON && !node.flags.includes('DOWN');
    return holderOf(node, names) === 'rollout' && !isDrainedAgain;
  };
  await slurm.retry(PATIENCE_SECONDS, async () => {
    const absent = (await ownNodes(slurm)).find((node) => names.includes(node.name) && isAbsent(node));
    if (absent !== undefined) throw new SlurmError(`${describeOwn(absent)}: it has not returned to service`);
  });
}

/** An observer can have lifted the drain for its test jobs. It restores the drain afterward, which must not come after the end of this hook. */
async function awaitLiftedDrain(slurm: SlurmClient, drained: readonly string[]): Promise<readonly OwnNode[]> {
  const openAmong = (nodes: readonly OwnNode[]): readonly OwnNode[] =>
    nodes.filter(({ isClosed, name }) => !isClosed && drained.includes(name));
  const first = await ownNodes(slurm);
  const names = openAmong(first).map(({ name }) => name);
  if (names.length === 0 || (await attempt(isReservedForTest(slurm, names))) !== true) return first;
  const isTested = async (nodes: readonly OwnNode[]): Promise<boolean> =>
    (await jobsOn(slurm, nodes)).some(({ user }) => user === slurm.settings.account);
  const wasTested = await isTested(openAmong(first));
  const last = await slurm.poll(
    PATIENCE_SECONDS,
    () => ownNodes(slurm),
    (nodes) => openAmong(nodes).length === 0,
  );
  if (openAmong(last).length > 0 && (wasTested || (await isTested(openAmong(last)))))
    throw new SlurmError(`an observer is testing ${names.join()}`);
  return last;
}

/** Ends only a drain for a rollout. Succeeds when each node that `idle` has drained is in service, or has a person's reason. */
export async function resume(slurm: SlurmClient): Promise<void> {
  const { wasDead = false, working } = readNotes(slurm.host);
  // A later wave can reboot the controller, which must not fail this node.
  if (working !== undefined) updateNotes(slurm.host, { working: [] });
  const drained = drainedNodes(slurm.host);
  const nodes = (await awaitLiftedDrain(slurm, drained ?? [])).filter(
    (node) => holderOf(node, drained) === 'rollout',
  );
  const names = nodes.map(({ name }) => name);
  if (names.length > 0 && !wasDead && !(await isRunning(slurm, 'slurmd')))
    throw new SlurmError(`${names.join()} stays drained until slurmd runs`);
  const awaited = [...new Set([...(drained ?? []), ...names])];
  if (names.length > 0) recordDrained(slurm.host, awaited);
  for (const node of nodes) await endDrain(slurm, node);
  if (awaited.length > 0 && !wasDead) await awaitService(slurm, awaited);
  forgetDrained(slurm.host);
}

/**
 * If the undo has failed or needs a reboot, the node still runs the change. It then stays drained until the hook `resume` or `recover`.
 * So does a node that drains for another rollout, whose drain the failed test has replaced.
 */
async function endTestDrains(
  slurm: SlurmClient,
  inService: readonly string[],
  isIncomplete: boolean,
): Promise<void> {
  const awaited = drainedNodes(slurm.host) ?? [];
  for (const { isClosed, name, reason } of await ownNodes(slurm)) {
    const hasLostDrain = !isClosed && awaited.includes(name);
    if (!(hasLostDrain || reason.startsWith(FAILED_JOB_REASON)) || !inService.includes(name)) continue;
    // A resumed node can keep its reason, so it is replaced in either case.
    await drainNode(slurm, name, DRAIN_REASON);
    if (!isIncomplete && !awaited.includes(name)) await resumeNodes(slurm, [name]);
  }
}

/** Resumes the nodes that Slurm has drained because of the change. A controller also drains nodes that never got its slurm.conf. */
export async function repairAfterUndo(slurm: SlurmClient, isIncomplete: boolean): Promise<void> {
  const { host } = slurm;
  const [{ inService = [] }, deadline] = [readNotes(host), host.clock.uptime() + CONTACT_SECONDS];
  await slurm.retry(PATIENCE_SECONDS, async () => {
    const suspects = (await listNodes(slurm, inService)).filter(isMisconfigured);
    const kept = await closedByPeople(
      slurm,
      suspects.map(({ name }) => name),
    );
    const drained = suspects.filter(({ name }) => !kept.has(name));
    if (drained.length === 0) return;
    await attempt(
      resumeNodes(
        slurm,
        drained.map(({ name }) => name),
      ),
    );
    throw new SlurmError(`Slurm has drained these nodes since the change: ${describeNodes(drained)}`);
  });
  if (inService.length > 0) {
    await endTestDrains(slurm, inService, isIncomplete);
    await cancelPlaceholders(slurm);
  }
  // If slurmd was down when a job began or ended, its node gets no jobs until the controller repeats its message.
  if (await isComputeNode(slurm))
    await slurm.poll(
      deadline - host.clock.uptime(),
      () => listNodes(slurm, inService),
      (nodes) => !nodes.some((node) => isSilent(node) || node.state.startsWith('completing')),
    );
  updateNotes(host, { inService: [] });
}
