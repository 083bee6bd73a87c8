/** Tests the rights of every role for every call on a real server. */
import type { Client } from '@grpc/grpc-js';
import { Metadata, status, type ServiceDefinition } from '@grpc/grpc-js';
import { loadFileDescriptorSetFromBuffer } from '@grpc/proto-loader';
import {
  config,
  enrollment,
  fileDescriptorSet,
  journal,
  policy,
  stream,
  optionalScopeFromWire,
  toJson,
} from '@pact-journal/journal-proto';
import type { EntryType } from '@pact-journal/journal-state';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { authorize, rowOf, ROLES } from '@pact-journal/journal-auth/internal/roles';
import { callPath, clientOf } from '../support/raw-call.ts';
import { SecuredCluster } from '../support/secured-cluster.ts';
import {
  type Place,
  PLACES,
  inMl,
  own,
  type Expected,
  READ,
  FOLLOW,
  READ_USERS,
  WRITE,
  WRITE_USERS,
  ADMIN,
  OBSERVE,
  LIST,
  LOG,
  LIST_ALL,
  OF_NODES,
  MOVE,
} from './role-places.ts';

const SERVICES: readonly ServiceDefinition[] = [
  journal.ConfigServiceDefinition,
  journal.JournalAppendServiceDefinition,
  journal.NodeServiceDefinition,
  journal.AuditServiceDefinition,
  journal.FileServiceDefinition,
  journal.FleetServiceDefinition,
  journal.IdentityServiceDefinition,
  journal.SecretServiceDefinition,
  journal.UserServiceDefinition,
  journal.ChangeServiceDefinition,
  journal.RolloutServiceDefinition,
  journal.ClusterServiceDefinition,
  journal.OverlayServiceDefinition,
  journal.BackupServiceDefinition,
  journal.LokiServiceDefinition,
  journal.JournalQueryServiceDefinition,
  policy.PolicyServiceDefinition,
  stream.BootConfigServiceDefinition,
  enrollment.EnrollmentServiceDefinition,
  journal.MemberServiceDefinition,
];

type Who = 'admin' | 'opsMl' | 'viewerMl' | 'ai' | 'agent' | 'node1' | 'anonymous' | 'roleless';

/** A change that the journal refuses, because it undoes an entry that does not exist. `nowhere` is a group without nodes. */
function changeOf(place: Place): journal.CommitChangeRequest {
  const named = place.startsWith('node') ? { Node: place } : { VCluster: place };
  const scope = place === 'global' ? 'Global' : place === 'nowhere' ? { Group: 'empty' } : named;
  const change = { undoes: 1_000_000, values: [{ scope, state_delta: {} }] };
  return journal.CommitChangeRequest.create({ change: Buffer.from(JSON.stringify(change)) });
}

const scope = (place: Place): config.Scope | undefined => {
  if (place === 'nowhere') return undefined;
  if (place === 'global') return { scope: { $case: 'global', value: true } };
  if (place.startsWith('node')) return { scope: { $case: 'nodeId', value: place } };
  return { scope: { $case: 'vclusterId', value: place } };
};
const vcluster = (place: Place): string => (place === 'ml' || place === 'hpc' ? place : '');
const node = (place: Place): string => (place.startsWith('node-') ? place : '');
const entry = (place: Place, entryType: config.EntryType): config.ConfigEntry => ({
  ...config.ConfigEntry.create(),
  entryType,
  scope: scope(place),
});
const entryJson = (place: Place, entry_type: EntryType): object => ({
  author: { principal: 'ada', principal_type: 'Human', role: 'any' },
  entry_type,
  scope: optionalScopeFromWire(scope(place)),
});
const isVCluster = (place: Place): boolean => vcluster(place) !== '';
const isNode = (place: Place): boolean => node(place) !== '';
const within = (expected: Expected, which: (place: Place) => boolean): Expected => ({
  ops: expected.ops.filter(which),
  viewer: expected.viewer.filter(which),
  node: expected.node.filter(which),
  ai: expected.ai.filter(which),
  agent: expected.agent.filter(which),
});

