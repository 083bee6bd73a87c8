/** The vitest settings of the workspace and of each package. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ViteUserConfig } from 'vitest/config';
import { testFiles, tierOf } from './scripts/testing/tiers.ts';

const root = import.meta.dirname;

/** Tests run on the sources: every workspace package exports them under the `@pact-journal/source` condition. */
const conditions = ['@pact-journal/source', 'node', 'import', 'default'];

/** Node loads the sources itself, as in the product. That is faster, but ignores `vi.mock`. */
const LOADED_BY_NODE = {
  server: {
    deps: {
      external: [
        /\/(?:packages|apps)\/(?!console\/)[^/]+\/(?:src|sim)\/.*\.ts$/u,
        // These helpers keep state for the whole process.
        /\/tests\/launcher\/|\/follower-delay\.ts$/u,
      ],
    },
  },
};

/** The ways to run a test file. Sharing a process saves the time to load the sources, which is longer than most unit tests. */
const PROJECTS = {
  shared: { ...LOADED_BY_NODE, isolate: false },
  isolated: LOADED_BY_NODE,
  mocks: {},
  // The release is built once for all files. Each test restarts members many times. vitest starts the projects in
  // alphabetical order, so these long files do not come last.
  'earlier-release': {
    ...LOADED_BY_NODE,
    globalSetup: ['scripts/lib/release-setup.ts'],
    testTimeout: 600_000,
  },
};

/**
 * Servers and backups allocate many short-lived buffers, and by default V8 responds with full collections, which take up to 30 % of
 * a test. Quick tests gain little, and would no longer share their compiled code with the programs that they start.
 */
const RARE_COLLECTIONS = [
  '--initial-old-space-size=512',
  '--min-semi-space-size=32',
  '--external-memory-accounted-in-global-limit',
];

/**
 * A file gets its own process if it measures or patches that process, or if a comment says `@isolated`. Fake timers
 * count too, because they would also capture the timers that `fetch` and gRPC keep from earlier files.
 */
const NEEDS_OWN_PROCESS =
  /@isolated\b|\b(?:memoryUsage|getHeapStatistics|getActiveResourcesInfo|setFlagsFromString|syncBuiltinESMExports|useFakeTimers)\b/u;

/** Returns the text of a test file, and of the test helpers that it imports. */
function textWithHelpers(path: string, seen = new Set<string>()): string {
  if (seen.has(path) || !existsSync(path)) return '';
  seen.add(path);
  const text = readFileSync(path, 'utf8');
  const helpers = [...text.matchAll(/ from '(\.[^']*\.ts)';$/gmu)]
    .map(([, specifier = '']) => specifier)
    .filter((specifier) => !/\/(?:src|sim|scripts)\//u.test(specifier));
  return text + helpers.map((helper) => textWithHelpers(join(dirname(path), helper), seen)).join('');
}

function projectOf(file: string): keyof typeof PROJECTS {
  if (file.includes('/upgrade/')) return 'earlier-release';
  const text = textWithHelpers(join(root, file));
  if (/\bvi\.(?:mock|doMock)\(/u.test(text)) return 'mocks';
  // In the other tiers, servers run inside the tests and leave signal handlers and timers behind.
  return tierOf(file) === 'quick' && !NEEDS_OWN_PROCESS.test(text) ? 'shared' : 'isolated';
}

/** Returns the configuration for these files, whose paths start at the root of the repository. */
export function testConfig(files: readonly string[]): ViteUserConfig {
  const selected = files.map((file) => ({ file, project: projectOf(file) }));
  const isQuick = files.every((file) => tierOf(file) === 'quick');
  const projects = Object.entries(PROJECTS).flatMap(([name, settings]) => {
    const include = selected.filter(({ project }) => project === name).map(({ file }) => file);
    return include.length === 0
      ? []
      : [{ extends: true as const, test: { name, root, include, ...settings } }];
  });
  if (projects.length === 0) throw new Error('this tier has no test file');
  return {
    root,
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
    test: {
      projects,
      // Projects that share a server also share its choice of who loads a module.
      sharedViteServer: false,
      setupFiles: [
        'scripts/testing/measure-file.ts',
        'scripts/testing/reset-worker.ts',
        'scripts/lib/property-seed.ts',
      ],
      // A test ends with its condition. These limits only end a test that hangs, even on a busy host.
      testTimeout: 180_000,
      hookTimeout: 180_000,
      // The summary shows only the first line of a failure, so that line must contain the values, such as a command's error.
      chaiConfig: { truncateThreshold: 1_000 },
      expect: { poll: { timeout: 60_000 } },
      // Servers in the tests often wait, so two processors are enough for three files.
      maxWorkers: 3,
      // Worker threads that the code under test starts load the sources too, because they inherit the conditions.
      execArgv: [
        '--conditions=@pact-journal/source',
        `--import=${pathToFileURL(join(root, 'scripts/testing/fast-resolve.ts')).href}`,
        ...(isQuick ? [] : RARE_COLLECTIONS),
      ],
      passWithNoTests: false,
    },
  };
}

/** Returns the configuration with which `vitest` runs the quick tests of the package in `directory`. */
export const packageConfig = (directory: string) => (): ViteUserConfig => {
  const files = testFiles().filter((file) => file.startsWith(`${relative(root, directory)}/`));
  return testConfig(files.filter((file) => tierOf(file) === 'quick'));
};
