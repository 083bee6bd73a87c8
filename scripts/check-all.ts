/** The checks of `pnpm verify`. scripts/verify.mjs installs the workspace first, and describes the options. */
import { runChecks, type Checks } from './lib/checks.ts';
import { lintChecks } from './lib/lint-checks.ts';
import { scriptArgs } from './lib/workspace.mjs';

const TYPES_AND_BUILD: Checks = {
  types: ['tsc', '-p', 'tsconfig.json'],
  'types of the console': ['tsc', '-p', 'apps/console'],
  build: ['pnpm', '--silent', 'build', '--output-logs=errors-only'],
};
const REST: Checks = {
  'house rules': ['node', 'scripts/tidy.mjs'],
  'exact versions between the packages': ['node', 'scripts/check-dependencies.ts'],
  'prose and commit subjects': ['node', 'scripts/prose.mjs'],
  'wire contract lint': ['buf', 'lint'],
  'wire contract formatting': ['buf', 'format', '--diff', '--exit-code'],
  'generated code is current': ['node', 'scripts/generate.mjs', '--check'],
  'API reference is current': ['node', 'scripts/api.mjs', '--check'],
  'exports of the last release': ['node', 'scripts/check-exports.ts'],
  'wire contract of the last release': ['node', 'scripts/check-wire.ts'],
  'import directions': [
    'depcruise',
    '--config=.dependency-cruiser.mjs',
    '--output-type=err',
    'packages',
    'apps',
  ],
  'website of the documentation': ['node', 'scripts/docs.mjs'],
};

const args = scriptArgs();
const only = args.find((arg) => arg !== '--rest');
const lanes = args.includes('--rest') ? [REST] : [lintChecks(['.']), { ...TYPES_AND_BUILD, ...REST }];
await runChecks(lanes, only);
