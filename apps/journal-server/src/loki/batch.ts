/** Collects the entries of one request to Loki. */
import { entrySeq, type JournalState, type JournalView } from '@pact-journal/journal-state';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { changeFields } from './change-fields.ts';
import { labelsOf, lineOf, timeOf, type LineOptions, type LokiEntry, type Position } from './line.ts';
import { ENTRIES, type LokiSource } from './source.ts';

export interface Batch {
  readonly entries: readonly LokiEntry[];
  /** The position after these entries. */
  readonly end: Position;
  /** Number of skipped entries that are too old for Loki. */
  readonly tooOld: number;
}

export interface BatchLimits extends LineOptions {
  /** Maximum size of all lines. A batch contains at least one entry of any size. */
  readonly batchSizeBytesMax: number;
  readonly entriesMax: number;
  /** Older entries are skipped. In nanoseconds since 1970. 0 skips none. */
  readonly oldestNs: bigint;
  /** The first sequence that the batch must not contain. */
  readonly until: number;
  /** Adds the label `late`. */
  readonly isLate: boolean;
  /** The present time of Loki, in nanoseconds since 1970. Entries from the future get it. */
  readonly lokiNs?: bigint;
}

/** Limits the time that one batch takes. */
const TOO_OLD_MAX = 100_000;

/** Reads the entries after a position. Gets the journal again in each turn, because a snapshot can replace it. */
export async function collect(
  journal: () => JournalState,
  from: Position,
  limits: BatchLimits,
  source: LokiSource = ENTRIES,
): Promise<Batch> {
  const entries: LokiEntry[] = [];
  let { next, lastNs } = from;
  let sizeBytes = 0;
  let tooOld = 0;
  const slicer = new TimeSlicer();
  while (next < limits.until && entries.length < limits.entriesMax && tooOld < TOO_OLD_MAX) {
    next = Math.max(next, source.start(journal()));
    const entry = source.at(journal(), next);
    if (entry === undefined) break;
    const timeNs = timeOf(entry, lastNs, limits.lokiNs);
    // If Loki has found a time in the future, `oldestNs` can be from the same wrong clock.
    if (timeNs < limits.oldestNs && limits.lokiNs === undefined) tooOld += 1;
    else {
      const line = lineOf(entry, limits, 'sequence' in entry ? changeFields(journal(), entry) : {});
      sizeBytes += line.length;
      if (entries.length > 0 && sizeBytes > limits.batchSizeBytesMax) break;
      const labels = { ...labelsOf(entry, limits.clusterId), ...(limits.isLate && { late: hourOf(timeNs) }) };
      entries.push({ sequence: next, labels, timeNs, line });
    }
    next += 1;
    lastNs = timeNs;
    if (slicer.isUsedUp) await slicer.pause();
  }
  return { entries, end: { next, lastNs }, tooOld };
}

function hourOf(timeNs: bigint): string {
  return new Date(Number(timeNs / 1_000_000n)).toISOString().slice(0, 13);
}

/** Returns the position that the export had before an entry, so that the entry gets the same time again. */
export function positionAt(journal: JournalView, next: number): Position {
  const ownNs = (sequence: number): bigint => {
    const entry = journal.entry(entrySeq(sequence));
    return entry === undefined ? 0n : timeOf(entry, -1n);
  };
  const timeNs = ownNs(next);
  // Each earlier entry of the same millisecond adds a nanosecond.
  let first = next;
  while (first > 0 && ownNs(first - 1) === timeNs) first -= 1;
  return { next, lastNs: timeNs + BigInt(next - first - 1) };
}

/**
 * Returns the body of a request, with one stream per set of labels. See
 * https://grafana.com/docs/loki/latest/reference/loki-http-api/#ingest-logs.
 */
export function encodePush(entries: readonly LokiEntry[]): string {
  const streams = new Map<string, { stream: LokiEntry['labels']; values: [string, string][] }>();
  for (const { labels, timeNs, line } of entries) {
    const key = JSON.stringify(labels);
    const known = streams.get(key);
    const value: [string, string] = [String(timeNs), line];
    if (known === undefined) streams.set(key, { stream: labels, values: [value] });
    else known.values.push(value);
  }
  return JSON.stringify({ streams: [...streams.values()] });
}
