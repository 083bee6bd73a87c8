/** Has the tests of all packages. scripts/test.mjs selects tiers with `--mode`, as in `--mode=images,long-images`. */
import { defineConfig } from 'vitest/config';
import { testFiles, tierOf } from './scripts/testing/tiers.ts';
import { testConfig } from './vitest.base.ts';

export default defineConfig(({ mode }) =>
  testConfig(testFiles().filter((file) => mode === 'test' || mode.split(',').includes(tierOf(file)))),
);
