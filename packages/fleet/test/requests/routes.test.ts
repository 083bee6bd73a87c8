/** Which node a path names, and which callers can use it. */
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { inNetworks } from '../../src/requests/networks.ts';
import { ADMIN, aSite } from '../site.ts';
import { asNode, send, settled, type Sent } from './http.ts';

test('a node reaches only its own paths, by its name or as self', async () => {
  const site = await aSite({ nodes: ['n1', 'n2', 'r1:n3'] });
  const cases: [string, Sent, number][] = [
    ['self/changes', {}, 412],
    ['r1%3An3/changes', { identity: asNode('r1:n3') }, 412],
    ['n2/changes', {}, 403],
    ['n1/changes', { identity: ADMIN }, 403],
    ['n1/changes', { identity: undefined }, 401],
    ['n1/changes', { body: '' }, 404],
    ['%zz/changes', {}, 404],
    ['/changes', {}, 404],
    ['self.tar', { identity: ADMIN }, 404],
    ['n2/report', { body: '' }, 403],
  ];
  for (const [path, sent, status] of cases) {
    const { response } = send(site.group.leader, `/boot/${path}`, { identity: asNode('n1'), ...sent });
    expect.soft((await response).status, `${path} ${JSON.stringify(sent)}`).toBe(status);
  }
});

test.each([
  ['n1.tar', 200],
  ['self.tar.gz', 200],
  ['n1/changes', 412],
])(
  'a member that lacks the assignment of a node catches up before it responds to %s',
  async (path, status) => {
    const site = await aSite({ members: 3, nodes: [] });
    const { group } = site;
    const follower = group.member(group.leader === group.member(1) ? 2 : 1);
    await site.commit({ type: 'AssignNode', author: anIdentity(), node_id: 'n1', vcluster_id: 'lab' });
    expect(follower.state.assignment('n1')).toBeUndefined();
    const { response } = send(follower, `/boot/${path}`, { identity: asNode('n1') });
    expect((await settled(group, response)).status).toBe(status);
  },
);

test.each([
  [[], '10.0.0.5', false],
  [['10.0.0.5'], '10.0.0.6', false],
  [['10.0.0.5/24'], '10.0.0.255', true],
  [['10.0.0.5/24'], '10.0.1.0', false],
  [['10.0.0.5/24'], '::ffff:10.0.0.6', true],
  [['dhcp', '10.1.0.0/16', 'fd00::1/64'], 'fd00:0::2', true],
  [['fd00::1'], 'fd00:0::1', true],
  [['fd00::1/64'], 'fd01::1', false],
  [['0.0.0.0/0'], '', false],
])('the networks %j contain %j: %s', (networks, address, expected) => {
  expect(inNetworks(networks)(address)).toBe(expected);
});
