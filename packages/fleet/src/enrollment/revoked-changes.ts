/**
 * Ends what a revoked user has left unfinished, and reports each outcome. If this is interrupted, the leader still undoes the user's
 * rollouts, and refuses to approve the requests.
 */
import { formatScope, type EntrySeq, type Identity, type JournalState } from '@pact-journal/journal-state';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import { RpcError } from '@pact-journal/rpc-server';
import type { FleetHost } from '../host.ts';

type Member = Pick<FleetHost, 'journal' | 'now' | 'writer'>;

interface Revocation {
  readonly principal: string;
  /** Who has revoked the principal. */
  readonly author: Identity;
  /** The result of `rolloutsBy` before the revocation. The leader can end these rollouts at any time. */
  readonly earlier: readonly EntrySeq[];
  /** The result of `queuedBehind` before the revocation. */
  readonly queued: readonly EntrySeq[];
}

const reasonFor = (principal: string): string => `its author ${principal} was revoked`;

export const rolloutsBy = ({ unfinished }: JournalState, principal: string): readonly EntrySeq[] =>
  unfinished.rollouts.flatMap((each) => (unfinished.authorOf(each).principal === principal ? each.id : []));

/** Returns the other rollouts that wait for one of these. */
export const queuedBehind = ({ rollouts }: JournalState, ids: readonly number[]): readonly EntrySeq[] =>
  rollouts.active.flatMap((each) =>
    !ids.includes(each.id) && ids.includes(rollouts.blockerOf(each) ?? -1) ? each.id : [],
  );

/** Returns one line for each rollout, request and emergency of the principal. */
export async function endChangesOf(member: Member, revocation: Revocation): Promise<readonly string[]> {
  const { journal, now } = member;
  const { earlier, principal, queued } = revocation;
  const lines: string[] = [];
  for (const id of new Set([...earlier, ...rolloutsBy(journal(), principal)])) {
    await stopRollout(member, id, revocation);
    lines.push(outcomeOf(journal(), id));
  }
  for (const id of queued) lines.push(`this releases the queued ${rolloutName(id)} of another user`);
  for (const { expired, requester, sequence } of journal().approvals(now()))
    if (requester.principal === principal && !expired) lines.push(await deny(member, sequence, revocation));
  // Ending an emergency could revert a repair on its nodes, so a person decides that.
  for (const { scope, sequence } of journal().emergencies(now()))
    if (journal().entry(sequence)?.author.principal === principal)
      lines.push(
        `the emergency of ${formatScope(scope)} continues, and its nodes keep what they have: end it with "pact-journal emergency end --${formatScope(scope)}"`,
      );
  return lines;
}

/** Undoes an uncommitted rollout, and pauses the catch-up of a committed one. */
async function stopRollout(
  { journal, writer }: Member,
  id: EntrySeq,
  { author, principal }: Revocation,
): Promise<void> {
  for (;;) {
    const { active, catchingUp } = journal().rollouts;
    const open = [...active, ...catchingUp.filter(({ isPaused }) => !isPaused)].find(
      (each) => each.id === id,
    );
    if (open === undefined) return;
    // Without `after`, an undo that follows the leader's own would cancel the remaining drains and reboots.
    const after = open.last;
    const rollout = {
      id,
      reason: reasonFor(principal),
      step: open.end === undefined ? 'undo' : 'pause',
    } as const;
    await writer.submitOwn({ after, author, rollout, type: 'StepRollout' }).catch((error: unknown) => {
      if (open.last === after) throw error;
    });
  }
}

function outcomeOf(state: JournalState, id: EntrySeq): string {
  const status = state.rollouts.status(id);
  const [name, end] = [`${rolloutName(id)} (${status?.scopes ?? ''})`, String(status?.ended_by)];
  if (status?.state === 'undone') return `${name} is reverted with entry ${end}`;
  const paused = status?.catch_up === 'paused' ? ', and its catch-up is paused' : '';
  return `${name} is committed already${paused}: revert it with "pact-journal rollback --change ${end}"`;
}

async function deny(
  { writer }: Member,
  pending: EntrySeq,
  { author, principal }: Revocation,
): Promise<string> {
  const reason = reasonFor(principal);
  try {
    await writer.submitOwn({
      approver: author,
      decision: 'rejected',
      pending,
      reason,
      type: 'DecideApproval',
    });
    return `request ${String(pending)} is denied`;
  } catch (error) {
    // For example, a program may revoke users, but only people deny requests.
    if (!(error instanceof RpcError)) throw error;
    return `request ${String(pending)} can no longer be approved, but was not denied: ${error.message}`;
  }
}
