/** Restores from a snapshot in a backup and the exported log after it. */
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { BackupError, isBackupError } from './errors.ts';
import type { Repository } from './format/repository.ts';
import { planFrom, planRestore, startsFor, type RestorePlan } from './plan.ts';
import { ATTEMPTS_MAX, hasOtherPoints } from './points/contents.ts';
import { isLoss, orFault } from './points/faults.ts';
import { followLog, type LogOutcome, type GoodPoint } from './points/follow.ts';
import { Replay, type Target } from './replay.ts';
import type { RestoreProgress, RestoreSource } from './restore.ts';
import { fetchSnapshot } from './snapshots.ts';
import { noSuchPoint } from './timeline.ts';

export interface SourceOptions {
  /** Gets the plan that has worked, which can differ from the first one, and the damage that was avoided. */
  readonly onArrival?: (plan: RestorePlan, warnings: readonly string[]) => void;
  /** Returns the last good state if damage blocks the target. Its index is then below the reach of the plan. */
  readonly acceptsLess?: boolean;
}

/** Damage blocks the target of a restore, but an earlier point can be restored. */
export class BlockedRestore extends BackupError {
  readonly lastGood: GoodPoint;

  constructor(fault: BackupError, lastGood: GoodPoint) {
    super(isLoss(fault) ? 'damaged' : fault.code, fault.message, { key: fault.key ?? '', cause: fault });
    this.lastGood = lastGood;
  }
}

/** Throws `damaged` with the name of the object, `noSuchPoint`, or an error of the store. */
export function backupSource(
  repository: Repository,
  first: RestorePlan,
  options: SourceOptions = {},
): RestoreSource {
  return {
    clusterId: first.clusterId,
    bringForward: async (snapshots, onProgress) => {
      let plan = first;
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await tryStarts({ ...options, repository, snapshots, onProgress }, plan);
        } catch (error) {
          // A running cluster can have added a restore point, and pruned the objects of this plan.
          const mayBeStale = isBackupError(error, 'damaged') && attempt < ATTEMPTS_MAX;
          if (!mayBeStale || !(await hasOtherPoints(repository, plan.contents))) throw error;
        }
        plan = await planRestore(repository, plan.target);
      }
    },
  };
}

interface Job extends SourceOptions {
  readonly repository: Repository;
  readonly snapshots: DirectorySnapshotStore;
  readonly onProgress: ((progress: RestoreProgress) => void) | undefined;
}

/** Uses the first restore point that leads to the target. */
async function tryStarts(job: Job, first: RestorePlan): Promise<Replay> {
  const { contents, target } = first;
  const faults = new Map(contents.faults);
  const avoided: BackupError[] = [];
  let failure: BackupError | undefined;
  for (const starts of startsFor(contents, target)) {
    for (const [key, record] of starts) {
      const plan = planFrom(first, record);
      const result = await bringFrom(job, plan, faults);
      if (isBackupError(result)) {
        faults.set(key, result);
        avoided.push(result);
        continue;
      }
      const { replay, arrival } = result;
      if (arrival.kind === 'arrived') {
        if (target.kind === 'sequence' && !replay.reached(target))
          throw noSuchSequence('the backup', target.sequence, replay);
        const warnings = avoided.map(({ message }) => `${message}, so another restore point was used`);
        job.onArrival?.(plan, arrival.doubt === undefined ? warnings : [...warnings, arrival.doubt]);
        return replay;
      }
      const { lastGood } = arrival;
      const isLess = replay.index === lastGood.index && replay.index < plan.reach.index;
      if (job.acceptsLess === true && isLess) return replay;
      replay.release();
      failure =
        arrival.kind === 'gap' ? inGap(lastGood, target) : new BlockedRestore(arrival.fault, lastGood);
      // Earlier restore points need the same log.
      break;
    }
  }
  throw failure ?? avoided[0] ?? noSuchPoint('the backup has no restore point');
}

/** Returns the fault of a restore point that cannot be copied. */
async function bringFrom(
  { repository, snapshots, onProgress }: Job,
  { snapshot, contents, target, readBytes, sizeBytes }: RestorePlan,
  faults: ReadonlyMap<string, BackupError>,
): Promise<BackupError | { readonly replay: Replay; readonly arrival: LogOutcome }> {
  const progress = { doneBytes: 0, totalBytes: readBytes, entries: 0 };
  const advance = (doneBytes: number): void => {
    progress.doneBytes += doneBytes;
    onProgress?.({ ...progress });
  };
  const stored = await orFault(fetchSnapshot(repository, snapshot, snapshots, advance));
  if (isBackupError(stored)) return stored;
  // Reading the snapshot again counts as progress too. Its entries count equally.
  const onEntries = (entries: number): void => {
    const share = (entries - progress.entries) / Math.max(1, snapshot.entries);
    progress.entries = entries;
    advance(share * (readBytes - sizeBytes));
  };
  const replay = await Replay.from(snapshots, stored, snapshot, { onEntries });
  const onBatch = (listed: { readonly sizeBytes: number }): void => {
    progress.entries = replay.state.entryCount;
    advance(listed.sizeBytes);
  };
  const reload = (): Promise<Replay> => Replay.from(snapshots, stored, snapshot);
  const route = { repository, contents, faults, target, reload, onBatch };
  return { replay, arrival: await followLog(route, replay) };
}

export function noSuchSequence(where: string, sequence: number, { state }: Replay): BackupError {
  const last =
    state.entryCount === 0 ? 'it has no entries' : `the last one is ${String(state.entryCount - 1)}`;
  return noSuchPoint(`there is no sequence ${String(sequence)} in ${where}: ${last}`);
}

/** A point in a gap cannot be restored, because its entries are not in the backup. */
function inGap({ entries, clock }: GoodPoint, target: Target): BackupError {
  const point = target.kind === 'sequence' ? `sequence ${String(target.sequence)}` : 'this time';
  const earlier = entries === 0 ? '' : `--to-sequence ${String(entries - 1)} for the state of ${clock}, or `;
  return noSuchPoint(
    `cannot restore ${point}, because it is in a gap of the exported log: use ${earlier}a later restore point`,
  );
}
