import { status } from '@grpc/grpc-js';
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import type { JournalClient } from '../client.ts';
import { isJournalClientError } from '../errors.ts';
import type { SpoolRecord } from './record.ts';

/** What the forwarder needs from the spool. */
export interface ForwarderHost {
  readonly client: Pick<JournalClient, 'append' | 'recordOperation'>;
  readonly batchSize: number;
  requestId(record: SpoolRecord): string;
  read(maxCount: number): Promise<readonly SpoolRecord[]>;
  advance(number: number): Promise<void>;
  /** Reports a record that the journal will never accept. */
  rejected(record: SpoolRecord, reason: string): Promise<void>;
  forwarded(count: number): void;
  /** Reports that the journal is not available. */
  waiting(reason: string): void;
}

/** Timeout of one attempt for a batch. The next attempt uses the same request IDs. */
const ATTEMPT_DEADLINE_MS = 30_000;

/** Reasons that may disappear, such as an expired token, a missing role or a wrong endpoint. */
const LATER: ReadonlySet<number> = new Set<number>([
  status.UNAUTHENTICATED,
  status.PERMISSION_DENIED,
  status.UNIMPLEMENTED,
]);

type Verdict =
  | { readonly kind: 'done' }
  | { readonly kind: 'again'; readonly reason: string }
  | { readonly kind: 'rejected'; readonly reason: string };

/** Forwards all records in batches, until none is left or the signal is aborted. */
export async function forwardAll(host: ForwarderHost, signal: AbortSignal): Promise<void> {
  for (;;) {
    const batch = await host.read(host.batchSize);
    const last = batch.at(-1);
    if (last === undefined) return;
    if (!(await forwardBatch(host, batch, signal))) return;
    await host.advance(last.number + 1);
  }
}

/** Sends the records of a batch together, and repeats those without an outcome. Returns false if it was aborted. */
async function forwardBatch(
  host: ForwarderHost,
  batch: readonly SpoolRecord[],
  signal: AbortSignal,
): Promise<boolean> {
  let left = batch;
  for (let attempt = 1; left.length > 0; attempt += 1) {
    if (signal.aborted) return false;
    const verdicts = await Promise.all(left.map((record) => forward(host, record, signal)));
    const again: SpoolRecord[] = [];
    let reason = '';
    for (const [at, record] of left.entries()) {
      const verdict = verdicts[at];
      if (verdict?.kind === 'again') {
        again.push(record);
        reason = verdict.reason;
      } else if (verdict?.kind === 'rejected') {
        await host.rejected(record, verdict.reason);
      }
    }
    host.forwarded(left.length - again.length);
    left = again;
    if (left.length === 0) return true;
    if (signal.aborted) return false;
    host.waiting(reason);
    await pause(backoffMs(attempt), signal);
  }
  return true;
}

async function forward(host: ForwarderHost, record: SpoolRecord, signal: AbortSignal): Promise<Verdict> {
  const options = { requestId: host.requestId(record), deadlineMs: ATTEMPT_DEADLINE_MS, signal };
  try {
    if (record.write.kind === 'entry') await host.client.append(record.write.value, options);
    else await host.client.recordOperation(record.write.value, options);
    return { kind: 'done' };
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    if (!isJournalClientError(error)) return { kind: 'again', reason };
    // An earlier attempt recorded the operation, but its answer was lost.
    if (error.validationCode === 'duplicateOperation') return { kind: 'done' };
    // The cluster accepts the record after its upgrade.
    if (error.validationCode === 'featureLevelTooLow') return { kind: 'again', reason };
    const final = error.code === 'malformed' || (error.code === 'refused' && !LATER.has(error.grpcCode ?? 0));
    return { kind: final ? 'rejected' : 'again', reason };
  }
}
