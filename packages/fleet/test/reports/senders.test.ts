/** Only a node itself can report, and a malformed report is refused. */
import { hash } from 'node:crypto';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { asNode, declare, FACTS, http, OPERATOR, twoClusters } from '../delivery/http.ts';
import { anInventory } from '../inventories.ts';
import { ADMIN, aSite, checks, type Site } from '../site.ts';

const N1 = asNode('n1');

const batchOf = (record: object = {}, fields: object = {}) =>
  JSON.stringify({
    stream: 'a'.repeat(16),
    first: 0,
    records: [
      { type: 'command', at: '2026-01-01T00:00:00.000Z', detail: 'uptime', person: 'ada', ...record },
    ],
    ...fields,
  });
const questionOf = (fields: object = {}) =>
  JSON.stringify({ type: 'file', path: '/a', nodes: ['n2'], ...fields });

test.each([
  ['report', 'version 0', 204, 'version -1'],
  ['records', batchOf(), 204, batchOf({ type: 'other' })],
  ['updates', JSON.stringify(anInventory()), 204, '{}'],
  ['declared', questionOf(), 200, questionOf({ nodes: Array.from({ length: 501 }, () => 'n2') })],
  ['observed', '1 stamp\n', 200, 'works login n1\n'],
  ['slurm', '{"total":2,"outages":[],"isStale":false}', 200, '{"total":-1,"outages":[],"isStale":false}'],
])('only the node can send to /%s, and only a valid body', async (route, body, accepted, malformed) => {
  const site = await twoClusters({ observers: ['n1'] });
  await declare(site, 'Global', { files: { '/etc/pact/slurm': await site.store('account=a') } });
  const statuses = [];
  for (const sender of [undefined, asNode('n2'), OPERATOR, ADMIN, N1])
    statuses.push((await http(site, sender, `n1/${route}`, { body })).status);
  expect(statuses).toEqual([401, 403, 403, 403, accepted]);
  expect((await http(site, N1, `self/${route}`, { body })).status).toBe(accepted);
  expect((await http(site, N1, `n1/${route}`, { body: malformed })).status).toBe(400);
});

test.each([
  ['its differences', 'version 1\nkernel vm.a\nfiles /etc/a b', 1, ['/etc/a b']],
  ['a version that the journal lacks as a difference', 'version 999', undefined, ['/etc/pact/version']],
])('the report of a node records %s', async (_, body, version, files) => {
  const site = await twoClusters();
  await http(site, N1, 'n1/report', { body });
  const [entry, ...others] = site.state.entries({ entry_types: ['DriftDetected'] });
  expect([entry?.scope, entry?.state_delta?.files.map(({ key }) => key), others]).toEqual([
    { Node: 'n1' },
    files,
    [],
  ]);
  expect(site.state.reports.of('n1').booted_version ?? undefined).toBe(version);
});

test.each([
  ['all', 204, FACTS],
  ['too few', 400, 'cpus=1'],
])('a report with %s facts gets %i', async (_, status, facts) => {
  const site = await twoClusters();
  const sent = { body: 'version 0', headers: { 'pact-facts': facts } };
  expect((await http(site, N1, 'n1/report', sent)).status).toBe(status);
});

test('a record counts once, for the node that has sent it, and cannot pose as the journal', async () => {
  const site = await twoClusters();
  const body = batchOf({ person: 'system:journal' }, { node_id: 'n2' });
  await http(site, N1, 'n1/records', { body });
  await http(site, N1, 'n1/records', { body });
  expect([...site.state.operations({})]).toMatchObject([
    { scope: { Node: 'n1' }, author: { principal: '"system:journal"' } },
  ]);
});

test('a node can have one batch of records waiting, and other nodes share its commit', async () => {
  const site = await twoClusters();
  const sent = ['n1', 'n1', 'n2'].map((name) => site.node(name).requests.post('records', batchOf()));
  await site.pass(1);
  expect(await Promise.all(sent)).toEqual([204, 503, 204]);
  expect([...site.state.operations({})]).toHaveLength(2);
});

test('the digest of an inventory is enough after another node has sent the text', async () => {
  const site = await twoClusters();
  const body = JSON.stringify(anInventory({ installed: 'rare 1\n' }));
  const digest = { body: `sha256:${hash('sha256', body)}` };
  expect(await http(site, N1, 'n1/updates', digest)).toMatchObject({ status: 200, text: 'send\n' });
  await http(site, asNode('n2'), 'n2/updates', { body });
  expect((await http(site, N1, 'n1/updates', digest)).status).toBe(204);
  expect((await http(site, asNode('n9'), 'n9/updates', digest)).status).toBe(404);
});

const answerTo = async (site: Site, question: object) =>
  (await http(site, N1, 'n1/declared', { body: questionOf(question) })).text.trim();

test.each([
  [{ path: '/a' }, 'yes'],
  [{ path: '/a', nodes: ['m1'] }, 'no'],
  [{ path: '/a', nodes: ['m1', 'n9', 'n2'] }, 'yes'],
  [{ path: '/a', type: 'directory' }, 'no'],
  [{ path: '/b' }, 'no'],
  [{ path: '/initial', type: 'initial' }, 'yes'],
  [{ path: '/purged', type: 'purge' }, 'yes'],
  [{ path: '/purged', type: 'directory' }, 'no'],
  [{ path: '/edited', type: 'edit' }, 'yes'],
])('whether other nodes declare %j on shared storage: %s', async (question, answer) => {
  const site = await twoClusters();
  const value = await site.store('a\n');
  const files = {
    '/a': value,
    '/initial': { value, spec: { initial: true } },
    '/purged': { value: null, spec: { type: 'directory', purge: true } },
    '/edited': { value, spec: { edit: 'lines' } },
  } as const;
  await declare(site, { VCluster: 'lab' }, { files });
  expect(await answerTo(site, question)).toBe(answer);
});

test('a node declares the paths of its wave, unless it is revoked', async () => {
  const site = await twoClusters();
  site.node('n1').follow(checks('checking'));
  await site.secondsUntil(await site.submit({ files: { '/a': await site.store('a') } }), 'wave n1');
  expect([await answerTo(site, { nodes: ['n1'] }), await answerTo(site, { nodes: ['n2'] })]).toEqual([
    'yes',
    'no',
  ]);
  await declare(site, { Node: 'n2' }, { files: { '/b': await site.store('b') } });
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n2' });
  expect(await answerTo(site, { path: '/b' })).toBe('no');
});

test('a member without a majority does not confirm that another node declares a path', async () => {
  const site = await aSite({ members: 3, nodes: ['n1', 'n2'] });
  await declare(site, { Node: 'n2' }, { files: { '/a': await site.store('a') } });
  expect(await answerTo(site, { path: '/a' })).toBe('yes');
  for (const id of [1, 2, 3])
    if (site.group.member(id) !== site.group.leader) await site.group.stopMember(id);
  expect(await http(site, N1, 'n1/declared', { body: questionOf() })).toMatchObject({
    status: 503,
    text: expect.stringContaining('reaches no majority'),
  });
});