const DRIFT = { type: 4 } as const;

/** For each call: the request for a scope, and the expected rights. */
const CALLS: Readonly<Record<string, readonly [request: (place: Place) => unknown, expected: Expected]>> = {
  'ConfigService/AppendEntry': [(place) => ({ entry: entry(place, DRIFT.type) }), WRITE],
  'ConfigService/GetNodeState': [(place) => ({ nodeId: node(place) }), within(FOLLOW, isNode)],
  'ConfigService/ListEntries': [(place) => ({ scope: scope(place) }), LOG],
  'ConfigService/GetOverlay': [(place) => ({ vclusterId: vcluster(place) }), within(READ, isVCluster)],
  'NodeService/UpdateNodeState': [
    (place) => ({ nodeId: node(place), configState: '' }),
    within(WRITE, isNode),
  ],
  'NodeService/ReportNodes': [
    (place) => ({ nodes: [{ nodeId: node(place) }], differences: [] }),
    { ...ADMIN, node: own },
  ],
  'NodeService/AssignNode': [
    (place) => ({ nodeId: node(place), vclusterId: 'ml' }),
    { ...ADMIN, ops: ['node-1'] },
  ],
  'NodeService/AssignNodes': [
    (place) => ({ nodeIds: isNode(place) ? [node(place), 'node-1'] : [], vclusterId: 'ml' }),
    { ...ADMIN, ops: ['node-1'] },
  ],
  'NodeService/GetNode': [(place) => ({ nodeId: node(place) }), within(READ, isNode)],
  'NodeService/ListNodes': [
    (place) => ({ vclusterId: vcluster(place) }),
    {
      ...within(LIST_ALL, (place) => place !== 'hpc'),
      ai: PLACES,
      agent: PLACES,
    },
  ],
  'IdentityService/ListAuthorNames': [() => ({}), OBSERVE],
  'NodeService/SetGroup': [() => ({ name: 'rack1', nodeIds: [] }), ADMIN],
  'NodeService/ListGroups': [() => ({}), LIST_ALL],
  'NodeService/GetProgress': [() => journal.GetProgressRequest.create(), { ...LIST_ALL, agent: PLACES }],
  'AuditService/RecordOperation': [
    (place) => ({
      operation: { ...journal.Operation.create(), scope: scope(place) },
    }),
    WRITE,
  ],
  'AuditService/ListOperations': [() => ({}), { ...LIST_ALL, ai: [] }],
  'FileService/StoreContent': [() => journal.StoreContentRequest.create(), { ...ADMIN, ops: PLACES }],
  'FileService/FindMissingContents': [() => ({ hashes: [] }), { ...ADMIN, ops: PLACES }],
  'FileService/GetContents': [() => journal.GetContentsRequest.create(), LIST_ALL],
  'ChangeService/CommitChange': [(place) => changeOf(place), WRITE_USERS],
  'ChangeService/PreviewChange': [(place) => changeOf(place), READ_USERS],
  'ChangeService/DescribeEffect': [
    (place) => journal.DescribeEffectRequest.create({ changes: [Buffer.from(changeOf(place).change)] }),
    READ_USERS,
  ],
  'ChangeService/GetInverse': [() => ({ sequence: 1_000_000 }), LIST_ALL],
  'ChangeService/ListGroupValues': [() => ({}), LIST_ALL],
  'ChangeService/ListSiteGroups': [() => ({ site: 'site:a' }), LIST_ALL],
  'RolloutService/StartRollout': [
    (place) => journal.StartRolloutRequest.create(changeOf(place)),
    WRITE_USERS,
  ],
  'RolloutService/PreviewRollout': [
    (place) => ({ start: journal.StartRolloutRequest.create(changeOf(place)) }),
    READ_USERS,
  ],
  'RolloutService/SteerRollout': [
    () => ({ sequence: 1_000_000, action: 'pause' }),
    { ...ADMIN, ops: PLACES },
  ],
  'RolloutService/ListRollouts': [() => ({ ended: 0 }), { ...LIST_ALL, agent: PLACES }],
  'RolloutService/ListFollowers': [() => ({}), ADMIN],
  'FileService/GetFile': [(place) => ({ scope: scope(place), path: '/f' }), READ],
  'ClusterService/GetStatus': [() => ({}), OBSERVE],
  'ClusterService/GetBootLoad': [() => ({}), OBSERVE],
  'ClusterService/ListMembers': [() => ({}), OBSERVE],
  'ClusterService/AddLearner': [() => ({ id: 7 }), ADMIN],
  'ClusterService/PromoteMember': [() => ({ id: 7 }), ADMIN],
  'ClusterService/RemoveMember': [() => ({ id: 7 }), ADMIN],
  'ClusterService/ReplaceMember': [() => ({ oldId: 7, newId: 8 }), ADMIN],
  'ClusterService/TransferLeadership': [() => ({ to: 7 }), ADMIN],
  'ClusterService/CreateSnapshot': [() => ({}), ADMIN],
  'ClusterService/GetDigest': [() => ({}), ADMIN],
  'ClusterService/RebuildReplica': [() => ({}), ADMIN],
  'BackupService/CreateBackup': [() => ({}), ADMIN],
  'LokiService/ResendEntries': [() => ({ fromSequence: 0 }), ADMIN],
  'BackupService/GetBackupStatus': [() => ({}), OBSERVE],
  'OverlayService/DescribeOverlay': [(place) => ({ vclusterId: vcluster(place) }), within(READ, isVCluster)],
  'OverlayService/RebuildOverlay': [
    (place) => ({ vclusterId: vcluster(place) }),
    within(WRITE_USERS, isVCluster),
  ],
  'OverlayService/ListOverlays': [() => ({}), LIST_ALL],
  'JournalQueryService/ListJournalEntries': [(place) => ({ scope: scope(place), entryTypes: [] }), LOG],
  'JournalQueryService/SearchEntries': [
    (place) => journal.SearchEntriesRequest.create({ filter: { scope: scope(place) } }),
    { ...LOG, node: [] },
  ],
  'JournalQueryService/SearchOperations': [() => ({ nodeIds: [] }), { ...LIST_ALL, ai: [] }],
  'JournalQueryService/GetValueHistory': [
    (place) => ({ scope: scope(place), kind: 'kernel', key: 'k' }),
    READ_USERS,
  ],
  'JournalQueryService/ListVirtualClusters': [() => ({}), LIST_ALL],
  'JournalQueryService/GetEffectiveConfig': [(place) => ({ scope: scope(place) }), READ],
  'JournalQueryService/ListDeclarations': [(place) => ({ scope: scope(place) }), LIST],
  'JournalQueryService/Diff': [(place) => ({ leftScope: scope(place), rightScope: scope(place) }), READ],
  'JournalQueryService/GetHistory': [(place) => ({ scope: scope(place), kind: '', key: '' }), LIST],
  'JournalQueryService/PreviewEntry': [
    (place) => ({ entry: toJson(entryJson(place, 'Commit')) }),
    READ_USERS,
  ],
  'JournalQueryService/ListEmergencies': [() => ({}), LIST_ALL],
  'PolicyService/Evaluate': [(place) => ({ scope: scope(place), action: '' }), READ],
  'PolicyService/GetEffectivePolicy': [
    (place) => ({ vclusterId: vcluster(place) }),
    within(READ, isVCluster),
  ],
  'PolicyService/UpdatePolicy': [(place) => ({ vclusterId: vcluster(place) }), ADMIN],
  'PolicyService/ListPendingApprovals': [
    (place) => ({
      scopeFilter:
        place === 'global' ? 'global' : isNode(place) ? `node ${place}` : `vcluster ${vcluster(place)}`,
    }),
    { ...LIST, node: [] },
  ],
  'EnrollmentService/RegisterNode': [(place) => ({ nodeId: node(place) }), ADMIN],
  'EnrollmentService/BatchRegisterNodes': [() => ({ nodes: [] }), ADMIN],
  'EnrollmentService/DecommissionNode': [(place) => ({ nodeId: node(place), force: false }), ADMIN],
  'EnrollmentService/AssignNode': [(place) => ({ nodeId: node(place), vclusterId: 'ml' }), MOVE],
  'EnrollmentService/UnassignNode': [(place) => ({ nodeId: node(place) }), MOVE],
  'EnrollmentService/MoveNode': [(place) => ({ nodeId: node(place), toVclusterId: 'ml' }), MOVE],
  'EnrollmentService/ListNodes': [
    () => ({ stateFilter: '', vclusterFilter: '', unassignedOnly: false }),
    { ...LIST_ALL, agent: PLACES },
  ],
  'EnrollmentService/InspectNode': [
    (place) => ({ nodeId: node(place) }),
    { ...within(FOLLOW, isNode), node: [] },
  ],
  'FleetService/ListConditions': [() => ({ nodeIds: [] }), { ...LIST_ALL, agent: PLACES }],
  'FleetService/ExplainNode': [(place) => ({ nodeId: node(place) }), within(READ, isNode)],
  'FleetService/ListContacts': [() => ({ nodeId: '', page: 0 }), ADMIN],
  'SecretService/UseSecretKey': [() => journal.UseSecretKeyRequest.create(), ADMIN],
  'SecretService/AddSecretKey': [() => journal.AddSecretKeyRequest.create(), ADMIN],
  'SecretService/GetSecretStatus': [() => journal.GetSecretStatusRequest.create(), ADMIN],
  'SecretService/EraseContent': [() => journal.EraseContentRequest.create(), ADMIN],
  'UserService/RevokeUser': [() => journal.RevokeUserRequest.create(), ADMIN],
  'MemberService/ChangeRegistry': [() => ({ command: Buffer.from('{}') }), ADMIN],
  'MemberService/ListIssued': [() => ({}), ADMIN],
  'MemberService/ListSessions': [() => ({}), ADMIN],
  'BootConfigService/StreamBootConfig': [(place) => ({ nodeId: node(place), vclusterId: '' }), OF_NODES],
  'BootConfigService/SubscribeConfigUpdates': [
    (place) => ({ nodeId: node(place), vclusterId: vcluster(place), fromSequence: 0 }),
    { ops: inMl, viewer: inMl, node: ['ml', 'node-1'], ai: ['ml', 'hpc', 'node-1', 'node-2'], agent: [] },
  ],
};

