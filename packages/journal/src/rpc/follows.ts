/** Lets a reader notice a restore: a call that continues a list can name the hash of the last record that it has read. */
import { status } from '@grpc/grpc-js';
import { FOLLOWS_KEY, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import type { JournalState } from '@pact-journal/journal-state';
import { RpcError, type IncomingCall } from '@pact-journal/rpc-server';
import type { JournalMember } from '../member/member.ts';
import { invalid } from './errors.ts';

const HASH = /^sha256:[\da-f]{64}$/u;

/** A list with a hash chain. */
interface Chain {
  readonly record: string;
  readonly field: string;
  length(state: JournalState): number;
  hashAt(state: JournalState, position: number): string | undefined;
}

const CHAINS = {
  entries: {
    record: 'entry',
    field: 'from_sequence',
    length: (state) => state.entryCount,
    hashAt: (state, position) => state.entry(position)?.hash,
  },
  operations: {
    record: 'operation',
    field: 'from',
    length: (state) => state.operationCount,
    hashAt: (state, position) => state.audit.hashAt(position),
  },
} as const satisfies Record<string, Chain>;

/**
 * Rejects with ABORTED if the call names a hash, and the record before `from` is missing or has another one. A member that
 * lacks the record first catches up, and rejects with UNAVAILABLE if it cannot.
 */
export async function checkFollows(
  { journal, lag }: Pick<JournalMember, 'journal' | 'lag'>,
  call: Pick<IncomingCall, 'deadlineMs' | 'header'>,
  list: keyof typeof CHAINS,
  from = 0,
): Promise<void> {
  const follows = call.header(FOLLOWS_KEY) ?? '';
  if (follows === '') return;
  const chain: Chain = CHAINS[list];
  if (!HASH.test(follows))
    throw invalid(`metadata ${FOLLOWS_KEY} must be a hash such as sha256:<64 hex digits>`);
  if (from === 0)
    throw invalid(
      `metadata ${FOLLOWS_KEY} names the ${chain.record} before ${chain.field}, which must be at least 1`,
    );
  if (from > chain.length(journal())) await lag.catchUp(call.deadlineMs);
  const last = `${chain.record} ${String(from - 1)}`;
  const present = chain.hashAt(journal(), from - 1);
  if (present === follows) return;
  if (present === undefined && from <= chain.length(journal()))
    throw new RpcError(
      status.OUT_OF_RANGE,
      `cannot check ${last}, because it was archived: read the archive, and continue after its end`,
    );
  throw new RpcError(
    status.ABORTED,
    `the journal was restored or replaced since you read ${last}: read the log again from its start`,
    { [VALIDATION_CODE_KEY]: reads.HISTORY_CHANGED },
  );
}
