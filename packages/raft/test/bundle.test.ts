import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { freeAddress } from '../../../tests/launcher/ports.ts';

const PROGRAM = `
import { startCoordination } from '@pact-journal/raft';
async function main() {
  const options = { id: 1, directory: 'data', members: { 1: process.argv[2] }, nodeOptions: { tickIntervalMs: 10 } };
  const shared = await startCoordination(options);
  const map = shared.map('starts');
  await map.set('count', ((await map.get('count')) ?? 0) + 1);
  await new Promise((resolve) => shared.cron('job', '* * * * * *', () => resolve()));
  console.log(await map.get('count'));
  await shared.stop();
}
void main();`;
const BANNER =
  "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);";

it('runs as a bundle of esbuild without node_modules, as CommonJS and as an ES module', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'bundle-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const address = await freeAddress();
  const outputs = [];
  for (const [file, options] of [
    ['plain.cjs', {}],
    ['module.mjs', { format: 'esm', banner: { js: BANNER } }],
  ] as const) {
    await build({
      stdin: { contents: PROGRAM, resolveDir: import.meta.dirname },
      outfile: join(cwd, file),
      bundle: true,
      platform: 'node',
      // `module` is the default of esbuild.
      conditions: ['@pact-journal/source', 'module'],
      logLevel: 'error',
      ...options,
    });
    outputs.push((await promisify(execFile)(process.execPath, [file, address], { cwd, env: {} })).stdout);
  }
  expect(outputs).toEqual(['1\n', '2\n']);
});
