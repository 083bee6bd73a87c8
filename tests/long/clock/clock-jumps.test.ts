/** Tests three servers with wrong clocks. */
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { append, commitOf, stubs, type Stubs } from '../../support/server/calls.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { ShiftedClocks } from '../../support/server/shifted-clocks.ts';

const YEAR = '+365d';

let clocks: ShiftedClocks;
let client: Stubs;

beforeEach((context) => {
  needs(context, 'faketime');
});

beforeAll(async () => {
  if (!isInstalled('faketime')) return undefined;
  clocks = await ShiftedClocks.start();
  client = stubs(clocks.cluster.places[0]?.grpc ?? '');
  return async () => {
    client.close();
    await clocks.stop();
  };
});

test('a leader ignores a jump of its clock by a year', async () => {
  await append(client, commitOf('vm.kept', '1', 'Global', { ttl_seconds: 900 }));
  const { id } = (await clocks.cluster.leader()).place;
  await clocks.shift(id, YEAR);
  // The same clock decides about this alarm and about TTLs.
  await clocks.expectAlarms(id, ['clockJumped']);
  await append(client, commitOf('vm.after', '1'));
  expect((await clocks.cluster.leader()).place.id).toBe(id);
  await clocks.expectSaneTimes();
  await clocks.shift(id, '+0');
  await clocks.expectAlarms(id, []);
});

test('a leader that started with a wrong clock uses the time of the other members', async () => {
  const wrong = (await clocks.cluster.leader()).place.id === 3 ? 2 : 3;
  await clocks.restart(wrong, YEAR);
  await clocks.expectAlarms(wrong, ['clockDiffers']);
  await clocks.transferTo(wrong);
  await append(client, commitOf('vm.by-the-wrong-one', '1'));
  expect((await clocks.cluster.leader()).place.id).toBe(wrong);
  await clocks.expectSaneTimes();
});

test('if the journal has a time in the future, later entries have slightly later times', async () => {
  await clocks.cluster.stopAll('SIGTERM');
  for (const id of [1, 2, 3]) await clocks.shift(id, '-2d');
  await clocks.cluster.startAll([], 90_000);
  const { id } = (await clocks.cluster.leader()).place;
  await expect.poll(() => clocks.alarms(id), { timeout: 60_000 }).toContain('journalAhead');
  const before = await clocks.cli<{ timestamp: string }>('log');
  await append(client, commitOf('vm.later', '1'));
  // A follower applies the commit a moment later.
  await expect.poll(async () => (await clocks.cli('log')).length).toBeGreaterThan(before.length);
  const newest = (await clocks.cli<{ timestamp: string }>('log')).at(-1)?.timestamp ?? '';
  expect(Date.parse(newest)).toBeGreaterThan(Date.parse(before.at(-1)?.timestamp ?? ''));
});
