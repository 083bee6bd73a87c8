/** `ChangeService.DescribeEffect`: reads the request and the rights of the caller. The folder `effect` does the work. */
import { changeIn } from '@pact-journal/journal-auth/internal/roles';
import { fromJson, journal, scopeFromWire, toJson } from '@pact-journal/journal-proto';
import { parsePolicy } from '@pact-journal/journal-state';
import type { Proposed, Steps } from '@pact-journal/journal-state/internal/config';
import type { JournalState } from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { effectBetween, proposedEffect, storedEffect, type Reader } from './describe.ts';
import { unsupportedNotes } from './notes.ts';
import { readableEntryAt } from './readable-part.ts';
import type { CallContext, ServiceMethods } from '../rpc/rpc.ts';
import { noEntry, invalid, notFound } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { entryInSteps } from './preview.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { checkNotes } from './check-notes.ts';
import { disklessNotes, rolloutNotes } from './rollout-notes.ts';
import type { ComparisonResult, ComparisonRunner } from './comparisons.ts';
import { checkTarget, completed, contentOf, PLAIN_COMMIT } from './proposals.ts';

const methods = withLimits(journal.ChangeServiceDefinition, { describeEffect: { size: 'largest' } });

/** `ofRequest`: describes what the approval of a submitted change would do now. Returns undefined for other entries. */
export function effectMethod(
  context: JournalMember,
  comparisons: ComparisonRunner,
  ofRequest: (sequence: number, call: CallContext) => Promise<Effect | undefined>,
): ServiceMethods<typeof methods>['describeEffect'] {
  return context.rpc.unary(methods.describeEffect, async (request, call) => {
    const state = context.journal();
    if (request.sequence !== undefined) {
      readableEntryAt(request.sequence, call.caller, context, 'read');
      const planned = await ofRequest(request.sequence, call);
      if (planned !== undefined) return { effect: toJson(planned) };
    }
    const complete = async ({ compared, effect }: ComparisonResult): Promise<object> => {
      const mark = compared?.changes[0]?.rollout;
      if (compared === undefined || (compared.findings.needs.size === 0 && !mark)) return effect;
      const { contacts } = await comparisons.presence();
      const plan = mark?.step === 'start' ? mark.plan : undefined;
      const notes = [
        ...(effect.notes ?? []),
        ...(await runWithPauses(unsupportedNotes(compared.findings.needs, contacts))),
        ...(request.sequence === undefined
          ? await runWithPauses(disklessNotes(compared, plan, contacts))
          : []),
        ...(request.sequence === undefined && plan !== undefined
          ? await runWithPauses(checkNotes(state, compared, contacts))
          : []),
        ...(plan?.rolling ? await runWithPauses(rolloutNotes(compared, plan)) : []),
      ];
      const hasNotes = notes.length + compared.findings.needs.size > 0;
      return { ...effect, ...(hasNotes && { notes }) };
    };
    return {
      effect: toJson(await comparisons.run(call, {}, (reader) => stepsOf(reader, request), complete)),
    };
  });
}

function* stepsOf(reader: Reader, request: journal.DescribeEffectRequest): Steps<Effect> {
  const { state } = reader;
  const { sequence, between } = request;
  const changes = yield* proposedIn(state, request);
  if ([sequence, between, changes[0]].filter((each) => each !== undefined).length !== 1)
    throw invalid('expected one of these: sequence, between, or a proposed change');
  if (between !== undefined)
    return yield* effectBetween(
      reader,
      { scope: scopeFromWire(between.leftScope, 'left_scope'), asOf: between.leftAsOf },
      { scope: scopeFromWire(between.rightScope, 'right_scope'), asOf: between.rightAsOf },
    );
  if (sequence === undefined)
    return yield* proposedEffect(reader, changes, new Map(request.contents.map(contentOf)));
  const entry = state.entry(sequence);
  if (entry === undefined) throw notFound(noEntry(sequence, state.entryCount));
  return yield* storedEffect(reader, entry);
}

function* proposedIn(
  state: JournalState,
  request: journal.DescribeEffectRequest,
): Steps<readonly Proposed[]> {
  const { changes, entries, policy, replace, vclusterId } = request;
  const proposed: Proposed[] = changes.map((change) => ({ ...PLAIN_COMMIT, change: changeIn({ change }) }));
  for (const json of entries) {
    const entry = yield* entryInSteps(json, 'entries');
    proposed.push(completed(state, entry, replace));
  }
  if (policy !== undefined)
    proposed.push({ ...PLAIN_COMMIT, policy: parsePolicy(fromJson(policy, 'policy'), vclusterId) });
  for (const each of proposed) checkTarget(state, each);
  return proposed;
}
