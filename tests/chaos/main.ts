/** `pnpm test:long chaos`: runs real processes under faults, and checks with Porcupine that their history is linearizable. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { build } from 'esbuild';
import { fail, root, scriptArgs } from '../../scripts/lib/workspace.mjs';
import { buildChecker } from './checker.ts';
import { Cluster } from './cluster.ts';
import { library } from './library.ts';
import { raftCore } from './raft-core.ts';
import { runChaos } from './run.ts';
import { server } from './server.ts';
import type { Target } from './target.ts';

const TARGETS: Readonly<Record<string, Target>> = { 'raft-core': raftCore, library, server };
const USAGE = `usage: pnpm test:long chaos [--target ${Object.keys(TARGETS).join('|')}] [options]

  --target       default: all, at the same time
  --faults N     faults per target; default 30
  --seed N       selects the faults and the operations; default 1
  --tick-ms N    the interval of heartbeats, and a fifth of the election timeout; default 50
  --stale-reads  reads without a majority, so the run must fail
  --keep         keeps the histories and logs of a run that passes`;

function readOptions() {
  try {
    return parseArgs({
      args: scriptArgs(),
      options: {
        target: { type: 'string' },
        faults: { type: 'string', default: '30' },
        seed: { type: 'string', default: '1' },
        'tick-ms': { type: 'string', default: '50' },
        'stale-reads': { type: 'boolean', default: false },
        keep: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    return fail(`${(error as Error).message}\n${USAGE}`, 2);
  }
}

const wholeNumber = (flag: string, text: string): number =>
  /^[1-9]\d{0,14}$/u.test(text)
    ? Number(text)
    : fail(`${flag} must be a whole number from 1, not "${text}"`, 2);

const options = readOptions();
if (options.help) {
  console.log(USAGE);
  process.exit(0);
}
const faults = wholeNumber('--faults', options.faults);
const seed = wholeNumber('--seed', options.seed);
const tickMs = wholeNumber('--tick-ms', options['tick-ms']);
const targets = Object.entries(TARGETS).filter(([name]) => name === (options.target ?? name));
if (targets.length === 0) fail(`unknown target "${options.target ?? ''}"\n${USAGE}`, 2);
if (process.platform !== 'linux')
  fail('each member needs its own loopback address: run this command on Linux');
// The handlers for `exit` kill the members.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));

const output = mkdtempSync(join(tmpdir(), 'pact-chaos-'));
const check = await buildChecker(output).catch((error: Error) => {
  rmSync(output, { recursive: true });
  return fail(error.message);
});
console.log(`seed ${seed}; histories and logs are in ${output}`);
const preload = join(output, 'own-address.cjs');
await build({ entryPoints: [join(import.meta.dirname, 'own-address.ts')], outfile: preload, format: 'cjs' });

const counts = { passed: 0, failed: 0 };
await Promise.all(
  targets.map(async ([name, target]) => {
    const report = (hasPassed: boolean, text: string): void => {
      counts[hasPassed ? 'passed' : 'failed'] += 1;
      console.log(`${hasPassed ? 'passed' : 'failed'}: ${name}: ${text}`);
    };
    const folder = join(output, name);
    mkdirSync(folder);
    const bundle = join(folder, 'program.mjs');
    const cluster = new Cluster(target, { bundle, preload, tickMs, faults }, folder);
    try {
      const entry = target.entry === undefined ? [] : [target.entry];
      await promisify(execFile)(process.execPath, [
        join(root, 'scripts/lib/bundle-program.ts'),
        bundle,
        ...entry,
      ]);
      await runChaos({
        name,
        cluster,
        folder,
        check,
        seed,
        faults,
        hasStaleReads: options['stale-reads'],
        report,
      });
    } catch (error) {
      report(false, String(error));
      await cluster.close();
    }
  }),
);
if (counts.failed === 0 && !options.keep) rmSync(output, { recursive: true });
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exitCode = counts.failed === 0 ? 0 : 1;
