/** Waits until a member has caught up or has a vote. Interrupting the command changes nothing. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalClient, MemberSummary } from '@pact-journal/journal-client';
import { CliError } from '../errors.ts';
import { counted } from '../output/tables.ts';

const POLL_MS = 200;
/** The leader promotes a learner only if it is at most this far behind. */
const LAG_ENTRIES_MAX = 100;

type Members = readonly MemberSummary[];

/**
 * Runs `act` when the learner has caught up, or after `waitS` seconds. In the second case, the leader explains its
 * refusal.
 */
export async function untilCaughtUp(
  journal: JournalClient,
  id: number,
  waitS: number,
  act: () => Promise<Members>,
): Promise<Members> {
  const giveUpMs = performance.now() + waitS * 1_000;
  for (;;) {
    const caughtUp = isCaughtUp(await memberOf(journal, id));
    const last = performance.now() >= giveUpMs;
    if (caughtUp || last) {
      try {
        return await act();
      } catch (error) {
        // Under load, the learner can fall behind again. Only the leader knows whether it needs a snapshot.
        const isEarly = error instanceof Error && error.message.endsWith('wait until it has caught up');
        if (last || (!isEarly && isCaughtUp(await memberOf(journal, id)))) throw error;
      }
    }
    await sleep(POLL_MS);
  }
}

/** Returns all members when this one has a vote. */
export async function untilVoter(journal: JournalClient, id: number, waitS: number): Promise<Members> {
  const giveUpMs = performance.now() + waitS * 1_000;
  for (;;) {
    const members = await journal.members();
    const member = members.find((candidate) => candidate.id === id);
    if (member !== undefined && member.role !== 'learner') return members;
    if (performance.now() >= giveUpMs) {
      const why = describe(member);
      throw new CliError(
        'failed',
        `member ${String(id)} was added, but has no vote after ${String(waitS)} s: ${why}; the leader promotes it when it has caught up`,
      );
    }
    await sleep(POLL_MS);
  }
}

async function memberOf(journal: JournalClient, id: number): Promise<MemberSummary | undefined> {
  return (await journal.members()).find((member) => member.id === id);
}

/** Returns true for a voter, so that the leader can explain what is wrong with the request. */
function isCaughtUp(member: MemberSummary | undefined): boolean {
  if (member === undefined) return false;
  if (member.role !== 'learner') return true;
  if (member.match_index === 0) return false;
  return member.active === true && member.lag_entries !== null && member.lag_entries <= LAG_ENTRIES_MAX;
}

function describe(member: MemberSummary | undefined): string {
  if (member === undefined) return 'it is no longer a member';
  if (member.active !== true) return 'it does not respond';
  return `it is ${counted(member.lag_entries ?? 0, 'entries')} behind`;
}
