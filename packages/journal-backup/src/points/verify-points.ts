/** Tries every restore that a backup offers: it loads each restore point, and follows the log to the next one. */
import type { JournalState } from '@pact-journal/journal-state';
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { damagedObject, isBackupError, type BackupError } from '../errors.ts';
import type { BackupSnapshotRecord } from '../format/snapshot-record.ts';
import { HistoryCheck } from '../history/chains.ts';
import { Replay } from '../replay.ts';
import { fetchSnapshot } from '../snapshots.ts';
import { noRestorePoint } from './contents.ts';
import { orFault } from './faults.ts';
import { followLog, type LogRoute } from './follow.ts';

export interface SequenceRange {
  readonly first: number;
  readonly last: number;
}

export interface PointsReport {
  /** The damage that prevents a restore. */
  readonly blocking: BackupError[];
  /** The damage that all restores avoid. */
  readonly avoided: BackupError[];
  /** The sequences that can be restored, in ascending order. */
  readonly sequences: SequenceRange[];
  gaps: number;
  /** The newest state that could be computed. */
  newest?: Replay | undefined;
  /** True if `newest` is the end of the backup. */
  hasEnd: boolean;
  doubt?: string | undefined;
}

export interface PointsCheck extends Pick<LogRoute, 'repository' | 'contents' | 'onBatch'> {
  readonly store: DirectorySnapshotStore;
  readonly inMemory: boolean;
}

interface Start {
  readonly key: string;
  readonly record: BackupSnapshotRecord;
  /** Undefined if the objects of the restore point are intact, but do not result in its state. */
  readonly replay: Replay | undefined;
}

/** Damage is part of the result. Rejects if the store fails. */
export async function verifyPoints(check: PointsCheck): Promise<PointsReport> {
  const { repository, contents, store, inMemory } = check;
  const report: PointsReport = { blocking: [], avoided: [], sequences: [], gaps: 0, hasEnd: false };
  const faults = new Map(contents.faults);
  const history = new HistoryCheck();
  const newestKey = [...contents.records.keys()].at(-1);
  let first: BackupSnapshotRecord | undefined;
  let start: Start | undefined;
  for (const [key, record] of contents.records) {
    const stored = await orFault(fetchSnapshot(repository, record, store, () => undefined));
    if (isBackupError(stored)) {
      faults.set(key, stored);
      report.avoided.push(stored);
      continue;
    }
    first ??= record;
    if (start !== undefined) await followFrom(start, { ...check, faults }, report, { key, record });
    start?.replay?.release();
    const options = { inMemory, replay: key === newestKey, check: history };
    const loaded = await orFault(Replay.from(store, stored, record, options));
    if (isBackupError(loaded)) report.blocking.push(loaded);
    start = { key, record, replay: isBackupError(loaded) ? undefined : loaded };
  }
  if (start !== undefined) await followFrom(start, { ...check, faults }, report, undefined);
  // No earlier restore point can replace the oldest one.
  const oldestKey = contents.snapshots[0]?.key ?? '';
  const lost = faults.get(oldestKey);
  if (first === undefined) report.blocking.push(lost ?? noRestorePoint(repository, contents));
  else if (lost !== undefined && contents.records.get(oldestKey)?.digest !== first.digest)
    report.blocking.push(lost);
  return report;
}

/** Follows the log to the next usable restore point, or to the end, and adds the outcome to the report. */
async function followFrom(
  { record, replay }: Start,
  route: Omit<LogRoute, 'target'>,
  report: PointsReport,
  next: Omit<Start, 'replay'> | undefined,
): Promise<void> {
  if (replay === undefined) return;
  const untilIndex = next?.record.index;
  const isNext = (state: JournalState): boolean =>
    state.entryCount === next?.record.entries && state.digest() === next.record.digest;
  const onEntry = ({ index, state }: Replay): void => {
    if (next !== undefined && index === untilIndex && !isNext(state))
      report.blocking.push(
        damagedObject(next.key, 'differs from the state that the log before it results in'),
      );
  };
  const arrival = await followLog({ ...route, target: { kind: 'end' }, untilIndex, onEntry }, replay);
  addSequences(report.sequences, record.entries, arrival.lastGood.entries);
  if (arrival.kind === 'gap') report.gaps += 1;
  // The lost part of the log can have had no command.
  if (arrival.kind === 'blocked')
    (isNext(replay.state) ? report.avoided : report.blocking).push(arrival.fault);
  if (next !== undefined) return;
  report.newest = replay;
  report.hasEnd = arrival.kind === 'arrived';
  if (arrival.kind === 'arrived') report.doubt = arrival.doubt;
}

/** Adds the states that have from `fromEntries` to `toEntries` entries. */
function addSequences(ranges: SequenceRange[], fromEntries: number, toEntries: number): void {
  const first = Math.max(0, fromEntries - 1);
  const last = toEntries - 1;
  if (last < first) return;
  const previous = ranges.at(-1);
  if (previous === undefined || previous.last + 1 < first) ranges.push({ first, last });
  else ranges[ranges.length - 1] = { first: previous.first, last: Math.max(previous.last, last) };
}
