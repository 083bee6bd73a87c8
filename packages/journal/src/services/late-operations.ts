/** Recognizes the repetition of an operation that is too old for the journal to compare. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { status } from '@grpc/grpc-js';
import type { AdminOperation, JournalState, NewAdminOperation } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import { maskPasswords } from '@pact-journal/utilities/internal/text';
import type { JournalMember } from '../member/member.ts';

/** How long a late operation waits for the index, in milliseconds. */
const WAIT_MS_MAX = 5_000;
const POLL_MS = 100;

type Context = Pick<JournalMember, 'index' | 'journal'>;

/**
 * Returns true if the index finds a record of this operation. Only an operation that happened before the
 * recent records waits for the index. If the index has failed, it counts as new: a record too many is better than a lost one.
 */
export function isRecordedLongAgo(
  operation: NewAdminOperation,
  context: Context,
): boolean | Promise<boolean> {
  return lookUp(operation, context) ?? lookUpLater(operation, context);
}

/** Returns undefined if the index must catch up first. */
function lookUp(operation: NewAdminOperation, { index, journal }: Context): boolean | undefined {
  const { operation_id, occurred_at } = operation;
  const state = journal();
  const end = state.audit.recentOperationsStart;
  const { start } = state.search.sealed('operations');
  if (end <= start || index === undefined) return false;
  const positions = index.withId(operation_id, occurred_at, end);
  if (positions === undefined)
    return index.isAdvancing && occurred_at <= (recordAt(state, end)?.timestamp ?? '') ? undefined : false;
  return positions.some((position) => {
    const recorded = position < start ? undefined : recordAt(state, position);
    return recorded !== undefined && isSame(recorded, operation);
  });
}

async function lookUpLater(operation: NewAdminOperation, context: Context): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += POLL_MS) {
    await sleep(POLL_MS);
    const found = lookUp(operation, context);
    if (found !== undefined) return found;
  }
  throw new RpcError(
    status.UNAVAILABLE,
    'cannot check yet if this old operation is already recorded, because the index is being built: try again later',
  );
}

function recordAt(state: JournalState, from: number): AdminOperation | undefined {
  const [recorded] = state.operations({ from, limit: 1 });
  return recorded;
}

/** The author can have another role by now. */
function isSame(recorded: AdminOperation, given: NewAdminOperation): boolean {
  const fields = ['operation_id', 'operation_type', 'occurred_at', 'exit_code', 'scope'] as const;
  return (
    fields.every((field) => isDeepStrictEqual(recorded[field], given[field])) &&
    recorded.author.principal === given.author.principal &&
    [given.detail, maskPasswords(given.detail)].includes(recorded.detail)
  );
}
