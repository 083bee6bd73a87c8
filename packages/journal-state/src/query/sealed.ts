/** Shows the full segments of a log to an index outside of the journal. */
import type { Segment, SegmentLog } from '../past/segment-log.ts';

/** The records from `start` to before `end`. They never change, and all members have the same ones. @internal */
export interface SealedRecords {
  readonly start: number;
  readonly end: number;
  /** Returns the segment with this record. Do not change or transfer it. @throws HistoryReadError */
  segmentAt(position: number): Segment;
  /** Returns the hash of a record, which covers all records before it. @throws HistoryReadError */
  hashAt(position: number): string;
}

interface Log {
  readonly segments: SegmentLog;
  get(position: number): { readonly hash: string };
}

export function sealedRecords(log: Log): SealedRecords {
  const { segments } = log;
  const last = segments.sealed.at(-1);
  return {
    start: segments.start,
    end: last === undefined ? segments.start : last.first + last.count,
    segmentAt: (position) => segments.sealedAt(position),
    hashAt: (position) => log.get(position).hash,
  };
}
