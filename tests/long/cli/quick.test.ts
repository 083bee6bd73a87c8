/** Tests what a start loads, and the bundle with its cache. */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildBundle } from '../../../packages/journal-cli/bundle.ts';
import { QUICK_COMMANDS } from '../../../packages/journal-cli/src/quick.ts';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runCli, runHere, SOURCE_MAIN } from '../../../packages/journal-cli/test/run-cli.ts';

const PACKAGE = join(import.meta.dirname, '../../../packages/journal-cli');
const HEAVY =
  /@aws-sdk|openid-client|undici|pino|prom-client|zod|yaml|proto-loader|raft-|wal-storage|boot-stream|zstd/u;
const folder = mkdtempSync(join(tmpdir(), 'pact-cli-quick-'));
const program = join(folder, 'start.mjs');
let journal: RunningJournal;
let bundled: readonly string[];

beforeAll(async () => {
  [journal, bundled] = await Promise.all([startJournal(), buildBundle(folder, PACKAGE)]);
  const manifest = { name: '@pact-journal/journal-cli', version: '1', exports: { './*': './*' } };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
  const [quick, bundle] = [join(PACKAGE, 'src/quick.ts'), join(folder, 'quick.cjs')].map((path) =>
    JSON.stringify(path),
  );
  writeFileSync(program, `if (!(await import(${quick})).startQuickly(${bundle})) process.exit(99);`);
  await runHere(['set', 'kernel', 'vm.swappiness', '1', '--global'], { env: journal.env });
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

async function loadedBy(...args: string[]): Promise<readonly string[]> {
  const hook = join(folder, 'hook.cjs');
  writeFileSync(
    hook,
    "require('node:module').registerHooks({ load: (url, c, next) => (console.error(url), next(url, c)) });",
  );
  const { code, stderr } = await runCli(args, {
    program: SOURCE_MAIN,
    env: { ...journal.env, NODE_OPTIONS: `--require "${hook}"` },
  });
  expect(code).toBe(0);
  expect(stderr).toContain('commander');
  return stderr.split('\n');
}

test('status loads neither the server nor large libraries', async () => {
  expect((await loadedBy('status')).filter((url) => HEAVY.test(url))).toEqual([]);
  expect(bundled.filter((path) => HEAVY.test(path))).toEqual([]);
});

test('--help does not load gRPC either', async () => {
  const unwanted = /grpc|journal-state|journal-proto|\/commands\//u;
  expect((await loadedBy('--help')).filter((url) => HEAVY.test(url) || unwanted.test(url))).toEqual([]);
});

test.each(QUICK_COMMANDS)('the bundle loads %s', async (command) => {
  const args = [command, '--wrong'];
  const expected = await runHere(args, { env: journal.env });
  expect(expected.stderr).toContain(`usage: pact-journal ${command} `);
  expect(await runCli(args, { env: journal.env, program })).toEqual(expected);
});

test('the bundle prints the same as the sources, and keeps only an intact, private cache', async () => {
  const cache = join(folder, 'cache', 'pact-journal');
  const env = { ...journal.env, XDG_CACHE_HOME: join(folder, 'cache') };
  const expected = await runHere(['log'], { env });
  const start = async (): Promise<number> => {
    expect(await runCli(['log'], { env, program })).toEqual(expected);
    return statSync(file()).ino;
  };
  const file = (): string => join(cache, readdirSync(cache)[0] ?? '');
  const written = await start();
  expect(statSync(file()).mode & 0o777).toBe(0o600);
  expect(await start()).toBe(written);
  writeFileSync(file(), readFileSync(file()).fill(7, 5_000, 9_000));
  const repaired = await start();
  expect(repaired).not.toBe(written);
  chmodSync(file(), 0o666);
  expect(await start()).not.toBe(repaired);
});

test('status writes no cache to a folder that others can write to', async () => {
  const shared = join(folder, 'shared');
  mkdirSync(shared);
  chmodSync(shared, 0o777);
  const { stdout } = await runCli(['status'], { env: { ...journal.env, XDG_CACHE_HOME: shared }, program });
  expect(stdout).toContain('member 1');
  expect(readdirSync(shared)).toEqual([]);
});
