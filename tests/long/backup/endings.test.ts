/** Tests that the backup has every acknowledged commit after each planned end of an export. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { openStore, readTimeline, Repository } from '@pact-journal/journal-backup/internal/backup';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startedOver, usePlaces, verified, WAIT } from '../../system/backup/exporting-cluster.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';

const places = usePlaces();
const newPlace = (): string => mkdtempSync(join(places.directory, 'store-'));
const COMPLETE = { findings: [], gaps: 0, state: { entryCount: 20 } };

test('a single member exports everything before it stops', async () => {
  const place = newPlace();
  const cluster = await LocalCluster.start(1, place);
  await cluster.commit(20);
  await cluster.stop();
  expect(await verified(place)).toMatchObject(COMPLETE);
});

test('the last export adds nothing after a later leader has begun, whose log can start at another entry', async () => {
  const place = newPlace();
  const repository = new Repository(await openStore(place));
  onTestFinished(() => repository.store.close());
  const batches = async () => (await readTimeline(repository)).batches;
  const cluster = await LocalCluster.start(1, place);
  await cluster.commit(1);
  await expect.poll(batches, WAIT).toHaveLength(1);
  await repository.announceWriter(1_000, 2, '2026-01-01T00:00:00.000Z');
  await cluster.commit(20);
  await cluster.stop();
  expect(await batches()).toHaveLength(1);
});

test('the last export repeats failed requests, and includes the first snapshot', async () => {
  const url = places.s3.url('last');
  let refusals = Infinity;
  places.s3.fault = () =>
    refusals-- > 0 ? { kind: 'refuse', status: 503, code: 'ServiceUnavailable' } : undefined;
  const cluster = await LocalCluster.start(1, url, { 'data-dir': await startedOver(places.directory) });
  await cluster.commit(20);
  refusals = 4;
  await cluster.stop();
  expect(await verified(url)).toMatchObject(COMPLETE);
});

test.each<[string, (ids: readonly number[]) => readonly (readonly number[])[]]>([
  ['at once', (ids) => [ids]],
  ['with the leader first', (ids) => ids.map((id) => [id])],
  ['with the leader last', (ids) => ids.toReversed().map((id) => [id])],
])('three members that stop %s export everything', async (_name, steps) => {
  const place = newPlace();
  const cluster = await LocalCluster.start(3, place);
  await cluster.commit(20);
  for (const ids of steps(await cluster.leaderFirst())) await cluster.stop(ids);
  expect(await verified(place)).toMatchObject(COMPLETE);
  expect(cluster.log).not.toContain('can lack');
});

test.each(['transferred', 'removed'])(
  'a leader that is %s finishes its export, even if the next one has no store',
  async (how) => {
    const place = newPlace();
    const cluster = await LocalCluster.start(2, '');
    await cluster.stop([1]);
    await cluster.startMember(1, { 'backup-url': place });
    await vi.waitFor(() => cluster.journal.transferLeadership(1), WAIT);
    await cluster.commit(20);
    await (how === 'removed' ? cluster.journal.removeMember(1) : cluster.journal.transferLeadership(2));
    await vi.waitFor(async () => expect(await verified(place)).toMatchObject(COMPLETE), WAIT);
  },
);
