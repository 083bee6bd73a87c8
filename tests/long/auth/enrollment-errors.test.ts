/** What EnrollmentService refuses, with the codes and texts that existing programs look for. */
import { Metadata, credentials } from '@grpc/grpc-js';
import { journal, policy, policyToWire, type enrollment } from '@pact-journal/journal-proto';
import { defaultPolicy } from '@pact-journal/journal-state';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { ATTEMPTS_PER_ADDRESS_MAX } from '@pact-journal/fleet/internal/server';
import { all } from '../../support/server/calls.ts';
import { EnrollmentClient, hardware, newKeyRequest } from '../../support/server/enrolling.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { killAllNodes, TestCluster } from '../../support/server/test-cluster.ts';

let cluster: SecuredCluster;
let admin: EnrollmentClient;
let stranger: EnrollmentClient;
let csr: Buffer;
const clients: { close(): void }[] = [];

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: [] });
  admin = await as('pact-platform-admin');
  stranger = new EnrollmentClient(cluster.only.grpc, cluster.channel());
  clients.push(stranger);
  csr = (await newKeyRequest()).csr;
});
afterAll(async () => {
  for (const client of clients) client.close();
  await killAllNodes();
  await cluster.stop();
});

async function as(...roles: readonly string[]): Promise<EnrollmentClient> {
  const client = new EnrollmentClient(cluster.only.grpc, cluster.channel(), await cluster.as(...roles));
  clients.push(client);
  return client;
}

const node = (nodeId: string, mac: string, serial = ''): enrollment.RegisterNodeRequest => ({
  nodeId,
  hardwareIdentity: hardware(mac, serial),
});
const enrolling = (mac: string, serial = ''): enrollment.EnrollRequest => ({
  hardwareIdentity: hardware(mac, serial),
  csr,
});
const listed = async (
  client: EnrollmentClient,
  filter: Partial<enrollment.ListNodesRequest> = {},
): Promise<readonly string[]> => {
  const request = { stateFilter: '', vclusterFilter: '', unassignedOnly: false, ...filter };
  return (await client.call('listNodes', request)).nodes.map(({ nodeId }) => nodeId);
};

