/** Files with contents: from the folder of an administrator to a node. */
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;
let folder: string;

const run = (args: readonly string[], stdin = ''): Promise<CliResult> =>
  runHere(args, { env: journal.env, stdin });

async function output(...args: readonly string[]): Promise<string> {
  const result = await run(args);
  expect(result, args.join(' ')).toMatchObject({ code: 0, stderr: '' });
  return result.stdout;
}

/** Writes a file and returns its path. */
function written(name: string, content: string | Uint8Array): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pact-files-'));
  mkdirSync(join(folder, 'files'));
  mkdirSync(join(folder, 'empty'));
  journal = await startJournal();
  await output('set', 'kernel', 'vm.swappiness', '1', '--vcluster', 'gpu');
  await output('node', 'assign', 'n[1-2]', 'gpu');
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

test('a node gets the files that apply, commit and set declare', async () => {
  written('files/motd', 'I am {{node.name}} of {{vcluster.name}}\n');
  written('files/image', new Uint8Array([0, 255, 10]));
  const site = written(
    'site.toml',
    `[vclusters.gpu.files."/etc/motd"]
     source = "files/motd"
     template = true
     mode = "0640"
     [nodes.n1.files."/etc/image"]
     source = "files/image"`,
  );
  await output('apply', '-f', site);
  expect(await output('file', 'get', '/etc/motd', '--node', 'n1')).toBe('I am n1 of gpu\n');
  expect(await output('file', 'get', '/etc//motd', '--node', 'n2')).toBe('I am n2 of gpu\n');
  expect(await output('file', 'get', '/etc/motd', '--vcluster', 'gpu')).toContain('{{node.name}}');
  expect(JSON.parse(await output('file', 'get', '/etc/image', '--node', 'n1', '--json'))).toMatchObject({
    content: 'AP8K',
  });
  expect(await output('apply', '-f', site, '--plan')).toBe('nothing to change\n');
  const exported = written('export.toml', await output('export', '--vcluster', 'gpu'));
  expect(await output('commit', '--vcluster', 'gpu', '-f', exported, '--dry-run')).toContain(
    'would change nothing',
  );

  const yaml = written('one.yaml', 'files:\n  /etc/issue:\n    content: hello\n    owner: root:root\n');
  await output('commit', '--vcluster', 'gpu', '-f', yaml);
  expect(await output('file', 'get', '/etc/issue', '--node', 'n1')).toBe('hello');
  await output('set', 'files', '/etc/issue', '--from', written('issue', 'bye'), '--node', 'n1');
  expect(await output('file', 'get', '/etc/issue', '--node', 'n1')).toBe('bye');
  expect(await output('boot', 'n1')).toMatch(/\/etc\/issue = file root:root/u);
});

test('a secret needs to be marked', async () => {
  const key = written('key', '-----BEGIN PRIVATE KEY-----\n');
  const set = ['set', 'files', '/etc/key', '--from', key, '--node', 'n1'];
  for (const options of [[], ['--dry-run']])
    expect(failureLine(await run([...set, ...options]))).toContain('/etc/key looks like a secret');
  expect((await run(['file', 'get', '/etc/key', '--node', 'n1'])).code).not.toBe(0);
  await output(...set, '--secret');
  expect(await output('file', 'get', '/etc/key', '--node', 'n1')).toContain('PRIVATE KEY');

  const template = ['--template', '--content', 'password = {{variables.x}}'];
  const shown = await run(['set', 'files', '/etc/shown', ...template, '--node', 'n1']);
  expect(failureLine(shown)).toContain('/etc/shown looks like a secret');

  const toml = written('db.toml', '[files."/etc/db.conf"]\ncontent = "password = hunter2"\n');
  const commit = ['commit', '--node', 'n1', '-f', toml];
  expect(failureLine(await run(commit))).toContain('--allow-secret');
  await output(...commit, '--allow-secret');
  expect(await output('file', 'get', '/etc/db.conf', '--node', 'n1')).toContain('hunter2');
});