/** Their rights depend on the content of the journal or on each item, so they have separate tests. */
const OTHERWISE = [
  'IdentityService/WhoAmI',
  'ConfigService/GetEntry',
  'JournalQueryService/GetJournalEntry',
  'PolicyService/DecideApproval',
  'JournalAppendService/AppendStream',
  'EnrollmentService/Enroll',
  'EnrollmentService/RenewCert',
  'SecretService/GetSecretKey',
];

const shortName = (path: string): string => path.slice(path.lastIndexOf('.') + 1);
const methods = SERVICES.flatMap((service) => Object.values(service));

/** Returns the paths of all calls in the wire contract. */
function described(): readonly string[] {
  const definition = loadFileDescriptorSetFromBuffer(Buffer.from(fileDescriptorSet()));
  return Object.values(definition).flatMap((type) =>
    'format' in type ? [] : Object.values(type as ServiceDefinition).map(({ path }) => path),
  );
}

describe('the table of rights', () => {
  it('has exactly one row per call of the wire contract', () => {
    const standard = ROLES.map(({ path }) => path).filter((path) => path.startsWith('/grpc.'));
    expect(new Set(ROLES.map(({ path }) => path))).toEqual(new Set([...described(), ...standard]));
    expect(ROLES).toHaveLength(new Set(ROLES.map(({ path }) => path)).size);
  });

  it('is tested below for every call', () => {
    expect(new Set([...Object.keys(CALLS), ...OTHERWISE])).toEqual(
      new Set(methods.map(({ path }) => shortName(path))),
    );
  });
});

