/** `pact-node commit`: who can commit the manual changes of a node, and what the journal then declares. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import {
  asNode,
  declare,
  declareSecret,
  http,
  OPERATOR,
  OUTSIDER,
  twoClusters,
  VIEWER,
  type Sender,
} from '../delivery/http.ts';
import { ADMIN, type Site } from '../site.ts';

const lineOf = (type: string, path: string, data = '', mode = '644') =>
  `${type} ${btoa(path)} ${mode} ada:users ${btoa(data)}`;
const FILE = lineOf('file', '/etc/a', 'new');

const commit = (site: Site, sender: Sender, lines: readonly string[], name = 'n1') =>
  http(site, sender, `${name}/commit`, { body: [`commit auto ${btoa('why')}`, ...lines].join('\n') });
const itemOf = (site: Site, key = '/etc/a', Node = 'n1') => site.state.effectiveItem({ Node }, 'files', key);

test.each([
  ['the node itself', asNode('n1'), 403],
  ['a viewer', VIEWER, 403],
  ['an operator of another virtual cluster', OUTSIDER, 403],
  ['a caller without a token', undefined, 401],
])('%s can neither commit nor store a content', async (_, sender, status) => {
  const site = await twoClusters();
  expect((await commit(site, sender, [FILE])).status).toBe(status);
  expect(site.state.fileContent(`sha256:${hash('sha256', 'new')}`)).toBeUndefined();
  // A malformed body or an unknown node gets the same response.
  expect((await commit(site, sender, [], 'n9')).status).toBe(status);
});

test('an operator commits in their own name, for one node and without a rollout', async () => {
  const site = await twoClusters();
  const sequence = site.state.entryCount;
  expect((await commit(site, OPERATOR, [FILE])).text).toBe(`committed ${sequence} to node n1\n`);
  expect([...site.state.entries({})].at(-1)).toMatchObject({
    author: { principal: OPERATOR.principal },
    message: 'why',
  });
  expect(itemOf(site)).toMatchObject({
    value: `sha256:${hash('sha256', 'new')}`,
    spec: { owner: 'ada:users' },
  });
  expect(itemOf(site, '/etc/a', 'n2')).toBeUndefined();
});

test('a policy with two persons also holds a commit from a node', async () => {
  const site = await twoClusters({ two_person_approval: true });
  expect((await commit(site, OPERATOR, [FILE])).text).toContain('a second person must approve it');
  expect(itemOf(site)).toBeUndefined();
});

test.each([
  ['no path', [], '1 to 100 paths'],
  ['101 paths', Array.from({ length: 101 }, (_, at) => lineOf('file', `/etc/${at}`)), '1 to 100 paths'],
  ['a malformed line', [FILE, 'socket'], 'line 3'],
  ['a relative path', [lineOf('file', 'etc/a')], 'cannot be declared'],
  ['a path that never existed', [lineOf('absent', '/etc/typo')], 'check the path'],
])('a commit with %s is refused', async (_, lines, reason) => {
  const { status, text } = await commit(await twoClusters(), ADMIN, lines);
  expect(text).toContain(reason);
  expect(status).toBe(400);
});

test('a commit for an unknown node is refused', async () => {
  expect((await commit(await twoClusters(), ADMIN, [FILE], 'n9')).status).toBe(404);
});

test.each([
  ['a link', {}, lineOf('link', '/etc/a', '/b'), { type: 'link', target: '/b' }],
  [
    'a directory',
    {},
    lineOf('directory', '/etc/a', '', '750'),
    { type: 'directory', mode: 0o750, owner: 'ada:users' },
  ],
  ['a deletion', {}, lineOf('absent', '/etc/a'), { type: 'absent' }],
  [
    'a file with a unit',
    { restart: ['a.service'] },
    FILE,
    { restart: ['a.service'], mode: 0o644, owner: 'ada:users' },
  ],
  ['a former template', { template: true } as const, FILE, { mode: 0o644, owner: 'ada:users' }],
])('the journal declares %s as the node has it', async (_, spec, line, expected) => {
  const site = await twoClusters();
  await declare(site, { VCluster: 'lab' }, { files: { '/etc/a': { value: await site.store('old'), spec } } });
  await commit(site, ADMIN, [line]);
  expect(itemOf(site)?.spec).toEqual(expected);
});

test('a file in /proc/sys becomes a sysctl', async () => {
  const site = await twoClusters();
  await commit(site, ADMIN, [lineOf('file', '/proc/sys/net/ipv4/tcp_rmem', '1\t2\t3\n')]);
  expect(site.state.effectiveItem({ Node: 'n1' }, 'kernel', 'net.ipv4.tcp_rmem')?.value).toBe('1 2 3');
});

test('a new version of a secret file stays secret, even if all users can read it', async () => {
  const site = await twoClusters();
  await declareSecret(site);
  expect((await commit(site, ADMIN, [lineOf('file', '/etc/key', 'new')])).text).toContain(
    'stored as a secret',
  );
  expect(site.state.contentAccess(itemOf(site, '/etc/key')?.value ?? '')).toBe('secret');
});
