/** The command line `pact` of the Rust journal sends exactly these requests, and shows these answers. */
import { Client, type Metadata, type MethodDefinition } from '@grpc/grpc-js';
import { config, enrollment, journal, policy, stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const { appendEntry, getNodeState, listEntries } = journal.ConfigServiceDefinition;
const policies = policy.PolicyServiceDefinition;
const nodes = enrollment.EnrollmentServiceDefinition;
const { subscribeConfigUpdates } = stream.BootConfigServiceDefinition;
const { DeltaAction, EntryType } = config;

/** Some commands always send this author. The token decides who the author is. */
const PLACEHOLDER = { principal: 'cli-user', principalType: 'Human', role: 'pact-platform-admin' };
const ML: config.Scope = { scope: { $case: 'vclusterId', value: 'ml' } };
const N1: config.Scope = { scope: { $case: 'nodeId', value: 'n1' } };

let cluster: SecuredCluster;
let client: Client;
let admin: Metadata;
let ops: Metadata;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  client = new Client(cluster.only.grpc, cluster.channel());
  [admin, ops] = [await cluster.as('pact-platform-admin'), await cluster.as('pact-ops-ml')];
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

type Method<Request, Response> = Pick<
  MethodDefinition<Request, Response>,
  'path' | 'requestSerialize' | 'responseDeserialize'
>;

function call<Request, Response>(
  { path, requestSerialize, responseDeserialize }: Method<Request, Response>,
  request: Request,
  metadata = admin,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      metadata,
      (error, value) => {
        if (value === undefined) reject(error ?? new Error('no response'));
        else resolve(value);
      },
    );
  });
}

/** Reads a stream to its end, or until it has sent `count` messages. */
async function read<Request, Response>(
  { path, requestSerialize, responseDeserialize }: Method<Request, Response>,
  request: Request,
  count = Infinity,
): Promise<readonly Response[]> {
  const found: Response[] = [];
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, admin);
  for await (const message of call as AsyncIterable<Response>) if (found.push(message) >= count) break;
  return found;
}

const append = (
  entry: Partial<config.ConfigEntry>,
  metadata = admin,
): Promise<{ readonly sequence: number }> =>
  call(
    appendEntry,
    { entry: { ...config.ConfigEntry.create(), scope: ML, author: PLACEHOLDER, ...entry } },
    metadata,
  );

const log = (scope?: config.Scope, limit?: number): Promise<readonly config.ConfigEntry[]> =>
  read(listEntries, { scope, fromSequence: undefined, toSequence: undefined, limit });

it('commit, rollback, apply, emergency, blacklist, drain and backup append an entry', async () => {
  const kernel = [
    { key: 'vm.swappiness', action: DeltaAction.ADD, declaredValue: '7', actualValue: undefined },
  ];
  const sent: readonly Partial<config.ConfigEntry>[] = [
    { entryType: EntryType.COMMIT, policyRef: 'a message' },
    {
      entryType: EntryType.COMMIT,
      policyRef: 'apply:site.toml',
      stateDelta: { ...config.StateDelta.create(), kernel },
    },
    { entryType: EntryType.ROLLBACK, parent: 0 },
    { entryType: EntryType.EMERGENCY_START, emergencyReason: 'fan failure' },
    { entryType: EntryType.EMERGENCY_END },
    { entryType: EntryType.COMMIT, policyRef: 'blacklist:add:/opt/cache/**' },
    { entryType: EntryType.SERVICE_LIFECYCLE, scope: N1, policyRef: 'delegate:lattice:drain:n1' },
    {
      entryType: EntryType.SERVICE_LIFECYCLE,
      scope: { scope: { $case: 'global', value: true } },
      policyRef: 'delegate:lattice:backup_create:/backup',
    },
  ];
  for (const [at, entry] of sent.entries()) expect(await append(entry)).toEqual({ sequence: at });
  const entries = await log(undefined, 20);
  expect(entries.map(({ entryType }) => entryType)).toEqual(sent.map(({ entryType }) => entryType));
  expect(new Set(entries.map(({ author }) => author?.principal))).toEqual(
    new Set(['pact-platform-admin@example.org']),
  );
  expect(await log(N1, 50)).toHaveLength(1);
});