let cluster: SecuredCluster;
let client: Client;
let asNode: Client;
const credentials = new Map<Who, Metadata>();

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  client = clientOf(cluster.only.grpc, cluster.channel());
  asNode = clientOf(cluster.only.grpc, cluster.channel(cluster.identity('node-node-1/client')));
  credentials.set('admin', await cluster.as('pact-platform-admin'));
  credentials.set('opsMl', await cluster.as('pact-ops-ml'));
  credentials.set('viewerMl', await cluster.as('pact-viewer-ml'));
  credentials.set('ai', await cluster.as('pact-service-ai'));
  credentials.set('agent', await cluster.as('pact-service-agent'));
  credentials.set('roleless', await cluster.as('gardener'));
  credentials.set('node1', new Metadata());
  credentials.set('anonymous', new Metadata());
  const { assignNode, updateNodeState } = journal.NodeServiceDefinition;
  const known = updateNodeState.requestSerialize({ nodeId: 'node-9', configState: 'Committed' });
  expect(await callPath(client, updateNodeState.path, known, credentials.get('admin'))).toMatchObject({
    code: 0,
  });
  for (const [nodeId, vclusterId] of [
    ['node-1', 'ml'],
    ['node-2', 'hpc'],
  ] as const) {
    const request = assignNode.requestSerialize({
      nodeId,
      vclusterId,
      author: undefined,
      message: undefined,
    });
    expect(await callPath(client, assignNode.path, request, credentials.get('admin'))).toMatchObject({
      code: 0,
    });
  }
}, 60_000);
afterAll(async () => {
  client.close();
  asNode.close();
  await cluster.stop();
});

