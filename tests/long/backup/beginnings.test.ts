/** Tests the start of an export: the first restore points, a change of the leader, and errors. */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandResult } from '@pact-journal/journal-state';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { RaftError, RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LagClock, openStore, readTimeline, Repository } from '@pact-journal/journal-backup/internal/backup';
import { loadConfig } from '../../../apps/journal-server/src/config/index.ts';
import { Alarms } from '../../../apps/journal-server/src/server/alarms/alarms.ts';
import { JournalMachine } from '@pact-journal/journal/internal/member';
import {
  BackupExport,
  type ExportedGroup,
} from '../../../apps/journal-server/src/server/data-protection/backup-export.ts';
import { failureLine, runHere } from '../../support/server/run-cli.ts';
import {
  startedOver,
  usePlaces,
  verified,
  WAIT,
  withCluster,
} from '../../system/backup/exporting-cluster.ts';

const places = usePlaces();
const { directory } = places;

test('the first restore point is the first snapshot, and each later entry is one too', async () => {
  const url = places.s3.url('late');
  places.s3.fault = () => ({ kind: 'refuse', status: 503, code: 'ServiceUnavailable' });
  await withCluster(1, url, ['--data-dir', await startedOver(directory)], async ({ commit, exported }) => {
    await commit(5);
    places.s3.fault = () => undefined;
    await exported();
    await commit(3);
    await exported();
  });
  expect(await verified(url)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 8 } });
  for (const [sequence, code] of [
    [0, 4],
    [3, 4],
    [4, 0],
    [6, 0],
  ] as const) {
    const target = join(directory, `late-${String(sequence)}`);
    const point = ['--to-sequence', String(sequence), '--json'];
    const result = await runHere(['restore', '--from', url, '--data-dir', target, ...point]);
    expect(result.code, result.stderr).toBe(code);
    if (code === 0) expect(JSON.parse(result.stdout)).toMatchObject({ entries: sequence + 1 });
    else expect(failureLine(result)).toContain('the oldest point is sequence 4');
  }
});

test('a leader without a backup raises the alarm while another member has one', async () => {
  await withCluster(3, places.s3.url('uneven'), [], async ({ cluster, journal, exported }) => {
    await exported();
    await cluster.node(3).kill('SIGTERM');
    await cluster.startNode(3, { flags: ['--backup-url='] }).ready();
    const alarmsOf3 = async () =>
      (await runHere(['status', '--json', '--endpoint', cluster.node(3).place.grpc])).stdout;
    await vi.waitFor(() => journal.transferLeadership(3), WAIT);
    await expect.poll(alarmsOf3, WAIT).toMatch(/backupFailing.*the leader has no backup.url/su);
    await vi.waitFor(() => journal.transferLeadership(1), WAIT);
    await expect.poll(alarmsOf3, WAIT).toMatch(/"alarms": ?\[\]/u);
  });
});

test('an export continues after a snapshot whose last command was repeated', async () => {
  const url = places.s3.url('repeated');
  await withCluster(1, url, [], async ({ journal, commit, exported }) => {
    places.s3.fault = ({ method, url: path = '' }) =>
      method === 'PUT' && path.includes('/log/')
        ? { kind: 'refuse', status: 503, code: 'ServiceUnavailable' }
        : undefined;
    await commit(2);
    const change = aCommit(vcluster('ml'), { kernel: { twice: 'said' } });
    const first = await journal.append(change, { requestId: 'once' });
    await new Promise((resolve) => setTimeout(resolve, 5));
    const again = await journal.append(change, { requestId: 'once' });
    expect(again).toMatchObject({ sequence: first.sequence });
    await journal.createBackup();
    places.s3.fault = () => undefined;
    await exported();
    await commit(2);
    await exported();
  });
  expect(await verified(url)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 5 } });
});

