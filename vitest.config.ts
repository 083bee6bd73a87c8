/** Has the tests of all packages. scripts/test.mjs selects a tier or a suite with `--mode`. */
import { defineConfig } from 'vitest/config';
import { filesOfWorkspace } from './scripts/testing/suite-files.ts';
import { testConfig } from './vitest.base.ts';

export default defineConfig(async ({ mode }) =>
  testConfig(await filesOfWorkspace(), mode === 'test' ? '' : mode),
);
