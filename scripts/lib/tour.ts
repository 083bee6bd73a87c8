/** Runs the `console` blocks of the README, and compares what they print. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './workspace.mjs';

/** Hides times. Reports of the node are entries too, so the numbers of later entries vary. */
const steady = (text: string): string =>
  text
    .replaceAll(/ +/gu, ' ')
    .replaceAll(/\d{4}-\d\d-\d\d [\d:]+/gu, 'TIME')
    .replaceAll(/(?<=rollout-|by entry |^change |acknowledge )\d+|\d+(?= TIME| to node)/gmu, 'N');

/** A line `...` stands for any number of lines, but never for a warning. */
export function isAsPrinted(printed: string, output: string, user: string): boolean {
  const pattern = steady(printed.replaceAll(/\bada\b/gu, () => user))
    .split(/^\.\.\.\n/mu)
    .map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`))
    .join(String.raw`(?:.*\n)*`);
  return !/^warning:/imu.test(output) && new RegExp(`^${pattern}$`, 'u').test(steady(output));
}

/** Throws at the first command with another output or exit status. The folder must have `./pact-journal`. */
export function runTour(cwd: string, user: string): void {
  const blocks = readFileSync(join(root, 'README.md'), 'utf8').matchAll(/^```console\n(.*?)^```$/gmsu);
  const steps = [...blocks].flatMap(([, block = '']) => block.split(/^\$ /mu).slice(1));
  if (steps.length === 0) throw new Error('the README has no commands');
  for (const step of steps) {
    const [command = '', ...lines] = step.split(/(?<!\\)\n/u);
    const printed = lines.join('\n');
    const { stdout, status } = spawnSync('bash', ['-c', `exec 2>&1; ${command}`], {
      cwd,
      encoding: 'utf8',
      timeout: 300_000,
    });
    console.log(`$ ${command}\n${stdout}`);
    const expected = /^pact-journal: /mu.test(printed) ? 1 : 0;
    if (status !== expected) throw new Error(`the exit status is ${String(status)}`);
    if (!isAsPrinted(printed, stdout, user)) throw new Error(`the README has another output:\n${printed}`);
  }
}
