/** Tests the export of a running cluster during changes of the leader and errors of the store. */
import { mkdirSync, readdirSync, renameSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test, vi } from 'vitest';
import {
  Repository,
  prune,
  openStore,
  readTimeline,
  verifyBackup,
} from '@pact-journal/journal-backup/internal/backup';
import { failureLine, runHere } from '../../support/server/run-cli.ts';
import { S3_ENVIRONMENT, S3Server, type Fault } from '../../support/server/s3-server.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import {
  startedOver,
  usePlaces,
  verified,
  WAIT,
  withCluster,
} from '../../system/backup/exporting-cluster.ts';

const places = usePlaces();
const { directory } = places;

test('changes of the leader cause no gaps and no repeated entries', async () => {
  const url = places.s3.url('hand-over');
  await withCluster(3, url, [], async ({ cluster, commit, exported }) => {
    await commit(5);
    await exported();
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      const leader = await cluster.leader();
      await leader.kill(signal);
      await commit(5);
      cluster.startNode(leader.place.id);
      await cluster.leader();
      await exported();
    }
    await commit(5);
    await exported();
  });
  const { findings, gaps, state } = await verified(url);
  expect({ findings, gaps, entries: state?.entryCount }).toEqual({ findings: [], gaps: 0, entries: 20 });
  const repository = new Repository(await openStore(url));
  const { batches } = await readTimeline(repository);
  const terms = await Promise.all(batches.map(async ({ key }) => (await repository.batch(key)).writerTerm));
  expect(terms).toEqual(terms.toSorted((a, b) => a - b));
  expect(new Set(terms).size).toBeGreaterThan(1);
});

test('the export reports errors of the store, and continues afterwards', async () => {
  const url = places.s3.url('faults', '&timeout=1');
  await withCluster(1, url, [], async ({ cluster, journal, commit, exported }) => {
    await commit(2);
    await exported();
    const metrics = async (): Promise<string> => (await cluster.node(1).http('/metrics')).text();
    const faults: readonly (readonly [string, Fault, string])[] = [
      ['unavailable', { kind: 'refuse', status: 503, code: 'ServiceUnavailable' }, 'ServiceUnavailable'],
      ['denied', { kind: 'refuse', status: 403, code: 'AccessDenied' }, 'access denied'],
      ['full', { kind: 'refuse', status: 507, code: 'XMinioStorageFull' }, 'the store is full'],
      ['slow', { kind: 'hang' }, 'no response in time'],
      [
        'checksumMismatch',
        { kind: 'refuse', status: 400, code: 'BadDigest' },
        'the data changed during the transfer',
      ],
    ];
    for (const [code, fault, words] of faults) {
      places.s3.fault = () => fault;
      // Commits are not affected.
      await commit(2);
      await vi.waitFor(async () => {
        const { alarms } = await journal.status();
        expect(alarms.find((alarm) => alarm.code === 'backupFailing')?.message).toContain(words);
      }, WAIT);
      const status = await journal.backupStatus();
      expect(status.failure).toContain(words);
      expect(status.lag_entries).toBeGreaterThan(0);
      expect(await metrics()).toContain(`pact_backup_failures_total{code="${code}"}`);
      expect(await metrics()).toContain('pact_backup_failing 1');
      places.s3.fault = () => undefined;
      await exported();
      expect((await journal.status()).alarms).toEqual([]);
    }
    // The checksum of the SDK or of this project detects changed data.
    places.s3.fault = (request) =>
      request.method === 'GET' && request.url?.includes('/log/') === true ? { kind: 'corrupt' } : undefined;
    const wrong = await runHere(['backup', 'verify', url]);
    expect(wrong).toMatchObject({ code: 5 });
    places.s3.fault = () => undefined;
  });
  const { findings, gaps, state } = await verified(url);
  expect({ findings, gaps, entries: state?.entryCount }).toEqual({ findings: [], gaps: 0, entries: 12 });
});

test('log entries that the store refused are exported later, without a gap', async () => {
  const url = places.s3.url('late-log');
  await withCluster(1, url, [], async ({ journal, commit, exported }) => {
    places.s3.fault = ({ method, url: path = '' }) =>
      method === 'PUT' && path.includes('/log/')
        ? { kind: 'refuse', status: 503, code: 'ServiceUnavailable' }
        : undefined;
    await vi.waitFor(async () => {
      expect((await journal.backupStatus()).exported_index).not.toBeNull();
    }, WAIT);
    await commit(5);
    await vi.waitFor(async () => {
      expect((await journal.status()).alarms.map(({ code }) => code)).toContain('backupFailing');
    }, WAIT);
    places.s3.fault = () => undefined;
    await exported();
  });
  const { snapshots, batches } = await readTimeline(new Repository(await openStore(url)));
  expect(batches.length).toBeGreaterThan(0);
  expect(batches[0]?.firstIndex).toBe((snapshots[0]?.index ?? 0) + 1);
  expect(await verified(url)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 5 } });
  for (const sequence of [1, 3]) {
    const target = join(directory, `late-${String(sequence)}`);
    const point = ['--to-sequence', String(sequence), '--json'];
    const { stdout } = await runHere(['restore', '--from', url, '--data-dir', target, ...point]);
    expect(JSON.parse(stdout)).toMatchObject({ restored: true, entries: sequence + 1 });
  }
});