it('watch shows what has changed', async () => {
  const updates = await read(subscribeConfigUpdates, { nodeId: '', vclusterId: 'ml', fromSequence: 0 }, 6);
  expect(updates.map(({ update }) => update?.$case)).toEqual([
    ...Array<string>(5).fill('vclusterChange'),
    'blacklistChange',
  ]);
});

it('node registers, assigns, moves, lists and decommissions', async () => {
  const hardwareIdentity = { macAddress: 'aa:bb:cc:dd:ee:01', bmcSerial: '', extra: {} };
  for (const nodeId of ['n1', 'n2']) {
    const hardware = { ...hardwareIdentity, macAddress: `aa:bb:cc:dd:ee:0${nodeId.slice(1)}` };
    const registered = await call(nodes.registerNode, { nodeId, hardwareIdentity: hardware });
    expect(registered).toEqual({ nodeId, enrollmentState: 'Registered' });
    // `pact node import` searches for these words.
    await expect(call(nodes.registerNode, { nodeId, hardwareIdentity: hardware })).rejects.toThrow(
      'already enrolled',
    );
  }
  await call(nodes.assignNode, { nodeId: 'n1', vclusterId: 'hpc' });
  expect(await call(nodes.moveNode, { nodeId: 'n1', toVclusterId: 'ml' })).toMatchObject({
    fromVclusterId: 'hpc',
  });
  const unassigned = { stateFilter: '', vclusterFilter: '', unassignedOnly: true };
  expect(await call(nodes.listNodes, unassigned)).toMatchObject({ nodes: [{ nodeId: 'n2' }] });
  expect(await call(nodes.inspectNode, { nodeId: 'n1' })).toMatchObject({
    vclusterId: 'ml',
    enrolledBy: 'pact-platform-admin@example.org',
  });
  expect(await call(nodes.decommissionNode, { nodeId: 'n2', force: false })).toMatchObject({
    enrollmentState: 'Revoked',
  });
});

it('status, cluster and health ask for the node `local`, and get the states of all nodes', async () => {
  const local = { nodeId: 'local' };
  expect(await call(getNodeState, local)).toEqual({ nodeId: 'all nodes', configState: '2 ObserveOnly' });
  expect(await call(getNodeState, local, ops)).toMatchObject({ configState: '1 ObserveOnly' });
  expect(await call(getNodeState, local, await cluster.as('pact-viewer-hpc'))).toMatchObject({
    configState: 'no nodes',
  });
  expect(await call(getNodeState, { nodeId: 'n1' })).toEqual({ nodeId: 'n1', configState: 'ObserveOnly' });
});

it('group and approve change a policy and decide about a change', async () => {
  const rules = { ...policy.VClusterPolicy.create(), vclusterId: 'ml', driftSensitivity: 5 };
  const request = {
    vclusterId: 'ml',
    policy: { ...rules, baseCommitWindowSeconds: 600, enforcementMode: 'warn', twoPersonApproval: true },
    author: PLACEHOLDER,
    message: 'Policy update from policy.toml',
  };
  expect(await call(policies.updatePolicy, request)).toMatchObject({ success: true });
  expect(await call(policies.getEffectivePolicy, { vclusterId: 'ml' })).toMatchObject({
    enforcementMode: 'warn',
    twoPersonApproval: true,
  });
  const policyRef = 'needs two people';
  await expect(append({ entryType: EntryType.COMMIT, policyRef }, ops)).rejects.toThrow('APPROVAL_REQUIRED');
  const { approvals } = await call(policies.listPendingApprovals, { scopeFilter: undefined });
  expect(approvals).toMatchObject([{ requester: 'pact-ops-ml@example.org', status: 'pending' }]);
  const [{ approvalId } = { approvalId: '' }] = approvals;
  // The list shows only the first 10 characters.
  expect(approvalId.length).toBeLessThanOrEqual(10);
  const decision = { approvalId, approver: PLACEHOLDER, decision: 'approved', reason: undefined };
  expect(await call(policies.decideApproval, decision)).toMatchObject({ success: true });
});
