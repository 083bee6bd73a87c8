/** Reads log objects in order, and loads the next ones in advance. */
import type { ListedBatch, Repository } from './format/repository.ts';
import type { LogBatch } from './format/log-batch.ts';

/** Number of objects that are loaded in advance. This hides the latency of the store, and limits the memory. */
const FETCHED_AHEAD = 8;

export interface FetchedBatch<Batch = LogBatch> {
  readonly listed: ListedBatch;
  /** Rejects if the object is damaged or cannot be read. */
  readonly batch: Promise<Batch>;
}

export function fetchBatches(
  repository: Repository,
  listed: readonly ListedBatch[],
  clusterId: string,
): AsyncGenerator<FetchedBatch> {
  return fetchAhead(listed, (key) => repository.batch(key, clusterId));
}

export async function* fetchAhead<Batch>(
  listed: readonly ListedBatch[],
  read: (key: string) => Promise<Batch>,
): AsyncGenerator<FetchedBatch<Batch>> {
  const ahead: FetchedBatch<Batch>[] = [];
  for (const item of listed) {
    const batch = read(item.key);
    // The reader of the batch gets the error. If there is none, ignore it.
    batch.catch(() => undefined);
    ahead.push({ listed: item, batch });
    const next = ahead.length >= FETCHED_AHEAD ? ahead.shift() : undefined;
    if (next !== undefined) yield next;
  }
  yield* ahead;
}
