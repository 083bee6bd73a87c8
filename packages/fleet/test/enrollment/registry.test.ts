/** How people register, move, list and decommission nodes. */
import { status } from '@grpc/grpc-js';
import { enrollment } from '@pact-journal/journal-proto';
import { runLeaderJobs } from '@pact-journal/journal/internal/member';
import { expect, onTestFinished, test } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { ADMIN } from '../site.ts';
import { enrolledSite, MAC, OTHER_MAC, registeredSite, REGISTRY } from './machines.ts';

const OPERATOR = aUser('ops@example.org', 'pact-ops-lab');
const INFINIBAND = `${'80:'.repeat(19)}01`;
const hardware = (macAddress: string) => ({ macAddress, bmcSerial: '', extra: {} });

test.each([
  [' aa:bb:cc:00:00:12 ', 'aa:bb:cc:00:00:12'],
  ['AABBCC000012', 'aa:bb:cc:00:00:12'],
  ['aabb.cc00.0012', 'aa:bb:cc:00:00:12'],
  ['aa:bb:cc:00:00:12:00:01', 'aa:bb:cc:00:00:12:00:01'],
  [INFINIBAND, INFINIBAND],
])('the MAC address %j is registered as %s', async (written, macAddress) => {
  const { inspect, register } = await registeredSite();
  await register('n2', written, ' SN2 ');
  expect(await inspect('n2')).toMatchObject({
    enrollmentState: 'Registered',
    enrolledBy: ADMIN.principal,
    hardwareIdentity: { macAddress, bmcSerial: 'SN2' },
    activeSessions: 0,
  });
});

test('a registration is refused if the node could never enroll, or if its name or address is taken', async () => {
  const { inspect, register } = await registeredSite();
  const refused: [Parameters<typeof register>, string][] = [
    [['', OTHER_MAC], 'node_id'],
    [['n2@other', OTHER_MAC], 'only letters'],
    [['n2/n1', OTHER_MAC], 'only letters'],
    [['n'.repeat(254), OTHER_MAC], 'node_id'],
    [['n2', ' '], 'is missing'],
    [['n2', '02:00:00:00:02'], 'is not the address'],
    [['n2', `${OTHER_MAC}:01`], 'is not the address'],
    [['n2', '00:00:00:00:00:00'], 'is not the address'],
    [['n2', 'FF-FF-FF-FF-FF-FF'], 'is not the address'],
    [['n2', OTHER_MAC, 'S\nN'], 'control characters'],
    [['n2', '020000000001'], 'HARDWARE_IDENTITY_CONFLICT'],
    [['n1', OTHER_MAC], 'NODE_ALREADY_ENROLLED'],
  ];
  for (const [request, reason] of refused)
    await expect(register(...request), request.join()).rejects.toThrow(reason);
  await expect(inspect('n2')).rejects.toMatchObject({ code: status.NOT_FOUND });
});

test('a large batch registers each valid node, and reports the others in their places', async () => {
  const { call, inspect } = await registeredSite();
  const nodes = Array.from({ length: 258 }, (_, at) => ({
    nodeId: `b${String(at)}`,
    hardwareIdentity: hardware(at === 1 ? MAC : `04000000${String(at).padStart(4, '0')}`),
  }));
  const { failed, results, succeeded } = await call(REGISTRY.batchRegisterNodes, { nodes });
  expect({ failed, succeeded }).toEqual({ failed: 1, succeeded: 257 });
  expect(results.map(({ nodeId }) => nodeId)).toEqual(nodes.map(({ nodeId }) => nodeId));
  expect(results[1]).toMatchObject({ success: false, error: expect.stringContaining('for node n1') });
  expect((await inspect('b257')).enrolledBy).toBe(ADMIN.principal);
});

/** n1 is active in `lab`, n2 is in `ml`, and n3 has no virtual cluster. */
async function threeNodes() {
  const registry = await enrolledSite();
  await registry.register('n2', OTHER_MAC);
  await registry.register('n3', '02:00:00:00:00:03');
  await registry.site.assign('n1');
  await registry.site.assign('n2', 'ml');
  const list = async (filter: Partial<enrollment.ListNodesRequest>, user = ADMIN) =>
    (await registry.call(REGISTRY.listNodes, enrollment.ListNodesRequest.create(filter), user)).nodes;
  return { ...registry, list };
}