test('an administrator can say that a file is no secret, and the export says it too', async () => {
  const set = ['set', 'files', '/etc/demo', '--content', 'user = demo\npassword = demo', '--node', 'n2'];
  expect(failureLine(await run(set))).toContain('because of line 2');
  await output(...set, '--no-secret');
  const toml = written('guest.toml', '[files."/etc/guest"]\ncontent = "password = guest"\nsecret = false\n');
  await output('commit', '--node', 'n2', '-f', toml, '--allow-secret');
  expect(await run(['export', join(folder, 'public')])).toMatchObject({ code: 0 });
  const site = readFileSync(join(folder, 'public', 'site.toml'), 'utf8');
  expect(site).toMatch(/\/etc\/demo"\nsecret = false\n/u);
  expect(site).toMatch(/\/etc\/guest"\nsecret = false\n/u);
});

test.each(['set', 'commit', 'apply'])(
  '%s can mark a content as secret that is already public',
  async (name) => {
    const path = `/etc/pact/variables/${name}`;
    const set = ['set', 'files', path, '--content', `gate ${name}`, '--vcluster', 'gpu'];
    const file = `files."${path}"]\ncontent = "gate ${name}\\n"\nsecret = true\n`;
    const mark = {
      set: [...set, '--secret'],
      commit: ['commit', '--vcluster', 'gpu', '-f', written('secret.toml', `[${file}`)],
      apply: ['apply', '-f', written('secret-site.toml', `[vclusters.gpu.${file}`)],
    }[name];
    await output(...set);
    const template = `{{variables.${name}}}`;
    await output('set', 'files', `/etc/${name}`, '--content', template, '--template', '--vcluster', 'gpu');
    const readTemplate = ['file', 'get', `/etc/${name}`, '--node', 'n1'];
    expect(await output(...readTemplate)).toBe(`gate ${name}\n`);
    const { stderr } = await run(mark ?? []);
    if (name !== 'apply') expect(stderr).toContain('All files with this content become secret');
    expect(failureLine(await run(readTemplate))).toContain(`the variable ${name} is secret`);
  },
);

test('apply --plan shows which contents become secret', async () => {
  await output('set', 'files', '/etc/gate', '--content', 'gate 12', '--node', 'n1');
  const secret = '[nodes.n1.files."/etc/gate"]\ncontent = "gate 12\\n"\nsecret = true\n';
  const apply = ['apply', '-f', written('gate.toml', secret)];
  const line = 'the content of /etc/gate becomes secret\n';
  expect(await run([...apply, '--plan'])).toMatchObject({ code: 6, stdout: line });
  expect(await output(...apply)).toBe(line);
  expect(await output(...apply, '--plan')).toBe('nothing to change\n');
});

test('a dry run stores nothing', async () => {
  const file = written('dry', 'only a test');
  const set = ['set', 'files', '/etc/dry', '--from', file, '--node', 'n1'];
  expect(await output(...set, '--dry-run')).toContain('/etc/dry');
  const hash = /sha256:\w{64}/u.exec(await output(...set, '--dry-run', '--json'))?.[0] ?? '';
  expect((await run(['set', 'files', '/etc/dry', hash, '--node', 'n1'])).stderr).toContain(
    'the journal does not have the content',
  );
  expect(failureLine(await run(['file', 'get', '/etc/dry', '--node', 'n1']))).toContain(
    'only the hash of /etc/dry',
  );
});

test('apply stores the content of a file whose hash is already declared', async () => {
  const content = 'known by its hash';
  const hash = createHash('sha256').update(content).digest('hex');
  expect((await run(['set', 'files', '/etc/known', `sha256:${hash}`, '--node', 'n1'])).stderr).toContain(
    'the journal does not have the content',
  );
  const site = written('known.toml', `[nodes.n1.files."/etc/known"]\ncontent = "${content}"\n`);
  const plan = await run(['apply', '-f', site, '--plan']);
  expect(plan).toMatchObject({ code: 6, stdout: 'new content of /etc/known\n' });
  expect(await output('apply', '-f', site)).toBe('new content of /etc/known\n');
  expect(await output('apply', '-f', site, '--plan')).toBe('nothing to change\n');
  expect(await output('file', 'get', '/etc/known', '--node', 'n1')).toBe(content);
});

test.each([
  ['source = "none"', /none does not exist/u],
  ['source = "empty"', /is empty/u],
  ['source = "large"', /has 16777217 bytes, but a file can have only 16777216/u],
  ['content = "a"\nhash = "sha256:0"', /pass only one of content, source and hash/u],
  ['content = 5', /content: write the text in quotes/u],
  [
    'content = "{{node.nam}}"\ntemplate = true',
    /\{\{node\.nam\}\} is not a known name; did you mean \{\{node\.name\}\}\?/u,
  ],
  ['text = "a"', /unknown attribute "text": use content, source, secret, hash, mode, owner, template/u],
])('%s is refused before anything is committed', async (attributes, reason) => {
  written('large', new Uint8Array(16 * 1024 * 1024 + 1));
  const before = await output('log', '--json');
  const file = written('wrong.toml', `[kernel]\n"vm.x" = 1\n[files."/etc/wrong"]\n${attributes}\n`);
  const result = await run(['commit', '--vcluster', 'gpu', '-f', file]);
  expect(result.code).toBe(2);
  expect(failureLine(result)).toMatch(reason);
  expect(await output('log', '--json')).toBe(before);
});

test('the journal refuses a template without a content', async () => {
  const delta = written(
    'delta.json',
    '{"files":[{"action":"Add","key":"/etc/t","value":"sha256:0","spec":{"template":true}}]}',
  );
  const result = await run(['commit', '--vcluster', 'gpu', '-f', delta]);
  expect(failureLine(result)).toContain('/etc/t: store the content of a template before the entry');
});

test('a template follows new nodes, and a preview names a missing value', async () => {
  const hosts = '{% for n in nodes %}{{ n.name }} {% endfor %}';
  await output('set', 'files', '/etc/nodes', '--template', '--content', hosts, '--vcluster', 'gpu');
  await output('node', 'assign', 'n10', 'gpu', '--create');
  expect(await output('file', 'get', '/etc/nodes', '--node', 'n1')).toBe('n1 n2 n10 \n');
  const addresses = ['set', 'files', '/etc/ips', '--template', '--content', '{{ nodes.last.address }}'];
  const { stderr } = await run([...addresses, '--node', 'n1', '--dry-run']);
  expect(stderr).toContain('has no value for {{nodes.last.address}}');
});

test('set declares links, directories, absent files, units, and a folder with its modes', async () => {
  mkdirSync(join(folder, 'tree/bin'), { recursive: true, mode: 0o755 });
  mkdirSync(join(folder, 'tree/spool'), { mode: 0o700 });
  chmodSync(written('tree/bin/prolog', 'true\n'), 0o775);
  symlinkSync('bin/prolog', join(folder, 'tree/epilog'));
  const set = (path: string, ...options: readonly string[]): Promise<string> =>
    output('set', 'files', path, ...options, '--node', 'n10');
  await set('/opt/s', '--from', join(folder, 'tree'), '--reload', 'slurmd');
  await set('/opt/link', '--link', '../srv', '--restart', 'a,b.socket');
  await set('/opt/link', '--restart', '');
  await set('/opt/folder', '--directory', '--mode', '750');
  await set('/opt/old', '--absent');
  await output(
    'commit',
    '--node',
    'n10',
    '-f',
    written('slash.toml', '[files."/opt/slash/"]\nowner = "slurm:slurm"\n'),
  );
  const { files } = JSON.parse(await output('export', '--node', 'n10', '--format', 'json')) as {
    readonly files: unknown;
  };
  const reload = ['slurmd.service'];
  expect(files).toEqual({
    '/opt/folder': { directory: true, mode: '0750' },
    '/opt/link': { link: '../srv' },
    '/opt/old': { absent: true },
    '/opt/s/bin/prolog': {
      hash: `sha256:${createHash('sha256').update('true\n').digest('hex')}`,
      mode: '0755',
      reload,
    },
    '/opt/s/epilog': { link: 'bin/prolog', reload },
    '/opt/s/spool': { directory: true, mode: '0700' },
    '/opt/slash': { directory: true, owner: 'slurm:slurm' },
  });
  expect((await run(['boot', 'n10', '--full'])).stdout).toContain('-> ../srv');
  expect(
    failureLine(await run(['set', 'files', '/opt/x', '--link', 'a', '--absent', '--node', 'n10'])),
  ).toContain('link and absent exclude each other');
});

test('a content for a path that ends with a slash is refused', async () => {
  const site = written('slash.toml', '[global.files]\n"/etc/ssh/" = { content = "x" }\n');
  for (const args of [
    ['set', 'files', '/etc/ssh/', '--content', 'x', '--vcluster', 'gpu'],
    ['apply', site],
  ])
    expect(await run(args)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('ends with a slash') as string,
    });
});
