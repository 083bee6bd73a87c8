/** Tests how many nodes can wait, and the alarm if they need all members. */
import { expect, it, vi } from 'vitest';
import { ChangeWaits, waitMsOf } from '../../src/contacts/change-waits.ts';
import { lackOfRoom, takeoverWatch } from '../../src/delivery/takeover-watch.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const load = (waits: number, waitsMax?: number) => ({
  waits,
  waitsMax,
  subscribers: 0,
  subscribersMax: waitsMax,
});

it.each([
  [4_500, 240, 45],
  [10_000, 240, 100],
  [10_000, 60, 60],
  [50_000, 9_999, 240],
  [50_000, 1, 45],
  [50_000, undefined, 45],
])('with %d waits, a node that allows %s s waits for %d s', (open, allowed, seconds) => {
  expect(waitMsOf(open, allowed)).toBe(seconds * 1_000);
});

it('the largest member counts as failed, and a single one raises no alarm', () => {
  expect(lackOfRoom([load(10, 10), load(10, 10), load(0, 50)])).toBeUndefined();
  expect(lackOfRoom([load(10, 10), load(10, 10), load(1, 50)])).toMatch(/^21 nodes .* only 20:/u);
  expect(lackOfRoom([{ ...load(0, 10), subscribers: 11 }, load(0, 10)])).toMatch(/^11 nodes/u);
  expect(lackOfRoom([load(10, 10)])).toBeUndefined();
});

it('the leader raises the alarm, and clears it when there is room or its leadership ends', async () => {
  const timers = new SimulatedTimers();
  const other = load(6, 10);
  const facts = () => ({ nodeId: 1, members: [1, 2].map((id) => ({ id, grpc: 'address' })) });
  const job = takeoverWatch({ facts, timers, askMember: async () => other } as never, () => load(5, 10));
  const raised = async (waits: number) => {
    other.waits = waits;
    await timers.advance(10_000);
    return job.alarms().map(({ code }) => code);
  };
  job.start();
  expect([await raised(6), await raised(5), await raised(6)]).toEqual([
    ['noRoomForNodes'],
    [],
    ['noRoomForNodes'],
  ]);
  job.stop();
  expect(await raised(6)).toEqual([]);
});

it('a member that begins to refuse nodes ends its long waits as early as the usual ones', async () => {
  const timers = new SimulatedTimers();
  const refusal = vi.fn<() => string | undefined>();
  const view = {
    sequence: 1,
    isOfThisHistory: () => true,
    prepareStamp: vi.fn(),
    stamp: () => '',
    confirm: vi.fn(),
  };
  const waits = new ChangeWaits({ view, refusal, timers, onNews: () => {}, waitsMax: 10_000 });
  const statuses = new Map<number, number>();
  for (let at = 0; at < 6_000; at += 1) {
    let onClosed: () => void;
    const exchange = {
      header: (name: string) => (name === 'pact-wait' ? '240' : undefined),
      onceClosed: (listener: () => void) => (onClosed = listener),
      respond: (status: number) => {
        statuses.set(status, (statuses.get(status) ?? 0) + 1);
        onClosed();
      },
    };
    await waits.serve(exchange as never, `n${at}`, { sendBundle: undefined, getsPings: true });
  }
  await timers.advance(44_000);
  expect(statuses.size).toBe(0);
  refusal.mockReturnValue('its state differs');
  await timers.advance(1_000);
  expect([statuses.get(503), waits.load.waits]).toEqual([6_000, 0]);
});
