/** Applies sites to a real journal, and looks at what the nodes get. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startJournal, type RunningJournal } from './journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;
const folder = mkdtempSync(join(tmpdir(), 'pact-site-'));

const run = (line: string, ...more: readonly string[]): Promise<CliResult> =>
  runHere([...line.split(' '), ...more], { env: journal.env });

async function done(line: string, ...more: readonly string[]): Promise<string> {
  const result = await run(line, ...more);
  expect(result, line).toMatchObject({ code: 0, stderr: '' });
  return result.stdout;
}

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

async function booted(node: string, kind: string): Promise<Record<string, string>> {
  const { config } = JSON.parse(await done(`boot ${node} --json`)) as {
    config: Record<string, Record<string, { value: string }>>;
  };
  return Object.fromEntries(Object.entries(config[kind] ?? {}).map(([key, { value }]) => [key, value]));
}

const entryCount = async (): Promise<number> =>
  (JSON.parse(await done('status --json')) as { entries: number }).entries;

beforeAll(async () => {
  journal = await startJournal();
  await done('node assign n[1-30] compute --create');
});
afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

describe('apply', () => {
  test('gives a node the keys of all tables that name it, and then has nothing to change', async () => {
    const site = file(
      'overlap.toml',
      '[nodes.n2.kernel]\nvm.a = 1\n[nodes."n[1-2]".kernel]\nvm.a = 10\nvm.b = 1\n[nodes."n[2-3]".kernel]\nvm.b = 2\n',
    );
    const before = await entryCount();
    await done('apply --prune', site);
    expect(await entryCount()).toBe(before + 1);
    expect([await booted('n1', 'kernel'), await booted('n2', 'kernel')]).toEqual([
      { 'vm.a': '10', 'vm.b': '1' },
      { 'vm.a': '1', 'vm.b': '2' },
    ]);
    expect(await done('apply --prune --plan', site)).toBe('nothing to change\n');
    await done(`rollback --change ${String(before)}`);
    expect(await booted('n2', 'kernel')).toEqual({});
  });

  test('prunes what was deleted from this site, and leaves what others have set', async () => {
    await done(
      'apply',
      file(
        'pruned.toml',
        'name = "pruned"\n[nodes."n[4-5]".files."/etc/sudoers.d/vendor"]\ncontent = "vendor"\n',
      ),
    );
    await done('apply', file('other.toml', '[nodes.n5.services]\nsshd = "enabled"\n'));
    await done('set kernel vm.manual 1 --node n4');
    await done('apply --prune', file('pruned.toml', 'name = "pruned"\n[nodes.n4]\n'));
    expect([await booted('n4', 'files'), await booted('n5', 'files')]).toEqual([{}, {}]);
    expect([await booted('n4', 'kernel'), await booted('n5', 'services')]).toEqual([
      { 'vm.manual': '1' },
      { 'sshd.service': 'enabled' },
    ]);
  });

  test('prunes scopes that it no longer mentions for a name or a folder, but not for a plain file', async () => {
    mkdirSync(join(folder, 'whole'));
    const left = async (node: string, name: string, head: string, given = name): Promise<unknown> => {
      for (const text of [`nodes.${node}.kernel."vm.a" = 1`, 'nodes.n9.kernel."vm.b" = 1']) {
        file(name, `${head}\n${text}\n`);
        await done('apply --prune', join(folder, given));
      }
      return booted(node, 'kernel');
    };
    expect(await left('n6', 'plain.toml', '')).toEqual({ 'vm.a': '1' });
    await done('apply --prune', file('plain.toml', '[nodes.n6]\n'));
    expect(await booted('n6', 'kernel')).toEqual({});
    expect(await left('n7', 'named.toml', 'name = "named"')).toEqual({});
    expect(await left('n8', 'whole/site.toml', '', 'whole')).toEqual({});
  });

  test('keeps the order of a group for which it has only values', async () => {
    await done('group set ordered n12 --order 7');
    await done('apply', file('ordered.toml', 'groups.ordered.kernel."vm.z" = 1\n'));
    expect(JSON.parse(await done('group show ordered --json'))).toMatchObject({ order: 7 });
  });

  test('prunes only the groups whose nodes it has declared', async () => {
    for (const name of ['hand', 'sorted']) await done(`group set ${name} n[13-14]`);
    const groups = 'hand.kernel."vm.z" = 1\nsorted.order = 3\nlisted.nodes = "n13"\n';
    await done('apply', file('groups.toml', `name = "groups"\n[groups]\n${groups}`));
    const output = await done('apply --prune', file('groups.toml', 'name = "groups"\n'));
    expect(output.match(/remove group \w+/gu)).toEqual(['remove group listed']);
    expect(await booted('n13', 'kernel')).toEqual({});
  });

  test('makes a value with a TTL permanent, also in an emergency', async () => {
    const site = file('lasting.toml', 'nodes.n15.kernel."vm.t" = 1\n');
    await done('set kernel vm.t 1 --node n15 --ttl 15m');
    await run('emergency start --node n15 -m fans');
    const sequence = String(await entryCount());
    const { stdout, stderr } = await run('apply', site);
    expect(stdout).toContain(`committed ${sequence} `);
    expect(stderr).toContain('this site overwrites kernel vm.t (node n15)');
    expect(JSON.parse(await done(`show ${sequence} --json`))).toMatchObject({ ttl_seconds: null });
    expect(await done('blame --node n15 --json')).not.toContain('expires_at');
    expect(await done('apply --plan', site)).toBe('nothing to change\n');
  });

  test('export writes what remains when the TTLs have ended', async () => {
    await done('set kernel vm.old 1 --node n16');
    for (const item of ['vm.old 2', 'vm.old 3', 'vm.new 4'])
      await done(`set kernel ${item} --node n16 --ttl 15m`);
    const warning = expect.stringContaining('kernel vm.new, kernel vm.old: the value has a TTL') as string;
    expect(await run('export --node n16 --format sysctl.d')).toMatchObject({
      stdout: 'vm.old = 1\n',
      stderr: warning,
    });
    expect((await run('export')).stdout).not.toContain('vm.new');
    expect(await run('export', join(folder, 'lasting'))).toMatchObject({ code: 0, stderr: warning });
    expect(readFileSync(join(folder, 'lasting', 'site.toml'), 'utf8')).not.toContain('vm.new');
    await done('node reset n16');
  });

  test('other nodes of a group or a virtual cluster get a warning if they would share its address', async () => {
    const warned = (nodes: string, address: string): object => ({
      code: 0,
      stderr: `warning: the nodes ${nodes} would all have the address ${address}\n`,
    });
    await done('node assign a1 lone --create');
    await done('group set gateway a[1-2] --create');
    await done('group set gateway a2');
    await done('set network eth7 ip=10.7.0.1/24 --vcluster lone');
    await done('set network eth7 ip=10.7.0.2/24 --group gateway');
    await done('node assign a2 lone');
    expect(await run('group set gateway a[1-2]')).toMatchObject(warned('a[1-2]', '10.7.0.2'));
    const shared = String((await entryCount()) - 1);
    await done(`rollback --change ${shared}`);
    expect(await run(`rollback --change ${String(Number(shared) + 1)} --dry-run`)).toMatchObject({
      stderr: expect.stringContaining('would all have the address 10.7.0.2') as string,
    });
    expect(await run('group remove gateway')).toMatchObject(warned('a[1-2]', '10.7.0.1'));
    expect(await run('node assign a3 lone --create')).toMatchObject(warned('a[1-3]', '10.7.0.1'));
    await done('node assign a[1-3] --none');
  });

  test('a subscriber gets one update with the whole effect on its node, also after a long absence', async () => {
    const from = await entryCount();
    await done(
      'apply',
      file(
        'watched.toml',
        'vclusters.watched = { nodes = "w[1-2]", kernel."vm.a" = 1 }\ngroups.some = { nodes = "w1", kernel."vm.b" = 2 }\nnodes.w2.kernel."vm.c" = 3\n',
      ),
    );
    await done('set kernel vm.b 4 --group some');
    await done('set kernel vm.d 5 --node w1');
    const client = new JournalClient({ endpoints: [...journal.endpoints] });
    const firstThree = async (): Promise<unknown> => {
      const updates: unknown[] = [];
      for await (const change of client.watch({ node: 'w1' }, { from }))
        if (
          updates.push(
            JSON.stringify(change)
              .match(/vm\.\w/gu)
              ?.join(),
          ) === 3
        )
          break;
      return updates;
    };
    expect(await firstThree()).toEqual(['vm.a,vm.b', 'vm.b', 'vm.d']);
    await Promise.all(
      Array.from({ length: 300 }, (_, at) =>
        client.commit({ node: 'n30' }, { kernel: { 'vm.noise': String(at) } }),
      ),
    );
    expect(await firstThree()).toEqual(['vm.a,vm.b', 'vm.b', 'vm.d']);
    client.close();
  });
});

test('values follow the nodes of a group, in the order of the groups', async () => {
  await done('group set gpu n10 --order 2');
  await done('group set rack n[10-11] --order 1');
  await done('set kernel vm.pages 4096 --group gpu');
  expect((await run('set kernel vm.pages 7 --group rack')).stderr).toContain('no effect on n10:');
  await done('group set gpu n11');
  expect([await booted('n10', 'kernel'), await booted('n11', 'kernel')]).toEqual([
    { 'vm.pages': '7' },
    { 'vm.pages': '4096' },
  ]);
  expect(await done('node show n11')).toMatch(/groups +rack, gpu/u);
  await done('unset kernel vm.pages --group gpu');
  expect(await booted('n11', 'kernel')).toEqual({ 'vm.pages': '7' });
  expect(failureLine(await run('set kernel vm.pages 1 --group gpus'))).toContain('there is no group "gpus"');
});

test('nodes with their own addresses follow the other attributes of their virtual cluster', async () => {
  await done('node assign a[1-12] net --create');
  await run('set network eth0 --vcluster net', 'mtu=9000 gateway=10.0.3.254');
  await done('apply', file('addresses.toml', '[nodes."a[1-10]".network]\neth0 = "ip=10.0.0.[1-10]/22"\n'));
  await done('set network eth0 ip=10.0.0.[11-12]/22 --node a[11-12]');
  const from = await entryCount();
  await done('set network eth0 gateway=10.0.3.1 --vcluster net');
  const client = new JournalClient({ endpoints: [...journal.endpoints] });
  const update = await client.watch({ node: 'a2' }, { from }).next();
  client.close();
  expect(JSON.stringify(update.value)).toContain('"mtu=9000 gateway=10.0.3.1 ip=10.0.0.2/22"');
  for (const number of [2, 10, 12])
    expect(await booted(`a${String(number)}`, 'network')).toEqual({
      eth0: `mtu=9000 gateway=10.0.3.1 ip=10.0.0.${String(number)}/22`,
    });
  expect(failureLine(await run('set network eth0 ip=10.0.0.2/22 --node a3'))).toContain(
    'a[2-3] would all have the address 10.0.0.2',
  );
  expect(failureLine(await run('set network eth0 ip=10.0.0.[1-3]/22 --node a[1-2]'))).toContain(
    'has 3 addresses',
  );
});

test('edit stores only the edited attributes of an interface', async () => {
  await done('node assign e[1-2] edited --create');
  await run('set network eth0 --vcluster edited', 'mtu=9000 gateway=10.7.3.254');
  await done('set network eth0 ip=10.7.0.[1-2]/22 --node e[1-2]');
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [node, script] of [
    ['e1', 's/mtu=9000 //'],
    ['e2', 's/10.7.0.2/10.7.0.9/'],
  ] as const) {
    vi.stubEnv('VISUAL', `sed -i '${script}'`);
    await done(`edit --node ${node}`);
  }
  await done('set network eth0 gateway=10.7.3.1 --vcluster edited');
  expect([await booted('e1', 'network'), await booted('e2', 'network')]).toEqual([
    { eth0: 'gateway=10.7.3.1 ip=10.7.0.1/22' },
    { eth0: 'mtu=9000 gateway=10.7.3.1 ip=10.7.0.9/22' },
  ]);
});

describe('a value that a node would not get', () => {
  test.each([
    'set services slurmd started',
    'set services slurmd Enabled --dry-run',
    'set network eth1 ip=10.0.0.4',
  ])('is refused if it is malformed: %s', async (line) => {
    const before = await entryCount();
    expect((await run(`${line} --node n20`)).code).toBe(2);
    expect(await entryCount()).toBe(before);
  });

  test('is named with the reason and the nodes, before and after the commit', async () => {
    await done('apply', file('variable.toml', 'nodes.n21.variables.controller = "head"\n'));
    const warning = /^warning: files \/etc\/t: not in the boot archive of n22: .*variables\.controller/u;
    const line = 'set files /etc/t --template --content {{variables.controller}} --node n[21-22]';
    for (const each of [`${line} --dry-run`, line, 'boot n22', 'node show n22'])
      expect((await run(each)).stderr, each).toMatch(warning);
    await done('boot n21');
  });

  test('is summed up in one line with others, and --left-out lists them', async () => {
    const items =
      'services.a = "running"\npackages.b = "1"\nfiles."/etc/c" = { content = "{{variables.c}}", template = true }\n';
    const line = `commit --node n20 --plan -f ${file('left-out.toml', items)}`;
    expect((await run(line)).stderr).toMatch(/^warning: nodes do not get 2 items .*--left-out.*\n$/u);
    const { stderr } = await run(`${line} --left-out`);
    for (const item of ['services a.service', 'packages b', 'files /etc/c'])
      expect(stderr).toContain(`${item}: not in the boot archive of n20`);
  });

  test('causes no warning if it is a package, which pact-node handles', async () => {
    expect(await run('set packages htop 3 --node n20 --plan')).toMatchObject({ code: 0, stderr: '' });
  });

  test('is refused if a hash would hide the content that the node gets now', async () => {
    await done('set files /etc/issue --content hello --vcluster compute');
    const captured = file(
      'captured.json',
      JSON.stringify({ files: [{ action: 'Add', key: '/etc/issue', value: `sha256:${'0'.repeat(64)}` }] }),
    );
    expect(failureLine(await run('commit --node n23 -f', captured))).toContain(
      'node n23 would lose /etc/issue',
    );
    expect((await run('commit --node n23 --force -f', captured)).code).toBe(0);
  });
});

test('the example that init writes reaches its nodes, and its files follow a new node', async () => {
  const [site, other] = [join(folder, 'example'), join(folder, 'another')];
  for (const each of [site, other]) await done('init', each);
  const keyOf = (root: string): Buffer => readFileSync(join(root, 'secrets/munge.key'));
  expect(keyOf(site)).not.toEqual(keyOf(other));
  expect(failureLine(await run('init', site))).toContain('is not empty');
  await done('check --strict', site);

  const own = await startJournal();
  onTestFinished(() => own.stop());
  const there = async (...args: readonly string[]): Promise<string> => {
    const result = await runHere(args, { env: own.env });
    expect(result.code, args.join(' ')).toBe(0);
    expect(result.stderr).toMatch(/^(?:.*no affected node runs pact-node now\n)?$/u);
    return result.stdout;
  };
  const fileOf = (node: string, path: string): Promise<string> => there('file', 'get', path, '--node', node);
  await there('apply', site);
  expect(JSON.parse(await there('policy', 'get', 'compute', '--json'))).toMatchObject({
    record_sessions: ['root'],
  });
  expect(await there('apply', site, '--plan')).toBe('nothing to change\n');
  expect(await fileOf('gpu002', '/etc/slurm/slurm.conf')).toContain('NodeName=cpu[001-008] CPUs=1\n');
  const path = join(site, 'site.toml');
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll('-008]', '-009]').replaceAll('[1-8]', '[1-9]'));
  await there('apply', site);
  expect(await fileOf('ctl1', '/etc/slurm/slurm.conf')).toContain('PartitionName=cpu Nodes=cpu[001-009] ');
  expect(await fileOf('ctl1', '/etc/slurm/topology.conf')).toContain(
    'SwitchName=leaf2 Nodes=cpu[005-009],gpu002\n',
  );
  expect(await fileOf('login1', '/etc/hosts')).toContain(
    '10.0.1.9 cpu009.cluster.example.org cpu009\n10.1.1.9 cpu009-ib\n',
  );

  await runHere(['export', join(folder, 'exported'), '--secrets'], { env: own.env });
  expect(await there('apply', join(folder, 'exported'), '--plan')).toBe('nothing to change\n');
});

describe('check', () => {
  const check = (name: string, text: string, ...flags: readonly string[]): Promise<CliResult> =>
    runHere(['check', file(name, text), ...flags], { env: { PACT_ENDPOINT: '127.0.0.1:1' } });

  test.each([
    [
      'a.toml',
      '[nodes.n1.files."/etc/a"]\ncontent = "a"\n[nodes.n2.files."/etc/a"]\ncontent = "a"\n\nmode = "0684"\n',
      'nodes n2: files /etc/a: mode: expected an octal mode such as "0644", but found "0684" (line 6)',
    ],
    [
      'a.yaml',
      'groups:\n  gpu:\n    services:\n      sshd: enabled\n      slurmd: started\n',
      'but found "started"; an enabled unit starts at boot (line 5)',
    ],
    ['a.json', '{"vclusters": {\n"a": {"nodes": "n[2-1]"}}}', '(line 2)'],
    ['b.toml', 'vclusters.a.nodes = "n1"\nvclusters.b.nodes = "n1"\n', 'n1 is in the virtual cluster a too'],
    ['c.toml', 'groups.a.nodes = "@b"\ngroups.b.nodes = "@a"\n', 'refers to itself'],
  ])('refuses %s without a server, and says where', async (name, text, message) => {
    const result = await check(name, text);
    expect(result.code).toBe(2);
    expect(failureLine(result)).toContain(message);
  });

  test('warns of items that a node would not get, and fails for them with --strict', async () => {
    const text =
      'vclusters.a = { nodes = "n[1-3]", files."/etc/r" = { content = "{{variables.rack}}", template = true } }\nnodes.n2.variables.rack = 7\n';
    expect(await check('lacking.toml', text)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('of n[1,3]') as string,
    });
    expect((await check('lacking.toml', text, '--strict')).code).toBe(4);
  });
});
