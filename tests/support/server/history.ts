/** Gives a journal sealed segments with few records, and finds their files. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JournalClient } from '@pact-journal/journal-client';
import type { NewAdminOperation } from '@pact-journal/journal-state';

/** So many of these operations fill a segment. */
export const OPERATIONS_PER_SEGMENT = 17;

export const largeOperation = (at: number): NewAdminOperation => ({
  operation_id: `large-${String(at)}`,
  operation_type: 'Exec',
  author: { principal: 'alice', principal_type: 'Human', role: 'pact-platform-admin' },
  scope: { Node: `n${String(at % 2)}` },
  detail: `run-${String(at)}-end `.padEnd(60_000, 'x'),
  exit_code: 0,
  occurred_at: '2026-01-01T00:00:00.000Z',
});

/** Records enough operations to seal this many segments. */
export async function recordSegments(client: JournalClient, segments: number): Promise<void> {
  for (let at = 0; at <= segments * OPERATIONS_PER_SEGMENT; at += 1)
    await client.recordOperation(largeOperation(at));
}

/** Returns the files of the cold sections of the audit log in the newest snapshot, the oldest first. */
export function operationChunks(dataDir: string): readonly string[] {
  const directory = join(dataDir, 'raft', 'snapshots');
  const indexOf = (name: string): number => Number(/^snap-\d+-(\d+)\.json$/u.exec(name)?.[1] ?? 0);
  const [newest = ''] = readdirSync(directory).sort((a, b) => indexOf(b) - indexOf(a));
  const lines = readFileSync(join(directory, newest), 'utf8').matchAll(
    /"key":"operations\/[\d-]+","cold":true.*?"sha256":"(\w+)"/gu,
  );
  return Array.from(lines, ([, sha256]) => join(directory, 'chunks', `${String(sha256)}.jsonl.zst`));
}
