/** LokiService: sends earlier entries to Loki again. */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { NotLeaderError } from '@pact-journal/raft-core';
import { RpcError } from '@pact-journal/rpc-server';
import type { LokiShipper } from '../../loki/index.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { invalid, notPossible, type ServiceContext } from '../services/context.ts';

const methods = journal.LokiServiceDefinition;

export function lokiService(
  context: ServiceContext,
  loki: LokiShipper | undefined,
  whoLeads: () => NotLeaderError | undefined,
): ServiceMethods<typeof methods> {
  return {
    resendEntries: context.rpc.leader(
      methods.resendEntries,
      async ({ fromSequence, toSequence }, { call }) => {
        const elsewhere = whoLeads();
        if (elsewhere !== undefined) throw elsewhere;
        if (loki === undefined) throw notPossible('Loki is not configured on the leader: set loki.url');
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
        };
      },
    ),
  };
}
