/** Tests what each role may do in its own virtual cluster and in another one, on a real server. */
import type { Client, MethodDefinition } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { config, journal, policy } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callPath, clientOf } from '../support/raw-call.ts';
import { SecuredCluster } from '../support/secured-cluster.ts';

const { appendEntry, getNodeState, listEntries } = journal.ConfigServiceDefinition;
const { getEffectiveConfig } = journal.JournalQueryServiceDefinition;
const { assignNode } = journal.NodeServiceDefinition;
const { listOperations, recordOperation } = journal.AuditServiceDefinition;
const { decideApproval, updatePolicy } = policy.PolicyServiceDefinition;

/** `ml` belongs to the roles. Its node is `node-ml`. */
type VCluster = 'ml' | 'hpc';
interface Call {
  readonly path: string;
  readonly message: Buffer;
}

function callOf<Request>(
  method: Pick<MethodDefinition<Request, unknown>, 'path' | 'requestSerialize'>,
  request: Request,
): Call {
  return { path: method.path, message: method.requestSerialize(request) };
}

const inVCluster = (id: VCluster): config.Scope => ({ scope: { $case: 'vclusterId', value: id } });
const entry =
  (entryType: config.EntryType, over: Partial<config.ConfigEntry> = {}) =>
  (id: VCluster): Call =>
    callOf(appendEntry, {
      entry: { ...config.ConfigEntry.create(), entryType, scope: inVCluster(id), ...over },
    });

const approvals = new Map<VCluster, string>();
const { EntryType } = config;

const ACTIONS = {
  'read the log': (id: VCluster) =>
    callOf(listEntries, { ...journal.ListEntriesRequest.create(), scope: inVCluster(id) }),
  'read the state of a node': (id: VCluster) => callOf(getNodeState, { nodeId: `node-${id}` }),
  'read the configuration': (id: VCluster) =>
    callOf(getEffectiveConfig, { scope: inVCluster(id), asOf: undefined }),
  commit: entry(EntryType.COMMIT),
  'roll back': entry(EntryType.ROLLBACK, { parent: 0 }),
  'change a service': entry(EntryType.SERVICE_LIFECYCLE),
  'execute a command': entry(EntryType.EXEC_LOG),
  'record a command': (id: VCluster) =>
    callOf(recordOperation, {
      operation: {
        ...journal.Operation.create(),
        operationType: journal.OperationType.EXEC,
        scope: inVCluster(id),
      },
    }),
  'start an emergency': entry(EntryType.EMERGENCY_START),
  'end an emergency': entry(EntryType.EMERGENCY_END),
  approve: (id: VCluster) =>
    callOf(decideApproval, {
      ...policy.DecideApprovalRequest.create(),
      approvalId: approvals.get(id) ?? '',
      decision: 'rejected',
    }),
  'assign a node': (id: VCluster) =>
    callOf(assignNode, {
      ...journal.AssignNodeRequest.create(),
      nodeId: `node-${id}`,
      vclusterId: id,
    }),
  'change the policy': (id: VCluster) =>
    callOf(updatePolicy, { ...policy.UpdatePolicyRequest.create(), vclusterId: id }),
} as const;

const OF_READERS = ['read the log', 'read the state of a node', 'read the configuration'] as const;
const OF_CHANGERS = [
  ...OF_READERS,
  'commit',
  'roll back',
  'change a service',
  'execute a command',
  'record a command',
  'approve',
] as const;
const ALL = Object.keys(ACTIONS) as readonly (keyof typeof ACTIONS)[];

const ROLES: readonly {
  readonly role: string;
  readonly own: readonly (keyof typeof ACTIONS)[];
  readonly other: readonly (keyof typeof ACTIONS)[];
}[] = [
  { role: 'pact-platform-admin', own: ALL, other: ALL },
  { role: 'pact-ops-ml', own: ALL.filter((action) => action !== 'change the policy'), other: [] },
  { role: 'pact-regulated-ml', own: OF_CHANGERS, other: [] },
  { role: 'pact-viewer-ml', own: OF_READERS, other: [] },
  // The policy of `ml` lets AI agents execute commands. The one of `hpc` does not.
  {
    role: 'pact-service-ai',
    own: [...OF_READERS, 'execute a command', 'record a command'],
    other: OF_READERS,
  },
  {
    role: 'pact-service-agent',
    own: ['read the log', 'read the state of a node'],
    other: ['read the log', 'read the state of a node'],
  },
];

let cluster: SecuredCluster;
let client: Client;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  client = clientOf(cluster.only.grpc, cluster.channel());
  const admin = await cluster.as('pact-platform-admin');
  const done = async ({ path, message }: Call): Promise<void> => {
    expect(await callPath(client, path, message, admin)).toMatchObject({ code: status.OK });
  };
  for (const [at, id] of (['ml', 'hpc'] as const).entries()) {
    await done(entry(EntryType.PENDING_APPROVAL)(id));
    approvals.set(id, String(3 * at));
    await done(ACTIONS['assign a node'](id));
    const given = { ...policy.VClusterPolicy.create(), vclusterId: id, enforcementMode: 'observe' };
    await done(
      callOf(updatePolicy, {
        ...policy.UpdatePolicyRequest.create(),
        vclusterId: id,
        policy: { ...given, emergencyAllowed: true, aiExecAllowed: id === 'ml' },
      }),
    );
  }
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

describe.each(ROLES)('$role', ({ role, own, other }) => {
  it.each([
    ['ml', own],
    ['hpc', other],
  ] as const)('may do exactly this in %s: %j', async (id, expected) => {
    const metadata = await cluster.as(role);
    const allowed: string[] = [];
    for (const action of ALL) {
      const { path, message } = ACTIONS[action](id);
      // Some allowed calls fail for another reason, such as a second emergency.
      const { reason } = await callPath(client, path, message, metadata);
      if (reason === undefined) allowed.push(action);
    }
    expect(allowed).toEqual(ALL.filter((action) => expected.includes(action)));
  });
});

it('programs cannot read the audit log, because it shows what people did', async () => {
  const message = listOperations.requestSerialize(journal.ListOperationsRequest.create());
  const refused: string[] = [];
  for (const { role } of ROLES) {
    const { code } = await callPath(client, listOperations.path, message, await cluster.as(role));
    if (code === status.PERMISSION_DENIED) refused.push(role);
  }
  expect(refused).toEqual(['pact-service-ai', 'pact-service-agent']);
});
