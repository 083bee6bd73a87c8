/** Tests stores that stop responding. A stopped helper process stands for a mount that hangs. */
import { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { listAll, openStore } from '@pact-journal/journal-backup/internal/backup';
import { runHere } from '../../support/server/run-cli.ts';
import { startedOver, usePlaces, verified, WAIT } from '../../system/backup/exporting-cluster.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';

const places = usePlaces();
const newUrl = (): string => `file://${mkdtempSync(join(places.directory, 'store-'))}?timeout=1`;

const helpers = new Set<ChildProcess>();
subscribe('child_process', (message) => {
  const { process: child } = message as { readonly process: ChildProcess };
  child.once('spawn', () => child.spawnargs.join().includes('file-helper-main') && helpers.add(child));
  child.once('exit', () => helpers.delete(child));
});

function signalHelpers(signal: NodeJS.Signals): void {
  for (const { pid } of helpers) if (pid !== undefined) process.kill(pid, signal);
}

afterEach(async () => {
  vi.restoreAllMocks();
  signalHelpers('SIGKILL');
  await Promise.all([...helpers].map((child) => once(child, 'exit')));
});

test('commits continue while a directory hangs, and a new helper repeats the request', async () => {
  const url = newUrl();
  const cluster = await LocalCluster.start(1, url, { 'backup-interval': '10ms' });
  await cluster.exported();
  signalHelpers('SIGSTOP');
  await cluster.commit(5);
  await cluster.exported();
  expect(cluster.log).toContain('no response in time');
  expect(await verified(url)).toMatchObject({ findings: [], state: { entryCount: 5 } });
  await cluster.stop();
  signalHelpers('SIGSTOP');
  const restored = await runHere(['restore', '--from', url, '--data-dir', join(places.directory, 'new')]);
  expect(restored.code).toBe(0);
  expect(restored.stderr).toContain('trying again');
});

test('helpers that cannot be killed do not pile up', async () => {
  const store = await openStore(newUrl());
  vi.spyOn(ChildProcess.prototype, 'kill').mockReturnValue(true);
  for (let round = 0; round < 3; round += 1) {
    await listAll(store, 'log/');
    signalHelpers('SIGSTOP');
    await expect(listAll(store, 'log/')).rejects.toMatchObject({ code: 'slow' });
  }
  await expect(listAll(store, 'log/')).rejects.toThrow('earlier requests still hang');
  expect(helpers.size).toBe(3);
  signalHelpers('SIGKILL');
  await expect.poll(() => listAll(store, 'log/')).toEqual([]);
});

test('a leader with an unknown lag raises an alarm after a minute, and can stop', async () => {
  places.s3.fault = () => ({ kind: 'hang' });
  const cluster = await LocalCluster.start(1, places.s3.url('silent', '&timeout=3600'), {
    'data-dir': await startedOver(places.directory),
    'drain-timeout': '0s',
  });
  await cluster.commit(1);
  expect(await cluster.alarms()).toEqual([]);
  const now = performance.now.bind(performance);
  vi.spyOn(performance, 'now').mockImplementation(() => now() + 60_000);
  await expect.poll(() => cluster.alarms()).toEqual(['backupLagging']);
  await cluster.fails('no export was confirmed');
  await cluster.stop();
  expect(cluster.log).toContain('the backup can lack the newest entries');
});

test('backup create gives up if the store keeps failing', async () => {
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  const cluster = await LocalCluster.start(1, places.s3.url('failing'), { 'backup-interval': '10ms' });
  await cluster.exported();
  places.s3.fault = () => {
    skippedMs += 10_000;
    return { kind: 'refuse', status: 503, code: 'ServiceUnavailable' };
  };
  const { code, stderr } = await runHere(['backup', 'create', '--endpoint', cluster.address(1)]);
  expect(code).toBe(4);
  expect(stderr).toContain('ServiceUnavailable');
});

test.each([
  ['stall', '/log/'],
  ['cut', '/log/'],
  ['stall', '/chunks/'],
  ['stall', 'list-type'],
] as const)('restore repeats a response that stops halfway: %s of %s', async (kind, part) => {
  const name = kind + part.replaceAll('/', '');
  const url = places.s3.url(name.toUpperCase(), '&timeout=1');
  const cluster = await LocalCluster.start(1, url, { 'backup-interval': '10ms' });
  await cluster.exported();
  await cluster.commit(2);
  await cluster.stop();
  let matches = 0;
  places.s3.fault = (request) =>
    request.url?.includes(part) === true && ++matches === 1 ? { kind } : undefined;
  const { stdout, stderr } = await runHere([
    'restore',
    '--from',
    url,
    '--data-dir',
    join(places.directory, name),
  ]);
  expect(stdout, stderr).toContain('2 entries');
  expect(matches).toBeGreaterThan(1);
});

test('restore outlasts an overloaded store, and a store that refuses to delete gets only that request again', async () => {
  const url = places.s3.url('undeletable');
  const flags = { 'backup-interval': '10ms', 'backup-keep-count': '1', 'backup-keep-age': '1s' };
  const cluster = await LocalCluster.start(1, url, flags);
  await cluster.exported();
  await cluster.commit(1);
  await cluster.journal.createBackup();
  await cluster.commit(1);
  await cluster.exported();

  const refusals = ['SlowDown', 'SlowDown', 'SlowDown', 'SlowDown', 'InternalError', 'InternalError'];
  places.s3.fault = ({ url: path = '' }) => {
    const code = path.includes('/chunks/') ? refusals.pop() : undefined;
    return code === undefined ? undefined : { kind: 'refuse', status: code === 'SlowDown' ? 503 : 500, code };
  };
  const restored = await runHere(['restore', '--from', url, '--data-dir', join(places.directory, 'patient')]);
  expect(restored.stdout, restored.stderr).toContain('2 entries');

  places.s3.fault = ({ method }) =>
    method === 'POST' ? { kind: 'refuse', status: 403, code: 'AccessDenied' } : undefined;
  // A snapshot is due after an hour, and the second one is then old enough to replace the first.
  const [now, date] = [performance.now.bind(performance), Date.now()];
  await expect.poll(() => Date.now()).toBeGreaterThan(date + 1_000);
  await cluster.commit(1);
  vi.spyOn(performance, 'now').mockImplementation(() => now() + 3_600_000);
  await cluster.commit(1);
  await expect.poll(() => cluster.alarms(), WAIT).toEqual(['backupNotPruned']);
  const store = await openStore(url);
  const restorePoints = async (): Promise<number> => (await listAll(store, 'snapshots/')).length;
  expect(await restorePoints()).toBe(3);
  await cluster.exported();
  places.s3.fault = () => undefined;
  await expect.poll(() => cluster.alarms(), WAIT).toEqual([]);
  expect(await restorePoints()).toBe(2);
});
