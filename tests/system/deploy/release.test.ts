/** Tests the contents of a release. `scripts/check-release.sh` installs and runs the finished packages. */
import { execFile } from 'node:child_process';
import { lstat, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

let directory = '';
let files: readonly string[] = [];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'pact-release-'));
  const writeServer = `import { writeServer } from './scripts/lib/release-tree.mjs'; writeServer(process.argv[1]);`;
  await run(process.execPath, ['--input-type=module', '--eval', writeServer, join(directory, 'tree')], {
    cwd: ROOT,
  });
  files = await readdir(join(directory, 'tree'), { recursive: true });
});

afterAll(async () => {
  await rm(directory, { recursive: true, force: true });
});

test('a release contains the dependencies from the lockfile and for tracing, but none for development', async () => {
  const lock = await readFile(join(ROOT, 'pnpm-lock.yaml'), 'utf8');
  const locked = new Set([...lock.matchAll(/^ {2}'?(@?[^@\s']+@[^:'(]+)'?:$/gmu)].map(([, name]) => name));
  const released = new Map<string, string>();
  for (const file of files) {
    const folder = dirname(file);
    const isPackage =
      /(^|\/)node_modules\/(@[^/]+\/)?[^/@]+$/u.test(folder) && basename(file) === 'package.json';
    if (!isPackage || folder.includes('/@pact-journal/')) continue;
    const { name, version } = JSON.parse(await readFile(join(directory, 'tree', file), 'utf8')) as {
      readonly name: string;
      readonly version: string;
    };
    released.set(name, `${name}@${version}`);
  }
  expect(released.size).toBeGreaterThan(100);
  expect([...released.values()].filter((dependency) => !locked.has(dependency))).toEqual([]);
  const names = [...released.keys()];
  expect(names).toEqual(expect.arrayContaining(['@grpc/grpc-js', 'commander', 'undici']));
  for (const development of ['fast-check', 'vitest', 'typescript', 'tsup', 'fauxqs', 'oidc-provider'])
    expect(names).not.toContain(development);
});

test('a release contains the manual', () => {
  expect(files).toEqual(
    expect.arrayContaining(['docs/operations/runbooks.md', 'docs/reference/settings.md']),
  );
});

test('a release contains the launcher, the units and the dracut module of pact-node', async () => {
  const paths = ['node.conf', 'systemd/pact-node.service', 'dracut/module-setup.sh'];
  expect(files).toEqual(expect.arrayContaining(paths.map((path) => `deploy/pact-node/${path}`)));
  const launcher = await lstat(join(directory, 'tree/deploy/pact-node/pact-node'));
  expect([launcher.isFile(), launcher.mode & 0o100]).toEqual([true, 0o100]);
});

test('a release contains no types and source maps', () => {
  expect(files.filter((file) => /\.(map|ts)$/u.test(file))).toEqual([]);
});
