/** `ChangeService.SubmitChange`: validates a change, plans it, and proposes the resulting command. Begin here. */
import { hash } from 'node:crypto';
import { fromJson, journal, toJson } from '@pact-journal/journal-proto';
import { parseCommand } from '@pact-journal/journal-state';
import { parseDeliveryOptions, undoAsValues } from '@pact-journal/journal-state/internal/commands';
import type { ChangeOutcome, DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { asksForRollout } from '@pact-journal/journal-state/internal/rollouts';
import { contentOf } from '../effect/proposals.ts';
import type { JournalMember } from '../member/member.ts';
import { invalid } from '../rpc/errors.ts';
import { validationError } from '../rpc/grpc-status.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { withLimits } from '../rpc/request-limits.ts';
import type { CallContext, ServiceMethods } from '../rpc/rpc.ts';
import { checkSiteName, mayReadAll } from '../writes/site-names.ts';
import type { WriteReceipt } from '../writes/writer.ts';
import { submittedCommand, UNNAMED, type ChangingCommand } from './commands.ts';
import { checkItems } from './items.ts';
import { firstReceipt, notesOf, outcomeOf } from './outcome.ts';
import { checkPlanned, type PlannedDelivery, type Planner } from './planner.ts';
import { checkMayEnd, expectedRevisions } from './replaced.ts';
import { stagedStart } from './start.ts';
import { subjectOfCommand, type PlanSubject } from './subject.ts';

const methods = withLimits(journal.ChangeServiceDefinition, {
  submitChange: { size: 'largest', hasManyItems: true },
});

export function submitMethod(
  member: JournalMember,
  planner: Planner,
): ServiceMethods<typeof methods>['submitChange'] {
  const handle = async (
    request: journal.SubmitChangeRequest,
    call: CallContext,
  ): Promise<journal.SubmitChangeResponse> => {
    const elsewhere = member.whoLeads();
    // A plan is a read, so it also works while there is no leader.
    if (elsewhere !== undefined && !(request.dryRun && elsewhere.leaderId === 0)) throw elsewhere;
    return submit(member, planner, request, call);
  };
  return member.rpc.write(methods.submitChange, handle, { worksAlone: true });
}

async function submit(
  member: JournalMember,
  planner: Planner,
  request: journal.SubmitChangeRequest,
  call: CallContext,
): Promise<journal.SubmitChangeResponse> {
  const { dryRun, withEffect } = request;
  const options = optionsIn(request);
  const marks = {
    submitted: { digest: hash('sha256', methods.submitChange.requestSerialize(request), 'base64'), options },
    ...(options.queue !== true && { supersedes: true as const }),
  };
  const asked = { ...(await submittedCommand(member, request, call.author)), ...marks };
  const repeated = (): Promise<journal.SubmitChangeResponse> | undefined =>
    dryRun
      ? undefined
      : firstReceipt(member, asked, call)?.then(async (first) =>
          respond(await outcomeOf(member, call, first), first),
        );
  const earlier = repeated();
  if (earlier !== undefined) return earlier;

  // The writer checks this too, but it knows only one of the caller's roles, and gets no plans.
  await checkSiteName(asked, member.journal, mayReadAll(member, call.caller));
  const subject = await validated(member, asked, request);
  const warnings = request.force ? [] : await checkItems(member.journal(), asked, subject);
  const delivery = await planner.plan(
    subject,
    options,
    dryRun ? (withEffect ? 'describe' : 'check') : 'write',
    call,
  );
  const planned = { ...delivery, accessNotes: [...delivery.accessNotes, ...warnings] };
  // The first attempt can have been applied during the planning.
  const meanwhile = repeated();
  if (meanwhile !== undefined) return meanwhile;
  checkPlanned(planned);
  if (planned.already_in !== undefined)
    return respond({
      outcome: 'contained',
      sequence: planned.already_in,
      replaces: [],
      notes: planned.accessNotes,
    });
  const command = { ...(await commandFor(member, asked, subject, planned)), ...marks };
  if (dryRun) return preview(member, command, planned);

  // Nodes can have moved to another virtual cluster during the planning.
  member.access.authorize(call.caller, methods.submitChange.path, request, call.call);
  if (options.queue !== true) checkMayEnd(member, subject, call);
  const receipt = await member.writer.submit(command, call.requestId);
  return respond(await outcomeOf(member, call, receipt, { subject, planned }), receipt);
}

const respond = (outcome: ChangeOutcome, receipt?: WriteReceipt): journal.SubmitChangeResponse => ({
  receipt: receipt && { index: receipt.index, term: receipt.term },
  result: toJson(outcome),
  refusal: '',
});

function optionsIn({ options: json }: journal.SubmitChangeRequest): DeliveryOptions {
  const options = json.length === 0 ? {} : parseDeliveryOptions(fromJson(json, 'options'), 'options');
  if (options.now === true && asksForRollout(options))
    throw invalid('options.now: excludes the options of a rollout');
  return options;
}

/** The state machine has the best words for a change that cannot even be compared. */
async function validated(
  { journal: state }: JournalMember,
  command: ChangingCommand,
  { contents, dryRun }: journal.SubmitChangeRequest,
): Promise<PlanSubject> {
  try {
    if (command.type !== 'AppendEntry') parseCommand(command);
    return await runWithPauses(
      subjectOfCommand(state(), command, new Map(dryRun ? contents.map(contentOf) : [])),
    );
  } catch (error) {
    const result = state().check(command);
    throw result?.type === 'ValidationError' ? validationError(result) : error;
  }
}

async function commandFor(
  { journal: state }: JournalMember,
  asked: ChangingCommand,
  subject: PlanSubject,
  { plan }: PlannedDelivery,
): Promise<ChangingCommand> {
  if (asked.type === 'AppendEntry') return plan ? stagedStart(state, { ...asked, rollout: plan }) : asked;
  if (asked.type === 'CommitChange')
    return plan ? stagedStart(state, undoAsValues({ ...asked, rollout: plan })) : asked;
  // These commands append no entry for what is already committed, and so could not take a group or a move back from a rollout.
  const isReplacing = subject.entry.change !== undefined && expectedRevisions(state(), subject).length > 0;
  if (plan === undefined && !isReplacing) return asked;
  const { author = UNNAMED, message } = asked;
  return {
    author,
    change: subject.change,
    ...(message !== undefined && { message }),
    ...(plan && { rollout: plan }),
    type: 'CommitChange',
  };
}

async function preview(
  member: JournalMember,
  command: ChangingCommand,
  planned: PlannedDelivery,
): Promise<journal.SubmitChangeResponse> {
  const state = member.journal();
  const result = await runWithPauses(state.review.checkSteps(command, (part) => state.check(part)));
  const [{ effect, plan, replaces }, isHeld] = [planned, state.review.holds(command)];
  const outcome = isHeld ? 'approval' : plan ? 'rollout' : 'commit';
  return {
    receipt: undefined,
    result: toJson({ outcome, replaces, notes: notesOf(planned, isHeld), plan, effect }),
    refusal: result?.type === 'ValidationError' ? result.reason : '',
  };
}
