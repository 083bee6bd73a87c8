/** Reads what has become of a change from the journal, so that a retry gets the same result. */
import type { JournalCommand } from '@pact-journal/journal-state';
import type { ChangeOutcome } from '@pact-journal/journal-state/internal/effect';
import type { JournalMember } from '../member/member.ts';
import { runWithPauses } from '../rpc/pages.ts';
import type { CallContext } from '../rpc/rpc.ts';
import { receiptOf, type WriteReceipt } from '../writes/writer.ts';
import type { PlannedDelivery } from './planner.ts';
import { keptAccessNotes, replacedRollouts, storedRevisions } from './replaced.ts';
import type { PlanSubject } from './subject.ts';

/** Returns the first result if the journal has the request ID. It skips the checks, which could refuse the command by now. */
export function firstReceipt(
  { journal, now, writer }: JournalMember,
  command: JournalCommand,
  { requestId }: CallContext,
): Promise<WriteReceipt> | undefined {
  return requestId !== undefined && journal().knowsRequest({ command, request_id: requestId, time: now() })
    ? writer.propose(command, requestId).then(receiptOf)
    : undefined;
}

/** The note about a commit is wrong for a request, because the approval decides again. */
export const notesOf = ({ accessNotes, note }: PlannedDelivery, isHeld: boolean): readonly string[] =>
  note === undefined || isHeld ? accessNotes : [note, ...accessNotes];

/** A retry has no `planning`, and so gets no notes. */
export async function outcomeOf(
  member: JournalMember,
  call: CallContext,
  { pendingApproval, sequence }: WriteReceipt,
  planning?: { readonly subject: PlanSubject; readonly planned: PlannedDelivery },
): Promise<ChangeOutcome> {
  const state = member.journal();
  const notes = planning ? notesOf(planning.planned, pendingApproval) : [];
  if (sequence === undefined) return { outcome: 'commit', replaces: [], notes };
  if (pendingApproval) return { outcome: 'approval', sequence, replaces: [], notes };
  const { change: stored, policy, rollout, scope, state_delta } = state.entry(sequence) ?? {};
  const values = scope && state_delta ? [{ scope, state_delta }] : [];
  const change = planning?.subject.change ?? stored ?? { groups: [], moves: [], values };
  const replaces = await runWithPauses(
    replacedRollouts(member, call, storedRevisions(state, sequence), { change, sequence }),
  );
  return {
    outcome: rollout === undefined ? 'commit' : 'rollout',
    sequence,
    ...(policy && { policy_ref: policy.policy_id }),
    replaces,
    notes: rollout === undefined ? [...notes, ...(await keptAccessNotes(member, call, change))] : notes,
  };
}
