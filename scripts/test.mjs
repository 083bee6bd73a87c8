/**
 * `npm test`, `npm run test:system`, `test:images` and `test:upgrade`: installs, then runs one tier of the tests from the
 * sources. Files that are named as arguments run in any tier, whereas `--under=PATH` selects a part of this tier.
 * The tests in containers and on other systems have their own runners. The last line is `N passed, N failed`.
 */
import { join } from 'node:path';
import { command, ensureInstalled, pinnedNode, root, run, scriptArgs, sourceArgs } from './lib/workspace.mjs';

await ensureInstalled();
const [tier, ...args] = scriptArgs();
if (['undo', 'campaign', 'linux', 'takeover'].includes(tier))
  process.exit(await run(pinnedNode(), sourceArgs(`tests/${tier}/main.ts`, ...args)));
const namesFiles = args.some((arg, at) => !arg.startsWith('-') && !/^-[^=]*$/.test(args[at - 1] ?? ''));
const tiers = namesFiles ? [] : [`--project=${tier}*`];
if (!namesFiles) {
  const bundle = join(root, 'node_modules', '.cache', 'bundles', `${tier}.mjs`);
  command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', bundle));
  process.env.PACT_TEST_BUNDLE = bundle;
}
if (tier === 'cluster') process.exit(await run(pinnedNode(), sourceArgs('tests/cluster/main.ts', ...args)));
const reporters = ['--reporter=default', '--reporter=./scripts/lib/summary-reporter.mjs'];
const filters = args.map((arg) => arg.replace(/^--under=/, ''));
process.exitCode = await run('vitest', ['run', ...tiers, ...reporters, ...filters]);
