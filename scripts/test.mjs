/**
 * `npm test`, `npm run test:system`, `test:images` and `test:upgrade`: installs, then runs one tier of the tests from the
 * sources. In a package, it runs only that package's tests. Files that are named as arguments run in any tier, whereas
 * `--under=PATH` and `--suite=NAME` select a part of this tier. The tests in containers and on other systems have their
 * own runners. The last line is `N passed, N failed`.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { command, ensureInstalled, pinnedNode, root, run, scriptArgs, sourceArgs } from './lib/workspace.mjs';

await ensureInstalled();
const [tier, ...args] = scriptArgs();
if (['undo', 'campaign', 'linux', 'takeover', 'slurm'].includes(tier))
  process.exit(await run(pinnedNode(), sourceArgs(`tests/${tier}/main.ts`, ...args)));

const isPath = (arg, at) =>
  !arg.startsWith('-') && (!/^-[^=]*$/.test(args[at - 1] ?? '') || arg.endsWith('.test.ts'));
const namesFiles = tier !== 'cluster' && args.some(isPath);
if (!namesFiles) process.env.PACT_TEST_BUNDLE ??= bundleProgram();
if (tier === 'cluster') process.exit(await run(pinnedNode(), sourceArgs('tests/cluster/main.ts', ...args)));

const suite = args.find((arg) => arg.startsWith('--suite='))?.slice('--suite='.length) ?? tier;
const filters = args.flatMap((arg, at) => {
  if (arg.startsWith('--suite=')) return [];
  return isPath(arg, at) || arg.startsWith('--under=') ? [filterFor(arg.replace(/^--under=/, ''))] : [arg];
});
const isWholePackage = resolve() !== root && !namesFiles && !args.some((arg) => arg.startsWith('--under='));
process.exitCode = await run('vitest', [
  'run',
  ...(namesFiles ? [] : [`--mode=${suite}`]),
  ...['--reporter=default', '--reporter=./scripts/lib/summary-reporter.mjs'],
  ...(isWholePackage ? [filterFor('test')] : []),
  ...filters,
]);

/** vitest matches parts of paths, so `packages/raft` needs a slash to leave out `packages/raft-core`. */
function filterFor(path) {
  if (!existsSync(path)) return path;
  return relative(root, resolve(path)) + (statSync(path).isDirectory() ? '/' : '');
}

/** Each run has its own bundle, because several can run at the same time. CI builds one for all system tests. */
function bundleProgram() {
  const bundles = join(root, 'node_modules', '.cache', 'bundles');
  mkdirSync(bundles, { recursive: true });
  const directory = mkdtempSync(join(bundles, `${tier}-`));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const bundle = join(directory, 'pact-journal.mjs');
  command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', bundle));
  return bundle;
}
