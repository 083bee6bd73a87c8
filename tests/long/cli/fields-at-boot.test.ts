/** A node boots with what the files and options declare. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;
const folder = mkdtempSync(join(tmpdir(), 'pact-fields-'));

const run = (...args: readonly string[]): Promise<CliResult> => runHere(args, { env: journal.env });

async function output(...args: readonly string[]): Promise<string> {
  const result = await run(...args);
  expect(result, args.join(' ')).toMatchObject({ code: 0, stderr: '' });
  return result.stdout;
}

function written(name: string, content: string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

/** Returns the mode and the content of each file in the boot archive, by its base name. */
async function bootFiles(node: string): Promise<Readonly<Record<string, string>>> {
  const session = connect(`http://${journal.endpoints[0] ?? ''}`);
  const tar = await buffer(session.request({ ':path': `/boot/${node}.tar` })).finally(() => session.close());
  const files: Record<string, string> = {};
  for (let at = 0; (tar[at] ?? 0) !== 0;) {
    const field = (start: number, size: number): string =>
      tar.toString('utf8', at + start, at + start + size).replaceAll('\0', '');
    const size = Number.parseInt(field(124, 12), 8);
    if (size > 0)
      files[field(0, 100).replace(/.*\//u, '')] = `${field(100, 8).trim().slice(-4)} ${field(512, size)}`;
    at += 512 * (1 + Math.ceil(size / 512));
  }
  return files;
}

beforeAll(async () => {
  journal = await startJournal();
  await output('node', 'assign', 'n[1-2]', 'compute', '--create');
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

test('TOML from Windows and --mode deliver scripts that can run', async () => {
  const toml = '\uFEFF[files."/etc/prolog"]\r\ncontent = """\r\n#!/bin/sh\r\n"""\r\nmode = 755\r\n';
  await output('commit', '--node', 'n1', '-f', written('a.toml', toml));
  await output('set', 'files', '/etc/epilog', '--content', 'true', '--mode', '0o750', '--node', 'n1');
  expect(await bootFiles('n1')).toMatchObject({ prolog: '0755 #!/bin/sh\n', epilog: '0750 true\n' });
});

test('a site in YAML can have booleans, merge keys and tables', async () => {
  const site = written(
    'site.yaml',
    `nodes:
      n1: {kernel: &base {vm.swappiness: 10}}
      n2:
        kernel: {<<: *base}
        files:
          /etc/license: {content: 0123, secret: yes}
          /etc/name: {content: "{{node.name}}", template: True, mode: 0o640}
        mounts: {/sw: {source: /dev/sdb, type: xfs, read_only: yes}}
        network: {eth0: {ip: 10.0.0.1/24, mtu: 9000}}
        services: {sssd: {enabled: true}}`,
  );
  await output('apply', site);
  await output('set', 'services', 'cups', 'no', '--node', 'n2');
  const files = await bootFiles('n2');
  expect(files).toMatchObject({ license: '0600 0123', name: '0640 n2' });
  expect(files['90-pact.conf']).toContain('\n-vm.swappiness = 10\n');
  expect(files['sw.mount']).toContain('Options=ro\n');
  expect(files['05-pact-eth0.network']).toContain('MTUBytes=9000\n[Network]\nAddress=10.0.0.1/24\n');
  expect(files['00-pact.preset']).toContain('disable cups.service\nenable sssd.service\n');
  expect(await output('apply', site, '--plan')).toBe('nothing to change\n');
});

test.each(['n1', 'n[1-2]'])(
  'a secret for %s that would keep a public mode causes a warning',
  async (nodes) => {
    const set = ['set', 'files', `/etc/site-${String(nodes.length)}`];
    await output(...set, '--content', 'none yet', '--mode', '0644', '--vcluster', 'compute');
    const secret = [...set, '--secret', '--node', nodes, '--content'];
    expect((await run(...secret, `first of ${nodes}`)).stderr).toContain(
      'every user of the node can read the secret',
    );
    await output(...secret, `second of ${nodes}`, '--mode', '0600');
    await output(...secret, `third of ${nodes}`);
  },
);

test('a policy has the same booleans', async () => {
  const file = written('policy.json', '{"emergency_allowed":"no"}');
  await output('policy', 'set', 'other', '--create', '-f', file, '--set', 'ai_exec_allowed=Yes');
  const policy: unknown = JSON.parse(await output('policy', 'get', 'other', '--json'));
  expect(policy).toMatchObject({ emergency_allowed: false, ai_exec_allowed: true });
});

test.each<[string, string, string?]>([
  ['set files /a --content a --mode 0684 --global', '--mode: expected an octal mode such as "0644"'],
  ['set files /a --mode 0600 --secret --global', '--secret: only a content can be secret'],
  ['set kernel vm.a 1 --secret --global', '--secret: only files'],
  ['policy set compute --set regulated=maybe', '--set: regulated: expected true or false'],
  ['policy set compute --set enforcement_mode=', 'enforcement_mode: expected observe'],
  ['policy set compute --set audit_retention_days=7y', 'audit_retention_days: expected a number'],
  ['policy set compute --set require_ack_categories=["kernal"]', 'a kind such as "kernel"'],
  ['policy set compute -f', 'a.conf: policy.regulatd: is not a known field', '{"regulatd":true}'],
  ['commit --global -f', 'a.conf, line 1: "ClusterName" is not a kernel parameter', 'ClusterName = hpc'],
  ['commit --global -f', '"spark.master" is not a kernel parameter', 'spark.master = local'],
])('%s commits nothing: %s', async (command, message, content) => {
  const before = await output('log', '--json');
  const result = await run(
    ...command.split(' '),
    ...(content === undefined ? [] : [written('a.conf', content)]),
  );
  expect(result.code).toBe(2);
  expect(failureLine(result)).toContain(message);
  expect(await output('log', '--json')).toBe(before);
});

test('an option of another kind causes a warning, and the value is committed', async () => {
  const result = await run('set', 'files', '/a', '--content', 'a', '--options', 'ro', '--global');
  expect(result).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('--options: only mounts') as string,
  });
  expect((await bootFiles('n1'))['a']).toBe('0644 a\n');
});

test('a node of Warewulf boots with its mounts, its bond and its primary address', async () => {
  const conf = `
nodeprofiles:
  base: {resources: {fstab: [{spec: "nas:/home", file: /home}]}, tags: {rack: r7}}
  fast: {resources: {fstab: [{spec: "mds@o2ib:/work", file: /work, vfstype: lustre}]}}
nodes:
  w1:
    profiles: [base, fast]
    primary network: cluster
    network devices:
      campus: {hwaddr: "02:00:00:00:00:01", ipcidr: 192.0.2.1/24, tags: {DNS1: 192.0.2.53, route1: "10.8.0.0/16,192.0.2.9"}}
      cluster: {type: bond, device: trunk, ipaddr: 10.6.0.1, netmask: 255.255.252.0, tags: {mode: 802.3ad}}
      left: {device: eno1, tags: {master: trunk}}
      spare: {device: eno3, onboot: false}
      fabric: {device: hsn0, type: InfiniBand, ipcidr: 10.7.0.1/16}
`;
  await output('node', 'import', written('nodes.conf', conf), '--create', '--yes');
  await output(
    'set',
    'files',
    '/etc/place',
    '--template',
    '--content',
    '{{node.address}} {{variables.rack}}',
    '--node',
    'w1',
  );
  const files = await bootFiles('w1');
  const profile = (name: string): string =>
    Object.entries(files).find(([file]) => file.endsWith(`${name}.nmconnection`))?.[1] ?? '';
  expect(files['place']).toBe('0644 10.6.0.1 r7\n');
  expect(files['home.mount']).toContain('What=nas:/home');
  expect(files['work.mount']).toContain('Type=lustre');
  for (const line of ['mac-address=02:00:00:00:00:01', 'dns=192.0.2.53', 'route1=10.8.0.0/16,192.0.2.9'])
    expect(profile('campus')).toContain(line);
  expect(profile('campus')).not.toContain('interface-name');
  expect(profile('trunk')).toContain('mode=802.3ad');
  expect(profile('eno1')).toContain('master=trunk');
  expect(profile('eno3')).toContain('autoconnect=false');
  expect(profile('hsn0')).toContain('type=infiniband');
});
