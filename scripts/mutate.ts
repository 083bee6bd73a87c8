/** `node scripts/mutate.ts`: lets Stryker change the sources in small ways, and lists the changes that no quick test notices. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { command, fail, pinnedNode, root, scriptArgs } from './lib/workspace.mjs';
import { onlyKills, summarize, type Report } from './mutation/report.ts';
import { runInSandbox } from './mutation/sandbox.ts';
import { select, type Selection } from './mutation/selection.ts';
import { testFiles } from './testing/tiers.ts';

const USAGE = `usage: node scripts/mutate.ts SOURCE... [--tests PATH]... [--workers N] [--force] [--isolate]

  SOURCE        a file, a directory, or some lines of a file, such as FILE:10-40.
  --tests PATH  runs only the quick tests in this file or directory, instead of all in the package.
  --workers N   tests this many mutants at a time (default: 1).
  --force       also tests the mutants that the previous run with the same SOURCE has killed.
  --isolate     starts a process for each mutant; this is much slower, but right for modules that cache results.`;

/** Stryker is not in the workspace, so that only this command downloads it. */
const STRYKER_VERSION = '10.3.0';
const cache = join(root, 'node_modules/.cache/mutation');
const stryker = join(cache, `stryker-${STRYKER_VERSION}`);
const inStryker = (path: string): string => join(stryker, 'node_modules/@stryker-mutator', path);

interface Arguments extends Selection {
  readonly workers: number;
  readonly force: boolean;
  readonly isolate: boolean;
}

async function readArguments(): Promise<Arguments> {
  const { values, positionals } = parseArgs({
    args: scriptArgs(),
    allowPositionals: true,
    options: {
      tests: { type: 'string', multiple: true, default: [] },
      workers: { type: 'string', default: '1' },
      force: { type: 'boolean', default: false },
      isolate: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(USAGE);
    process.exit(0);
  }
  if (!/^[1-9]\d*$/u.test(values.workers)) throw new Error('--workers needs a positive number');
  const selection = select(positionals, values.tests, testFiles());
  return { ...selection, workers: Number(values.workers), force: values.force, isolate: values.isolate };
}

const { sources, tests, workers, force, isolate } = await readArguments().catch((error: Error) =>
  fail(`${error.message}\n${USAGE}`, 2),
);
if (!existsSync(inStryker('vitest-runner'))) {
  const packages = ['core', 'vitest-runner'].map((name) => `@stryker-mutator/${name}@${STRYKER_VERSION}`);
  // Without its peers, Stryker finds the workspace's vitest.
  command('npm', ['install', '--ignore-scripts', '--legacy-peer-deps', '--prefix', stryker, ...packages]);
}

const results = join(cache, hash('sha256', sources.join('\n')).slice(0, 16));
const [config, report] = [join(results, 'stryker.json'), join(results, 'report.json')];
const readReport = (): Report => JSON.parse(readFileSync(report, 'utf8')) as Report;
mkdirSync(results, { recursive: true });
if (force) rmSync(report, { force: true });
if (existsSync(report)) writeFileSync(report, JSON.stringify(onlyKills(readReport())));
writeFileSync(
  config,
  JSON.stringify({
    mutate: sources,
    plugins: [inStryker('vitest-runner/dist/src/index.js')],
    testRunner: 'vitest',
    vitest: { configFile: 'scripts/mutation/vitest.config.ts', pool: 'forks', related: false },
    // The sandbox already has a copy. In Stryker's own one, the links between packages would lead to the originals.
    inPlace: true,
    disableTypeChecks: false,
    incremental: true,
    incrementalFile: report,
    reporters: [process.stdout.isTTY ? 'progress' : 'dots'],
    concurrency: workers,
    // A timeout counts as a kill, so a busy host must not cause one.
    timeoutMS: 60_000,
    dryRunTimeoutMinutes: 30,
  }),
);

console.log('Stryker changes only a copy of your files, which the sandbox shows under the same path.');
const code = await runInSandbox([pinnedNode(), inStryker('core/bin/stryker.js'), 'run', config], results, {
  PACT_MUTATION_TESTS: JSON.stringify(tests),
  PACT_MUTATION_WARM: String(!isolate),
});
if (code !== 0) fail('Stryker failed; the reason is above.');
const { text, hasPassed } = summarize(readReport());
console.log(text);
process.exitCode = hasPassed ? 0 : 1;
