/** Plans a submitted change again when it is approved, because nodes, policies and rollouts can have changed since. */
import { policy } from '@pact-journal/journal-proto';
import {
  entrySeq,
  isJournalStateError,
  type ConfigEntry,
  type JournalState,
} from '@pact-journal/journal-state';
import type { ChangeOutcome, DeliveryOptions, Effect } from '@pact-journal/journal-state/internal/effect';
import { generalNote } from '../effect/rollout-notes.ts';
import type { JournalMember } from '../member/member.ts';
import { notPossible } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';
import type { CallContext } from '../rpc/rpc.ts';
import type { WriteReceipt } from '../writes/writer.ts';
import type { CommandOfType } from './commands.ts';
import { firstReceipt, outcomeOf } from './outcome.ts';
import type { Planner } from './planner.ts';
import { checkMayEnd } from './replaced.ts';
import { subjectOfRequest } from './subject.ts';

/** Returns undefined for a request that did not come through `SubmitChange`, which keeps the form that its client has chosen. */
function submittedAt(
  state: JournalState,
  sequence: number,
): { readonly request: ConfigEntry; readonly options: DeliveryOptions } | undefined {
  const request = state.entry(entrySeq(sequence));
  const options = request?.proposal?.options;
  if (request === undefined || options === undefined) return undefined;
  const { change, rollout } = request;
  // Only a rollout can commit restored values in this form.
  const waves = change?.restores !== undefined && rollout?.step === 'start' && { waves: rollout.plan.waves };
  return { request, options: { ...waves, ...options } };
}

/** Returns undefined unless a submitted change waits at this entry, and its items can still be completed. */
export async function effectOfApproval(
  member: JournalMember,
  planner: Planner,
  sequence: number,
  call: CallContext,
): Promise<Effect | undefined> {
  const state = member.journal();
  const found = submittedAt(state, sequence);
  if (found === undefined || state.review.decisionOn(found.request.sequence) !== undefined) return undefined;
  const subject = await runWithPauses(subjectOfRequest(state, found.request)).catch((error: unknown) => {
    if (isJournalStateError(error)) return undefined;
    throw error;
  });
  const { effect, refusal } = subject ? await planner.plan(subject, found.options, 'describe', call) : {};
  const note = refusal
    ? `it cannot be approved now: ${refusal}`
    : found.options.now && 'its author has passed --now, so it takes effect at once, without a rollout';
  return effect && note ? { ...effect, notes: [...(effect.notes ?? []), generalNote(note)] } : effect;
}

export async function decide(
  member: JournalMember,
  planner: Planner,
  command: CommandOfType<'DecideApproval'>,
  call: CallContext,
): Promise<WriteReceipt & { readonly outcome?: ChangeOutcome }> {
  const [state, { decision, pending }] = [member.journal(), command];
  const found = decision === 'approved' ? submittedAt(state, pending) : undefined;
  if (found === undefined) return member.writer.submit(command, call.requestId);
  const elsewhere = member.whoLeads();
  if (elsewhere !== undefined) throw elsewhere;
  if (state.review.decisionOn(pending) !== undefined) {
    const first = await (firstReceipt(member, command, call) ??
      member.writer.submit(command, call.requestId));
    return { ...first, outcome: await outcomeOf(member, call, first) };
  }
  const subject = await runWithPauses(subjectOfRequest(state, found.request));
  const planned = await planner.plan(subject, found.options, 'write', call);
  const [{ plan, refusal }, supersedes] = [planned, found.options.queue !== true];
  if (refusal !== undefined)
    throw notPossible(
      `cannot approve request ${String(pending)} now, so its author must send it again: ${refusal}`,
    );
  // Nodes can have moved to another virtual cluster during the planning.
  member.access.authorize(
    call.caller,
    policy.PolicyServiceDefinition.decideApproval.path,
    { approvalId: String(pending), decision },
    call.call,
  );
  if (supersedes) checkMayEnd(member, subject, call);
  const receipt = await member.writer.submit(
    { ...command, ...(plan && { rollout: plan }), ...(supersedes && { supersedes }) },
    call.requestId,
  );
  return { ...receipt, outcome: await outcomeOf(member, call, receipt, { subject, planned }) };
}
