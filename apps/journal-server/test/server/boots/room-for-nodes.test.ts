/** Tests how many nodes can wait, and the alarm if they need all members. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { limitsByMemory } from '../../../src/config/limit-settings.ts';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { ChangeWaits, waitMsOf } from '../../../src/server/boots/change-waits.ts';
import { lackOfRoom, takeoverWatch } from '../../../src/server/boots/takeover-watch.ts';

const GIB = 2 ** 30;
const load = (waits: number, waitsMax?: number) => ({
  waits,
  waitsMax,
  subscribers: 0,
  subscribersMax: waitsMax,
});

it.each([
  [GIB, 0, 0, 20_000, 32_768],
  [16 * GIB, 0, 0, 83_000, 103_750],
  [512 * GIB, 0, 0, 150_000, 187_500],
  [GIB, 40_000, 0, 40_000, 50_000],
  [16 * GIB, 5, 7, 5, 7],
])(
  'the limits follow the memory unless they are set: %d, %d, %d',
  (bytes, maxSubscribers, maxConnections, ...all) => {
    expect(Object.values(limitsByMemory({ maxSubscribers, maxConnections }, bytes))).toEqual(all);
  },
);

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

it('the largest member counts as failed, and an older or a single one raises no alarm', () => {
  expect(lackOfRoom([load(10, 10), load(10, 10), load(0, 50)])).toBeUndefined();
  expect(lackOfRoom([load(10, 10), load(10, 10), load(1, 50)])).toMatch(/^21 nodes .* only 20:/u);
  expect(lackOfRoom([{ ...load(0, 10), subscribers: 11 }, load(0, 10)])).toMatch(/^11 nodes/u);
  expect(lackOfRoom([load(10, 10), load(10, 10), load(10)])).toBeUndefined();
  expect(lackOfRoom([load(10, 10)])).toBeUndefined();
});

it('the leader raises the alarm, and clears it when there is room or its leadership ends', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [alarms, other] = [new Alarms(), load(6, 10)];
  const facts = () => ({ nodeId: 1, members: [1, 2].map((id) => ({ id, grpc: 'address' })) });
  const job = takeoverWatch({ alarms, facts, leaderClient: { ask: async () => other } } as never, () =>
    load(5, 10),
  );
  const raised = async (waits: number) => {
    other.waits = waits;
    await vi.advanceTimersByTimeAsync(10_000);
    return alarms.list().map(({ code }) => code);
  };
  job.start();
  expect([await raised(6), await raised(5), await raised(6)]).toEqual([
    ['noRoomForNodes'],
    [],
    ['noRoomForNodes'],
  ]);
  job.stop?.();
  expect(await raised(6)).toEqual([]);
});

it('a member that begins to refuse nodes ends its long waits as early as the usual ones', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const refusal = vi.fn<() => string | undefined>();
  const view = {
    sequence: 1,
    isOfThisHistory: () => true,
    prepareStamp: vi.fn(),
    stamp: () => '',
    confirm: vi.fn(),
  };
  const waits = new ChangeWaits({ view: view as never, refusal, waitsMax: 10_000 });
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
  vi.advanceTimersByTime(44_000);
  expect(statuses.size).toBe(0);
  refusal.mockReturnValue('its state differs');
  vi.advanceTimersByTime(1_000);
  expect([statuses.get(503), waits.load.waits]).toEqual([6_000, 0]);
});
