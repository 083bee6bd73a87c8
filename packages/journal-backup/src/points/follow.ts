/**
 * Decides how far the log leads from a restore point. A restore calls this for the newest usable restore point before its
 * target. `verify` calls it for each usable restore point, up to the next one. So both agree on what can be restored.
 */
import { fetchBatches } from '../batches.ts';
import { damagedObject, isBackupError, type BackupError } from '../errors.ts';
import { LOG } from '../format/keys.ts';
import type { LogBatch } from '../format/log-batch.ts';
import type { ListedBatch, Repository } from '../format/repository.ts';
import type { Replay, Target } from '../replay.ts';
import { batchesAfter, checkSuccession } from '../timeline.ts';
import { lastIndexOf, type BackupContents } from './contents.ts';
import { asFault, orFault } from './faults.ts';
import { checkEnd } from './lost-end.ts';

export interface LogRoute {
  readonly repository: Repository;
  readonly contents: BackupContents;
  /** The restore points that cannot be used, by key. */
  readonly faults: ReadonlyMap<string, BackupError>;
  readonly target: Target;
  /** Stops after the log object that contains this index. */
  readonly untilIndex?: number | undefined;
  /** Loads the restore point a second time. Needed if the target can lie inside a log object. */
  readonly reload?: () => Promise<Replay>;
  readonly onEntry?: (replay: Replay) => void;
  /** `isLinked` is true if the object was also compared with the one before it. */
  readonly onBatch: (listed: ListedBatch, isLinked: boolean) => void;
}

/** A verified state. */
export interface GoodPoint {
  readonly index: number;
  readonly entries: number;
  readonly clock: string;
}

export type LogOutcome = { readonly lastGood: GoodPoint } & (
  | { readonly kind: 'arrived'; readonly doubt?: string | undefined }
  /** Part of the log was never exported, and a later restore point replaces it. */
  | { readonly kind: 'gap' }
  | { readonly kind: 'blocked'; readonly fault: BackupError }
);

/** Applies the log to `replay`. Damage is part of the result. Rejects if the store fails. */
export async function followLog(route: LogRoute, replay: Replay): Promise<LogOutcome> {
  const { repository, contents, target, untilIndex = Infinity } = route;
  let lastGood = pointOf(replay);
  if (replay.reached(target)) return { kind: 'arrived', lastGood };
  let before: LogBatch | undefined;
  const wanted = batchesAfter(contents, replay.index);
  try {
    for await (const { listed, batch } of fetchBatches(repository, wanted, contents.identity.clusterId)) {
      const read = await orFault(batch);
      if (isBackupError(read)) {
        if (await endsBy(route, listed, replay.index)) continue;
        throw read;
      }
      if (read.runFirstIndex > replay.index + 1) break;
      checkSuccession(listed.key, read, before);
      const isReached = replay.apply(listed.key, read, target, route.onEntry);
      // Neither the object before this one nor the recorded state at its end has confirmed the applied entries.
      if (before === undefined && replay.index < read.lastIndex && replay.index > lastGood.index) {
        const whole = await route.reload?.();
        try {
          whole?.apply(listed.key, read, { kind: 'end' });
        } finally {
          whole?.release();
        }
      }
      route.onBatch(listed, before !== undefined);
      before = read;
      lastGood = pointOf(replay);
      if (isReached || replay.index >= untilIndex) return { kind: 'arrived', lastGood };
    }
    if (replay.index >= lastIndexOf(contents))
      return { kind: 'arrived', lastGood, doubt: await checkEnd(repository, contents, replay) };
    requireLaterPoint(route, replay.index);
    return { kind: 'gap', lastGood };
  } catch (error) {
    return { kind: 'blocked', lastGood, fault: asFault(error) };
  }
}

function pointOf({ index, state }: Replay): GoodPoint {
  return { index, entries: state.entryCount, clock: state.clock };
}

/** Returns true if the first line of a damaged log object is intact, and shows no entry after `index`. */
async function endsBy(
  { repository, contents }: LogRoute,
  { key }: ListedBatch,
  index: number,
): Promise<boolean> {
  const header = await orFault(repository.batchLine(key));
  return (
    !isBackupError(header) && header.clusterId === contents.identity.clusterId && header.lastIndex <= index
  );
}

/** Throws unless a usable restore point follows the gap after `index`. */
function requireLaterPoint({ contents, faults }: LogRoute, index: number): void {
  const next = contents.snapshots.find((snapshot) => snapshot.index > index);
  if (next === undefined)
    throw damagedObject(LOG, `has a gap after log index ${String(index)}, and no restore point follows it`);
  const fault = faults.get(next.key);
  if (fault !== undefined) throw fault;
}
