/** Finds the last members of the cluster that a restore replaces. */
import { toNodeId, type Member } from '@pact-journal/raft-core';
import { membersAfter } from '@pact-journal/raft-core/internal/members';
import type { DirectoryRemains } from '@pact-journal/wal-storage';
import { fetchBatches } from './batches.ts';
import { Fields, parseLine } from './format/document.ts';
import { chunkKey } from './format/keys.ts';
import type { Repository } from './format/repository.ts';
import { unlessDamaged } from './scrub/chunks.ts';
import { batchesAfter, readTimeline } from './timeline.ts';

/** The first line of a manifest lists the members, and is much shorter. */
const HEADER_SIZE_BYTES_MAX = 256 * 1024;

/** Returns the members at the end of a backup. Skips damaged objects, because a restore might not need them. */
export async function membersOfBackup(repository: Repository): Promise<readonly Member[]> {
  const timeline = await readTimeline(repository);
  for (const { key, index } of timeline.snapshots.toReversed()) {
    let members = await unlessDamaged(membersOfSnapshot(repository, key));
    if (members === undefined) continue;
    const listed = batchesAfter(timeline, index);
    for await (const { batch } of fetchBatches(repository, listed, timeline.identity.clusterId)) {
      const entries = (await unlessDamaged(batch))?.entries ?? [];
      members = membersAfter(
        members,
        entries.filter((entry) => entry.index > index),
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

async function membersOfSnapshot(repository: Repository, key: string): Promise<readonly Member[]> {
  const name = chunkKey((await repository.snapshot(key)).manifest.sha256);
  const start = Buffer.from(await repository.store.read(name, 0, HEADER_SIZE_BYTES_MAX));
  const [line = ''] = start.toString('utf8').split('\n', 1);
  const header = new Fields(name, parseLine(name, line, 'its first line', 'an object'));
  return header.list('members').map((member) => ({
    id: toNodeId(member.count('id', 1)),
    address: member.text('address'),
    attributes: { grpc: member.object('attributes').text('grpc') },
  }));
}
