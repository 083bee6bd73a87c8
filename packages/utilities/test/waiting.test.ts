import { expect, it } from 'vitest';
import { backoffMs, doubled, pause, untilAborted } from '../src/internal/timing.ts';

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