test('the list has the nodes that match all filters and that the caller can read', async () => {
  const { list } = await threeNodes();
  const cases: [...Parameters<typeof list>, string[]][] = [
    [{}, ADMIN, ['n1', 'n2', 'n3']],
    [{ stateFilter: 'ACTIVE' }, ADMIN, ['n1']],
    [{ vclusterFilter: 'ml' }, ADMIN, ['n2']],
    [{ unassignedOnly: true }, ADMIN, ['n3']],
    [{ stateFilter: 'registered', vclusterFilter: 'lab' }, ADMIN, []],
    [{}, OPERATOR, ['n1']],
    [{ vclusterFilter: 'ml' }, OPERATOR, []],
    [{ unassignedOnly: true }, OPERATOR, []],
    [{}, aUser('eve@example.org', 'pact-viewer-ml'), ['n2']],
  ];
  for (const [filter, user, expected] of cases) {
    const names = (await list(filter, user)).map(({ nodeId }) => nodeId);
    expect(names, JSON.stringify([filter, user?.roles])).toEqual(expected);
  }
});

test('the list describes each node, and refuses an unknown state', async () => {
  const { list } = await threeNodes();
  expect(await list({}, OPERATOR)).toEqual([
    {
      nodeId: 'n1',
      enrollmentState: 'Active',
      vclusterId: 'lab',
      macAddress: MAC,
      lastSeen: '2026-01-01T00:00:01.000Z',
    },
  ]);
  await expect(list({ stateFilter: 'up' })).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
});

test('an operator can only inspect the nodes of their virtual cluster', async () => {
  const { call, inspect } = await threeNodes();
  expect((await inspect('n1', OPERATOR)).vclusterId).toBe('lab');
  const node = { nodeId: 'n4', hardwareIdentity: hardware('02:00:00:00:00:04') };
  const results = await Promise.allSettled([
    inspect('n2', OPERATOR),
    inspect('n3', OPERATOR),
    call(REGISTRY.registerNode, node, OPERATOR),
    call(REGISTRY.batchRegisterNodes, { nodes: [node] }, OPERATOR),
    call(REGISTRY.decommissionNode, { nodeId: 'n1', force: true }, OPERATOR),
    call(REGISTRY.moveNode, { nodeId: 'n2', toVclusterId: 'lab' }, OPERATOR),
  ]);
  expect(results).toMatchObject(results.map(() => ({ reason: { code: status.PERMISSION_DENIED } })));
});

test('a node can be assigned, moved and unassigned, but a misspelled name creates no node', async () => {
  const { call, inspect } = await registeredSite();
  await call(REGISTRY.assignNode, { nodeId: 'n1', vclusterId: 'lab' });
  expect(await call(REGISTRY.moveNode, { nodeId: 'n1', toVclusterId: 'ml' })).toMatchObject({
    fromVclusterId: 'lab',
  });
  await expect(call(REGISTRY.moveNode, { nodeId: 'n1', toVclusterId: '' })).rejects.toThrow('to_vcluster_id');
  expect((await inspect()).vclusterId).toBe('ml');
  await call(REGISTRY.unassignNode, { nodeId: 'n1' });
  expect((await inspect()).vclusterId).toBe('');
  await expect(call(REGISTRY.assignNode, { nodeId: 'm1', vclusterId: 'lab' })).rejects.toThrow(
    'NODE_NOT_ENROLLED',
  );
});

test('a move that needs an approval is not reported as done', async () => {
  const { call, inspect, site } = await threeNodes();
  await site.setPolicy({ two_person_approval: true });
  await expect(call(REGISTRY.moveNode, { nodeId: 'n2', toVclusterId: 'lab' })).rejects.toThrow(/approv/u);
  expect((await inspect('n2')).vclusterId).toBe('ml');
});

test('a connected node is decommissioned only with force, which ends its connections', async () => {
  const { decommission, first, inspect, site } = await threeNodes();
  const statesAtEnd: unknown[] = [];
  site.group.leader.host.security.endRevoked = () =>
    void statesAtEnd.push(site.state.registry.get('n1')?.state);
  site.node('n1').follow();
  await expect(decommission()).rejects.toThrow('1 open sessions: use force');
  expect(await inspect()).toMatchObject({ enrollmentState: 'Active', activeSessions: 1 });
  expect(await decommission(true)).toMatchObject({ sessionsTerminated: 1, certSerialRevoked: first });
  expect(statesAtEnd).toEqual(['Revoked']);
});

test('a node is active while it waits for changes, and inactive 5 minutes after that', async () => {
  const { decommission, inspect, site } = await threeNodes();
  const { host, parts } = site.group.leader;
  onTestFinished(
    runLeaderJobs(
      host,
      parts.features.filter((each) => Object.is(each, parts.enrollment)),
    ),
  );
  site.node('n1').follow();
  await site.pass(400);
  site.node('n1').switchOff();
  await site.pass(280);
  expect(await inspect()).toMatchObject({ enrollmentState: 'Active', activeSessions: 0 });
  await site.pass(20);
  expect((await inspect()).enrollmentState).toBe('Inactive');
  expect((await decommission()).sessionsTerminated).toBe(0);
});
