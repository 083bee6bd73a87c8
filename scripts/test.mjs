/**
 * `npm test`, `npm run test:system` and `npm run test:upgrade`: installs, then runs one tier of the tests from the
 * sources. Files that are named as arguments run in any tier. The last line is `N passed, N failed`.
 */
import { ensureInstalled, run, scriptArgs } from './lib/workspace.mjs';

await ensureInstalled();
const [tier, ...args] = scriptArgs();
const namesFiles = args.some((arg, at) => !arg.startsWith('-') && !/^-[^=]*$/.test(args[at - 1] ?? ''));
const tiers = namesFiles ? [] : [`--project=${tier}`];
const reporters = ['--reporter=default', '--reporter=./scripts/lib/summary-reporter.mjs'];
process.exitCode = await run('vitest', ['run', ...tiers, ...reporters, ...args]);
