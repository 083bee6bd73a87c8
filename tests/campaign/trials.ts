/** Rolls out one change, and finds out without the nodes' help whether it does harm. */
import assert from 'node:assert/strict';
import type { Rollout, Room } from './room.ts';
import { COMPUTE_NODES, type Change, type ManualChange, type Site } from './site.ts';

/** A complaint that fails the campaign must last longer than one that only counts a change as harmful. */
const [STRICT_MS, QUICK_MS] = [25_000, 4_000];

export interface Verdict extends Omit<Rollout, 'end'> {
  /** `screened`: the change did no harm by hand, so it got no rollout. */
  readonly end: Rollout['end'] | 'screened';
  /** The judge's complaint while the node has the change. */
  readonly harm?: string | undefined;
  /** The judge's complaint after the undo. */
  readonly afterUndo?: string | undefined;
  /** The journal still has the change. */
  readonly isCommitted?: boolean;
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

/** Rolls out a change. An undone one is committed again to learn its harm, unless that is known. */
export async function tryChange(
  room: Room,
  change: Change,
  hasQueue: boolean,
  knownHarm?: string,
): Promise<Verdict> {
  const { judge } = room;
  const rollOut = (): Promise<Rollout> => judge.withUsers(() => room.rollOut(change));
  const rollout = await (hasQueue ? room.withQueue(rollOut) : rollOut());
  if (rollout.end === 'refused' || rollout.end === 'stuck') return rollout;
  const complaint = await judge.complaint(STRICT_MS);
  if (rollout.end === 'passed') return { ...rollout, harm: complaint, isCommitted: true };
  if (complaint !== undefined) return { ...rollout, harm: complaint, afterUndo: complaint };
  if (knownHarm !== undefined) return { ...rollout, harm: knownHarm };
  assert.notEqual(await room.commit(change.site), 'refused');
  return { ...rollout, harm: await judge.complaint(QUICK_MS), isCommitted: true };
}

/** Brings the cluster back to `site`: with a commit if that is enough, and otherwise with a new start. */
export async function repair(room: Room, site: Site, verdict: Verdict): Promise<void> {
  const { end, harm, afterUndo, isCommitted = false } = verdict;
  if (end === 'stuck' || afterUndo !== undefined || (isCommitted && (await room.commit(site)) !== 'applied'))
    await room.start(site);
  // The way back can do harm too, which must not count against the next change.
  else if (isCommitted && (harm ?? (await room.judge.complaint(0))) !== undefined) await recover(room, site);
}

/** Clears the drains and replaces the jobs that a reverted change has harmed. Starts again if that is not enough. */
async function recover(room: Room, site: Site, nodes?: ManualChange['nodes']): Promise<void> {
  const { judge, machines } = room;
  await machines[0]?.run(`timeout 20 scontrol update NodeName=${COMPUTE_NODES.join()} State=RESUME || :`);
  const complaint = (await judge.submitJobs(0)) ?? (await judge.complaint(0, nodes));
  if (complaint === undefined) return;
  console.log(`      a cluster starts again, because ${complaint}`);
  await room.start(site);
}
