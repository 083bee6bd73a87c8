/** The fixture, `submit` and the command line give the same answer for an item. */
import { once } from 'node:events';
import {
  aCommit,
  anIdentity,
  aDelta,
  aRollback,
  JournalFixture,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { client, pact, startJournal } from './requests.ts';
import { apply } from '../outcomes/site.ts';

const scope = vcluster('a');
const NOW = { delivery: { now: true } };

test.each([
  ['files', '/etc/issue', 'hello'],
  ['services', 'sshd.service', 'runing'],
  ['kernel', 'vm.swappiness=1', '1'],
  ['mounts', 'scratch', 'x'],
  ['network', 'eth0', 'gw=10.0.0.1'],
  ['packages', 'vim', 'latest'],
])('%s %s %s is refused in the same words, and commit warns', async (kind, key, value) => {
  await startJournal();
  const values = { [kind]: { [key]: kind === 'mounts' ? { value, spec: { fs_type: 'nfs' } } : value } };
  const entry = aCommit(scope, values);
  const warned = once(process, 'warning');
  const { sequence } = await client.commit({ vcluster: 'a' }, values);
  const [{ message }] = (await warned) as [Error];
  expect(message).toContain(`${kind} ${key}: `);

  expect(() => new JournalFixture().submit(entry)).toThrow(message);
  const set = `set ${kind} ${key} ${value} --vcluster a --now${kind === 'mounts' ? ' --type nfs' : ''}`;
  expect(await pact(set, 2)).toContain(message);
  const change = { groups: [], moves: [], values: [{ scope, state_delta: aDelta(values) }] };
  for (const request of [{ entry }, { change, author: anIdentity() }])
    for (const dryRun of [true, false])
      await expect(client.submit(request, { dryRun })).rejects.toThrow(message);

  await client.submit({ entry: aCommit(scope, { [kind]: { [key]: null } }) }, NOW);
  await client.submit({ entry: aRollback(scope, sequence) }, NOW);
  await client.submit({ entry }, { ...NOW, force: true });
  await pact(`${set} --force`);
});

test('an item that nodes do not get has the same warning', async () => {
  await startJournal();
  const entry = aCommit(scope, { services: { 'a.service': 'running' }, files: { '/a': 'sha256:1' } });
  const warnings: string[] = [];
  new JournalFixture({ onWarning: (text) => warnings.push(text) }).submit(entry);
  expect(warnings).toHaveLength(2);
  expect((await client.submit({ entry }, NOW)).notes).toEqual(warnings);
});

test('a site can keep an invalid item that the journal has, but cannot add one', async () => {
  await startJournal();
  const site = '[vclusters.a]\nservices."nvidia*" = "disabled"\n';
  await expect(apply(site)).rejects.toThrow('expected the name of a unit');
  await apply(site, '--force --now');
  expect(await apply(`${site}kernel.vm.b = 1`)).toMatch(/started rollout.*expected the name of a unit/su);
});

test.each(['gateway 10.0.0.254', 'dns=10.0.0.2 10.0.0.3', 'gw=10.0.0.2 up'])(
  'the lost part of an interface with "%s" causes a warning',
  (words) => {
    const entry = aCommit(scope, { network: { eth0: `ip=10.0.0.1/24 ${words}` } });
    expect(() => new JournalFixture({ strict: true }).submit(entry)).toThrow(
      'write each attribute as NAME=VALUE',
    );
  },
);

test.each([
  ['//nas/lab', 'user=ada,password=hunter2'],
  ['//nas/lab', 'username=ada%hunter2'],
  ['//nas/lab', 'pwd=hunter2'],
  ['//nas/lab', 'credentials=ada:hunter2'],
  ['lab:', 'account-key=hunter2'],
  ['mon:/', 'name=admin,secret=hunter2'],
  ['https://ada:hunter2@nas/dav', 'ro'],
])('the password in the mount of %s with %s is refused everywhere', async (value, options) => {
  await startJournal();
  const values = { mounts: { '/lab': { value, spec: { fs_type: 'cifs', options } } } };
  const [entry, refusal] = [aCommit(scope, values), 'mounts /lab: contains a password'];
  expect(() => new JournalFixture().submit(entry)).toThrow(refusal);
  const change = { groups: [], moves: [], values: [{ scope, state_delta: aDelta(values) }] };
  for (const request of [{ entry }, { change, author: anIdentity() }])
    await expect(client.submit(request, { dryRun: true })).rejects.toThrow(refusal);
  expect(await pact(`set mounts /lab ${value} --type cifs --options ${options} --vcluster a`, 4)).toContain(
    refusal,
  );
  const site = `[vclusters.a.mounts."/lab"]\nsource = "${value}"\ntype = "cifs"\noptions = "${options}"\n`;
  await expect(apply(site)).rejects.toThrow(refusal);
});

test.each(['credentials=/lab.cred', 'token=/etc/lab/token', 'use_token=true', 'bypass=1'])(
  'the mount option %s is accepted everywhere',
  async (options) => {
    await startJournal();
    const mounts = { '/lab': { value: '//nas/lab', spec: { fs_type: 'cifs', options } } };
    new JournalFixture().submit(aCommit(scope, { mounts }));
    await pact(`set mounts /lab //nas/lab --type cifs --options ${options} --vcluster b`);
    await apply(`[vclusters.a.mounts."/lab"]\nsource = "//nas/lab"\ntype = "cifs"\noptions = "${options}"\n`);
  },
);

test('a broken Liquid template passes neither a dry run nor a strict test', async () => {
  await startJournal();
  const [fixture, text] = [new JournalFixture({ rules: 'newest', strict: true }), '{% if node.name %}'];
  await client.storeContent(Buffer.from(text), anIdentity());
  const spec = { template: true, syntax: 'liquid' } as const;
  const entry = aCommit(scope, { files: { '/a': { value: fixture.storeContent(text), spec } } });
  await expect(client.submit({ entry }, { dryRun: true })).rejects.toThrow('not closed');
  expect(() => fixture.submit(entry)).toThrow('not checked');
});
