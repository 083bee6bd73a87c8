/** The quick sample of simulator.test.ts. */
import { expect, it } from 'vitest';
import { loadSimulator } from '../../sim/build.ts';

it('the simulator finds no violation in one cluster', async () => {
  const simulate = await loadSimulator();
  const violations: unknown[] = [];
  await simulate({
    start: 100_001,
    seeds: 1,
    untilViolation: false,
    onResult: ({ violation }) => violations.push(violation),
  });
  expect(violations).toEqual([undefined]);
});