const mayAt = (who: Who, place: Place, { ops, viewer, node: nodes, ai, agent }: Expected): boolean => {
  switch (who) {
    case 'admin':
      return true;
    case 'opsMl':
      return ops.includes(place);
    case 'viewerMl':
      return viewer.includes(place);
    case 'ai':
      return ai.includes(place);
    case 'agent':
      return agent.includes(place);
    case 'node1':
      return nodes.includes(place);
    default:
      return false;
  }
};

/** Allowed calls that would stop the server or cannot be undone. The test only checks the table. */
const NOT_DONE = new Set([
  'RebuildReplica',
  'TransferLeadership',
  'RemoveMember',
  'ReplaceMember',
  'AddLearner',
  'PromoteMember',
  'AssignNode',
  'AssignNodes',
  'UnassignNode',
  'MoveNode',
  'DecommissionNode',
]);

describe('on a real server', () => {
  describe.each(Object.entries(CALLS))('%s', (name, [requestAt, expected]) => {
    const method = methods.find(({ path }) => shortName(path) === name);
    if (method === undefined) throw new Error(`unknown call ${name}`);
    it.each<Who>(['admin', 'opsMl', 'viewerMl', 'ai', 'agent', 'node1', 'roleless', 'anonymous'])(
      '%s',
      async (who) => {
        for (const place of PLACES) {
          const message = method.requestSerialize(requestAt(place));
          const may = mayAt(who, place, expected);
          if (may && NOT_DONE.has(name.slice(name.indexOf('/') + 1))) continue;
          const timeoutMs = name.includes('Subscribe') && may ? 300 : 10_000;
          const ended = await callPath(
            who === 'node1' ? asNode : client,
            method.path,
            message,
            credentials.get(who),
            timeoutMs,
          );
          const label = `${name} by ${who} at ${place}: ${ended.details}`;
          if (who === 'anonymous') expect(ended, label).toMatchObject({ code: status.UNAUTHENTICATED });
          else if (may) {
            expect(ended.code, label).not.toBe(status.UNAUTHENTICATED);
            expect(ended.code, label).not.toBe(status.PERMISSION_DENIED);
          } else expect(ended, label).toMatchObject({ code: status.PERMISSION_DENIED });
        }
      },
    );
  });

  it('a compute node can report, but not commit', async () => {
    const { appendEntry } = journal.ConfigServiceDefinition;
    for (const entryType of [1, 2, 6, 7, 8, 9, 13] as const) {
      const request = appendEntry.requestSerialize({ entry: entry('node-1', entryType) });
      expect(await callPath(asNode, appendEntry.path, request), String(entryType)).toMatchObject({
        code: status.PERMISSION_DENIED,
      });
    }
  });

  it('each item of an append stream is authorized separately', async () => {
    const stub = new journal.JournalAppendServiceClient(cluster.only.grpc, cluster.channel());
    const call = stub.appendStream(credentials.get('opsMl') ?? new Metadata());
    call.write({
      items: (['ml', 'hpc', 'global'] as const).map((place, correlationId) => ({
        correlationId,
        requestId: '',
        command: { $case: 'entry' as const, value: toJson(entryJson(place, 'DriftDetected')) },
      })),
    });
    call.end();
    const codes = new Map<number, number | undefined>();
    for await (const message of call as AsyncIterable<journal.AppendStreamResponse>) {
      for (const { correlationId, outcome } of message.outcomes)
        codes.set(correlationId, outcome?.$case === 'failure' ? outcome.value.code : undefined);
    }
    stub.close();
    expect(Object.fromEntries(codes)).toEqual({
      0: undefined,
      1: status.PERMISSION_DENIED,
      2: status.PERMISSION_DENIED,
    });
  });

  it('the health check responds to everyone', async () => {
    expect(await callPath(client, '/grpc.health.v1.Health/Check')).toMatchObject({ code: 0 });
  });

  it.each(['grpc.reflection.v1.ServerReflection/ServerReflectionInfo'])(
    '%s responds to every authenticated caller',
    async (path) => {
      for (const who of ['admin', 'viewerMl'] as const)
        expect(await callPath(client, `/${path}`, undefined, credentials.get(who)), who).toMatchObject({
          code: 0,
        });
      expect(await callPath(asNode, `/${path}`)).toMatchObject({ code: 0 });
      expect(await callPath(client, `/${path}`)).toMatchObject({ code: status.UNAUTHENTICATED });
      expect(await callPath(client, `/${path}`, undefined, credentials.get('roleless'))).toMatchObject({
        code: status.PERMISSION_DENIED,
      });
    },
  );

  it('a call without a row is refused for every role', async () => {
    for (const path of ['/pact.journal.ConfigService/Nothing', '/pact.journal.ClusterService/', '/', '/x']) {
      expect(await callPath(client, path, undefined, credentials.get('admin')), path).toMatchObject({
        code: status.UNIMPLEMENTED,
        reason: 'methodUnknown',
      });
    }
  });
});

