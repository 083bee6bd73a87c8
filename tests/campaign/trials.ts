/** Rolls out one change, and finds out without the nodes' help whether it does harm. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Step } from './cases.ts';
import { judgeJobs, type UserJob } from './job-record.ts';
import { LONG_JOB } from './judge.ts';
import { WORKING_NODES, type NodeName } from './nodes.ts';
import type { Rollout } from './rollout.ts';
import type { Room } from './room.ts';
import type { Change, ManualChange, Site } from './site.ts';

/** A complaint that fails the campaign must last longer than one that only counts a change as harmful. */
const [STRICT_MS, QUICK_MS] = [25_000, 4_000];
/** After the end of a rollout, its nodes have this long to return to service. */
const RETURN_MS = 120_000;

/** What Slurm says about a rollout. */
interface Aftermath {
  readonly jobs?: readonly UserJob[];
  /** The nodes that are out of service at the end, and the reservations that are left. */
  readonly leftovers?: readonly string[];
  /** The nodes that Slurm has drained meanwhile because their epilog failed. */
  readonly drained?: readonly NodeName[];
}

export interface Verdict extends Omit<Rollout, 'end'>, Aftermath {
  /** `screened`: the change did no harm by hand, so it got no rollout. */
  readonly end: Rollout['end'] | 'screened';
  /** The judge's complaint while the node has the change. */
  readonly harm?: string | undefined;
  /** The judge's complaint after the undo. */
  readonly afterUndo?: string | undefined;
}

/** Makes a change by hand, asks the judge, and takes it back. That costs a fraction of a rollout. */
export async function screen(room: Room, site: Site, change: ManualChange): Promise<string | undefined> {
  const machines = room.machines.filter(({ node }) => change.nodes.includes(node));
  const reverts = await Promise.all(machines.map((machine) => machine.change(change)));
  const harm = await room.judge.complaint(0, change.nodes);
  await Promise.all(reverts.map((revert) => revert()));
  if (harm !== undefined) await recover(room, site, change.nodes);
  return harm;
}

/** Screens a mistake that only the journal can make, with a commit that skips the rollout. */
export async function screenByCommit(room: Room, site: Site, change: Change): Promise<string | undefined> {
  if ((await room.commit(change.site)) === 'refused') return undefined;
  const harm = await room.judge.complaint(QUICK_MS);
  await repair(room, site, { end: 'screened', output: '', harm, isCommitted: true });
  return harm;
}

/** Rolls out a change on the full cluster. The users keep working until its nodes have returned to service. */
async function rollOutUnderJobs(room: Room, step: Step): Promise<Rollout & Aftermath> {
  const { judge, scheduler } = room;
  const { inMaintenance = false, requeuesOften = false } = step;
  const work = async (): Promise<Rollout & Aftermath> => {
    const rollout = await (step.rollOut?.(room, step) ?? room.rollOut(step));
    const deadline = Date.now() + (rollout.end === 'stuck' ? 0 : RETURN_MS);
    let leftovers = await scheduler.leftovers(inMaintenance);
    while (leftovers.length > 0 && Date.now() < deadline) {
      await sleep(2_000);
      leftovers = await scheduler.leftovers(inMaintenance);
    }
    const evidence = await scheduler.evidence();
    const canaries = rollout.canaries ?? new Map();
    const jobs = judgeJobs({ ...evidence, canaries, cancelled: await judge.cancelledJobs() });
    const errors = evidence.log.match(/.*epilog error.*/giu)?.join() ?? '';
    return { ...rollout, jobs, leftovers, drained: WORKING_NODES.filter((node) => errors.includes(node)) };
  };
  if (inMaintenance) await judge.endLongJobs();
  const workload = { jobSeconds: room.settings.jobSeconds, inMaintenance, requeuesOften };
  const result = await scheduler.withQueue(workload, () => judge.withUsers(work));
  if (result.jobs?.some(({ name, fate }) => name === LONG_JOB && fate === 'excused') === true)
    judge.excuseLongJobs();
  return result;
}

/** Rolls out a change. An undone one is committed again to learn its harm, unless that is known or `isGood`. */
export async function tryChange(room: Room, step: Step, isGood: boolean): Promise<Verdict> {
  const { judge } = room;
  const rollout = await rollOutUnderJobs(room, step);
  if (rollout.end === 'refused') return rollout;
  if (rollout.end === 'stuck') return { ...rollout, harm: step.harm };
  const complaint = await judge.complaint(STRICT_MS);
  if (rollout.end === 'passed') return { ...rollout, harm: complaint ?? step.harm };
  if (complaint !== undefined) return { ...rollout, harm: step.harm ?? complaint, afterUndo: complaint };
  if (step.harm !== undefined || isGood) return { ...rollout, harm: step.harm };
  assert.notEqual(await room.commit(step.site), 'refused');
  return { ...rollout, harm: await judge.complaint(QUICK_MS), isCommitted: true };
}

/** Brings the cluster back to `site`: with a commit if that is enough, and otherwise with a new start. */
export async function repair(room: Room, site: Site, verdict: Verdict): Promise<void> {
  const { end, harm, afterUndo, leftovers = [], hasPaused = false, isCommitted = false } = verdict;
  const isBroken =
    end === 'stuck' || afterUndo !== undefined || leftovers.length > 0 || (hasPaused && isCommitted);
  if (isBroken || (isCommitted && (await room.commit(site)) !== 'applied')) await room.start(site);
  // The way back can do harm too, which must not count against the next change.
  else if (isCommitted && (harm ?? (await room.judge.complaint(0))) !== undefined) await recover(room, site);
}

/** Clears the drains and replaces the jobs that a reverted change has harmed. Starts again if that is not enough. */
async function recover(room: Room, site: Site, nodes?: ManualChange['nodes']): Promise<void> {
  const { judge, scheduler } = room;
  await scheduler.resetNodes();
  const complaint = (await judge.submitJobs(0)) ?? (await judge.complaint(0, nodes));
  if (complaint === undefined) return;
  console.log(`      a cluster starts again, because ${complaint}`);
  await room.start(site);
}
