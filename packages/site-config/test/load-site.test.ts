import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSite } from '../src/testing.ts';

const SITE = join(import.meta.dirname, '../../../apps/examples/slurm-site');

test('the files of a node follow changes of variables, groups and assignments', async () => {
  const site = await loadSite(SITE);
  expect([site.file('login1', '/etc/motd'), site.file('cpu001', '/etc/motd')]).toEqual([
    expect.stringContaining('Welcome to example.'),
    undefined,
  ]);
  await site.change({ groups: { login: { variables: { cluster: 'lab' } } } });
  expect(site.file('login1', '/etc/motd')).toContain('Welcome to lab.');
  await site.change({
    groups: { login: { nodes: 'login1,cpu001' } },
    vclusters: { service: { nodes: 'cpu002' } },
  });
  expect(site.file('cpu001', '/etc/motd')).toContain('not on cpu001');
  expect(site.journal.assignment('cpu002')).toBe('service');
  for (const path of ['/etc/hostname', '/etc//hostname', '/etc/./hostname/'])
    expect(site.file('cpu001', path)).toBe('cpu001\n');
  expect(site.entry('cpu001', '/etc//motd/')).toEqual(site.entry('cpu001', '/etc/motd'));
  expect(site.file('cpu001', '/etc/sysctl.d/90-pact.conf')).toMatch(/vm.swappiness ?= ?1/u);
});

test('mistakes are errors, and a refused change leaves the site as it was', async () => {
  const site = await loadSite(SITE);
  expect(() => site.file('login9', '/etc/motd')).toThrow('no node "login9"');
  await expect(
    site.change({ global: { files: { '/etc/a': { content: 'a' }, '/etc/b': { contnet: 'b' } } } }),
  ).rejects.toThrow('contnet');
  expect(site.file('login1', '/etc/a')).toBeUndefined();
  await site.change({
    global: { files: { '/etc/a': { content: '{{ variables.switch }}', template: true } } },
  });
  expect(() => site.file('login1', '/etc/a')).toThrow(/login1 does not get \/etc\/a: .*switch/u);
});

test('a test can read links, owners, edits, bytes and policies', async () => {
  const site = await loadSite(SITE);
  expect(site.journal.policy('compute').record_sessions).toEqual(['root']);
  expect(site.entry('cpu001', '/etc/localtime')).toMatchObject({ type: 'link' });
  expect(site.file('cpu001', '/etc/localtime')).toContain('zoneinfo');
  await site.change({
    vclusters: { compute: { policy: { two_person_approval: true, required_rollout: '1' } } },
  });
  const files = {
    '/opt/a': { directory: true, mode: '2750', owner: 'slurm:root' },
    '/opt/b': { lines: ['x'], part: 'one' },
  };
  await site.change({ vclusters: { compute: { files } } });
  expect(site.journal.policy('compute')).toMatchObject({ two_person_approval: true, required_rollout: '1' });
  expect(site.entry('cpu001', '/opt/a')).toMatchObject({
    type: 'directory',
    mode: 0o2750,
    owner: 'slurm:root',
  });
  expect(site.entry('cpu001', '/opt/b')).toEqual({ type: 'edit', owner: '', content: Buffer.from('x\n') });
  expect([site.file('cpu001', '/opt/a'), site.entry('login1', '/opt/a')]).toEqual(['', undefined]);
});
