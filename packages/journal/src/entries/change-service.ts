/** ChangeService: changes of several scopes, and the values of groups. */
import { setTimeout } from 'node:timers/promises';
import { identityFromWire, journal, toJson } from '@pact-journal/journal-proto';
import type { Declaration, EntrySeq, Identity, JournalCommand } from '@pact-journal/journal-state';
import { changeIn } from '@pact-journal/journal-auth/internal/roles';
import type { ServiceMethods } from '../rpc/rpc.ts';
import type { JournalMember } from '../member/member.ts';
import { effectMethod } from '../effect/effect-method.ts';
import type { NodeContacts } from '../effect/notes.ts';
import { groupsReadableBy } from '../effect/reader.ts';
import { map, pages, pausing, runWithPauses, take } from '../rpc/pages.ts';
import { readableBy } from '../services/readable.ts';
import { withLimits } from '../rpc/request-limits.ts';

const methods = withLimits(journal.ChangeServiceDefinition, {
  commitChange: { size: 'largest' },
  previewChange: { size: 'largest' },
});
const ITEMS_PER_MESSAGE = 2_000;
const LARGE_BYTES = 256 * 1024;
const HEARTBEAT_PAUSE_MS = 20;

export function changeService(
  context: JournalMember,
  contacts: () => Promise<NodeContacts>,
): ServiceMethods<typeof methods> {
  const { rpc, writer, journal: state } = context;
  return {
    commitChange: rpc.write(methods.commitChange, async (request, { requestId, author }) => {
      const command = await commandOf(request, author);
      const { sequence = 0, pendingApproval = false, index, term } = await writer.submit(command, requestId);
      return { receipt: { index, term }, sequence, pendingApproval };
    }),
    previewChange: rpc.unary(methods.previewChange, async (request) => {
      if (request.onlyReplaced === true) {
        const replaced = await runWithPauses(state().review.siteOrigins().replacedBy(changeIn(request)));
        return { refusal: '', wantsApproval: false, replaced: toJson(replaced) };
      }
      const command = await commandOf(request, undefined);
      await context.checkLevel(command);
      const result = state().check(command);
      if (result?.type === 'ValidationError') return { refusal: result.reason, wantsApproval: false };
      return { refusal: '', wantsApproval: state().review.wantsApproval(command.change) };
    }),
    describeEffect: effectMethod(context, contacts),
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
      const ownerOf = state().nodeGroups.owners();
      const found = take(state().groups(), Infinity, ({ name }) => ownerOf(name) === site);
      yield* map(found, ({ name }) => ({ names: [name] }));
    }),
    listGroupValues: rpc.stream(methods.listGroupValues, ({ withOrigins }, caller) => {
      const isReadable = groupsReadableBy(caller, context);
      const found = take(state().nodeGroups.declarations(), Infinity, ({ group = '' }: Declaration) =>
        isReadable(group),
      );
      const listed = withOrigins === true ? map(found, state().originFinder()) : found;
      return map(pages(map(listed, toJson), ITEMS_PER_MESSAGE), (declarations) => ({ declarations }));
    }),
  };
}

async function commandOf(
  { change, message, policyRef, ...request }: journal.CommitChangeRequest,
  author: Identity | undefined,
): Promise<Extract<JournalCommand, { readonly type: 'CommitChange' }>> {
  const parsed = changeIn({ change });
  // Parsing and checking a large change both take long, so the heartbeats must leave in between.
  if (change.length > LARGE_BYTES) await setTimeout(HEARTBEAT_PAUSE_MS);
  return {
    // Fields in canonical order are encoded several times as fast.
    author: author ?? identityFromWire(request.author),
    change: parsed,
    ...(message === undefined ? {} : { message }),
    ...(policyRef === undefined ? {} : { policy_ref: policyRef }),
    type: 'CommitChange',
  };
}