describe('the registry', () => {
  it('refuses a node or a MAC address that it has', async () => {
    expect(await admin.call('registerNode', node('r1', 'aa:01', 's1'))).toEqual({
      nodeId: 'r1',
      enrollmentState: 'Registered',
    });
    expect(await admin.refusal('registerNode', node('r1', 'aa:99'))).toMatch(
      /^FAILED_PRECONDITION NODE_ALREADY_ENROLLED: .*already enrolled/,
    );
    expect(await admin.refusal('registerNode', node('r9', 'AA:01', 's2'))).toMatch(
      /^FAILED_PRECONDITION HARDWARE_IDENTITY_CONFLICT: .*already registered/,
    );
    expect(await admin.refusal('registerNode', node('r9', ''))).toMatch(/^INVALID_ARGUMENT .*mac_address/);
    expect(await admin.refusal('registerNode', node('r[1-9]', 'aa:98'))).toMatch(/^INVALID_ARGUMENT node_id/);
  });

  it.each([
    ['zz', ''],
    ['02:00:00:00:aa', ''],
    ['02:00:00:00:aa:01:', ''],
    ['00:00:00:00:00:00', ''],
    ['ff:ff:ff:ff:ff:ff', ''],
    ['02:'.repeat(5_000), ''],
    ['02:00:00:00:aa:97', 'x'.repeat(10_000)],
    ['02:00:00:00:aa:97', 'a\nb'],
  ])('refuses hardware that no machine has: %#', async (macAddress, bmcSerial) => {
    const request = { nodeId: 'r9', hardwareIdentity: { macAddress, bmcSerial, extra: {} } };
    const refusal = await admin.refusal('registerNode', request);
    expect(refusal).toMatch(/^(?:INVALID_ARGUMENT|FAILED_PRECONDITION) \S*(?:mac_address|bmc_serial): /);
    expect(refusal.length).toBeLessThan(500);
  });

  it('registers each node of a batch alone', async () => {
    const nodes = [node('b1', 'bb:01'), node('b2', 'bb:01'), node('b3', 'bb:03'), node('b4', '')];
    const { failed, results, succeeded } = await admin.call('batchRegisterNodes', { nodes });
    expect([succeeded, failed]).toEqual([2, 2]);
    expect(results.map(({ error, success }) => success || error)).toEqual([
      true,
      expect.stringContaining('HARDWARE_IDENTITY_CONFLICT'),
      true,
      expect.stringContaining('mac_address'),
    ]);
  });

  it('moves only known nodes, and each role only between its own virtual clusters', async () => {
    await admin.call('registerNode', node('m1', 'cc:01'));
    expect(await admin.refusal('assignNode', { nodeId: 'm9', vclusterId: 'ml' })).toMatch(
      /^FAILED_PRECONDITION NODE_NOT_ENROLLED/,
    );
    const [ops, both] = [await as('pact-ops-ml'), await as('pact-ops-ml', 'pact-ops-hpc')];
    expect(await ops.call('assignNode', { nodeId: 'm1', vclusterId: 'ml' })).toEqual({
      nodeId: 'm1',
      vclusterId: 'ml',
    });
    const toHpc = { nodeId: 'm1', toVclusterId: 'hpc' };
    expect(await ops.refusal('moveNode', toHpc)).toMatch(/^PERMISSION_DENIED/);
    expect(await both.call('moveNode', toHpc)).toEqual({ ...toHpc, fromVclusterId: 'ml' });
    expect(await ops.refusal('unassignNode', { nodeId: 'm1' })).toMatch(/^PERMISSION_DENIED/);
    expect(await both.call('unassignNode', { nodeId: 'm1' })).toEqual({ nodeId: 'm1' });
    expect(await admin.call('inspectNode', { nodeId: 'm1' })).toMatchObject({ vclusterId: '' });
  });

  it('shows each role only the nodes of its virtual cluster', async () => {
    for (const [nodeId, mac, vclusterId] of [
      ['v1', 'dd:01', 'ml'],
      ['v2', 'dd:02', 'hpc'],
    ] as const) {
      await admin.call('registerNode', node(nodeId, mac));
      await admin.call('assignNode', { nodeId, vclusterId });
    }
    const viewer = await as('pact-viewer-ml');
    expect(await listed(viewer)).toEqual(['v1']);
    expect(await listed(admin, { vclusterFilter: 'hpc' })).toEqual(['v2']);
    expect(await listed(admin, { stateFilter: 'ACTIVE' })).toEqual([]);
    expect(await listed(admin, { unassignedOnly: true })).not.toContain('v1');
    expect(await viewer.call('inspectNode', { nodeId: 'v1' })).toMatchObject({
      enrollmentState: 'Registered',
      hardwareIdentity: hardware('dd:01'),
      enrolledBy: 'pact-platform-admin@example.org',
    });
    expect(await viewer.refusal('inspectNode', { nodeId: 'v2' })).toMatch(/^PERMISSION_DENIED/);
    expect(await viewer.refusal('inspectNode', { nodeId: 'v9' })).toMatch(/^NOT_FOUND/);
    expect(await viewer.refusal('registerNode', node('v3', 'dd:03'))).toMatch(/^PERMISSION_DENIED/);
  });

  it('tells that a second person must approve a move', async () => {
    const policies = new policy.PolicyServiceClient(cluster.only.grpc, cluster.channel());
    clients.push(policies);
    const strict = { ...defaultPolicy('strict'), two_person_approval: true };
    const request = { vclusterId: 'strict', policy: policyToWire(strict), author: undefined, message: '' };
    const metadata = await cluster.as('pact-platform-admin');
    await new Promise<void>((resolve, reject) => {
      policies.updatePolicy(request, metadata, (error) => (error === null ? resolve() : reject(error)));
    });
    await admin.call('registerNode', node('t1', 'ee:01'));
    expect(await admin.refusal('assignNode', { nodeId: 't1', vclusterId: 'strict' })).toMatch(
      /^FAILED_PRECONDITION APPROVAL_REQUIRED: .*approval \d+/,
    );
    expect(await admin.call('inspectNode', { nodeId: 't1' })).toMatchObject({ vclusterId: '' });
  });
});

