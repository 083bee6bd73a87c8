import { expect, it } from 'vitest';
import { backoffMs, doubled, orAfter, pause, Sleepers, untilAborted } from '../src/internal/timing.ts';

it('doubles a pause up to its limit, even after very many failures', () => {
  expect([1, 2, 3, 4, 5_000].map((failures) => doubled(failures, 50, 300))).toEqual([50, 100, 200, 300, 300]);
});

it('moves a backoff by at most a quarter', () => {
  const pauses = Array.from({ length: 200 }, () => backoffMs(2, 200, 1_000));
  expect(pauses.filter((ms) => ms < 300 || ms > 500)).toEqual([]);
  expect(new Set(pauses).size).toBeGreaterThan(1);
});

it.each(['before', 'during'])('ends a wait if the signal is aborted %s it', async (when) => {
  const controller = new AbortController();
  if (when === 'before') controller.abort(new Error('stop'));
  const paused = pause(3_600_000, controller.signal);
  const waiting = untilAborted(new Promise(() => undefined), controller.signal);
  controller.abort(new Error('stop'));
  await expect(waiting).rejects.toThrow('stop');
  await expect(paused).resolves.toBeUndefined();
});

it('gives the late result only if the work takes too long', async () => {
  expect(await orAfter(Promise.resolve('done'), 3_600_000, () => 'late')).toBe('done');
  expect(await orAfter(new Promise(() => undefined), 1, () => 'late')).toBe('late');
});

it('wakes all sleepers, and forgets those whose time has ended', async () => {
  const sleepers = new Sleepers();
  const long = [sleepers.sleep(3_600_000), sleepers.sleep(3_600_000)];
  await sleepers.sleep(1);
  expect(sleepers.size).toBe(2);
  sleepers.wake();
  await Promise.all(long);
  expect(sleepers.size).toBe(0);
});
