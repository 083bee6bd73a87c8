import { expect, test } from 'vitest';
import { Repeats } from '../../src/rpc/repeats.ts';

/** Returns true if the server takes one of these calls for a retry of journal-client. */
function isRecognized(pausesMs: readonly number[], cancels: boolean): boolean {
  const repeats = new Repeats();
  let nowMs = 0;
  return [0, ...pausesMs].some((pauseMs) => {
    nowMs += pauseMs;
    const isRepeat = repeats.begin(nowMs);
    const cancelled = repeats.cancelled();
    if (isRepeat && cancels) cancelled();
    return repeats.isBackingOff;
  });
}

test.each([
  ['the shortest pauses', [38, 75, 150, 300]],
  ['the longest pauses', [63, 125, 250, 500]],
  ['a busy machine', [390, 420, 510, 700, 1_100]],
])('recognizes a client that cancels and backs off, with %s', (_what, pausesMs) => {
  expect(isRecognized(pausesMs, true)).toBe(true);
});

test('ignores a program that backs off and reads each list to its end', () => {
  expect(isRecognized([50, 100, 200, 400, 800], false)).toBe(false);
});

test.each([
  ['in a loop', [2, 3, 2, 2, 900, 2, 3]],
  ['every 200 ms', [200, 210, 190, 230, 200, 205]],
  ['about every second', [600, 1_400, 800, 1_300, 1_500]],
])('ignores a program that leaves a list early %s', (_what, pausesMs) => {
  expect(isRecognized(pausesMs, true)).toBe(false);
});
