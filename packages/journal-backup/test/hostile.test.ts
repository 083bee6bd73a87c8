/** Tests malicious backups, in which all hashes are correct. */
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { afterAll, expect, test } from 'vitest';
import { sealObject } from '../src/format/document.ts';
import { decodeBatch } from '../src/format/log-batch.ts';
import { Repository } from '../src/format/repository.ts';
import { decodeSnapshotRecord } from '../src/format/snapshot-record.ts';
import { planRestore } from '../src/plan.ts';
import { backupSource } from '../src/backup-source.ts';
import { Replay } from '../src/replay.ts';
import { restore } from '../src/restore.ts';
import { openSnapshots } from '../src/snapshots.ts';
import { openStore } from '../src/store/open-store.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-hostile-'));
afterAll(() => rmSync(directory, { recursive: true }));

const SNAPSHOT = {
  cluster_id: 'evil',
  index: 5,
  term: 1,
  entries: 0,
  operations: 0,
  clock: '2026-01-01T00:00:00.000Z',
  digest: 'sha256:0',
  created_at: '2026-01-01T00:00:00.000Z',
  node_id: 1,
};
const SNAPSHOT_KEY = 'snapshots/0000000000000005-0000000000000001.json';
const LOG = {
  cluster_id: 'evil',
  node_id: 1,
  writer_term: 1,
  first_index: 6,
  last_index: 6,
  run_first_index: 6,
  previous: null,
  first_time: null,
  last_time: null,
  checkpoint: null,
};
const LOG_KEY = 'log/0000000000000006.jsonl.zst';

test.each([1_000, 300 * 1024 * 1024])(
  'a log object that decompresses to more than %d bytes is refused without using much memory',
  (announced) => {
    const bomb = zstdCompressSync(Buffer.alloc(300 * 1024 * 1024));
    expect(bomb.length).toBeLessThan(100_000);
    const { bytes } = sealObject('log', { ...LOG, raw_size_bytes: announced }, bomb);
    const before = process.memoryUsage().arrayBuffers;
    expect(() => decodeBatch(LOG_KEY, bytes)).toThrow(`${LOG_KEY}: does not decompress`);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(100 * 1024 * 1024);
  },
);

test.each(['../../../etc/passwd', '/etc/passwd', '..', 'A'.repeat(64), `${'0'.repeat(64)}/..`])(
  'a chunk with the name %j is refused',
  (sha256) => {
    const manifest = { sha256, size_bytes: 1 };
    const { bytes } = sealObject('snapshot', { ...SNAPSHOT, manifest, chunks: [] });
    expect(() => decodeSnapshotRecord(SNAPSHOT_KEY, bytes)).toThrow('is not a SHA-256');
    const listed = sealObject('snapshot', {
      ...SNAPSHOT,
      manifest: { sha256: '0'.repeat(64), size_bytes: 1 },
      chunks: [manifest],
    });
    expect(() => decodeSnapshotRecord(SNAPSHOT_KEY, listed.bytes)).toThrow('is not a SHA-256');
  },
);

test('a snapshot with an invalid manifest is refused, and leaves no files', async () => {
  const repository = new Repository(await openStore(directory));
  await repository.claim('evil', '2026-01-01T00:00:00.000Z');
  const nonsense = Buffer.from('{"kind":"sealed","key":"../../../tmp/evil","chunks":[]}\n');
  const sha256 = createHash('sha256').update(nonsense).digest('hex');
  await repository.store.create(`chunks/${sha256}`, nonsense);
  const { bytes } = sealObject('snapshot', {
    ...SNAPSHOT,
    manifest: { sha256, size_bytes: nonsense.length },
    chunks: [],
  });
  await repository.store.create(SNAPSHOT_KEY, bytes);
  const plan = await planRestore(repository, { kind: 'end' });
  const dataDir = join(directory, 'target');
  const members = [{ id: toNodeId(1), address: '127.0.0.1:1', attributes: {} }];
  await expect(
    restore(backupSource(repository, plan), { dataDir, clusterId: 'new', nodeId: 1, members, learners: [] }),
  ).rejects.toMatchObject({ name: 'BackupError', code: 'damaged' });
  expect(readdirSync(directory).toSorted()).toEqual(['backup.json', 'chunks', 'snapshots']);
});

test('an object of another cluster is refused', async () => {
  const repository = new Repository(await openStore(mkdtempSync(join(directory, 'mixed-'))));
  await repository.claim('ours', '2026-01-01T00:00:00.000Z');
  const manifest = { sha256: '0'.repeat(64), size_bytes: 1 };
  const { bytes } = sealObject('snapshot', { ...SNAPSHOT, manifest, chunks: [] });
  await repository.store.create(SNAPSHOT_KEY, bytes);
  await expect(planRestore(repository, { kind: 'end' })).rejects.toMatchObject({ code: 'foreignCluster' });
});

test.each(['"index":-1,"term":1', '"index":6,"term":0.5'])('a log entry with %s is damage', (position) => {
  const raw = Buffer.from(`{${position},"type":"normal"}\n`);
  const { bytes } = sealObject('log', { ...LOG, raw_size_bytes: raw.length }, zstdCompressSync(raw));
  expect(() => decodeBatch(LOG_KEY, bytes)).toThrow(expect.objectContaining({ code: 'damaged' }));
});

test('an object with deeply nested arrays is damage', () => {
  const bytes = Buffer.from(`{"kind":${'['.repeat(1e5)}${']'.repeat(1e5)},"sha256":""}\n`);
  expect(() => decodeBatch(LOG_KEY, bytes)).toThrow(expect.objectContaining({ code: 'damaged' }));
});

test('a command of a later feature level needs a newer version', () => {
  const data = Buffer.from('{"command":{},"rules":999,"time":"2026-01-01T00:00:00.000Z"}');
  const entry = { index: toLogIndex(2), term: toTerm(1), type: 'normal', data } as const;
  expect(() => Replay.fromNothing().advance(entry, { kind: 'end' })).toThrow(
    expect.objectContaining({ code: 'newerBackup' }),
  );
});

test.each([
  ['another value', '"11"', false],
  ['another value', '"11"', true],
  ['no JSON', '"\\x"', false],
  ['no JSON', '"\\x"', true],
])('a snapshot whose newest entry has %s (%s) is refused; cold sections: %s', async (_, text, hasCold) => {
  const { state } = Replay.fromNothing();
  const entry = aCommit('Global', { kernel: { a: '10' } });
  for (const command of [{ type: 'RaiseFeatureLevel' }, { type: 'AppendEntry', entry }] as const)
    state.apply({ command, rules: RULES_NEWEST, time: SNAPSHOT.clock });
  const changed = (bytes: Uint8Array): Buffer =>
    Buffer.from(String(Buffer.from(bytes)).replace('"10"', text));
  const sections = state
    .snapshot()
    .sections.map((each) =>
      each.key === 'entries/open' ? { ...each, records: () => Array.from(each.records(), changed) } : each,
    );
  if (hasCold)
    sections.push({ key: 'index/links/0', sealed: true, cold: true, records: () => [Buffer.from('{}')] });
  const store = await openSnapshots(mkdtempSync(join(directory, 'changed-')), 'evil', undefined);
  const confState = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const meta = { index: toLogIndex(5), term: toTerm(1), confState, members: [] };
  const stored = await store.save(meta, { sections, release: () => undefined });
  await expect(Replay.load(store, stored)).rejects.toMatchObject({ code: 'snapshotDamaged' });
  await store.close();
});
