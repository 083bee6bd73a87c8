/** `pnpm format [--check] [PATH...]`: formats files with oxfmt, by default in the current package. */
import { ALLOW_NO_FILES, selectPaths } from './lib/lint-checks.ts';
import { run, scriptArgs } from './lib/workspace.mjs';

const mode = scriptArgs().includes('--check') ? '--check' : '--write';
const paths = selectPaths(scriptArgs().filter((arg) => arg !== mode));
process.exitCode = await run('oxfmt', [mode, ALLOW_NO_FILES, ...paths]);
