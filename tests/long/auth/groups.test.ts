/** Rights and approvals follow the effect of a change, so a group is no way into another virtual cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let people: People;
const folder = mkdtempSync(join(tmpdir(), 'pact-groups-'));
const done = (who: string, line: string): Promise<string> => people.done(who, ...line.split(' '));
const refused = (who: string, line: string): Promise<string> => people.refused(who, ...line.split(' '));

function site(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, {
    admin: ['pact-platform-admin'],
    second: ['pact-platform-admin'],
    open: ['pact-ops-open'],
    colleague: ['pact-ops-open'],
    closed: ['pact-ops-closed'],
  });
  const text = `
    vclusters.open = { nodes = "o[1-2]", kernel."vm.a" = "of-open" }
    vclusters.closed = { nodes = "c1", kernel."vm.a" = "of-closed" }
    groups.own = { nodes = "o[1-2]" }
    groups.both = { nodes = "o1,c1", kernel."vm.b" = "of-both" }
    groups.foreign = { nodes = "c1", kernel."vm.c" = "of-foreign", files."/etc/key" = { content = "hidden", secret = true } }`;
  await done('admin', `apply ${site('site.toml', text)}`);
});
afterAll(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

it('an operator changes a group only if all of its nodes are theirs, and never its nodes', async () => {
  await done('open', 'set kernel vm.d 1 --group own');
  for (const line of [
    'set kernel vm.d 1 --group both',
    'set kernel vm.d 1 --group foreign',
    'set kernel vm.d 1 --group empty --create',
    'group set foreign o1',
    'group set foreign o1 --order 9',
    'rollback --change 0',
  ])
    await refused('open', line);
  const before = await done('admin', 'log');
  const mixed = await people.as(
    'open',
    'apply',
    site('mixed.toml', 'vclusters.open.kernel."vm.e" = 1\nnodes.c1.kernel."vm.e" = 1\n'),
    '--create',
  );
  expect(mixed.code).toBe(4);
  expect(await done('admin', 'log')).toBe(before);
});

it('an operator reads their own part of a change, and nothing of other virtual clusters', async () => {
  expect(await done('open', 'show 0')).toContain('of-open');
  await refused('open', 'rollback --change 0 --dry-run');
  expect(await done('open', 'log --vcluster open --json')).toContain('of-open');
  for (const line of [
    'log',
    'log --patch',
    'show 0 --effect',
    'log --vcluster open',
    'log --node o1',
    'log --global',
    'history kernel vm.a',
    'history kernel vm.c',
    'export',
    'group show foreign',
  ])
    expect(await done('open', `${line} --json`), line).not.toMatch(/of-closed|of-foreign|etc\/key/u);
  expect((await people.as('closed', 'export', join(folder, 'closed'), '--secrets')).stderr).toContain(
    'that you cannot read: 1',
  );
  await people.as('admin', 'export', join(folder, 'all'), '--secrets');
  expect(readFileSync(join(folder, 'all/files/groups/foreign/etc/key'), 'utf8')).toBe('hidden');
});

it('a rollback does not bring back the values of a group that now belongs to others', async () => {
  const before = /\d+/u.exec(await done('admin', 'set kernel vm.h 1 --group both'))?.[0] ?? '';
  await done('admin', 'group set both c1');
  expect(await refused('open', `rollback --node o1 --to ${before}`)).toContain('c1');
  await done('admin', 'group set both o1,c1');
});

it('undoing the removal of a node puts it back into its groups', async () => {
  await done('admin', 'node remove o2 -m mistake');
  const { sequence } = JSON.parse(await done('admin', 'log -n 1 --json')) as { sequence: number };
  await done('admin', `rollback --change ${String(sequence)}`);
  expect(await done('admin', 'group show own')).toContain('o[1-2]');
});

it('one approval covers a whole site, by a person who has rights wherever it has an effect', async () => {
  await done('admin', 'policy set closed --set two_person_approval=true');
  const asked = await done(
    'admin',
    `apply ${site('next.toml', 'vclusters.open.kernel."vm.f" = 1\ngroups.both.kernel."vm.g" = 2\n')}`,
  );
  const id = /policy approve (\d+)/u.exec(asked)?.[1] ?? '';
  expect(await done('admin', 'boot o1')).not.toMatch(/vm\.[fg]/u);
  expect(await done('admin', 'policy approvals closed')).toContain(id);
  for (const who of ['open', 'closed', 'admin']) await refused(who, `policy approve ${id}`);
  await done('second', `policy approve ${id}`);
  expect(await done('admin', 'boot o1')).toMatch(/vm\.f = 1\n.*vm\.g = 2/u);
  expect(await done('admin', 'group set own o1,c1')).toContain('policy approve');
});

it('an address that a global template shows needs an approver with rights in the protected virtual cluster', async () => {
  const request = async (who: string, line: string) =>
    /policy approve (\d+)/u.exec(await done(who, line))?.[1] ?? '';
  const hosts = site('hosts', '{% for n in nodes %}{{ n.address | default: "none" }} {% endfor %}');
  await done(
    'second',
    `policy approve ${await request('admin', `set files /etc/hosts --global --template --from ${hosts}`)}`,
  );
  const line = 'set network eth0 ip=10.0.1.9/24 --node o2';
  expect(await done('open', `${line} --dry-run`)).toContain('second person');
  await done('open', `policy deny ${await request('open', line)}`);
  const id = await request('open', line);
  expect(await done('admin', 'policy approvals closed')).toContain('eth0');
  await refused('colleague', `policy approve ${id}`);
  expect(await done('admin', 'file get /etc/hosts --node c1')).not.toContain('10.0.1.9');
  await done('second', `policy approve ${id}`);
  expect(await done('admin', 'file get /etc/hosts --node c1')).toContain('10.0.1.9');
});
