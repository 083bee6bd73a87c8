/** Tests when a cluster accepts commits, depending on the free space of its members. */
import { pino } from 'pino';
import { afterEach, expect, test, vi } from 'vitest';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import type { ClusterFacts } from '@pact-journal/journal/internal/member';
import { SpaceGuard, reserveBytes } from '../../../src/server/alarms/space-guard.ts';

const MIB = 2 ** 20;
const GIB = 1024 * MIB;

/** A special value for a member with free space, but without file descriptors. */
const NO_DESCRIPTORS = 7 * GIB;

const guards: SpaceGuard[] = [];
afterEach(() => {
  for (const guard of guards.splice(0)) guard.end();
});

/** Simulates member 1 as the leader. `free` has the free bytes per member, or undefined if it does not respond. */
function lead(free: (number | undefined)[]): {
  guard: SpaceGuard;
  alarms: Alarms;
  handedTo: number[];
  abandoned: string[];
} {
  const members = free.map((bytes, at) => ({ id: at + 1, role: 'follower', active: bytes !== undefined }));
  const diskOf = async (id: number) => {
    const freeBytes = free[id - 1];
    return freeBytes === undefined
      ? undefined
      : {
          dataDir: `/data/${String(id)}`,
          usedBytes: 1,
          freeBytes,
          totalBytes: 100 * GIB,
          lacksDescriptors: freeBytes === NO_DESCRIPTORS,
        };
  };
  const handedTo: number[] = [];
  const abandoned: string[] = [];
  const alarms = new Alarms();
  const guard = new SpaceGuard({
    facts: () => ({ nodeId: 1, members }) as unknown as ClusterFacts,
    disk: () => diskOf(1),
    ask: ({ id }) => diskOf(id),
    transferLeadership: async (to) => void handedTo.push(to),
    abandon: (_, why) => void abandoned.push(why),
    alarms,
    log: pino({ level: 'silent' }),
  });
  guards.push(guard);
  guard.begin();
  return { guard, alarms, handedTo, abandoned };
}

test('5 % of a disk are reserved, but at most 512 MiB', () => {
  expect(reserveBytes(6 * MIB)).toBeCloseTo(0.3 * MIB);
  expect(reserveBytes(100 * GIB)).toBe(512 * MIB);
});

test.each([
  ['all have space', [GIB, GIB, GIB], undefined],
  ['one of three is full', [GIB, 0, GIB], undefined],
  ['two of three are full', [GIB, 0, 10 * MIB], /member 3 \(\/data\/3\) has 10 MiB left.*member 2 /],
  ['one is full and one is down', [GIB, 0, undefined], /member 2 \(\/data\/2\) has 0\.0 MiB left/],
  ['two are down', [GIB, undefined, undefined], undefined],
  ['the only member is full', [100 * MIB], /member 1 /],
] as const)('accepts or refuses commits if %s', async (_, free, refusal) => {
  const { guard, alarms } = lead([...free]);
  const outcome = await guard.admit(1000).catch((error: unknown) => error);
  if (refusal === undefined) expect(outcome).toBeUndefined();
  else expect(outcome).toMatchObject({ code: 8, message: expect.stringMatching(refusal) as string });
  expect(alarms.list().map(({ code }) => code)).toEqual(refusal === undefined ? [] : ['diskFull']);
});

test('a full member that answers too late still counts as full', async () => {
  const free = [GIB, 0, 0] as (number | undefined)[];
  const { guard, alarms } = lead(free);
  await expect(guard.admit(1)).rejects.toMatchObject({ code: 8 });
  free[1] = undefined;
  await expect(guard.admit(1)).rejects.toThrow(/member 2 .*member 3 /);
  expect(alarms.list()).toHaveLength(1);
  free[1] = GIB;
  await guard.admit(1);
});

test('proposals between two measurements count, and freed space is used at once', async () => {
  const free = [512 * MIB + 10_000];
  const { guard } = lead(free);
  await guard.admit(4_000);
  expect(guard.hasRoomFor(4_000)).toBe(true);
  expect(guard.hasRoomFor(4_000)).toBe(false);
  free[0] = GIB;
  await guard.admit(4_000);
  expect(guard.hasRoomFor(4_000)).toBe(true);
});

test('a leader without space transfers leadership to a member with space', async () => {
  const { handedTo } = lead([0, GIB, 2 * GIB]);
  await vi.waitFor(() => expect(handedTo).toEqual([3]), 60_000);
});

test('a lack of file descriptors is reported separately from disk space', async () => {
  const reason =
    'no file descriptor is left on member 1: increase the limit for open files. Reads and boots still work';
  const alone = lead([NO_DESCRIPTORS]);
  await expect(alone.guard.admit(1)).rejects.toMatchObject({ code: 8, message: reason });
  expect(alone.alarms.list()).toEqual([]);
  expect(alone.abandoned).toContain(reason);
  const { handedTo } = lead([NO_DESCRIPTORS, GIB, 2 * GIB]);
  await vi.waitFor(() => expect(handedTo).toEqual([3]), 60_000);
});
