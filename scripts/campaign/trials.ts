/** Rolls out one change, and finds out without the node's help whether it does harm. */
import { complaintAbout, withUsers } from './judge.ts';
import type { Rollout, Room } from './room.ts';
import type { Change, Site } from './site.ts';

/** A complaint that fails the campaign must last longer than one that only counts a change as harmful. */
const [STRICT_MS, QUICK_MS] = [25_000, 4_000];

export interface Verdict extends Rollout {
  /** The judge's complaint while the node has the change. */
  readonly harm?: string | undefined;
  /** The judge's complaint after the undo. */
  readonly afterUndo?: string | undefined;
}

/** Afterward, the node has the change, unless it was refused. */
export async function tryChange(room: Room, change: Change): Promise<Verdict> {
  const rollout = await withUsers(room.address, () => room.rollOut(change));
  if (rollout.end === 'refused') return rollout;
  const complaint = await complaintAbout(room.address, STRICT_MS);
  if (rollout.end === 'passed') return { ...rollout, harm: complaint };
  if (complaint !== undefined) return { ...rollout, harm: complaint, afterUndo: complaint };
  await room.commit(change.site);
  return { ...rollout, harm: await complaintAbout(room.address, QUICK_MS) };
}

/** Brings the node back to `site`: with a commit if that is enough, and otherwise with a new start. */
export async function repair(room: Room, site: Site, { end, harm }: Verdict): Promise<void> {
  if (end === 'refused') return;
  const isApplied = await room.commit(site);
  const isSound =
    (end === 'passed' && harm === undefined) || (await complaintAbout(room.address, QUICK_MS)) === undefined;
  if (!isApplied || !isSound) await room.start(site);
}
