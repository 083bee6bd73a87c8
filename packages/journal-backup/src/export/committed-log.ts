/** The parts of a member that the export uses. */
import type { Entry } from '@pact-journal/raft-core';
import { commandTime, type Checkpoint } from '../format/log-batch.ts';

/** The committed and applied log of a member. */
export interface CommittedLog {
  /** First entry that is still in the log. */
  firstIndex(): number;
  /** Last entry that this member has applied. */
  appliedIndex(): number;
  /** Returns entries in `[low, high)`: at least one, and more until `maxSizeBytes`. */
  entries(low: number, high: number, maxSizeBytes: number): readonly Entry[];
  /** Returns the newest recorded state at or before an index. */
  checkpoint(atOrBefore: number): Checkpoint | undefined;
  /** Calls back after entries were applied. Returns a function that removes the listener. */
  onApplied(listener: () => void): () => void;
}

const ENTRIES_AT_ONCE = 64;
const READ_SIZE_BYTES = 1024 * 1024;

/** Returns undefined if the entry is compacted or not applied yet. */
export function appliedEntry(log: CommittedLog, index: number): Entry | undefined {
  if (index < log.firstIndex() || index > log.appliedIndex()) return undefined;
  return log.entries(index, index + 1, 1)[0];
}

/** Returns true if this member has applied another entry than one of these. It compares the last one that it has. */
export function contradicts(log: CommittedLog, exported: readonly Entry[]): boolean {
  const theirs = exported.findLast(({ index }) => index <= log.appliedIndex());
  const ours = theirs && appliedEntry(log, theirs.index);
  if (theirs === undefined || ours === undefined) return false;
  return (
    ours.term !== theirs.term || ours.type !== theirs.type || Buffer.compare(ours.data, theirs.data) !== 0
  );
}

/**
 * Returns false if the state at `index` certainly does not have `clock` as its newest time. For that time, a command at
 * or before the index must carry exactly this time. Later times belong to commands that changed nothing, for example
 * repeated ones. Returns true if the log does not go back far enough.
 */
export function couldHaveClock(log: CommittedLog, index: number, clock: string): boolean {
  const first = log.firstIndex();
  for (let high = Math.min(index, log.appliedIndex()) + 1; high > first;) {
    const low = Math.max(first, high - ENTRIES_AT_ONCE);
    const times = readAll(log, low, high).map(commandTime);
    const newest = times.findLast((time) => time !== undefined && time <= clock);
    if (newest !== undefined) return newest === clock;
    high = low;
  }
  return true;
}

/** Returns the time of the first command from `index`, or undefined if there is none near it. */
export function timeOfCommandFrom(log: CommittedLog, index: number): string | undefined {
  const low = Math.max(index, log.firstIndex());
  const high = Math.min(log.appliedIndex() + 1, low + ENTRIES_AT_ONCE);
  if (low >= high) return undefined;
  return log
    .entries(low, high, READ_SIZE_BYTES)
    .map(commandTime)
    .find((time) => time !== undefined);
}

function readAll(log: CommittedLog, low: number, high: number): readonly Entry[] {
  const entries: Entry[] = [];
  while (low + entries.length < high)
    entries.push(...log.entries(low + entries.length, high, READ_SIZE_BYTES));
  return entries;
}
