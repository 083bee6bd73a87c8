/** The hooks that take a compute node out of service and bring it back. */
import { attempt, SlurmError, type SlurmClient } from './client.ts';
import { PATIENCE_SECONDS } from './health.ts';
import { listJobs, type SlurmJob } from './jobs.ts';
import { isComputeNode, isRunning, ownNodes, stepProcesses, type OwnNode } from './machine.ts';
import { describeNodes, DRAIN_REASON, isMisconfigured, isSilent, listNodes, resumeNodes } from './nodes.ts';
import { readNotes, updateNotes } from './notes.ts';
import { cancelPlaceholders } from './placeholders.ts';

/** The hook `undone` must end within a minute. */
const CONTACT_SECONDS = 45;

const jobsOn = async (slurm: SlurmClient, nodes: readonly OwnNode[]): Promise<readonly SlurmJob[]> =>
  nodes.length === 0 ? [] : listJobs(slurm, `--nodelist=${nodes.map(({ name }) => name).join()}`);

/** Returns when each job ends at the latest. A test job or an epilog ends within seconds, so only `drain` waits for those. */
export const jobEnds = async (slurm: SlurmClient): Promise<readonly string[]> =>
  (await jobsOn(slurm, await ownNodes(slurm)))
    .filter((job) => job.state !== 'COMPLETING' && job.user !== slurm.settings.account)
    .map(({ endsAt }) => String(endsAt ?? 'unlimited'));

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
  // A node that is drained or down already keeps its reason.
  for (const { name } of nodes.filter(({ isClosed }) => !isClosed)) {
    await slurm.ask(['scontrol', 'update', `NodeName=${name}`, 'State=DRAIN', `Reason=${DRAIN_REASON}`]);
    updateNotes(slurm.host, { wasDead: !hasSlurmd });
  }
  for (const { name } of nodes) await cancelPlaceholders(slurm, name);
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

/** Ends only a drain for a rollout. */
export async function resume(slurm: SlurmClient): Promise<void> {
  const { wasDead = false, working } = readNotes(slurm.host);
  // A later wave can reboot the controller, which must not fail this node.
  if (working !== undefined) updateNotes(slurm.host, { working: [] });
  const names = (await ownNodes(slurm)).flatMap((node) => (node.isDrainedForRollout ? node.name : []));
  if (names.length > 0 && !wasDead && !(await isRunning(slurm, 'slurmd')))
    throw new SlurmError(`${names.join()} stays drained until slurmd runs`);
  await resumeNodes(slurm, names);
}

/** Resumes the nodes that Slurm has drained because of the change. A controller also drains nodes that never got its slurm.conf. */
export async function repairAfterUndo(slurm: SlurmClient): Promise<void> {
  const { host } = slurm;
  const [{ inService = [] }, deadline] = [readNotes(host), host.clock.uptime() + CONTACT_SECONDS];
  await slurm.retry(PATIENCE_SECONDS, async () => {
    const drained = (await listNodes(slurm, inService)).filter(isMisconfigured);
    if (drained.length === 0) return;
    await attempt(
      resumeNodes(
        slurm,
        drained.map(({ name }) => name),
      ),
    );
    throw new SlurmError(`Slurm has drained these nodes since the change: ${describeNodes(drained)}`);
  });
  if (inService.length > 0) await cancelPlaceholders(slurm);
  // If slurmd was down when a job began or ended, its node gets no jobs until the controller repeats its message.
  if (await isComputeNode(slurm))
    await slurm.poll(
      deadline - host.clock.uptime(),
      () => listNodes(slurm, inService),
      (nodes) => !nodes.some((node) => isSilent(node) || node.state.startsWith('completing')),
    );
  updateNotes(host, { inService: [] });
}
