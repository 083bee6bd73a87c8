/** A hash chain does not show that its end is missing. Only the journal in the backup has recorded where the archive ends. */
import type { ArchivedRange } from '@pact-journal/journal-state';
import { backupSource } from '../backup-source.ts';
import { namesOf } from '../format/backup-names.ts';
import type { Repository } from '../format/repository.ts';
import { planRestore } from '../plan.ts';
import { inspectSource } from '../restore.ts';
import { CHAIN_START } from './chains.ts';
import { archivedOperations, belongsTo, requireEnd, type ArchiveObject } from './archive.ts';

export interface RecordedArchive {
  readonly parts: readonly ArchivedRange[];
  /** The names of the backup that is checked. */
  readonly names: readonly string[];
}

/** Returns the archive of the newest state in a backup. Costs as much as a restore, and rejects like one. */
export async function recordedArchive(repository: Repository): Promise<RecordedArchive> {
  const plan = await planRestore(repository, { kind: 'end' });
  return inspectSource(backupSource(repository, plan), ({ state }) => ({
    parts: state.audit.archive,
    names: namesOf(plan.contents.identity, state),
  }));
}

/** Rejects with `damaged` if a part of this backup that ends after `from` does not end with its recorded hash. */
export async function verifyArchiveEnds(
  repository: Repository,
  objects: readonly ArchiveObject[],
  { parts, names }: RecordedArchive,
  from: number,
): Promise<void> {
  for (const [at, part] of parts.entries()) {
    const before = parts[at - 1] ?? CHAIN_START;
    if (part.end <= from || !belongsTo(names, objects, before, part)) continue;
    const last = objects.findLast(({ first }) => first >= before.end && first < part.end);
    let chain = before;
    for await (const { audit_sequence, hash } of archivedOperations(repository.store, last ? [last] : []))
      chain = { end: audit_sequence + 1, hash };
    requireEnd(chain, part, last?.key);
  }
}
