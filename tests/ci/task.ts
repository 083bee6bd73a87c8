/** `task.ts SUITE`: the command of each turbo task. It waits for the suite's lane, runs the suite, and saves its result. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { fail, root } from '../../scripts/lib/workspace.mjs';
import { confine } from './cgroup.ts';
import { enterLane } from './lanes.ts';
import { forgetPass, recordPass } from './passes.ts';
import type { Fingerprints } from './present-code.ts';
import { inRun, resultOf, saveResult, setting } from './run-directory.ts';
import { SUITES } from './suites.ts';
import { outcomeOf } from './summary.ts';

const [, , name = ''] = process.argv;
const suite = SUITES[name] ?? fail('usage: task.ts SUITE', 2);
// A task of the first stage can also be a dependency in the second one.
const earlier = resultOf(name);
if (earlier !== undefined) process.exit(earlier.failed === 0 ? 0 : 1);

const rank = Object.keys(SUITES).indexOf(name);
if (suite.lane !== 'members') await enterLane(inRun(), suite.lane, rank);
if (suite.lane === 'members' || suite.lane === 'containers')
  await enterLane(inRun(), 'members', rank, suite.runsAlone === true ? 'all' : 'one');
console.log(`=== ${name}`);
const fingerprint = (JSON.parse(setting('FINGERPRINTS')) as Fingerprints)[name];
// A suite that hangs until it is interrupted has failed too.
forgetPass(name);
const started = performance.now();
const cpuSeconds = confine(name, suite.lane);
// The settings of pnpm and turbo for this task must not reach the package managers that the suites test.
const env = Object.entries(process.env).filter(
  ([key]) => !/^(?:p?npm_|PNPM_|TURBO_HASH|INIT_CWD|NODE_PATH)/u.test(key),
);
const child = spawn(process.execPath, [join(import.meta.dirname, 'command.ts'), name], {
  cwd: root,
  env: Object.fromEntries(env),
  stdio: ['ignore', 'pipe', 'pipe'],
});
const lines: string[] = [];
for (const input of [child.stdout, child.stderr])
  createInterface({ input }).on('line', (line) => {
    lines.push(stripVTControlCharacters(line));
    console.log(`${name}: ${line}`);
  });
await once(child, 'close');

const outcome = outcomeOf(name, lines, child.exitCode === 0);
// A preparation has no fingerprint.
if (outcome.failed === 0 && fingerprint !== undefined) recordPass(name, fingerprint);
const wallSeconds = (performance.now() - started) / 1000;
saveResult(name, { ...outcome, wallSeconds, cpuSeconds: cpuSeconds() });
const times = `${wallSeconds.toFixed(0)} s, ${cpuSeconds().toFixed(0)} s of CPU`;
console.log(`=== ${name}: ${outcome.passed} passed, ${outcome.failed} failed (${times})`);
process.exitCode = outcome.failed === 0 ? 0 : 1;
