/** Wrong clocks, slow networks and replaced members. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { CoordinationClient } from '../../src/index.ts';
import { freeAddress } from '../../../../tests/launcher/ports.ts';
import { linkTo } from '../link.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

const YEAR_MS = 365 * 86_400_000;
let group: LocalGroup;

beforeEach(async () => {
  group = new LocalGroup();
  group.members = await freeAddresses(1);
});
afterEach(() => group.end());

const claims = (shared: CoordinationClient, timeMs: number) =>
  shared.runCoordinator.shouldRun(`job:${new Date(timeMs).toISOString()}`, 1);

it('a claim far from the clock of the leader is refused and reported', async () => {
  await group.startThree();
  const warnings: string[] = [];
  const client = await group.connect({ onWarning: (text) => warnings.push(text) });
  for (const errorMs of [YEAR_MS, -YEAR_MS, 0])
    expect(await claims(client, Date.now() + errorMs)).toBe(errorMs === 0);
  for (const each of [warnings, group.warnings]) expect(each.join()).toContain("from the leader's clock");
});

it('a leader that disagrees with two clocks hands over', async () => {
  const [one, two] = await group.startThree();
  await claims(one, Date.now() + YEAR_MS);
  const { term } = one.member.node.status();
  await claims(two, Date.now() + YEAR_MS);
  await expect.poll(() => one.member.node.status().term).toBeGreaterThan(term);
});

it('a job runs again although the state has claims from the future', async () => {
  const shared = await group.start(1);
  await shared.map('m').transact([]);
  const nowMs = Date.now();
  await Promise.all(
    Array.from({ length: 101 }, (_, at) =>
      shared.member.node.propose(
        Buffer.from(JSON.stringify({ type: 'claim', job: 'job', timeMs: nowMs + YEAR_MS + at })),
      ),
    ),
  );
  expect(await Promise.all([0, 0, -1000, 1000].map(async (ms) => claims(shared, nowMs + ms)))).toEqual([
    true,
    false,
    false,
    true,
  ]);
});

it('a client on a slow network receives and sends a value that takes longer than any deadline', async () => {
  const shared = await group.start(1);
  const client = await group.connect({ members: { 1: (await linkTo(group.members[1] ?? '', 500)).address } });
  const [lock, large] = [await client.lock('l').acquire(), 'x'.repeat(3_000_000)];
  expect(await client.map('m').set('k', large)).toBe(true);
  expect([
    (await shared.map('m').get('k')) === large,
    client.map('m').peek('k').value === large,
    lock.isHeld,
  ]).toEqual([true, true, true]);
});

it('a client follows the group when all members are replaced', async () => {
  const first = await group.start(1);
  const client = await group.connect();
  const lock = await client.lock('l').acquire();
  const second = await group.start(2, { members: { ...group.members, 2: await freeAddress() } });
  await expect
    .poll(() => second.member.node.status().members.map(({ role }) => role))
    .toEqual(['voter', 'voter']);
  await first.leave();
  expect([await client.map('m').set('k', 1), lock.isHeld]).toEqual([true, true]);
});
