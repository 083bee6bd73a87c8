/** A request for every call and scope, and who may send it. */
import { type ServiceDefinition } from '@grpc/grpc-js';
import {
  config,
  enrollment,
  journal,
  policy,
  stream,
  optionalScopeFromWire,
  toJson,
} from '@pact-journal/journal-proto';
import type { EntryType } from '@pact-journal/journal-state';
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
  journal.HardwareServiceDefinition,
  journal.UpdateServiceDefinition,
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

export type Who = 'admin' | 'opsMl' | 'viewerMl' | 'ai' | 'agent' | 'node1' | 'anonymous' | 'roleless';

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
export const entry = (place: Place, entryType: config.EntryType): config.ConfigEntry => ({
  ...config.ConfigEntry.create(),
  entryType,
  scope: scope(place),
});
export const entryJson = (place: Place, entry_type: EntryType): object => ({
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
export const CALLS: Readonly<
  Record<string, readonly [request: (place: Place) => unknown, expected: Expected]>
> = {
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
  'ChangeService/SubmitChange': [
    (place) => journal.SubmitChangeRequest.create({ subject: { $case: 'change', value: changeOf(place) } }),
    WRITE_USERS,
  ],
  'ChangeService/PreviewChange': [(place) => changeOf(place), READ_USERS],
  'ChangeService/DescribeEffect': [
    (place) => journal.DescribeEffectRequest.create({ changes: [Buffer.from(changeOf(place).change)] }),
    READ_USERS,
  ],
  'ChangeService/GetInverse': [() => ({ sequence: 1_000_000 }), LIST_ALL],
  'ChangeService/ListGroupValues': [() => ({}), LIST_ALL],
  'ChangeService/ListSiteGroups': [() => ({ site: 'site:a' }), LIST_ALL],
  'RolloutService/SteerRollout': [
    () => ({ sequence: 1_000_000, action: 'pause' }),
    { ...ADMIN, ops: PLACES },
  ],
  'RolloutService/ListRollouts': [() => ({ ended: 0 }), { ...LIST_ALL, agent: PLACES }],
  'RolloutService/GetOverview': [() => ({}), { ...LIST_ALL, agent: PLACES }],
  'ChangeService/ListWrites': [() => ({ fromSequence: 0 }), ADMIN],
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
  'ClusterService/ResetTime': [() => journal.ResetTimeRequest.create(), ADMIN],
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
  'UpdateService/ListUpdates': [
    () => ({ nodeIds: [], vclusterIds: [], onlySecurity: false }),
    { ...LIST_ALL, agent: PLACES },
  ],
  'UpdateService/ShareInventories': [() => ({ page: '' }), ADMIN],
  'HardwareService/ListFacts': [() => ({}), { ...LIST_ALL, agent: PLACES }],
  'HardwareService/ShareFacts': [() => ({ page: '' }), ADMIN],
  'HardwareService/ListUnknownMachines': [() => ({ onlyThisMember: false }), ADMIN],
  'SecretService/UseSecretKey': [() => journal.UseSecretKeyRequest.create(), ADMIN],
  'SecretService/AddSecretKey': [() => journal.AddSecretKeyRequest.create(), ADMIN],
  'SecretService/GetSecretStatus': [() => journal.GetSecretStatusRequest.create(), ADMIN],
  'SecretService/EraseContent': [() => journal.EraseContentRequest.create(), ADMIN],
  'UserService/RevokeUser': [() => journal.RevokeUserRequest.create(), ADMIN],
  'MemberService/ChangeRegistry': [() => ({ command: Buffer.from('{}') }), ADMIN],
  'MemberService/ListIssued': [() => ({}), ADMIN],
  'MemberService/ListSessions': [() => ({}), ADMIN],
  'MemberService/CheckHoldings': [() => ({}), ADMIN],
  'BootConfigService/StreamBootConfig': [(place) => ({ nodeId: node(place), vclusterId: '' }), OF_NODES],
  'BootConfigService/SubscribeConfigUpdates': [
    (place) => ({ nodeId: node(place), vclusterId: vcluster(place), fromSequence: 0 }),
    { ops: inMl, viewer: inMl, node: ['ml', 'node-1'], ai: ['ml', 'hpc', 'node-1', 'node-2'], agent: [] },
  ],
};

/** Their rights depend on the content of the journal or on each item, so they have separate tests. */
export const OTHERWISE = [
  'IdentityService/WhoAmI',
  'ConfigService/GetEntry',
  'JournalQueryService/GetJournalEntry',
  'PolicyService/DecideApproval',
  'JournalAppendService/AppendStream',
  'EnrollmentService/Enroll',
  'EnrollmentService/RenewCert',
  'SecretService/GetSecretKey',
  'MemberService/GetHoldings',
];

export const shortName = (path: string): string => path.slice(path.lastIndexOf('.') + 1);
export const methods = SERVICES.flatMap((service) => Object.values(service));

export const mayAt = (who: Who, place: Place, { ops, viewer, node: nodes, ai, agent }: Expected): boolean => {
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
