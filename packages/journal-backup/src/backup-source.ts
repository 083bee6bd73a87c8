/** Restores from a snapshot in a backup and the exported log after it. */
import { fetchBatches } from './batches.ts';
import type { BackupError } from './errors.ts';
import type { LogBatch } from './format/log-batch.ts';
import type { Repository } from './format/repository.ts';
import { fetchSnapshot } from './snapshots.ts';
import type { RestorePlan } from './plan.ts';
import { Replay, type Target } from './replay.ts';
import type { RestoreSource } from './restore.ts';
import { checkSuccession, noSuchPoint } from './timeline.ts';

/** Throws `damaged` with the name of the object, `noSuchPoint`, or an error of the store. */
export function backupSource(repository: Repository, plan: RestorePlan): RestoreSource {
  const { snapshot, target, clusterId, fallback } = plan;
  return {
    clusterId,
    bringForward: async (snapshots, onProgress) => {
      const progress = { doneBytes: 0, totalBytes: plan.readBytes, entries: 0 };
      const advance = (sizeBytes: number): void => {
        progress.doneBytes += sizeBytes;
        onProgress?.({ ...progress });
      };
      const stored = await fetchSnapshot(repository, snapshot, snapshots, advance);
      // Reading the snapshot again counts as progress too. Its entries count equally.
      const loaded = (entries: number): void => {
        const share = (entries - progress.entries) / Math.max(1, snapshot.entries);
        progress.entries = entries;
        advance(share * (plan.readBytes - plan.sizeBytes));
      };
      const replay = await Replay.from(snapshots, stored, snapshot, { onEntries: loaded });
      const afterGap = async (): Promise<Replay> => {
        if (fallback === undefined) throw inGap(replay, target);
        return Replay.from(
          snapshots,
          await fetchSnapshot(repository, fallback, snapshots, () => undefined),
          fallback,
        );
      };
      let before: LogBatch | undefined;
      let reached = replay.reached(target);
      const batches = fetchBatches(repository, reached ? [] : plan.batches, clusterId);
      for await (const { listed, batch } of batches) {
        const read = await batch;
        const startsRun = checkSuccession(listed.key, read, before);
        // Part of the log was never exported here, and a later snapshot replaces it.
        if (startsRun && read.firstIndex > replay.index + 1) return afterGap();
        before = read;
        reached = replay.apply(listed.key, read, target);
        progress.entries = replay.state.entryCount;
        advance(listed.sizeBytes);
        if (reached) break;
      }
      if (!reached && replay.index < plan.reach.index) return afterGap();
      if (target.kind === 'sequence' && !reached) throw noSuchSequence('the backup', target.sequence, replay);
      return replay;
    },
  };
}

export function noSuchSequence(where: string, sequence: number, { state }: Replay): BackupError {
  const last =
    state.entryCount === 0 ? 'it has no entries' : `the last one is ${String(state.entryCount - 1)}`;
  return noSuchPoint(`there is no sequence ${String(sequence)} in ${where}: ${last}`);
}

/** A point in a gap cannot be restored, because its entries are not in the backup. */
function inGap({ state }: Replay, target: Target): BackupError {
  const last = `sequence ${String(state.entryCount - 1)} of ${state.clock}`;
  switch (target.kind) {
    case 'sequence':
      return noSuchPoint(
        `cannot restore sequence ${String(target.sequence)}, because it is in a gap of the exported log: use ${last}, or a later snapshot`,
      );
    case 'time':
      return noSuchPoint(
        `cannot restore ${target.time}, because it is in a gap of the exported log: use ${last} with --to-sequence, or a later snapshot`,
      );
    case 'end':
      return noSuchPoint(
        `the exported log has a gap after ${last}, and there is no later snapshot: use --to-sequence`,
      );
  }
}
