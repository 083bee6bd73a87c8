/** Checks that a restore has reached the point that the operator means. */
import type { Target } from '@pact-journal/journal-backup/internal/backup';
import { CliError, counted, formatMoment } from '@pact-journal/journal-cli/internal/commands';
import { timestampToMs, type JournalState } from '@pact-journal/journal-state';
import type { LaterJournal } from './later-journal.ts';
import type { RestoreOrigin } from './restore-origins.ts';

/** Clocks that are right can differ by this much, in milliseconds. */
const SKEW_MS_MAX = 30_000;
/** An export usually takes less, in milliseconds. */
const EXPORT_MS_MAX = 900_000;

/** The state that a restore has reached, and its log index. */
export interface ReachedPoint {
  readonly state: JournalState;
  readonly index: number;
  /** The log index of the newest entry, if that is known. */
  readonly entryIndex: number | undefined;
}

/** If the journal has set its time back before the requested time, all earlier entries are older, whatever times they have. */
export function acrossClockSteps(target: Target, { state }: LaterJournal): Target {
  if (target.kind !== 'time') return target;
  const step = state?.times.steps.findLast(({ time }) => time <= target.time);
  return step === undefined ? target : { ...target, minEntries: step.sequence + 1 };
}

/** Refuses an empty journal from a source with entries, because nodes and revoked users would meet it like a new one. */
export function checkNotEmpty(
  { state, index }: ReachedPoint,
  later: LaterJournal,
  { lastIndex }: RestoreOrigin,
): void {
  const first = later.state?.entry(0);
  const hasUnreadLog = (later.state === undefined || later.fault !== undefined) && index < lastIndex;
  if (state.entryCount > 0 || (first === undefined && !hasUnreadLog)) return;
  if (first === undefined || later.state === undefined)
    throw new CliError(
      'damaged',
      `nothing was restored, because no entry can be read from log index ${String(index + 1)} on`,
    );
  const range = `from ${formatMoment(first.timestamp)} to ${formatMoment(later.state.clock)}`;
  throw new CliError(
    'refused',
    `this point is before the first entry, so the journal would be empty: choose a time ${range}, or pass --to-sequence`,
  );
}

/** Refuses a time if a wrong clock may have put an entry on the other side of it. */
export function checkRealTime(
  point: ReachedPoint,
  target: Target,
  later: LaterJournal,
  origin: RestoreOrigin,
): void {
  if (target.kind !== 'time') return;
  const wantedMs = timestampToMs(target.time) ?? 0;
  const { entryCount, times } = point.state;
  const isInDoubt =
    times.aheadMs > 0 ||
    (later.state !== undefined && mayBeOlder(later.state, entryCount, wantedMs)) ||
    storeContradicts(point, wantedMs, origin);
  if (!isInDoubt) return;
  const last = (later.state ?? point.state).entryCount - 1;
  throw new CliError(
    'refused',
    `cannot tell which entries are older than ${target.time}, because a clock was wrong or the export was late near entry ${String(Math.min(entryCount, last))}: ` +
      `pass --to-sequence instead, with an entry up to ${String(last)}`,
  );
}

/** Returns true if the first entry that the restore leaves out has the time of a clock that was ahead. */
function mayBeOlder(later: JournalState, sequence: number, wantedMs: number): boolean {
  const entry = later.entry(sequence);
  if (entry === undefined) return false;
  const recordedMs = timestampToMs(entry.timestamp) ?? 0;
  const endMs = Math.min((timestampToMs(later.clock) ?? 0) - later.times.aheadMs, Date.now());
  const realMs = later.times.realMsOf(sequence) ?? 0;
  const isCorrected = later.times.msOf(sequence) !== recordedMs;
  // A step that names no jump leaves open since when the journal was ahead.
  const isRight = (first: number): boolean => sequence < first && later.entry(first)?.clock === undefined;
  const steps = later.times.steps.filter((step) => step.sequence > sequence && !isRight(step.first));
  const earliestMs = steps.reduce((ms, step) => ms - step.by_ms, realMs);
  return isCorrected || earliestMs <= wantedMs || recordedMs > endMs + SKEW_MS_MAX;
}

/** The clock of the store is a second witness, also for a wrong clock that the journal has not noticed. */
function storeContradicts(
  { entryIndex, index }: ReachedPoint,
  wantedMs: number,
  origin: RestoreOrigin,
): boolean {
  const { lastIndex, storedMs } = origin;
  // The restore has stopped at a command with a later time, but the store had that command before.
  if (index < lastIndex && (storedMs(index + 1) ?? Infinity) < wantedMs - SKEW_MS_MAX) return true;
  // The objects of a copy are all newer than their entries.
  const mayBeCopy = (storedMs(0) ?? Infinity) > wantedMs;
  return entryIndex !== undefined && !mayBeCopy && (storedMs(entryIndex) ?? 0) > wantedMs + EXPORT_MS_MAX;
}

/** What a restore leaves out. `entries` is a lower limit if the end of the source cannot be read. */
export interface Discarded {
  readonly entries: number;
  readonly text: string;
}

export function discardedBy(
  restoredEntries: number,
  { state, fault }: LaterJournal,
  { lastEntries }: RestoreOrigin,
): Discarded {
  const entries = Math.max(0, Math.max(state?.entryCount ?? 0, lastEntries ?? 0) - restoredEntries);
  const count = `${fault === undefined ? '' : 'at least '}${counted(entries, 'later entries')}`;
  const newest = entries === 0 || fault !== undefined ? undefined : state?.entry(state.entryCount - 1);
  return {
    entries,
    text: newest === undefined ? count : `${count}, up to ${formatMoment(newest.timestamp)}`,
  };
}
