import { setImmediate, setTimeout } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EventLoopDelay } from '../../src/server/metrics/event-loop-delay.ts';
import { collectProcessMetrics } from '../../src/server/metrics/process-metrics.ts';

function blockFor(ms: number): void {
  const endMs = performance.now() + ms;
  while (performance.now() < endMs) continue;
}

test('a delay is reported for a whole period, in every scrape', async () => {
  // The test ends each period. The delays are real.
  vi.useFakeTimers({ toFake: ['setInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const source = new EventLoopDelay(500);
  while (source.delays === undefined) await setImmediate();
  blockFor(300);
  while (source.delays.max < 0.25) await setImmediate();

  vi.advanceTimersByTime(500);
  await setImmediate();
  const { delays } = source;
  expect(delays.max).toBeGreaterThanOrEqual(0.25);
  vi.advanceTimersByTime(499);
  await setImmediate();
  expect(source.delays).toBe(delays);

  while (source.delays === delays) {
    vi.advanceTimersByTime(500);
    await setTimeout(30);
  }
  expect(source.delays.max).not.toBe(delays.max);
});

test('a second scraper gets the same values as the first one', async () => {
  const registry = new Registry();
  collectProcessMetrics(registry);
  const scrape = async (): Promise<string[]> =>
    (await registry.metrics()).split('\n').filter((line) => /^nodejs_eventloop_lag_\w+_seconds /u.test(line));
  await expect
    .poll(async () => (await scrape()).map((line) => Number(line.split(' ')[1]) > 0))
    .toContain(true);
  const min = (lines: readonly string[]): number =>
    Number(lines.find((line) => line.startsWith('nodejs_eventloop_lag_min_seconds'))?.split(' ')[1]);
  const [first, second] = [await scrape(), await scrape()];
  expect(first).toHaveLength(7);
  // If the first scrape had reset the histogram, its minimum would now be the largest number.
  expect(min(second)).toBeLessThanOrEqual(min(first));
  expect(min(second)).toBeLessThan(process.uptime());
});
