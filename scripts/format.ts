/** `pnpm format [--check] [--changed] [PATH...]`: formats files with prettier, by default in the current package. */
import { PRETTIER_OPTIONS, selectPaths } from './lib/lint-checks.ts';
import { run, scriptArgs } from './lib/workspace.mjs';

const mode = scriptArgs().includes('--check') ? '--check' : '--write';
const { paths } = selectPaths(scriptArgs().filter((arg) => arg !== mode));
if (paths.length > 0) process.exitCode = await run('prettier', [mode, ...PRETTIER_OPTIONS, ...paths]);