test('if the log was compacted while the store was down, a snapshot replaces the entries, and the gap is reported', async () => {
  const place = join(directory, 'mount');
  const away = join(directory, 'away');
  mkdirSync(place);
  const flags = ['--snapshot-interval-entries', '100', '--retained-entries', '0'];
  await withCluster(1, `file://${place}`, flags, async ({ cluster, journal, commit, exported }) => {
    await commit(3);
    await exported();
    renameSync(place, away);
    await commit(250);
    await vi.waitFor(async () => {
      expect((await journal.status()).alarms.map(({ code }) => code)).toContain('backupFailing');
      expect(await (await cluster.node(1).http('/metrics')).text()).toMatch(
        /pact_raft_snapshot_index \d{3}/u,
      );
    }, WAIT);
    renameSync(away, place);
    await exported();
    await commit(3);
    await exported();
  });
  const { findings, gaps, state } = await verified(place);
  expect({ findings, gaps, entries: state?.entryCount }).toEqual({ findings: [], gaps: 1, entries: 256 });
  const target = join(directory, 'gap');
  const toSequence = ['restore', '--from', place, '--data-dir', target, '--to-sequence', '100'];
  for (const args of [toSequence, [...toSequence, '--dry-run']]) {
    const inGap = await runHere(args);
    expect(inGap.code).toBe(4);
    expect(failureLine(inGap)).toContain('gap');
  }
  const { snapshots } = await readTimeline(new Repository(await openStore(place)));
  const afterGap = await new Repository(await openStore(place)).snapshot(snapshots.at(-1)?.key ?? '');
  const atPoint = await runHere([
    'restore',
    '--json',
    `--from=${place}`,
    `--data-dir=${target}-point`,
    `--to-sequence=${String(afterGap.entries - 1)}`,
  ]);
  expect(atPoint.code, atPoint.stderr).toBe(0);
  expect(JSON.parse(atPoint.stdout)).toMatchObject({ entries: afterGap.entries, digest: afterGap.digest });
  expect((await runHere(['verify', `${target}-point`])).code).toBe(0);
  const justBefore = new Date(Date.parse(afterGap.clock) - 1).toISOString();
  const timeInGap = await runHere([
    'restore',
    '--from',
    place,
    '--data-dir',
    target,
    '--to-time',
    justBefore,
  ]);
  expect(timeInGap.code).toBe(4);
  expect(failureLine(timeInGap)).toContain('gap');
  const after = await runHere([
    'restore',
    '--from',
    place,
    '--data-dir',
    target,
    '--to-sequence',
    '254',
    '--json',
  ]);
  expect(JSON.parse(after.stdout)).toMatchObject({ restored: true, entries: 255 });
});

test('any member can export a restore point on request, and uploads only new data', async () => {
  const url = places.s3.url('on-demand');
  const cluster = await TestCluster.start({
    nodes: 1,
    learners: 1,
    flags: ['--backup-url', url],
    env: () => S3_ENVIRONMENT,
  });
  const journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  try {
    const learner = cluster.places[1]?.grpc ?? '';
    const create = async (): Promise<{ readonly index: number; readonly sent_bytes: number }> => {
      const result = await runHere(['--endpoint', learner, 'backup', 'create', '--json']);
      expect(result).toMatchObject({ code: 0, stderr: '' });
      return JSON.parse(result.stdout) as { readonly index: number; readonly sent_bytes: number };
    };
    const nothingNew = async (): Promise<void> => {
      expect(await create()).toMatchObject({ sent_bytes: 0 });
    };
    // The leader and the learner can export at the same time. The second one finds the data of the first one.
    await journal.append(aCommit(vcluster('ml'), { kernel: { a: '1' } }));
    await vi.waitFor(nothingNew, WAIT);
    const { sequence } = await journal.append(
      aCommit(vcluster('ml'), { kernel: { a: 'x'.repeat(100_000) } }),
    );
    // The learner applies the entry a moment later.
    const fence = ['--vcluster', 'ml', '--min-sequence', String(sequence)];
    expect(await runHere(['--endpoint', learner, 'boot', 'n1', ...fence])).toMatchObject({ code: 0 });
    const first = await create();
    expect(first.sent_bytes).toBeGreaterThan(0);
    // When the overlay of the commit is stored, there are no more changes.
    await vi.waitFor(nothingNew, WAIT);
    const listed = await runHere(['--endpoint', learner, 'backup', 'list', '--json']);
    expect(JSON.parse(listed.stdout)).toMatchObject({ cluster_id: 'pact' });
    expect(
      (
        JSON.parse(listed.stdout) as { readonly snapshots: readonly { readonly index: number }[] }
      ).snapshots.map(({ index }) => index),
    ).toContain(first.index);
  } finally {
    journal.close();
    await cluster.stop();
  }
});

