/** ChangeService: changes of several scopes, and the values of groups. */
import { journal, toJson } from '@pact-journal/journal-proto';
import type { Declaration, EntrySeq } from '@pact-journal/journal-state';
import { changeIn } from '@pact-journal/journal-auth/internal/roles';
import type { ServiceMethods } from '../rpc/rpc.ts';
import type { JournalMember } from '../member/member.ts';
import { effectMethod } from '../effect/effect-method.ts';
import { groupsReadableBy } from '../effect/reader.ts';
import { map, pages, pausing, runWithPauses, take } from '../rpc/pages.ts';
import { invalid } from '../rpc/errors.ts';
import { checkFollows } from '../rpc/follows.ts';
import { readableBy } from '../services/readable.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { effectOfApproval } from '../submit/approval.ts';
import type { Planner } from '../submit/planner.ts';
import { submitMethod } from '../submit/submit-method.ts';
import { writesIn } from './list-writes.ts';

const methods = withLimits(journal.ChangeServiceDefinition, {
  previewChange: { size: 'largest' },
});
const ITEMS_PER_MESSAGE = 2_000;

export function changeService(context: JournalMember, planner: Planner): ServiceMethods<typeof methods> {
  const { rpc, journal: state } = context;
  return {
    submitChange: submitMethod(context, planner),
    previewChange: rpc.unary(methods.previewChange, async (request) => {
      if (request.onlyReplaced !== true)
        throw invalid('only_replaced: must be true: to check a change, use SubmitChange with dry_run');
      const change = changeIn(request);
      const replaced = await runWithPauses(state().review.siteOrigins().replacedBy(change));
      const turned_down = await runWithPauses(state().review.changes.turnedDownIn(change));
      return { replaced: toJson({ ...replaced, turned_down }) };
    }),
    listWrites: rpc.stream(
      methods.listWrites,
      (request) => writesIn(state(), request),
      ({ fromSequence }, call) => checkFollows(context, call, 'entries', fromSequence),
    ),
    describeEffect: effectMethod(context, planner.comparisons, (sequence, call) =>
      effectOfApproval(context, planner, sequence, call),
    ),
    getInverse: rpc.unary(methods.getInverse, async ({ sequence }) => ({
      change: toJson(await runWithPauses(state().config.inverseSteps(sequence as EntrySeq))),
    })),
    listSiteGroups: rpc.stream(methods.listSiteGroups, function* ({ holdings, site }, caller) {
      if (holdings === true) {
        const [readsGroup, reads] = [groupsReadableBy(caller, context), readableBy(caller, context)];
        const held = yield* pausing(state().review.siteOrigins().heldBy(site));
        const shown = take(held, Infinity, ({ scope }) =>
          scope !== 'Global' && 'Group' in scope ? readsGroup(scope.Group) : reads?.({ scope }) !== false,
        );
        yield* map(pages(map(shown, toJson), ITEMS_PER_MESSAGE), (page) => ({
          names: [],
          holdings: { texts: page.map((each) => Buffer.from(each).toString()) },
        }));
        return;
      }
      yield* pausing(state().review.changes.readSites());
      const ownerOf = state().nodeGroups.owners();
      const found = take(state().groups(), Infinity, ({ name }) => ownerOf(name) === site);
      yield* map(found, ({ name }) => ({ names: [name] }));
    }),
    listGroupValues: rpc.stream(methods.listGroupValues, function* ({ withOrigins }, caller) {
      if (withOrigins === true) yield* pausing(state().review.changes.readSites());
      const isReadable = groupsReadableBy(caller, context);
      const found = take(state().nodeGroups.declarations(), Infinity, ({ group = '' }: Declaration) =>
        isReadable(group),
      );
      const listed = withOrigins === true ? map(found, state().originFinder()) : found;
      yield* map(pages(map(listed, toJson), ITEMS_PER_MESSAGE), (declarations) => ({ declarations }));
    }),
  };
}
