/** ChangeService: changes of several scopes, and the values of groups. */
import { fromJson, identityFromWire, journal, toJson } from '@pact-journal/journal-proto';
import {
  parseChange,
  type Declaration,
  type EntrySeq,
  type Identity,
  type JournalCommand,
} from '@pact-journal/journal-state';
import type { ServiceMethods } from '../rpc/rpc.ts';
import type { ServiceContext } from './context.ts';
import { map, pages, take } from './pages.ts';
import { groupsReadableBy } from './readable.ts';

const methods = journal.ChangeServiceDefinition;
const ITEMS_PER_MESSAGE = 2_000;

export function changeService(context: ServiceContext): ServiceMethods<typeof methods> {
  const { rpc, writer, journal: state } = context;
  return {
    commitChange: rpc.write(methods.commitChange, async (request, { requestId, author }) => {
      const {
        sequence = 0,
        pendingApproval = false,
        index,
        term,
      } = await writer.submit(commandOf(request, author), requestId);
      return { receipt: { index, term }, sequence, pendingApproval };
    }),
    previewChange: rpc.unary(methods.previewChange, (request) => {
      const command = commandOf(request, undefined);
      const result = state().check(command);
      if (result?.type === 'ValidationError') return { refusal: result.reason, wantsApproval: false };
      return { refusal: '', wantsApproval: state().changes.wantsApproval(command.change) };
    }),
    getInverse: rpc.unary(methods.getInverse, ({ sequence }) => ({
      change: toJson(state().changes.inverse(sequence as EntrySeq)),
    })),
    listGroupValues: rpc.stream(methods.listGroupValues, (_request, caller) => {
      const isReadable = groupsReadableBy(caller, context);
      const found = take(state().changes.groupDeclarations(), Infinity, ({ group = '' }: Declaration) =>
        isReadable(group),
      );
      return map(pages(map(found, toJson), ITEMS_PER_MESSAGE), (declarations) => ({ declarations }));
    }),
  };
}

function commandOf(
  { change, message, policyRef, ...request }: journal.CommitChangeRequest,
  author: Identity | undefined,
): Extract<JournalCommand, { readonly type: 'CommitChange' }> {
  return {
    type: 'CommitChange',
    change: parseChange(fromJson(change, 'change')),
    author: author ?? identityFromWire(request.author),
    ...(message === undefined ? {} : { message }),
    ...(policyRef === undefined ? {} : { policy_ref: policyRef }),
  };
}
