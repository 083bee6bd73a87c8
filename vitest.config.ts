/** Has the tests of all packages. scripts/test.mjs selects a tier or a suite with `--mode`. */
import { defineConfig } from 'vitest/config';
import { filesOfWorkspace } from './scripts/testing/suite-files.ts';
import { currentTurn, shareOf } from './tests/support/scheduled.ts';
import { testConfig } from './vitest.base.ts';

export default defineConfig(async ({ mode }) => {
  const files = await filesOfWorkspace();
  if (mode !== 'system-turn') return testConfig(files, mode === 'test' ? '' : mode);
  const slow = [...files].filter(([, suite]) => suite === 'system-slow').sort(([a], [b]) => (a < b ? -1 : 1));
  return testConfig(new Map(shareOf(slow, currentTurn() ?? 0)), 'system-slow');
});
