/** Finds the last members of the cluster that a restore replaces. */
import { toNodeId, type Member } from '@pact-journal/raft-core';
import { membersAfter } from '@pact-journal/raft-core/internal/members';
import type { DirectoryRemains } from '@pact-journal/wal-storage';
import { fetchBatches } from './batches.ts';
import { isBackupError } from './errors.ts';
import { Fields, parseLine } from './format/document.ts';
import { chunkKey } from './format/keys.ts';
import type { Repository } from './format/repository.ts';
import type { BackupContents } from './points/contents.ts';
import { orFault } from './points/faults.ts';
import { batchesAfter } from './timeline.ts';

/** The first line of a manifest lists the members, and is much shorter. */
const HEADER_SIZE_BYTES_MAX = 256 * 1024;

/** Returns the members at the end of a backup. Skips damaged objects, because a restore might not need them. */
export async function membersOfBackup(
  repository: Repository,
  contents: BackupContents,
): Promise<readonly Member[]> {
  for (const { manifest, index } of [...contents.records.values()].toReversed()) {
    const found = await orFault(membersOfManifest(repository, chunkKey(manifest.sha256)));
    if (isBackupError(found)) continue;
    let members = found;
    const listed = batchesAfter(contents, index);
    for await (const { batch } of fetchBatches(repository, listed, contents.identity.clusterId)) {
      const read = await orFault(batch);
      if (isBackupError(read)) continue;
      members = membersAfter(
        members,
        read.entries.filter((entry) => entry.index > index),
      );
    }
    return members;
  }
  return [];
}

/** Returns the members at the end of the log in a data directory. */
export function membersOfDirectory(remains: DirectoryRemains): readonly Member[] {
  const { index = 0, term = 0, members = [] } = remains.snapshots[0]?.meta ?? {};
  return membersAfter(members, remains.entriesAfter(index, term));
}

async function membersOfManifest(repository: Repository, name: string): Promise<readonly Member[]> {
  const start = Buffer.from(await repository.store.read(name, 0, HEADER_SIZE_BYTES_MAX));
  const [line = ''] = start.toString('utf8').split('\n', 1);
  const header = new Fields(name, parseLine(name, line, 'its first line', 'an object'));
  return header.list('members').map((member) => ({
    id: toNodeId(member.count('id', 1)),
    address: member.text('address'),
    attributes: { grpc: member.object('attributes').text('grpc') },
  }));
}