describe('rights that depend on the journal', () => {
  const at = { ml: 'ml', hpc: 'hpc' } as const;
  const view = {
    entry: (sequence: number) =>
      sequence > 1 ? undefined : { scope: { VCluster: sequence === 0 ? at.ml : at.hpc } },
    assignment: () => undefined,
  } as unknown as Parameters<typeof authorize>[3];
  const viewer = {
    kind: 'user',
    principal: 'v',
    principalType: 'Human',
    roles: ['pact-viewer-ml', 'pact-ops-ml'],
    expiresAtMs: Infinity,
  } as const;

  it.each([
    [journal.ConfigServiceDefinition.getEntry.path, (sequence: number) => ({ sequence })],
    [journal.JournalQueryServiceDefinition.getJournalEntry.path, (sequence: number) => ({ sequence })],
    [
      policy.PolicyServiceDefinition.decideApproval.path,
      (sequence: number) => ({ approvalId: String(sequence) }),
    ],
  ])('%s depends on the scope of the entry', (path, request) => {
    const row = rowOf(path);
    if (row === undefined) throw new Error('a row');
    expect(() => authorize(viewer, row, request(0), view)).not.toThrow();
    expect(() => authorize(viewer, row, request(1), view)).toThrow(
      /is not allowed to (read|approve changes of) virtual cluster "hpc"/,
    );
    expect(() => authorize(viewer, row, request(2), view)).not.toThrow();
  });
});
