/** Tests `certs bundle` and `certs install` in a temporary folder. No test starts the service. */
import { X509Certificate } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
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
import { failureLine, runHere, type CliResult } from '../../../../tests/support/server/run-cli.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-bundles-'));
const certs = join(home, 'certs');
/** Only root can give files to a group that is not its own. */
const GROUP = process.getuid?.() === 0 ? 65_534 : process.getgid?.();
/** The last address is reserved for documentation, so no machine has it. */
const MEMBERS = ['127.0.0.1', 'localhost', '192.0.2.3'];
const EXAMPLE = new URL('../../config/standalone.toml', import.meta.url);

const bundle = (...args: readonly string[]): Promise<CliResult> =>
  runHere(['certs', 'bundle', '--dir', certs, ...args]);
const read = (...path: readonly string[]): string => readFileSync(join(...path), 'utf8');
const bundleOf = (id: number): string => read(certs, `member-${String(id)}.bundle`);

function install(root: string, stdin: string, ...flags: readonly string[]): Promise<CliResult> {
  const places = ['--config', join(root, 'etc/journal.toml'), '--data-dir', join(root, 'data')];
  return runHere(['certs', 'install', '--no-start', '--group', String(GROUP), ...places, ...flags], {
    stdin,
  });
}

/** Returns the root of a machine on which the package is installed. */
function machine(): string {
  const root = mkdtempSync(join(home, 'machine-'));
  mkdirSync(join(root, 'etc'));
  copyFileSync(EXAMPLE, join(root, 'etc/journal.toml'));
  return root;
}

function expectUnchanged(root: string): void {
  expect(readdirSync(join(root, 'etc'))).toEqual(['journal.toml']);
  expect(read(root, 'etc/journal.toml')).toBe(readFileSync(EXAMPLE, 'utf8'));
}

beforeAll(async () => {
  expect(await bundle(...MEMBERS, '--cluster-id', 'room', '--admin', 'ada')).toMatchObject({ code: 0 });
});

afterAll(() => {
  rmSync(home, { recursive: true });
});

test('a bundle is private, and has only the keys of its member', () => {
  expect(statSync(join(certs, 'member-1.bundle')).mode & 0o777).toBe(0o600);
  const keys = readdirSync(certs, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.key'),
  );
  const included = keys.filter((name) => bundleOf(1).includes(JSON.stringify(read(certs, name))));
  expect(included.sort()).toEqual(['member-1/peer.key', 'member-1/server.key']);
});

test.each([1, 2])(
  'member %i gets a valid configuration, and keys that only the service can read',
  async (id) => {
    const root = machine();
    expect(await install(root, bundleOf(id))).toMatchObject({ code: 0, stderr: '' });
    const own = `certs/member-${String(id)}`;
    const modes = { certs: 0o750, [own]: 0o750, [`${own}/peer.key`]: 0o640, [`${own}/server.key`]: 0o640 };
    for (const [name, wanted] of Object.entries({ ...modes, 'journal.toml': 0o644 })) {
      const { mode, gid } = statSync(join(root, 'etc', name));
      expect([name, mode & 0o777, gid]).toEqual([name, wanted, GROUP]);
    }
    expect(await runHere(['config', 'check', '--config', join(root, 'etc/journal.toml')])).toMatchObject({
      code: 0,
    });
    expect(JSON.parse((await install(root, bundleOf(id), '--json')).stdout)).toMatchObject({ written: [] });
  },
);

test('a changed file is replaced only on request, and is kept', async () => {
  const root = machine();
  writeFileSync(join(root, 'etc/journal.toml'), '# mine\n');
  expect(failureLine(await install(root, bundleOf(1)))).toMatch(
    /nothing was installed.*journal\.toml: pass --replace/u,
  );
  expect(readdirSync(join(root, 'etc'))).toEqual(['journal.toml']);
  const { stdout } = await install(root, bundleOf(1), '--replace', '--json');
  const { saved } = JSON.parse(stdout) as { readonly saved: readonly string[] };
  expect(saved.map((path) => read(path))).toEqual(['# mine\n']);
});

