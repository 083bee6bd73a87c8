/** A repair or a restore uses only verified copies, and keeps what has no other copy. */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { JournalState } from '@pact-journal/journal-state';
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import type { PeerLogsOptions } from '@pact-journal/raft-grpc';
import { openRemains, openWalStorage } from '@pact-journal/wal-storage';
import { describe, expect, onTestFinished, test } from 'vitest';
import { restoreKeys } from '../../../src/cli/backup/restore-keys.ts';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { fetchLeaderState } from '../../../src/server/data-protection/rebuild.ts';
import { HistoryGuard, HistoryRepairs } from '../../../src/server/history/history-guard.ts';
import { installSnapshot } from '../../../src/server/raft/install-snapshot.ts';
import { KEY_BYTES, KeyRing } from '../../../src/server/secrets/key-ring.ts';
import { aConfig, addFile, log, scratchDirectory } from './scratch.ts';

describe('a damaged file of the history', () => {
  const INTACT = 'the records';

  async function withCopyInBackup(copy: string, peers: PeerLogsOptions['peers'] = []) {
    const backupUrl = scratchDirectory();
    const sha256 = hash('sha256', INTACT);
    const chunk = {
      key: 'entries/0-9',
      sha256,
      sizeBytes: INTACT.length,
      path: join(scratchDirectory(), sha256),
    };
    addFile(chunk.path, 'bad records');
    addFile(join(backupUrl, 'chunks', sha256), copy);
    const stopping = new AbortController();
    onTestFinished(() => stopping.abort());
    const alarms = new Alarms();
    const guard = new HistoryGuard({
      config: await aConfig(),
      machine: {
        held: {
          keys: () => [chunk.key],
          has: () => true,
          chunksOf: () => [chunk],
          stored: { meta: { index: 9 } },
        },
      } as never,
      copies: () => ({ members: { id: toNodeId(1), clusterId: 'site', peers }, backupUrl }),
      repairs: new HistoryRepairs(),
      alarms,
      log,
      signal: stopping.signal,
    });
    const expectAlarm = () =>
      expect
        .poll(() => alarms.list(), { interval: 5, timeout: 20_000 })
        .toMatchObject([{ code: 'historyDamaged' }]);
    return { guard, expectAlarm, content: () => readFileSync(chunk.path, 'utf8') };
  }

  test('is replaced with the copy in the backup, and raises an alarm', async () => {
    const { guard, expectAlarm, content } = await withCopyInBackup(INTACT);
    await guard.checkAll();
    expect(content()).toBe(INTACT);
    await expectAlarm();
  });

  test('is replaced with the copy in the backup if no other member supplies one', async () => {
    const member = new Server();
    onTestFinished(() => member.forceShutdown());
    const port = await promisify(member.bindAsync.bind(member))(
      '127.0.0.1:0',
      ServerCredentials.createInsecure(),
    );
    const { guard, content } = await withCopyInBackup(INTACT, [
      { id: toNodeId(2), address: `127.0.0.1:${port}` },
    ]);
    await guard.checkAll();
    expect(content()).toBe(INTACT);
  });

  test('is replaced before the restart if a command could not read it', async () => {
    const { guard, content } = await withCopyInBackup(INTACT);
    expect(guard.recoveryFrom(new Error('the disk has failed'))).toBeUndefined();
    const cause = new HistoryReadError('entries/0-9', new Error('wrong hash'));
    await guard.recoveryFrom(new Error('cannot apply', { cause }))?.();
    expect(content()).toBe(INTACT);
  });

  test('stays and fails the check if the copy is damaged too', async () => {
    const { guard, expectAlarm, content } = await withCopyInBackup('odd records');
    await expect(guard.checkAll()).rejects.toMatchObject({ code: 'damaged' });
    expect(content()).toBe('bad records');
    await expectAlarm();
  });
});

describe('a rebuild', () => {
  async function storageWithSnapshot(dataDir: string, nodeId: number, index: number) {
    const storage = openWalStorage({
      dataDir,
      clusterId: 'site',
      nodeId,
      payload: 'json',
      fileSizeBytes: 4_096,
    });
    await storage.log.open();
    await storage.snapshots.open();
    const term = toTerm(1);
    const entries = [1, 2, 3].map(
      (each) => ({ index: toLogIndex(each), term, type: 'normal', data: Buffer.from('{}') }) as const,
    );
    await storage.log.append({
      entries,
      hardState: { term, vote: toNodeId(2), commit: toLogIndex(3) },
      mustSync: true,
    });
    const confState = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    const meta = { index: toLogIndex(index), term, confState, members: [] };
    const stored = await storage.snapshots.save(meta, new JournalState().snapshot());
    const close = () => storage.snapshots.close().then(() => storage.log.close());
    return { stored, source: storage.snapshots, close };
  }

  test('keeps the log, but no snapshot with the wrong state', async () => {
    const config = await aConfig();
    await (await storageWithSnapshot(config.node.dataDir, 1, 1)).close();
    const leader = await storageWithSnapshot(scratchDirectory(), 2, 2);
    await installSnapshot(config, leader.stored, leader.source).finally(leader.close);
    const remains = await openRemains(config.node.dataDir);
    await remains.close();
    expect(remains).toMatchObject({ snapshots: [{ meta: { index: 2 } }], lastIndex: 3 });
  });

  test("copies neither the member's own state nor one that is older than its snapshot", async () => {
    const fetchFrom = (leaderId: number, index: number) => {
      const group = {
        facts: () => ({ nodeId: 1, leaderId, members: [1, 2].map((id) => ({ id, grpc: 'address' })) }),
        snapshots: { latest: () => ({ meta: { index: 5 } }) },
        fetchSnapshot: () => Promise.resolve({}),
      };
      const leaderClient = { ask: () => Promise.resolve({ index, term: 1 }) };
      return fetchLeaderState({ group, leaderClient } as never, new AbortController().signal);
    };
    await fetchFrom(2, 5);
    await expect(fetchFrom(1, 5)).rejects.toThrow('this member is the leader');
    await expect(fetchFrom(2, 4)).rejects.toThrow('the snapshot of this member is newer');
  });
});

test('a restore from a directory copies all keys, because old backups need the earlier ones', async () => {
  const from = scratchDirectory();
  const into = scratchDirectory();
  const ring = new KeyRing(join(from, 'secret-keys'));
  for (const fill of [1, 2]) await ring.add(Buffer.alloc(KEY_BYTES, fill));
  expect(await restoreKeys(new JournalState(), { from, into, keyDir: '' })).toEqual([]);
  expect(readdirSync(join(into, 'secret-keys'))).toEqual(readdirSync(ring.directory));
});

test('a restore puts the keys into storage.secret_key_dir if that is set, and not next to the data', async () => {
  const from = scratchDirectory();
  const into = scratchDirectory();
  const keyDir = scratchDirectory();
  const keyId = await new KeyRing(join(from, 'secret-keys')).add(Buffer.alloc(KEY_BYTES, 1));
  await restoreKeys(new JournalState(), { from, into, keyDir });
  expect([readdirSync(keyDir), readdirSync(into)]).toEqual([[`${keyId}.key`], []]);
});
