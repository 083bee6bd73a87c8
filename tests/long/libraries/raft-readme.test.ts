import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, expect, it, vi } from 'vitest';
import { freeAddress } from '../../launcher/ports.ts';

const packageRoot = join(import.meta.dirname, '../../../packages/raft');
const conditions = '--conditions=@pact-journal/source';
const [shared = '', client = '', counter = '', simulation = '', kubernetes = ''] = [
  ...readFileSync(join(packageRoot, 'README.md'), 'utf8').matchAll(/```js\n([\s\S]*?)\n```/g),
].map(([, example]) => example);

const directory = mkdtempSync(join(tmpdir(), 'pact-raft-readme-'));
const packages = join(directory, 'node_modules', '@pact-journal');
mkdirSync(packages, { recursive: true });
for (const name of ['raft', 'raft-core']) symlinkSync(join(packageRoot, '..', name), join(packages, name));
const processes: ChildProcess[] = [];
afterEach(async () => {
  for (const process of processes.splice(0)) {
    if (process.exitCode !== null) continue;
    process.kill('SIGKILL');
    await once(process, 'exit');
  }
  rmSync(directory, { recursive: true, force: true });
});

/** Runs an example in three processes until they have printed all of the texts. */
async function runThree(
  file: string,
  example: string,
  texts: readonly RegExp[],
  fourth?: string,
): Promise<void> {
  const addresses = await Promise.all([1, 2, 3].map(freeAddress));
  const placed = (program = '') =>
    program.replaceAll(/(?<=localhost:)700(\d)/g, (_, id) => addresses[id - 1]?.split(':')[1] ?? '');
  writeFileSync(join(directory, file), placed(example));
  writeFileSync(join(directory, `fourth-${file}`), placed(fourth));
  let output = '';
  for (const args of [[file, '1'], [file, '2'], [file, '3'], [`fourth-${file}`]]) {
    const child = spawn(process.execPath, [conditions, ...args], { cwd: directory, stdio: 'pipe' });
    processes.push(child);
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += String(data)));
  }
  await vi.waitFor(
    () => texts.forEach((text) => expect(output, JSON.stringify(output.slice(0, 2_000))).toMatch(text)),
    200_000,
  );
}

it('the examples of the README work as printed', async () => {
  await Promise.all([
    runThree(
      'shared.mjs',
      shared,
      [
        /process \d writes the report of \d{4}-/,
        /process \d leads, with token \d+/,
        /process \d has the lock, with token \d+/,
        /process \d counted visit 1\n/,
        /a client has the lock, with token \d+/,
      ],
      client,
    ),
    runThree('counter.mjs', counter, [/member 1 counted/, /member 2 counted/, /member 3 counted/]),
  ]);

  const [, short = ''] =
    /```js\n(.*?)```/s.exec(readFileSync(join(packageRoot, '../../README.md'), 'utf8')) ?? [];
  const machine = counter.slice(0, counter.indexOf('const id')).replace(', startRaft', '');
  await runThree('short.mjs', `${machine}${short.replace('data-', 'short-')}`, [/^3$/m]);

  writeFileSync(join(directory, 'simulation.mjs'), simulation);
  const options = { cwd: directory };
  const { stdout } = await promisify(execFile)(process.execPath, [conditions, 'simulation.mjs'], options);
  expect(stdout).toContain('pass 1');

  const start = `import { checkOptions } from ${JSON.stringify(join(packageRoot, 'src/options.ts'))};
    const stateMachine = { apply() {}, snapshot() {}, restore() {} };
    const startRaft = (options) => {
      const timer = setInterval(() => process.emit('SIGTERM'));
      return { [Symbol.asyncDispose]: () => (clearInterval(timer), console.log(JSON.stringify(checkOptions(options).own))) };
    };`;
  const { stdout: stopped } = await promisify(execFile)(
    process.execPath,
    [conditions, '--input-type=module', '--eval', start + kubernetes],
    { env: { HOSTNAME: 'counter-3', RAFT_SECRET: 's'.repeat(16) } },
  );
  expect(JSON.parse(stopped)).toMatchObject({
    id: 4,
    address: 'counter-3.counter.default.svc.cluster.local.:7001',
  });
}, 300_000);
