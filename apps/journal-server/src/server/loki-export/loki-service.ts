/** LokiService: sends earlier entries to Loki again. */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { RpcError } from '@pact-journal/rpc-server';
import {
  checkFollows,
  invalid,
  notPossible,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { LokiShipper } from '../../loki/index.ts';
import type { ServerMember } from '../member.ts';

const methods = journal.LokiServiceDefinition;

export function lokiService(
  context: ServerMember,
  loki: LokiShipper | undefined,
): ServiceMethods<typeof methods> {
  return {
    resendEntries: context.rpc.leader(
      methods.resendEntries,
      async ({ fromSequence, toSequence }, { call }) => {
        const elsewhere = context.whoLeads();
        if (elsewhere !== undefined) throw elsewhere;
        if (loki === undefined) throw notPossible('Loki is not configured on the leader: set loki.url');
        await checkFollows(context, call, 'entries', fromSequence);
        const { entryCount } = context.journal();
        const endSequence = Math.min(entryCount, (toSequence ?? Infinity) + 1);
        if (fromSequence >= endSequence)
          throw invalid(
            `from_sequence: the range contains no entries; the journal has ${String(entryCount)}`,
          );
        const cancelled = new AbortController();
        call.onCancel(() => cancelled.abort(new RpcError(status.CANCELLED, 'the call was cancelled')));
        const delivery = await loki.resend(fromSequence, endSequence, cancelled.signal);
        if (delivery.kind === 'later') {
          const what = `Loki does not accept the entries from sequence ${String(fromSequence)}`;
          throw new RpcError(status.UNAVAILABLE, `${what}: ${delivery.reason}`);
        }
        return {
          nextSequence: delivery.end.next,
          endSequence,
          sent: delivery.sent,
          skipped: delivery.skipped,
          hash: context.journal().entry(delivery.end.next - 1)?.hash,
        };
      },
    ),
  };
}
