import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { SHARING_PROCESSES, TIERS } from './scripts/lib/test-tiers.ts';

/** Tests run on the sources: every workspace package exports them under the `@pact-journal/source` condition. */
const conditions = ['@pact-journal/source', 'node', 'import', 'default'];

/** The release is built once for all files. Each test restarts members many times. */
const UPGRADE = { globalSetup: ['scripts/lib/release-setup.ts'], testTimeout: 300_000 };

/** Node loads the sources itself, as in the product. That is faster, but ignores `vi.mock`. */
const LOADED_BY_NODE = {
  server: { deps: { external: [/\/(?:packages|apps)\/(?!console\/)[^/]+\/(?:src|sim)\/.*\.ts$/u] } },
};

const cwd = import.meta.dirname;
const mocksModules = (file: string): boolean =>
  /\bvi\.(?:mock|doMock)\(/u.test(readFileSync(join(cwd, file), 'utf8'));

const projects = TIERS.flatMap(({ name, include, exclude }) => {
  const mocking = globSync(include, { cwd, exclude }).filter(mocksModules);
  const sharing = name === 'quick' ? SHARING_PROCESSES : [];
  const others = [...exclude, ...mocking];
  return [
    { name, include, exclude: [...others, ...sharing], ...LOADED_BY_NODE },
    { name: `${name}-shared`, include: sharing, exclude: others, isolate: false, ...LOADED_BY_NODE },
    { name: `${name}-mocks`, include: mocking },
  ]
    .filter((project) => project.include.length > 0)
    .map((project) => ({ ...project, ...(name === 'upgrade' ? UPGRADE : {}) }));
});

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: projects.map((test) => ({ extends: true, test })),
    // Projects that share a server also share its choice of who loads a module.
    sharedViteServer: false,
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
