import { defineConfig } from 'vitest/config';
import { TIERS } from './scripts/lib/test-tiers.ts';

/** Tests run on the sources: every workspace package exports them under the `@pact-journal/source` condition. */
const conditions = ['@pact-journal/source', 'node', 'import', 'default'];

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: TIERS.map((test) => ({ extends: true, test })),
    setupFiles: ['scripts/lib/property-seed.ts'],
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // Waiting ends with the condition; the limit is for a machine that is busy with other things.
    expect: { poll: { timeout: 20_000 } },
    // Servers in the tests often wait, so two processors are enough for three files.
    maxWorkers: 3,
    // Worker threads that the code under test starts load the sources too, because they inherit the conditions.
    execArgv: ['--conditions=@pact-journal/source'],
    passWithNoTests: false,
  },
});