describe('a stranger', () => {
  const withOtherKey = async () => ({ ...enrolling('ff:01', 'board'), csr: (await newKeyRequest()).csr });

  it('gets a certificate only for registered hardware that is not in use', async () => {
    await admin.call('registerNode', node('s1', 'ff:01', 'board'));
    expect(await stranger.refusal('enroll', enrolling('ff:99'))).toMatch(/^NOT_FOUND NODE_NOT_ENROLLED/);
    expect(await stranger.refusal('enroll', enrolling('ff:01', 'guessed'))).toMatch(
      /^NOT_FOUND NODE_NOT_ENROLLED/,
    );
    expect(
      await stranger.refusal('enroll', { ...enrolling('ff:01', 'board'), csr: Buffer.from('x') }),
    ).toMatch(/^INVALID_ARGUMENT csr: must be a PKCS#10 request/);
    expect(await stranger.call('enroll', enrolling('FF:01', 'BOARD'))).toMatchObject({ nodeId: 's1' });
    expect(await stranger.refusal('enroll', await withOtherKey())).toMatch(/^ALREADY_EXISTS ALREADY_ACTIVE/);
  });

  it('learns nothing after too many attempts, but nodes can still enroll', async () => {
    await admin.call('registerNode', node('s2', 'ff:02'));
    const refusals = new Set<string | undefined>();
    for (let count = 0; count <= ATTEMPTS_PER_ADDRESS_MAX; count += 1)
      refusals.add((await stranger.refusal('enroll', enrolling('ff:98'))).split(':')[0]);
    expect([...refusals]).toEqual(['NOT_FOUND NODE_NOT_ENROLLED', 'RESOURCE_EXHAUSTED RATE_LIMITED']);
    expect(await stranger.refusal('enroll', await withOtherKey())).toMatch(
      /^RESOURCE_EXHAUSTED RATE_LIMITED/,
    );
    expect(await stranger.call('enroll', enrolling('ff:02'))).toMatchObject({ nodeId: 's2' });
  });

  it('leaves each attempt in the audit log, with one record for many refusals', async () => {
    const audit = new journal.AuditServiceClient(cluster.only.grpc, cluster.channel());
    clients.push(audit);
    const metadata = await cluster.as('pact-platform-admin');
    const details = async (): Promise<readonly string[]> => {
      const pages = await all(audit.listOperations({ from: undefined, limit: undefined }, metadata));
      return pages.flatMap(({ operations }) => operations.map(({ detail }) => detail));
    };
    await vi.waitFor(async () => expect((await details()).join('\n')).toContain('refused'), 60_000);
    const found = await details();
    expect(found.filter((detail) => detail.startsWith('enrolled'))).toHaveLength(2);
    const refused = found.filter((detail) => detail.startsWith('refused'));
    expect(refused.length).toBeLessThan(4);
    expect(refused[0]).toMatch(
      /^refused \d+ attempts to enroll: NODE_NOT_ENROLLED "02:00:00:00:ff:99" from .*127\.0\.0\.1/,
    );
  });
});

it('without authentication, all calls work on every member', async () => {
  const plain = await TestCluster.start({ nodes: 3 });
  const [one, two, three] = plain.places.map(({ grpc }) => {
    const client = new EnrollmentClient(grpc, credentials.createInsecure(), new Metadata());
    clients.push(client);
    return client;
  }) as [EnrollmentClient, EnrollmentClient, EnrollmentClient];
  await one.call('registerNode', node('p1', 'aa:01'));
  const first = await two.call('enroll', enrolling('aa:01'));
  const renewed = await three.call('renewCert', { currentCertSerial: first.certSerial, csr });
  const old = { currentCertSerial: first.certSerial, csr: (await newKeyRequest()).csr };
  expect(await three.refusal('renewCert', old)).toMatch(/^NOT_FOUND/);
  expect(await two.call('decommissionNode', { nodeId: 'p1', force: false })).toMatchObject({
    certSerialRevoked: renewed.certSerial,
  });
  expect(await three.refusal('enroll', enrolling('aa:01'))).toMatch(/^PERMISSION_DENIED NODE_REVOKED/);
  await plain.stop();
});
