import { expect, it, onTestFinished, vi } from 'vitest';
import { TimeSlicer } from '../src/index.ts';

it('long work pauses for others once its slice is used up, and not before', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const slicer = new TimeSlicer(20);
  let turns = 0;
  const count = (): void => {
    turns += 1;
    timer = setImmediate(count);
  };
  let timer = setImmediate(count);
  await slicer.pause();
  expect(turns).toBe(0);
  vi.advanceTimersByTime(20);
  expect(slicer.isUsedUp).toBe(true);
  await slicer.pause();
  expect(turns).toBeGreaterThan(0);
  expect(slicer.isUsedUp).toBe(false);
  clearImmediate(timer);
});
