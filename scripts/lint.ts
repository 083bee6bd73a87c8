/** `pnpm lint [PATH...]`: runs the linters and checks the formatting, by default in the current package. */
import { runChecks } from './lib/checks.ts';
import { lintChecks, selectPaths } from './lib/lint-checks.ts';
import { scriptArgs } from './lib/workspace.mjs';

await runChecks([lintChecks(selectPaths(scriptArgs()))]);