test('a cluster does not write into the backup of another cluster, or of itself before a restore', async () => {
  const place = join(directory, 'owned');
  mkdirSync(place);
  await withCluster(1, place, [], async ({ commit, exported }) => {
    await commit(10);
    await exported();
  });
  for (const flags of [
    ['--cluster-id', 'other'],
    ['--data-dir', await startedOver(directory)],
  ]) {
    await withCluster(1, place, flags, async ({ journal, commit }) => {
      await commit(1);
      await vi.waitFor(async () => {
        const { alarms } = await journal.status();
        expect(alarms.find(({ code }) => code === 'backupFailing')?.message).toMatch(
          /another history|backup of cluster pact/u,
        );
      }, WAIT);
    });
  }
  const { findings, state } = await verified(place);
  expect({ findings, entries: state?.entryCount }).toEqual({ findings: [], entries: 10 });
});

test('retention deletes old data, and keeps every restore point after the oldest snapshot', async () => {
  const place = join(directory, 'retention');
  mkdirSync(place);
  await withCluster(1, place, [], async ({ journal, commit, exported }) => {
    for (let round = 0; round < 4; round += 1) {
      await commit(3);
      await exported();
      await journal.createBackup();
    }
    await commit(3);
    await exported();
  });
  const repository = new Repository(await openStore(place));
  const before = await readTimeline(repository);
  // Unused chunks are deleted after a day.
  const chunks = join(place, 'chunks');
  const daysAgo = new Date(Date.now() - 2 * 86_400_000);
  for (const name of readdirSync(chunks)) utimesSync(join(chunks, name), daysAgo, daysAgo);
  const report = await prune(repository, { keepCount: 2, keepAgeMs: 0 }, Date.now());
  expect(report.snapshots).toBe(before.snapshots.length - 2);
  expect(report.logObjects).toBeGreaterThan(0);
  expect(report.chunks).toBeGreaterThan(0);
  expect(await prune(repository, { keepCount: 2, keepAgeMs: 0 }, Date.now())).toMatchObject({
    snapshots: 0,
    logObjects: 0,
    chunks: 0,
  });
  const { findings, gaps, state } = await verifyBackup(repository);
  expect({ findings, gaps, entries: state?.entryCount }).toEqual({ findings: [], gaps: 0, entries: 15 });
  for (const [sequence, code] of [
    [2, 4],
    [8, 0],
    [10, 0],
    [14, 0],
  ] as const) {
    const target = join(directory, `kept-${String(sequence)}`);
    const result = await runHere([
      'restore',
      '--from',
      place,
      '--data-dir',
      target,
      '--to-sequence',
      String(sequence),
    ]);
    expect(result.code, `${String(sequence)}: ${result.stderr}`).toBe(code);
  }
  const young = await prune(repository, { keepCount: 1, keepAgeMs: 3_600_000 }, Date.now());
  expect(young.snapshots).toBe(0);
});

test('a writer with an old term is refused', async () => {
  const repository = new Repository(await openStore(places.s3.url('fence')));
  await repository.announceWriter(4, 1, '2026-01-01T00:00:00.000Z');
  await repository.announceWriter(7, 2, '2026-01-01T00:00:01.000Z');
  await expect(repository.checkWriter(4)).rejects.toMatchObject({ code: 'fenced' });
  await expect(repository.announceWriter(5, 3, '2026-01-01T00:00:02.000Z')).rejects.toMatchObject({
    code: 'fenced',
  });
  await repository.announceWriter(7, 2, '2026-01-01T00:00:03.000Z');
});

test('without conditional writes, an old leader stops its export and reports the reason', async () => {
  const plain = await S3Server.start({ conditional: false });
  try {
    const url = plain.url('superseded');
    await withCluster(1, url, [], async ({ cluster, journal, commit, exported }) => {
      await commit(3);
      await exported();
      const refused = async (): Promise<number> => {
        const metrics = await (await cluster.node(1).http('/metrics')).text();
        return Number(/pact_backup_failures_total\{code="fenced"\} (\d+)/u.exec(metrics)?.[1] ?? 0);
      };
      const repository = new Repository(await openStore(url));
      await repository.announceWriter(1_000, 2, '2026-01-01T00:00:00.000Z');
      await commit(3);
      await vi.waitFor(async () => expect(await refused()).toBeGreaterThan(0), WAIT);
      const { failure, exported_index: before } = await journal.backupStatus();
      expect(failure).toContain('the leader of term 1000 writes to');
      const { batches } = await readTimeline(repository);
      await commit(3);
      const again = (await refused()) + 1;
      await vi.waitFor(async () => expect(await refused()).toBeGreaterThan(again), WAIT);
      const { exported_index: after, lag_entries: lag } = await journal.backupStatus();
      expect(after).toBe(before);
      expect(lag).toBeGreaterThanOrEqual(3);
      expect((await readTimeline(repository)).batches).toEqual(batches);
    });
  } finally {
    await plain.close();
  }
});
