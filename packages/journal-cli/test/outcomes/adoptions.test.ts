/** The rules by which reported package updates are shown and adopted. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseUpdates, type PackageInventory } from '@pact-journal/boot-files/internal/protocol';
import { expect, it } from 'vitest';
import { anInventory, SSL_FIX } from '../../../../tests/support/server/inventories.ts';
import { sharedJournal } from './shared-journal.ts';

const NODES = ['a1', 'a2', 'a3', 'b1', 'b2', 'c1', 'd1', 'e1', 'f1', 'h1', 'i1', 'i2', 'i3', 'j1'];
const FILE = 'files /etc/pact/updates';
const DOWNGRADE = 'packages can be downgraded';

const { folder, journal, pact } = await sharedJournal();
for (const node of NODES) await pact(`node assign ${node} ${node.charAt(0)} --create`);

const report = async (node: string, fields: Partial<PackageInventory> = { pending: [SSL_FIX] }) =>
  expect(await journal.post(node, 'updates', anInventory(fields))).toBe(204);
const fileOf = async (vcluster: string) =>
  parseUpdates(await pact(`file get /etc/pact/updates --vcluster ${vcluster}`));
const adopted = async (vcluster: string) =>
  (await fileOf(vcluster)).versions.map(({ name, version }) => `${name}=${version}`).join();

it('does not take unknown nodes for patched ones', async () => {
  expect(await pact('updates --vcluster a')).toContain('a[1-3]: unknown');
  expect(await pact('updates adopt', 1)).toContain('run "pact-node updates" there');
});

it('a node whose drift report names the file is not patched', async () => {
  await report('h1', { imageLacks: 2 });
  expect(await pact('updates --node h1')).toMatch(/h1: patched.*\n.*the image should be rebuilt/u);
  expect(await journal.post('h1', 'report', `${FILE}\n`)).toBe(204);
  expect(await pact('updates --node h1')).toContain('h1: pending');
});

it('adopts the security updates of all virtual clusters in one change, and keeps them in the next one', async () => {
  const pending = [
    SSL_FIX,
    { name: 'passwd', from: '1', version: '1:4.13+dfsg1-1' },
    { ...SSL_FIX, name: 'slurmd', heldBy: 'its pin\u001B' },
  ];
  for (const node of ['a1', 'a2', 'c1']) await report(node, { pending });
  expect(await pact('updates --security')).toMatch(
    /a\[1-2\]: pending .* ago\)\n.*without a security mark.*\n {2}slurmd .*\n {2}ssl 1 -> 2 \[security\]/u,
  );
  const plan = await pact('updates adopt --security --plan');
  for (const text of ['a[1-2]: held back: slurmd', 'a3: unknown', '1,10%,100%']) expect(plan).toContain(text);
  expect(plan).not.toContain('\u001B');
  expect((await pact('updates adopt --security --now')).match(/committed/gu)).toHaveLength(1);
  expect([await adopted('a'), await fileOf('a')]).toEqual(['ssl=2', await fileOf('c')]);
  expect(await pact('updates adopt --security')).toContain('nothing new to adopt');

  await journal.pass(1);
  const second = await pact('updates adopt --now');
  expect(second).not.toContain(DOWNGRADE);
  expect(await adopted('a')).toBe('passwd=1:4.13+dfsg1-1,ssl=2');
  const rollback = `rollback --change ${/committed (\d+)/u.exec(second)?.[1] ?? ''}`;
  for (const line of [`${rollback} --plan`, rollback]) expect(await pact(line)).toContain(DOWNGRADE);
  expect(await adopted('a')).toBe('ssl=2');
});

it('adopts the newest offer in any order of the reports, and never lowers an adopted version', async () => {
  const offers = Object.entries({ b1: '3.10', b2: '3.9' });
  const plans = [];
  for (const order of [offers, offers.toReversed()]) {
    for (const [node, version] of order) await report(node, { pending: [{ ...SSL_FIX, version }] });
    plans.push((await pact('updates adopt --vcluster b --security --plan')).split('/etc/pact/updates')[0]);
  }
  expect(plans[0]).toBe(plans[1]);
  expect(plans[0]).toMatch(/ssl 1 -> 3.10.*b1: offered 3.10.*b2: offered 3.9/su);
  await pact('updates adopt --vcluster b --now');
  await report('b2', { installed: 'ssl 3.10' });
  await report('b1');
  expect(await pact('updates adopt --vcluster b --now')).toContain('nothing new');
  expect(await pact('updates show ssl --vcluster b')).toMatch(
    /\nb1 +outdated +ssl +1 .*\nb2 +current +ssl +3.10 +20/u,
  );
  await report('b2', { pending: [{ ...SSL_FIX, version: '4' }] });
  await pact('updates adopt --vcluster b --now');
  expect(await adopted('b')).toBe('ssl=4');
});

it('a report makes a version outdated only in its virtual cluster, and is named as the reason', async () => {
  const pending = [{ ...SSL_FIX, name: 'slurmd', version: '99' }];
  await report('i1', {});
  await report('j1', { pending });
  expect(await pact('updates show slurmd')).toMatch(/\ni1 +current/u);
  await report('i2', { pending });
  expect(await pact('updates show slurmd --node i1')).toMatch(/\ni1 +outdated.*reported by i2\n/u);
});

it('the plan shows that only one node reports a security update, and what the others report', async () => {
  await report('i1', { installed: 'ssl 3' });
  await report('i2');
  await report('i3', { pending: [{ name: 'ssl', from: '1', version: '4' }] });
  expect(await pact('updates adopt --vcluster i --security --plan')).toContain(
    '  i1: no update offered for 3\n  i2: offered 2 as a security update\n  i3: offered 4\n',
  );
});

it('the plan names the restarts of each node, or that they are unknown', async () => {
  await report('i1', {
    pending: [{ ...SSL_FIX, restarts: ['ssh.service'] }],
    awaitsRestart: ['cron.service'],
  });
  await report('i2', { pending: [{ ...SSL_FIX, restarts: [] }] });
  await report('i3', {});
  expect(await pact('updates adopt --vcluster i --plan')).toMatch(
    /i1: will restart cron.service, ssh.service\ni3: .*unknown/u,
  );
});

it('plans reboots for the nodes that need one, and for similar nodes that have not reported the update', async () => {
  const line = 'updates adopt --vcluster i --vcluster j --plan';
  for (const node of ['i1', 'i2', 'i3']) await report(node);
  await report('j1', { pending: [SSL_FIX], awaitsReboot: ['dbus.service'] });
  expect(await pact(line)).toMatch(/rollout reboots j1\n.*\sj1: each node drains and reboots/su);
  expect(await pact(`${line} --reboot`)).toContain('reboots each node');

  await report('j1');
  await report('i1', { pending: [{ ...SSL_FIX, needsReboot: true }] });
  await report('i3', {});
  expect(await pact(line)).toMatch(/i3: presumably needs a reboot.*rollout reboots i\[1,3\]\n/su);
  for (const fields of [{ installed: 'ssl 2' }, { installed: 'passwd 1' }, { imageLacks: 0 }]) {
    await report('i3', fields);
    expect(await pact(line)).toContain('rollout reboots i1\n');
  }
});

it('starts a rollout with reboots once the loss is accepted, and a second adoption takes it over', async () => {
  const kernel = { ...SSL_FIX, name: 'kernel.x86_64', needsReboot: true, isIrreversible: true };
  await report('d1', { pending: [kernel] });
  const [line, accept] = ['updates adopt --vcluster d', '--accept-loss package:kernel'];
  expect(await pact(line, 4)).toContain(`${accept},`);
  expect(await pact(`${line} --plan`)).toContain(accept);
  expect(await pact(`${line} ${accept}`)).toMatch(
    /update of kernel.*the rollout reboots d1.*started rollout-/su,
  );
  expect(await pact(line)).toContain('nothing new to adopt');
  await report('d1', { pending: [kernel, SSL_FIX] });
  expect(await pact(`${line} ${accept} --queue`, 4)).toContain('already changes the adopted updates');
  expect(await pact(`${line} ssl=2`, 4)).toContain(`${accept},`);
  expect(await pact(`${line} ssl=2 ${accept}`)).toMatch(
    /2 updates.*the rollout reboots d1.*started rollout-.*replaces .*pact\/updates/su,
  );
  expect(await pact(line)).toContain('nothing new to adopt');
  await pact('rollout abort');
});

it('a site neither prunes nor exports the file, and only a move loses it without a warning', async () => {
  await report('e1');
  await pact('updates adopt --vcluster e --now');
  const site = join(folder, 'site.toml');
  writeFileSync(site, 'name = "e"\ncomplete = true\n[vclusters.e.files."/etc/motd"]\ncontent = "hi"\n');
  await pact(`apply ${site} --prune`);
  expect(await adopted('e')).toBe('ssl=2');
  for (const line of ['export', 'export --vcluster e', `export ${join(folder, 'exported')}`])
    expect((await pact(line)).match(/.*pact\/updates/gu)).toEqual(['left out /etc/pact/updates']);
  expect(await pact(`set ${FILE} --vcluster e --content ssl`, 2)).toContain('line 1');
  expect(await pact('node assign e1 h --plan')).not.toContain(DOWNGRADE);
  for (const line of [`set ${FILE} --content adoptions --plan`, `unset ${FILE} --now`])
    expect(await pact(`${line} --vcluster e`)).toContain(DOWNGRADE);
});

it('the end of a managed pin names the command that keeps its version', async () => {
  await report('f1');
  const site = join(folder, 'pins.toml');
  writeFileSync(site, '[vclusters.f.packages]\nhtop = "*"\n');
  await pact('set packages slurmd 1 --vcluster f');
  expect(await pact('unset packages slurmd --vcluster f --plan')).not.toContain(DOWNGRADE);
  await pact('policy set f --set manage_packages=true');
  expect(await pact(`apply ${site} --prune`)).toMatch(
    /f1: packages can be downgraded.*slurmd.*updates adopt NAME=VERSION/u,
  );
  expect(await pact('updates adopt slurm=1', 4)).toContain('no node has reported');
  expect(await pact('updates adopt slurmd=1*', 2)).toContain('exact version');
  await pact('updates adopt slurmd=1 --vcluster f --now');
  expect(await adopted('f')).toBe('slurmd=1');
  expect(await pact('unset packages htop --vcluster f')).toMatch(/downgraded: the dependencies .* htop/u);
});

it('of two simultaneous adoptions, none is lost silently', async () => {
  const names = ['passwd=7', 'ssl=7'];
  const results = await Promise.all(
    names.map((name) => journal.run(`updates adopt ${name} --vcluster=h --now`)),
  );
  expect(await adopted('h')).toBe(names.filter((_, at) => results[at]?.code === 0).join());
});
