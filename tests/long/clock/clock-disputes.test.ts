/** Tests two of three servers whose clocks differ, so that no majority decides which clock is right. */
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { append, commitOf, stubs } from '../../support/server/calls.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { ShiftedClocks } from '../../support/server/shifted-clocks.ts';

const DAY_SECONDS = 86_400;

let clocks: ShiftedClocks;

beforeEach((context) => {
  needs(context, 'faketime');
});

beforeAll(async () => {
  if (!isInstalled('faketime')) return undefined;
  clocks = await ShiftedClocks.start();
  return () => clocks.stop();
});

async function commit(key: string, ttlSeconds?: number): Promise<void> {
  const client = stubs((await clocks.cluster.leader()).place.grpc);
  const ttl = ttlSeconds === undefined ? {} : { ttl_seconds: ttlSeconds };
  await append(client, commitOf(key, '1', 'Global', ttl)).finally(() => {
    client.close();
  });
}

test('a leader with a wrong clock ends no TTL while no majority decides', async () => {
  await commit('vm.kept', 10 * DAY_SECONDS);
  await clocks.transferTo(1);
  await clocks.cluster.node(2).kill('SIGTERM');
  await clocks.restart(3, '+30d');
  await clocks.cluster.leader();
  // Member 1 forgets that its clock agreed with the clock of member 2.
  await clocks.restart(1, '+0');
  await clocks.transferTo(3);
  await commit('vm.by-the-wrong-one');
  await clocks.expectAlarms(1, ['clockDiffers']);
  await clocks.expectAlarms(3, ['clockDiffers']);
  await commit('vm.later');
  await clocks.expectSaneTimes();

  clocks.cluster.startNode(2);
  await clocks.expectAlarms(1, []);
  await clocks.expectAlarms(3, ['clockDiffers']);
  await commit('vm.with-a-majority');
  await clocks.expectSaneTimes();
});

test('two members end a TTL after a long power cut if their clocks agree', async () => {
  await clocks.cluster.stopAll('SIGTERM');
  for (const id of [1, 3]) {
    await clocks.shift(id, '+11d');
    clocks.cluster.startNode(id);
  }
  await commit('vm.after-the-power-cut');
  const types = async (): Promise<string[]> =>
    (await clocks.cli<{ entry_type: string }>('log')).map(({ entry_type: type }) => type);
  await expect.poll(types, { timeout: 60_000 }).toContain('Rollback');
  for (const id of [1, 3]) expect(await clocks.alarms(id)).not.toContain('clockDiffers');
  const newest = (await clocks.cli<{ timestamp: string }>('log')).at(-1)?.timestamp ?? '';
  const aheadMs = Date.parse(newest) - Date.now();
  expect(Math.abs(aheadMs - 11 * DAY_SECONDS * 1_000)).toBeLessThan(120_000);
});
