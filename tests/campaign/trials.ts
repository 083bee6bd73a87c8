/** Rolls out one change, and finds out without the node's help whether it does harm. */
import { quoted } from '../../scripts/lib/workspace.mjs';
import { complaintAbout, withUsers } from './judge.ts';
import type { Rollout, Room } from './room.ts';
import type { Change, Site } from './site.ts';

/** A complaint that fails the campaign must last longer than one that only counts a change as harmful. */
const [STRICT_MS, QUICK_MS] = [25_000, 4_000];

export interface Verdict {
  /** `screened`: the change did no harm by hand, so it got no rollout. */
  readonly end: Rollout['end'] | 'screened';
  readonly output: string;
  /** The judge's complaint while the node has the change. */
  readonly harm?: string | undefined;
  /** The judge's complaint after the undo. */
  readonly afterUndo?: string | undefined;
}

/** Makes a change by hand, asks the judge, and takes it back. That costs a fraction of a rollout. */
export async function screen(
  room: Room,
  site: Site,
  { path, script, restart }: NonNullable<Change['byHand']>,
): Promise<string | undefined> {
  const file = quoted(path);
  const restarts = restart.map((unit) => `systemctl reset-failed ${unit}; systemctl restart ${unit} || :`);
  const [owner, mode] = (await room.run(`stat --printf '%u:%g %a' ${file}`)).split(' ');
  await room.run([`[ -d ${file} ] || cp ${file} /run/saved`, script, ...restarts].join('\n'));
  const harm = await complaintAbout(room.address, 0);
  const back = [`[ -d ${file} ] || cat /run/saved >${file}`, `chown ${owner} ${file}; chmod ${mode} ${file}`];
  await room.run([...back, ...restarts].join('\n'));
  if (harm !== undefined && (await complaintAbout(room.address, QUICK_MS)) !== undefined)
    await room.start(site);
  return harm;
}

/** Rolls out a change. An undone one is committed again to learn its harm, unless that is known. */
export async function tryChange(room: Room, change: Change, knownHarm?: string): Promise<Verdict> {
  const rollout = await withUsers(room.address, () => room.rollOut(change));
  if (rollout.end === 'refused') return rollout;
  const complaint = await complaintAbout(room.address, STRICT_MS);
  if (rollout.end === 'passed') return { ...rollout, harm: complaint };
  if (complaint !== undefined) return { ...rollout, harm: complaint, afterUndo: complaint };
  if (knownHarm !== undefined) return { ...rollout, harm: knownHarm };
  await room.commit(change.site);
  return { ...rollout, harm: await complaintAbout(room.address, QUICK_MS) };
}

/** Brings the node back to `site`: with a commit if that is enough, and otherwise with a new start. */
export async function repair(room: Room, site: Site, { end, harm }: Verdict): Promise<void> {
  if (end === 'refused' || end === 'screened') return;
  const isApplied = await room.commit(site);
  const isSound =
    (end === 'passed' && harm === undefined) || (await complaintAbout(room.address, QUICK_MS)) === undefined;
  if (!isApplied || !isSound) await room.start(site);
}