test("a backup ends with its last command even if a new leader's empty entry follows", async () => {
  const place = join(directory, 'reach');
  mkdirSync(place);
  const reach = async (): Promise<{ readonly index: number; readonly time: string }> => {
    const { stdout } = await runHere(['backup', 'list', place, '--json']);
    return (JSON.parse(stdout) as { readonly reach: { readonly index: number; readonly time: string } })
      .reach;
  };
  await withCluster(1, place, [], async ({ cluster, commit, exported }) => {
    await exported();
    await commit(2);
    await exported();
    let before = { index: 0, time: '' };
    // The overlay for the commits is a command too, and follows a moment later. So this checks twice, a second apart.
    const settled = async (): Promise<boolean> => {
      const earlier = before;
      before = await reach();
      return before.index === earlier.index;
    };
    await expect.poll(settled, { interval: 1_000, timeout: 60_000 }).toBe(true);
    expect(before.time > '2').toBe(true);
    const leader = await cluster.leader();
    await leader.kill('SIGTERM');
    cluster.startNode(leader.place.id);
    await cluster.leader();
    await exported();
    await vi.waitFor(async () => expect((await reach()).index).toBeGreaterThan(before.index), WAIT);
    expect((await reach()).time).toBe(before.time);
  });
});

/** Starts a member in memory that exports to `place`. The export calls the methods from `override` instead of the node's. */
async function exportingMember(
  place: string,
  override: (node: RaftNode<CommandResult>) => Partial<ExportedGroup['node']>,
) {
  const id = toNodeId(1);
  const machine = new JournalMachine();
  const [logStore, snapshots] = [new MemoryLogStore(), new MemorySnapshotStore()];
  const node = await RaftNode.start({
    id,
    bootstrap: { members: [{ id, address: 'localhost:1', attributes: {} }] },
    stateMachine: machine,
    logStore,
    snapshotStore: snapshots,
    transport: new MemoryNetwork({ clock: systemClock }).transport(id),
  });
  const seen = {
    on: node.on.bind(node),
    whileLeading: node.whileLeading.bind(node),
    status: node.status.bind(node),
    snapshot: node.snapshot.bind(node),
    linearizableRead: node.linearizableRead.bind(node),
    ...override(node),
  };
  const { config } = await loadConfig({ environment: {}, flags: { 'backup-url': place } });
  const alarms = new Alarms();
  const backup = new BackupExport({
    config,
    group: { node: seen, snapshots, logStore },
    machine,
    alarms,
    log: pino({ level: 'silent' }),
    moveCursor: () => Promise.resolve(),
    refusal: () => undefined,
  });
  onTestFinished(async () => {
    await backup.stop(WAIT.timeout);
    await node.stop();
  });
  return { backup, alarms };
}

test('a leader that cannot start the export reports the reason and retries', async () => {
  let busy = 2;
  const { backup, alarms } = await exportingMember(mkdtempSync(join(directory, 'busy-')), (node) => ({
    linearizableRead: () => {
      busy -= 1;
      return busy < 0
        ? node.linearizableRead()
        : Promise.reject(new RaftError('readTimeout', 'no leader confirmed the read in time'));
    },
  }));
  await vi.waitFor(() => expect(alarms.list().map(({ code }) => code)).toEqual(['backupFailing']), WAIT);
  expect(alarms.list()[0]?.message).toContain('no leader confirmed the read in time');
  await vi.waitFor(() => expect(backup.status()).toMatchObject({ exporting: true, lagEntries: 0 }), WAIT);
  expect(alarms.list()).toEqual([]);
});

test('a leader that is replaced during its first snapshot starts no second log', async () => {
  const place = mkdtempSync(join(directory, 'replaced-'));
  const repository = new Repository(await openStore(place));
  onTestFinished(() => repository.store.close());
  const { backup } = await exportingMember(place, (node) => ({
    snapshot: async () => {
      const stored = await node.snapshot();
      await repository.announceWriter(1_000, 2, '2026-01-01T00:00:00.000Z');
      await node.propose(Buffer.from('{}'));
      return stored;
    },
  }));
  await expect.poll(() => backup.status().failure, WAIT).toContain('the leader of term 1000 writes to');
  expect((await readTimeline(repository)).batches).toEqual([]);
});

test('the lag of a new leader starts when an entry was committed, not when the leader applied it', () => {
  const lag = new LagClock((index) => (index <= 20 ? 5_000 : 0));
  lag.applied(10, 1_000);
  lag.applied(20, 1_100);
  lag.began();
  lag.exported(5);
  expect(lag).toMatchObject({ entries: 15 });
  expect(lag.seconds(1_200)).toBe(5);
  lag.exported(19);
  expect(lag.seconds(1_200)).toBe(5);
  // From now on, this node is the leader and acknowledges the entries itself.
  lag.applied(30, 1_300);
  lag.exported(20);
  expect(lag.seconds(1_400)).toBeCloseTo(0.3);
  lag.exported(30);
  expect(lag.seconds(9_000)).toBe(0);
});
