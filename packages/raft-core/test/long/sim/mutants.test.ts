import { expect, it } from 'vitest';
import { loadSimulator } from '../../../sim/build.ts';
import { MUTANTS } from '../../../sim/mutants.ts';

/** Number of seeds after which the simulator must have found the bug. */
const SEEDS = 1000;
/** Long enough for all seeds on a busy machine. The simulator finds most bugs after a few. */
const TIMEOUT_MS = 300_000;

it.each(MUTANTS)(
  'the simulator finds $name: $bug',
  async (mutant) => {
    const simulate = await loadSimulator(mutant);
    const { violations } = await simulate({
      start: mutant.firstSeed ?? 1,
      seeds: SEEDS,
      untilViolation: true,
      onResult: () => undefined,
    });
    expect(violations).toBe(1);
  },
  TIMEOUT_MS,
);

it('a mutant whose source text was not found causes an error', async () => {
  const lost = {
    name: 'lost',
    bug: 'nothing',
    file: 'core/quorum/majority.ts',
    find: 'unknown text',
    replace: '',
  };
  await expect(loadSimulator(lost)).rejects.toThrowError(/it must occur exactly once/);
});
