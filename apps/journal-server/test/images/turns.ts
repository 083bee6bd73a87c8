/** Tests that take turns in CI. Each one must pass without the other tests of its file. */
import { beforeEach, type TestOptions } from 'vitest';
import { skipUnlessScheduled } from '../../../../tests/support/scheduled.ts';

declare module 'vitest' {
  interface TaskMeta {
    isScheduled?: boolean;
  }
}

/** The options of such a test. Use them if a quick test covers the rule, and another test in each run covers the real program. */
export const IN_TURNS: TestOptions = { meta: { isScheduled: true } };

export const inTurnsUnless = (runsAlways: boolean): TestOptions => (runsAlways ? {} : IN_TURNS);

/** Call this before a file's other hooks, so that they prepare no image for a skipped test. */
export function skipScheduledTests(): void {
  beforeEach((context) => {
    if (context.task.meta.isScheduled === true) skipUnlessScheduled(context);
  });
}
