/** Every member must apply a committed command, so the leader proposes none that could exhaust a member's memory. */
import { status } from '@grpc/grpc-js';
import { aCommit, aRollback, nodes } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { addedBy, MemoryGuard } from '../../../src/server/alarms/memory-guard.ts';

const LIMIT_BYTES = 1_000;

/** Member 1 leads, and member 2 is the other voter. */
function leaderUsing(heapBytes: number, machineBytes = 0) {
  const alarms = new Alarms();
  const guard = new MemoryGuard(alarms, 1, () => LIMIT_BYTES);
  const measure = (): void =>
    guard.measured({
      heap: { usedBytes: heapBytes, limitBytes: LIMIT_BYTES },
      machine: { usedBytes: machineBytes, limitBytes: LIMIT_BYTES },
    });
  measure();
  return {
    guard,
    alarms,
    measure,
    refusalOf: (addedBytes: number) => guard.refusal(addedBytes, () => [1, 2])?.code,
  };
}

test.each([
  [100, 100, [], undefined],
  [500, 100, ['memoryLow'], undefined],
  [650, 100, ['memoryLow', 'memoryFull'], status.RESOURCE_EXHAUSTED],
  [100, 900, ['memoryLow', 'memoryFull'], status.RESOURCE_EXHAUSTED],
])(
  'with %i‰ of the heap and %i‰ of the machine in use, the alarms are %j',
  (heap, machine, codes, refusal) => {
    const { alarms, refusalOf } = leaderUsing(heap, machine);
    expect(alarms.list().map(({ code }) => code)).toEqual(codes);
    expect([refusalOf(1), refusalOf(0)]).toEqual([refusal, undefined]);
  },
);

test('the leader refuses for a voter without memory until it recovers, but not for a learner', () => {
  const { guard, refusalOf } = leaderUsing(100);
  const full = [{ code: 'memoryFull', message: 'full' }];
  guard.heard(3, full);
  expect(refusalOf(1)).toBeUndefined();
  guard.heard(2, full);
  expect(refusalOf(1)).toBe(status.RESOURCE_EXHAUSTED);
  guard.heard(2, []);
  expect(refusalOf(1)).toBeUndefined();
});

test('a proposal counts until a measurement includes it, and one that can never fit is refused for good', async () => {
  const { guard, measure, refusalOf } = leaderUsing(100);
  const committed = guard.reserve(400, Promise.resolve());
  expect(refusalOf(400)).toBe(status.RESOURCE_EXHAUSTED);
  await committed;
  expect(refusalOf(400)).toBe(status.RESOURCE_EXHAUSTED);
  measure();
  expect([refusalOf(400), refusalOf(700)]).toEqual([undefined, status.FAILED_PRECONDITION]);
});

test('a value costs memory per node, and a rollback is always possible', () => {
  const entries = [nodes('a'), nodes('a', 'b', 'c')].map((scope) =>
    aCommit(scope, { kernel: { 'vm.a': 1 } }),
  );
  const [one = 0, three, rollback] = [...entries, aRollback('Global', 0)].map((entry) =>
    addedBy({ type: 'AppendEntry', entry }),
  );
  expect(one).toBeGreaterThan(0);
  expect([three, rollback]).toEqual([3 * one, 0]);
});
