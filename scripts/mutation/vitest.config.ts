/** Stryker starts vitest with this configuration. It has only the files that `node scripts/mutate.ts` has selected. */
import { defineConfig } from 'vitest/config';
import { testConfig } from '../../vitest.base.ts';
import { useWarmPool } from './warm-pool.ts';

const files = JSON.parse(process.env['PACT_MUTATION_TESTS'] ?? '[]') as readonly string[];
const isWarm = process.env['PACT_MUTATION_WARM'] === 'true';

export default defineConfig({
  ...testConfig(files),
  plugins: isWarm ? [{ name: 'warm-pool', configureVitest: ({ project }) => useWarmPool(project) }] : [],
});
