/** A hash chain does not show that its end is missing. Only the journal in the backup has recorded where the archive ends. */
import type { ArchivedRange } from '@pact-journal/journal-state';
import { backupSource } from '../backup-source.ts';
import type { Repository } from '../format/repository.ts';
import { planRestore } from '../plan.ts';
import { inspectSource } from '../restore.ts';
import { CHAIN_START } from './chains.ts';
import { archivedOperations, belongsTo, requireEnd, type ArchiveObject } from './archive.ts';

/** Returns the parts of the archive in the newest state of a backup. Costs as much as a restore, and rejects like one. */
export async function recordedArchive(repository: Repository): Promise<readonly ArchivedRange[]> {
  const source = backupSource(repository, await planRestore(repository, { kind: 'end' }));
  return inspectSource(source, ({ state }) => state.audit.archive);
}

/** Rejects with `damaged` if a part of this backup that ends after `from` does not end with its recorded hash. */
export async function verifyArchiveEnds(
  repository: Repository,
  objects: readonly ArchiveObject[],
  parts: readonly ArchivedRange[],
  from: number,
): Promise<void> {
  const { createdAt } = await repository.requireIdentity();
  for (const [at, part] of parts.entries()) {
    const before = parts[at - 1] ?? CHAIN_START;
    if (part.end <= from || !belongsTo(createdAt, objects, before, part)) continue;
    const last = objects.findLast(({ first }) => first >= before.end && first < part.end);
    let chain = before;
    for await (const { audit_sequence, hash } of archivedOperations(repository.store, last ? [last] : []))
      chain = { end: audit_sequence + 1, hash };
    requireEnd(chain, part, last?.key);
  }
}
