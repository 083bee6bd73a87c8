/** Tests that are too slow for every CI run. The scheduled workflow and `npm run test:linux` set `PACT_TEST_SLOW=1`. */
import type { TestContext } from 'vitest';

export const RUNS_SLOW_TESTS: boolean = process.env['PACT_TEST_SLOW'] === '1';

/** Skips a slow test. The summary names it, and CI accepts the skip because its note begins with `scheduled:`. */
export function skipUnlessScheduled(context: TestContext): void {
  context.skip(!RUNS_SLOW_TESTS, 'scheduled: set PACT_TEST_SLOW=1 to run it');
}
