/** Has the tests of all packages. scripts/test.mjs selects a tier or a suite with `--mode`. */
import { defineConfig } from 'vitest/config';
import { shareOf } from './scripts/testing/slow-files.ts';
import { filesOfWorkspace } from './scripts/testing/suite-files.ts';
import { changedTests, currentTurn } from './tests/support/scheduled.ts';
import { testConfig } from './vitest.base.ts';

export default defineConfig(async ({ mode }) => {
  const files = await filesOfWorkspace();
  if (mode !== 'system-turn') return testConfig(files, mode === 'test' ? '' : mode);
  const slow = [...files.keys()].filter((file) => files.get(file) === 'system-slow').sort();
  const share = shareOf(slow, currentTurn() ?? 0, changedTests());
  return testConfig(new Map(share.map((file) => [file, 'system-slow'])), 'system-slow');
});
