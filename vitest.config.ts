import { defineConfig } from 'vitest/config';
import { SHARING_PROCESSES, TIERS } from './scripts/lib/test-tiers.ts';

/** Tests run on the sources: every workspace package exports them under the `@pact-journal/source` condition. */
const conditions = ['@pact-journal/source', 'node', 'import', 'default'];

/** The release is built once for all files. Each test restarts members many times. */
const UPGRADE = { globalSetup: ['scripts/lib/release-setup.ts'], testTimeout: 300_000 };

const projects = TIERS.flatMap((tier) => {
  if (tier.name !== 'quick') return [{ ...tier, ...(tier.name === 'upgrade' ? UPGRADE : {}) }];
  return [
    { ...tier, exclude: [...tier.exclude, ...SHARING_PROCESSES] },
    { ...tier, name: 'quick-shared', include: SHARING_PROCESSES, isolate: false },
  ];
});

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: projects.map((test) => ({ extends: true, test })),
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