test.each<readonly [string, () => string, string]>([
  ['an empty input', () => '', 'is not a complete bundle'],
  ['half a bundle', () => bundleOf(1).slice(0, 3_000), 'is not a complete bundle'],
  ['the bundle of another machine', () => bundleOf(3), 'is for member 3 at 192.0.2.3'],
  ['a missing file', () => bundleOf(1).replace('"user-ca.pem":', '"../user-ca.pem":'), 'lacks user-ca.pem'],
  ['a wrong setting', () => bundleOf(1).replace('[listen]', '[lisen]'), 'lisen'],
  [
    'a wrong key',
    () => bundleOf(1).replace(String.raw`peer.key\"`, String.raw`server.key\"`),
    'is not the key',
  ],
])('%s is refused, and nothing changes', async (_, text, message) => {
  const root = machine();
  const line = failureLine(await install(root, text()));
  expect(line).toContain(message);
  expect(line).not.toContain('PRIVATE KEY');
  expectUnchanged(root);
});

test('a machine without the package, or with the data of a single server, is refused', async () => {
  const root = machine();
  expect(failureLine(await install(root, bundleOf(1), '--group', 'no-such-group'))).toContain(
    'install the package first',
  );
  mkdirSync(join(root, 'data/raft'), { recursive: true });
  expect(failureLine(await install(root, bundleOf(1)))).toContain('may have run alone');
  expectUnchanged(root);
});

test('a later --host is added to the certificates, and the keys stay', async () => {
  const before = ['member-1/server.key', 'user-ada/client.pem'].map((name) => read(certs, name));
  for (const host of ['journal.example.org', '10.0.0.9'])
    expect(await bundle(...MEMBERS, '--admin', 'ada', '--host', host)).toMatchObject({ code: 0 });
  expect(bundleOf(1)).toContain(JSON.stringify(read(certs, 'member-1/server.pem')));
  const names = new X509Certificate(read(certs, 'member-1/server.pem')).subjectAltName;
  expect(names).toMatch(/DNS:journal\.example\.org.*IP Address:10\.0\.0\.9/u);
  expect(['member-1/server.key', 'user-ada/client.pem'].map((name) => read(certs, name))).toEqual(before);
  expect(failureLine(await bundle(...MEMBERS, '--cluster-id', 'lab'))).toContain(
    'belongs to the cluster "room"',
  );
});

test.each([
  [['bundle', '10.0.0.1:9443'], 'without a port'],
  [['bundle', '10.0.0.256'], 'is not the name or the IP address'],
  [['bundle', 'a', 'a'], 'two members have the host a'],
  [['bundle', 'a', '1=b'], 'two members have the id 1'],
  [['bundle', 'a', '--join', 'b'], 'write ID=a'],
  [['bundle', 'a', '--cluster-id', ''], '--cluster-id'],
  [['bundle', 'a', '--admin', '../ada'], 'is not the name of a user'],
  [['issue', 'ada', '--role', 'admin'], 'there is no role "admin"'],
  [['issue', 'ada', '--role', 'pact-ops-ml'], 'has no certificates of members'],
])('certs %j writes nothing', async (args, message) => {
  const folder = join(home, 'unused');
  const result = await runHere(['certs', ...args, '--dir', folder]);
  expect([result.code, existsSync(folder)]).toEqual([2, false]);
  expect(result.stderr).toContain(message);
});

test('members that join together can later rejoin through each other', async () => {
  const grown = join(home, 'grown');
  await runHere(['certs', 'bundle', '--dir', grown, '127.0.0.3']);
  await runHere(['certs', 'bundle', '--dir', grown, '2=127.0.0.1', '3=127.0.0.2', '--join', '127.0.0.3']);
  const root = machine();
  expect(await install(root, read(grown, 'member-2.bundle'))).toMatchObject({ code: 0 });
  expect(read(root, 'etc/journal.toml')).toContain('join = ["127.0.0.3:9443", "127.0.0.2:9443"]');
});

test('a cluster of two voters gets a warning, from its bundles to its configuration', async () => {
  const pair = join(home, 'pair');
  const bundled = (...args: readonly string[]): Promise<CliResult> =>
    runHere(['certs', 'bundle', '--dir', pair, '--json', ...args]);
  const warned = { code: 0, stderr: expect.stringMatching(/^warning: .* has two voters/mu) as string };
  for (const fine of [['127.0.0.1'], ['2=127.0.0.2', '3=127.0.0.3', '--join', '127.0.0.1']])
    expect(await bundled(...fine)).toMatchObject({ code: 0, stderr: '' });
  const two = await bundled('127.0.0.1', '127.0.0.2');
  expect(two).toMatchObject(warned);
  expect(JSON.parse(two.stdout)).toMatchObject({ members: [{ id: 1 }, { id: 2 }] });
  const root = machine();
  expect(await install(root, read(pair, 'member-1.bundle'))).toMatchObject(warned);
  expect(await runHere(['config', 'check', '--config', join(root, 'etc/journal.toml')])).toMatchObject(
    warned,
  );
});
