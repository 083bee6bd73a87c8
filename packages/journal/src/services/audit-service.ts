/** AuditService: the audit log of remote commands and shell sessions. */
import { journal, newOperationFromWire, operationToWire } from '@pact-journal/journal-proto';
import { reportedAuthor } from '@pact-journal/journal-auth/internal/access';
import { authored, claimedBy } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { isRecordedLongAgo } from './late-operations.ts';
import { withArchiveNotice } from './operation-pages.ts';
import { checkFollows } from '../rpc/follows.ts';
import { map, pages } from '../rpc/pages.ts';
import { readableOperations } from './readable.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { withLimits } from '../rpc/request-limits.ts';

const methods = withLimits(journal.AuditServiceDefinition, { recordOperation: { size: 'large' } });
const OPERATIONS_PER_MESSAGE = 500;

export function auditService(context: JournalMember): ServiceMethods<typeof methods> {
  const { rpc, writer } = context;
  return {
    recordOperation: rpc.write(methods.recordOperation, async (request, { requestId, author, caller }) => {
      const claimed = claimedBy(request.operation?.author, 'operation.author');
      const by = reportedAuthor(caller, author, claimed);
      const operation = newOperationFromWire(request.operation, authored(by));
      const isRepeat = isRecordedLongAgo(operation, context);
      if (isRepeat !== false && (await isRepeat)) {
        const { appliedIndex: index, term } = context.facts();
        return { receipt: { index, term } };
      }
      return { receipt: await writer.submit({ type: 'RecordOperation', operation }, requestId) };
    }),
    listOperations: rpc.stream(
      methods.listOperations,
      ({ from, limit }, caller) => {
        const filter = {
          ...(from === undefined ? {} : { from }),
          ...(limit === undefined ? {} : { limit }),
        };
        const found = map(readableOperations(filter, caller, context), operationToWire);
        return withArchiveNotice(context.journal(), filter, pages(found, OPERATIONS_PER_MESSAGE));
      },
      ({ from }, call) => checkFollows(context, call, 'operations', from),
    ),
  };
}
