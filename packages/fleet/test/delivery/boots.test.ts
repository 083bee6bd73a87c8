/** Who gets the files of a node over HTTP, and which ones. */
import { anEmergencyStart, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { ADMIN, checks } from '../site.ts';
import {
  asNode,
  declare,
  declareSecret,
  http,
  OPERATOR,
  OUTSIDER,
  PASSWORD,
  twoClusters,
  VIEWER,
} from './http.ts';

const N1 = asNode('n1');
const LAB = { VCluster: 'lab' };
const ARCHIVES = ['.tar', '.tar.gz', '.cpio.gz', '/bundle'];
const ENDINGS = [...ARCHIVES, '/user-data', '/meta-data', '/cmdline'];

async function siteWithFiles() {
  const site = await twoClusters();
  await declareSecret(site);
  const restricted = { value: await site.store('only for root'), spec: { mode: 0o600 } };
  await declare(site, LAB, { files: { '/etc/motd': await site.store('welcome'), '/etc/own': restricted } });
  return site;
}

test.each([
  ['the node', N1, 'n1', ['welcome', 'only for root', PASSWORD]],
  ['the node as self', N1, 'self', ['welcome', 'only for root', PASSWORD]],
  ['an administrator', ADMIN, 'n1', ['welcome', 'only for root', PASSWORD]],
  ['an operator', OPERATOR, 'n1', ['welcome']],
  ['a viewer', VIEWER, 'n1', ['welcome']],
  ['a node of another virtual cluster', asNode('m1'), 'self', []],
])('%s gets only the files that it may read', async (_, sender, name, expected) => {
  const site = await siteWithFiles();
  for (const ending of ARCHIVES) {
    const { status, text, headers } = await http(site, sender, name + ending);
    const found = ['welcome', 'only for root', PASSWORD].filter((each) => text.includes(each));
    expect([status, headers['cache-control'], found], ending).toEqual([200, 'private, no-cache', expected]);
  }
});

test('the user data of cloud-init has secrets only for the node', async () => {
  const site = await siteWithFiles();
  const [own, shown] = [await http(site, N1, 'n1/user-data'), await http(site, OPERATOR, 'n1/user-data')];
  expect(shown.status).toBe(200);
  expect(shown.text.length).toBeLessThan(own.text.length);
});

test.each([
  ['another node', asNode('n2'), 403],
  ['an operator of another virtual cluster', OUTSIDER, 403],
  ['a caller without a certificate or a token', undefined, 401],
])('%s gets no file of a node', async (_, sender, status) => {
  const site = await twoClusters();
  for (const ending of [...ENDINGS, '/changes'])
    expect((await http(site, sender, `n1${ending}`)).status, ending).toBe(status);
});

test('a revoked node gets no file', async () => {
  const site = await twoClusters();
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n1' });
  for (const ending of ENDINGS) expect((await http(site, N1, `n1${ending}`)).status, ending).toBe(403);
  expect((await http(site, ADMIN, 'n1.tar')).status).toBe(403);
});

test('an administrator cannot wait for changes in the name of a node', async () => {
  expect((await http(await twoClusters(), ADMIN, 'n1/changes')).status).toBe(403);
});

test.each(['n9.tar', 'n1.zip', 'n1/network-config'])('%s is not found', async (path) => {
  expect((await http(await twoClusters(), ADMIN, path)).status).toBe(404);
});

test.each(['n1.tar', 'n1/bundle'])('%s is sent again only after a change', async (path) => {
  const site = await twoClusters();
  const { etag = '' } = (await http(site, N1, path)).headers;
  const statusFor = async (tag: string) =>
    (await http(site, N1, path, { headers: { 'if-none-match': tag } })).status;
  expect([await statusFor(etag), await statusFor(`"other", W/${etag}`)]).toEqual([304, 304]);
  await declare(site, LAB, { kernel: { 'vm.a': '1' } });
  expect(await statusFor(etag)).toBe(200);
});

test('an archive announces an emergency only to its nodes', async () => {
  const site = await twoClusters();
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n1' }) });
  expect((await http(site, N1, 'n1.tar')).headers['pact-emergency']).toBe('active');
  expect((await http(site, asNode('n2'), 'n2.tar')).headers['pact-emergency']).toBeUndefined();
});

test('only the nodes of a wave boot with its change, and none after the abort', async () => {
  const site = await twoClusters();
  site.node('n1').follow(checks('checking'));
  const id = await site.submit({ files: { '/etc/motd': await site.store('welcome') } });
  await site.secondsUntil(id, 'wave n1');
  const changed = async () => {
    const paths = [];
    for (const path of ['n1.tar', 'n1/bundle', 'n2.tar', 'n2/bundle'])
      if ((await http(site, asNode(path.slice(0, 2)), path)).text.includes('welcome')) paths.push(path);
    return paths;
  };
  expect(await changed()).toEqual(['n1.tar', 'n1/bundle']);
  await site.steer(id, 'abort');
  expect(await changed()).toEqual([]);
});

test('a cache gets the public parts of a bundle, until the node is revoked', async () => {
  const site = await siteWithFiles();
  const { text } = await http(site, N1, 'n1/bundle');
  const hashes = Array.from(text.matchAll(/^part ([\da-f]{64})/gmu), ([, hash]) => hash);
  const partsFor = async (name: string) => {
    let all = '';
    for (const hash of hashes)
      all += (await http(site, undefined, `/parts/${hash}`, { headers: { 'pact-node': name } })).text;
    return all;
  };
  const cached = await partsFor('n1');
  expect(cached).toContain('welcome');
  expect(cached).not.toMatch(new RegExp(`${PASSWORD}|only for root`, 'u'));
  expect(await partsFor('m1')).not.toContain('welcome');
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n1' });
  // The response does not reveal which nodes exist.
  expect(await partsFor('n1')).toBe(await partsFor('n9'));
});

test('an address leads to its node only while no other node declares it', async () => {
  const site = await twoClusters();
  const { addresses } = site.group.leader.parts.boots;
  const give = (Node: string, ip: string) => declare(site, { Node }, { network: { eth0: `ip=${ip}/24` } });
  await give('n1', '10.0.0.1');
  expect([await addresses.find('::ffff:10.0.0.1'), await addresses.find('10.0.0.2')]).toEqual([
    'n1',
    undefined,
  ]);
  await give('n1', '10.0.0.2');
  await give('n2', '10.0.0.1');
  await give('m1', '10.0.0.2');
  expect([await addresses.find('10.0.0.1'), await addresses.find('10.0.0.2')]).toEqual(['n2', undefined]);
});
