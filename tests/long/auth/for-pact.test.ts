/** Sends what the command line `pact` sends, to a secured follower. */
import { Readable } from 'node:stream';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { status } from '@grpc/grpc-js';
import { JournalClient } from '@pact-journal/journal-client';
import { config, enrollment, journal, newEntryToWire } from '@pact-journal/journal-proto';
import { aCommit, anEntry, anIdentity, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { encodeEntry } from '@pact-journal/journal/internal/member';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const { appendEntry } = journal.ConfigServiceDefinition;
let cluster: SecuredCluster;
let admin: JournalClient;
let follower: ReturnType<typeof clientOf>;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 2 });
  const token = await cluster.provider.token({ pact_role: ['pact-platform-admin'] });
  admin = new JournalClient({ endpoints: [cluster.node(1).grpc], token, credentials: cluster.channel() });
  const { leader_id } = await admin.status();
  follower = clientOf(cluster.node(leader_id === 1 ? 2 : 1).grpc, cluster.channel());
});
afterAll(async () => {
  admin.close();
  follower.close();
  await cluster.stop();
});

const append = async (role: string, entry: ReturnType<typeof anEntry>) =>
  callPath(
    follower,
    appendEntry.path,
    appendEntry.requestSerialize({ entry: newEntryToWire(entry) }),
    await cluster.as(role),
  );

it('a change that needs a second person fails with its ID, and waits', async () => {
  const { sequence: parent } = await admin.commit({ vcluster: 'two' }, { kernel: { 'vm.swappiness': '1' } });
  await admin.commit({ vcluster: 'two' }, { kernel: { 'vm.swappiness': '2' } });
  await admin.setPolicy(
    'two',
    { ...(await admin.policy('two')), two_person_approval: true },
    anIdentity(),
    'why',
  );
  const rollback = anEntry({ entry_type: 'Rollback', scope: vcluster('two'), parent, state_delta: null });
  const { code, details } = await append('pact-ops-two', rollback);
  expect(code).toBe(status.FAILED_PRECONDITION);
  const id = Number(/^APPROVAL_REQUIRED: .* (\d+)$/u.exec(details)?.[1]);
  expect(await admin.entry(id as never)).toMatchObject({ entry_type: 'PendingApproval' });
});

it('the audit log has the refused record of a reboot, but no refused commit', async () => {
  const policy_ref = 'delegate:OpenCHAMI:reboot:n1';
  const reboot = anEntry({ entry_type: 'ServiceLifecycle', scope: { Node: 'n1' }, policy_ref });
  const roles = ['pact-ops-ml', 'pact-viewer-ml'];
  for (const role of roles)
    for (const entry of [aCommit({ Node: 'n1' }), reboot])
      expect(await append(role, entry)).toMatchObject({ code: status.PERMISSION_DENIED });
  await expect
    .poll(() => Readable.from(admin.operations()).toArray())
    .toMatchObject(
      roles.map((role) => ({
        author: { principal: `${role}@example.org`, role },
        scope: { Node: 'n1' },
        detail: `refused record: ${policy_ref}`,
      })),
    );
});

it('a new file without a content hash is refused with the name of that field', async () => {
  const entry = aCommit(vcluster('ml'));
  const files = [{ action: 'Modify', key: '/etc/new', value: null, previous: null }] as const;
  const { details } = await append('pact-ops-ml', {
    ...entry,
    state_delta: entry.state_delta && { ...entry.state_delta, files },
  });
  expect(details).toContain('content_hash');
});

it.each([
  ['AABBCC000012', 'aa:bb:cc:00:00:12'],
  ['aabb.cc00.0013', 'aa:bb:cc:00:00:13'],
])('the address %s is registered as %s', async (given, stored) => {
  const { registerNode } = enrollment.EnrollmentServiceDefinition;
  const nodeId = `n${given.slice(-2)}`;
  const request = registerNode.requestSerialize(
    enrollment.RegisterNodeRequest.fromPartial({ nodeId, hardwareIdentity: { macAddress: given } }),
  );
  const metadata = await cluster.as('pact-platform-admin');
  expect(await callPath(follower, registerNode.path, request, metadata)).toMatchObject({ code: status.OK });
  const registry = new enrollment.EnrollmentServiceClient(cluster.node(1).grpc, cluster.channel());
  onTestFinished(() => registry.close());
  const inspect = () =>
    new Promise((resolve) => registry.inspectNode({ nodeId }, metadata, (_, node) => resolve(node)));
  expect(await inspect()).toMatchObject({ hardwareIdentity: { macAddress: stored } });
});

it('a decoder that knows no lists of nodes reads a host list, and all others read the list', () => {
  const scope = { scope: { $case: 'nodes', value: { nodeIds: ['n1', 'n2'] } } } as const;
  const entry = config.ConfigEntry.fromPartial({ scope: scope as never });
  const bytes = encodeEntry(entry);
  expect(config.ConfigEntry.decode(bytes)).toEqual(entry);
  const reader = new BinaryReader(bytes);
  expect(reader.tag()[0]).toBe(4);
  const inner = new BinaryReader(reader.bytes());
  expect([inner.tag()[0], inner.string()]).toEqual([1, 'n[1-2]']);
});
