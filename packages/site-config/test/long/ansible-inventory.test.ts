/** An inventory gives each host the same groups and values as in Ansible. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { readSource, readSourceAt } from '../../src/import/read.ts';
import { Omissions, type Source } from '../../src/import/source.ts';

const FILES = {
  '1-hosts': String.raw`
solo sysctl="{\"vm.quoted\": 1}"
  [a]
x[:2]
r[a:c:2]n[08:10]:2222 sysctl_more="{'vm.range': 2}" # a comment
[z]
x1 sockets=2 disks="['a', 'b']"
[a:vars]
ansible_group_priority=10
sysctl={"vm.priority": 1}
[z:vars]
cores=7  # checked
room="a b" # checked
row=c # stays
sysctl={"vm.priority": 60}
[top:children]
a
[top:vars]
sysctl={"vm.depth": 0}
sysctl_more={"vm.top": 3}
sysctl_file={"vm.inventory": 1}
`,
  '2-more.yml': `
all:
  vars:
    defaults: &defaults
      sysctl: &base {vm.merged: 1, vm.own: 1}
  children:
    gpu: ~
    one: {hosts: y1}
    two:
      hosts:
        y2: {<<: *defaults}
        y3: {sysctl: {<<: *base, vm.own: 2}}
        x2: {sysctl_more: ~}
`,
  'README.md': 'Not an inventory.',
  'group_vars/all.yml':
    'sysctl_file: {vm.all: 1}\nrack: 1\nusers: [{admin: False, uid: 5}]\nbig: True\ngpu: no\nword: "no"',
  'group_vars/z/1.yml': 'sysctl_file: {vm.first: 1}\nrack: 2',
  'group_vars/z/2.json': '{"sysctl_file": {"vm.second": 2}}',
  'group_vars/one': 'sysctl: [{name: vm.listed, value: 4}]',
  'group_vars/one.yml': 'sysctl: {vm.unread: 1}',
  'host_vars/y2.yaml': 'sysctl_file: {vm.host: 5}\nrack: 3',
};

function hostsOf({ nodes }: Source): Record<string, { groups: readonly string[]; values: object }> {
  return Object.fromEntries(
    nodes.map(({ name, groups, settings }) => [
      name,
      {
        groups: groups.filter((group) => group !== 'ungrouped').sort(),
        // The printed form has the groups in another order.
        values: Object.fromEntries(
          [...settings.values()]
            .filter(({ item }) => !item.key.endsWith('group_order'))
            .map(({ item }) => [item.key, item.value]),
        ),
      },
    ]),
  );
}

test('a folder, and what ansible-inventory prints for it, have the same hosts', async (context) => {
  needs(context, 'ansible-inventory');
  const home = mkdtempSync(join(tmpdir(), 'pact-ansible-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const folder = join(home, 'inventory');
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const text = execFileSync('ansible-inventory', ['--inventory', folder, '--list'], {
    encoding: 'utf8',
    stdio: 'pipe',
    env: {
      PATH: process.env['PATH'],
      HOME: home,
      LC_ALL: 'C.UTF-8',
      ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: '1',
    },
  });
  const omitted = new Omissions();
  const hosts = hostsOf(await readSourceAt({ stdin: process.stdin, out: console }, folder, omitted));
  expect(hosts).toEqual(hostsOf(readSource({ name: 'list', text }, new Omissions())));
  expect(Object.keys(hosts)).toHaveLength(13);
  expect(['y3', 'x1', 'y2'].map((name) => hosts[name]?.values)).toMatchObject(
    ['1', '2', '3'].map((rack) => ({ '/etc/pact/variables/rack': rack })),
  );
  expect(hosts['x1']?.values).toMatchObject({ 'vm.priority': '1', 'vm.top': '3', 'vm.second': '2' });
  expect(hosts['y3']?.values).toMatchObject({ 'vm.merged': '1', 'vm.own': '2', 'vm.all': '1' });
  expect(omitted.lists.flatMap(([, names]) => names)).toContain(join(folder, 'group_vars/one.yml'));
});
