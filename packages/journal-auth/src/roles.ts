/**
 * The table of roles. Calls without a row are refused.
 *
 * | action     | what                                | platform-admin | ops-V | regulated-V | viewer-V | service-ai | service-agent |
 * | ---------- | ----------------------------------- | -------------- | ----- | ----------- | -------- | ---------- | ------------- |
 * | observe    | the state of the cluster            | yes            | yes   | yes         | yes      | yes        | yes           |
 * | follow     | states of nodes, entries            | everything     | V     | V           | V        | each V     | everything    |
 * | read       | configurations                      | everything     | V     | V           | V        | each V     | no            |
 * | audit      | the audit log                       | everything     | V     | V           | V        | no         | no            |
 * | write      | commits, rollbacks, services        | everything     | V     | V           | no       | no         | no            |
 * | execute    | records of remote commands          | everything     | V     | V           | no       | by policy  | no            |
 * | approve    | changes of others                   | everything     | V     | V           | no       | no         | no            |
 * | emergency  | starts and ends of emergencies      | everything     | V     | no          | no       | no         | no            |
 * | assign     | virtual clusters of nodes           | everything     | V     | no          | no       | no         | no            |
 * | administer | policies, registered nodes, members | everything     | no    | no          | no       | no         | no            |
 *
 * Everyone who can read can also read the global scope. `by policy` means `ai_exec_allowed`. A compute node can observe,
 * follow and read itself, its V and the global scope, and write about itself, if the row allows it.
 *
 * V is a virtual cluster with its compute nodes. Only administrators can access compute nodes without a virtual cluster.
 * Entries that move a compute node belong to both virtual clusters. What a compute node had in an earlier virtual cluster
 * also needs a role for that one.
 *
 * A listing without a scope returns only what the caller can read.
 */
import type { MethodDefinition } from '@grpc/grpc-js';
import {
  config,
  enrollment,
  entryTypeToWire,
  fromJson,
  journal,
  policy,
  stream,
} from '@pact-journal/journal-proto';
import type { Change, JournalView, NewConfigEntry } from '@pact-journal/journal-state';
import {
  GLOBAL,
  appending,
  assigning,
  booting,
  changeIn,
  configAt,
  describing,
  entryAt,
  entryPartAt,
  filtered,
  knownNode,
  listed,
  moving,
  node,
  ofChange,
  ofEntry,
  isForOneScope,
  proposal,
  recording,
  scope,
  several,
  steered,
  submitting,
  subscribing,
  vcluster,
  type CallTarget,
} from './targets.ts';

export type Action =
  | 'observe'
  | 'follow'
  | 'read'
  | 'audit'
  | 'write'
  | 'execute'
  | 'approve'
  | 'emergency'
  | 'assign'
  | 'administer';

export interface Row {
  readonly path: string;
  readonly action: Action;
  /** Returns the action of a request, if the method has several ones. */
  readonly actionOf?: (request: unknown) => Action;
  /** All of them must be allowed. If the list is empty, only the action counts. */
  readonly targets: (request: unknown, view: JournalView) => readonly CallTarget[];
  /** Returns true if a compute node can do this for itself. */
  readonly node: (request: unknown) => boolean;
  /** True if a compute node can use the method with some requests. */
  readonly nodes: boolean;
  /** Returns true if the member with this id can make the request for itself. */
  readonly member: (request: unknown, memberId: number) => boolean;
  readonly members: boolean;
  /** The accepted credentials, if not all of them: `none` ignores them, and `certificate` ignores tokens. */
  readonly credentials: 'none' | 'certificate' | undefined;
  /** True if the audit log gets refused requests. So the server reads the request of every user with a role. */
  readonly recordsRefusals?: boolean;
  /** True if users without a role can use the method too. */
  readonly needsNoRole?: boolean;
}

interface Rule<Request> {
  readonly on?: (request: Request, view: JournalView) => readonly CallTarget[];
  readonly node?: true | ((request: Request) => boolean);
  readonly member?: true | ((request: Request, memberId: number) => boolean);
  readonly credentials?: 'none' | 'certificate';
}

/** `Request` is the decoded request of the method, or one of its items. */
function row<Request>(
  method: Pick<MethodDefinition<Request, unknown>, 'path' | 'requestDeserialize'> | { readonly path: string },
  action: Action,
  { on, node, member, credentials }: Rule<Request> = {},
): Row {
  return {
    path: method.path,
    action,
    targets: (request, view) => on?.(request as Request, view) ?? [],
    node: (request) => (typeof node === 'function' ? node(request as Request) : node === true),
    nodes: node !== undefined,
    member: (request, id) =>
      typeof member === 'function' ? member(request as Request, id) : member === true,
    members: member !== undefined,
    credentials,
  };
}

/** Changes a row of a method whose requests have different actions. */
function varying<Request>(of: Row, actionOf: (request: Request) => Action): Row {
  return { ...of, actionOf: (request) => actionOf(request as Request) };
}

/** A method of the standard services: health and reflection. */
function standard(path: string): Row {
  const yes = (): boolean => true;
  const everyone = { node: yes, nodes: true, member: yes, members: true, credentials: undefined };
  return { path, action: 'observe', targets: () => [], ...everyone };
}

/** The entries that compute nodes write. They never change the configuration of others. */
const REPORTS: ReadonlySet<config.EntryType> = new Set([
  config.EntryType.AUTO_CONVERGE,
  config.EntryType.DRIFT_DETECTED,
  config.EntryType.CAPABILITY_CHANGE,
  config.EntryType.EXEC_LOG,
  config.EntryType.SHELL_SESSION,
  config.EntryType.SERVICE_LIFECYCLE,
]);

/** The nodes of a group decide who gets its values, so only administrators change them. The same goes for policies. */
function actionOfChange({ groups, moves, policies = [] }: Change): Action {
  if (groups.length + policies.length > 0) return 'administer';
  return moves.length > 0 ? 'assign' : 'write';
}

/** Each kind of change needs the same role as in its own method. */
function actionOfSubmission({ dryRun, subject }: journal.SubmitChangeRequest): Action {
  if (dryRun) return 'read';
  if (subject?.$case === 'change') return actionOfChange(changeIn(subject.value));
  if (subject?.$case === 'move') return 'assign';
  return subject?.$case === 'entry' ? 'write' : 'administer';
}

/** Returns what the author of an entry does. */
function actionOfEntry(type: config.EntryType): Action {
  switch (type) {
    case config.EntryType.EMERGENCY_START:
    case config.EntryType.EMERGENCY_END:
      return 'emergency';
    case config.EntryType.EXEC_LOG:
      return 'execute';
    case config.EntryType.POLICY_UPDATE:
      return 'administer';
    default:
      return 'write';
  }
}

const configs = journal.ConfigServiceDefinition;
const appends = journal.JournalAppendServiceDefinition;
const nodes = journal.NodeServiceDefinition;
const audit = journal.AuditServiceDefinition;
const changing = journal.ChangeServiceDefinition;
const rollouts = journal.RolloutServiceDefinition;
const files = journal.FileServiceDefinition;
const cluster = journal.ClusterServiceDefinition;
const backups = journal.BackupServiceDefinition;
const overlays = journal.OverlayServiceDefinition;
const query = journal.JournalQueryServiceDefinition;
const policies = policy.PolicyServiceDefinition;
const boots = stream.BootConfigServiceDefinition;
const registry = enrollment.EnrollmentServiceDefinition;
const members = journal.MemberServiceDefinition;

/** Rows for the items of an append stream, which are checked one by one. Their entries are JSON. */
export const ENTRY_ROW = varying<Partial<NewConfigEntry>>(
  row<Partial<NewConfigEntry>>(appends.appendStream, 'write', {
    on: ofEntry,
    node: ({ entry_type }) => entry_type !== undefined && REPORTS.has(entryTypeToWire(entry_type)),
  }),
  ({ entry_type }) => (entry_type === undefined ? 'write' : actionOfEntry(entryTypeToWire(entry_type))),
);
export const OPERATION_ROW = varying<journal.RecordOperationRequest>(
  row(audit.recordOperation, 'write', { on: recording, node: isForOneScope }),
  ({ operation }) => (operation?.operationType === journal.OperationType.EXEC ? 'execute' : 'write'),
);

/** The methods of boot-stream. */
export const BOOT_ROW = row(boots.streamBootConfig, 'read', { on: booting, node: true });
export const SUBSCRIBE_ROW = row(boots.subscribeConfigUpdates, 'read', { on: subscribing, node: true });

export const ROLES: readonly Row[] = [
  varying<journal.AppendEntryRequest>(
    {
      recordsRefusals: true,
      ...row(configs.appendEntry, 'write', {
        on: appending,
        node: ({ entry }) => REPORTS.has(entry?.entryType ?? config.EntryType.UNSPECIFIED),
      }),
    },
    ({ entry }) => actionOfEntry(entry?.entryType ?? config.EntryType.UNSPECIFIED),
  ),
  row(configs.getEntry, 'follow', { on: entryPartAt, node: true }),
  row(configs.getNodeState, 'follow', { on: knownNode, node: true }),
  row(configs.listEntries, 'follow', { on: (request) => listed(request.scope), node: true }),
  row(configs.getOverlay, 'read', { on: ({ vclusterId }) => vcluster(vclusterId), node: true }),

  varying(row(appends.appendStream, 'write', { node: true }), () => 'write'),

  row(nodes.updateNodeState, 'write', { on: ({ nodeId }) => node(nodeId), node: true }),
  row(nodes.reportNodes, 'administer', {
    on: (request) => several(request.nodes.map(({ nodeId }) => nodeId)),
    node: true,
    member: true,
  }),
  row(nodes.assignNode, 'assign', { on: (request) => assigning([request.nodeId], request) }),
  row(nodes.assignNodes, 'assign', { on: (request) => assigning(request.nodeIds, request) }),
  row(nodes.setGroup, 'administer'),
  row(nodes.listGroups, 'read', { on: () => GLOBAL }),
  row(nodes.getNode, 'read', { on: knownNode, node: true }),
  row(nodes.listNodes, 'follow', {
    on: ({ vclusterId = '' }) => (vclusterId === '' ? [] : vcluster(vclusterId)),
  }),
  row(nodes.getProgress, 'follow', { member: ({ onlyThisMember }) => onlyThisMember }),

  OPERATION_ROW,
  row(audit.listOperations, 'audit'),

  varying(row(changing.submitChange, 'read', { on: submitting }), actionOfSubmission),
  row(changing.previewChange, 'read', { on: (request, view) => ofChange(changeIn(request), view) }),
  row(changing.describeEffect, 'read', {
    on: describing,
    node: ({ sequence, between }) => (sequence ?? between) !== undefined,
  }),
  row(changing.getInverse, 'read', { on: entryAt }),
  row(changing.listGroupValues, 'read'),
  row(changing.listSiteGroups, 'read', { on: () => GLOBAL }),

  row(rollouts.steerRollout, 'write', { on: steered }),
  row(rollouts.listRollouts, 'follow'),
  row(rollouts.getOverview, 'follow'),
  row(journal.ChangeServiceDefinition.listWrites, 'administer'),
  row(rollouts.listFollowers, 'administer', { member: true }),

  row(files.getContents, 'read'),
  row(files.storeContent, 'write'),
  row(files.findMissingContents, 'write'),
  row(files.getFile, 'read', {
    on: (request, view) => configAt(request.scope, request.asOf, view),
    node: ({ asOf }) => asOf === undefined,
  }),

  row(journal.SecretServiceDefinition.useSecretKey, 'administer'),
  row(journal.SecretServiceDefinition.addSecretKey, 'administer', {
    member: ({ onlyThisMember }) => onlyThisMember,
  }),
  row(journal.SecretServiceDefinition.getSecretKey, 'administer', { member: true }),
  row(journal.SecretServiceDefinition.getSecretStatus, 'administer', {
    member: ({ onlyThisMember }) => onlyThisMember,
  }),
  row(journal.SecretServiceDefinition.eraseContent, 'administer'),

  row(journal.UserServiceDefinition.revokeUser, 'administer'),

  row(cluster.getStatus, 'observe', { member: true }),
  row(cluster.listMembers, 'observe', { member: true }),
  row(cluster.getBootLoad, 'observe', { member: true }),
  row(cluster.addLearner, 'administer', { member: ({ id }, memberId) => id === memberId }),
  row(cluster.promoteMember, 'administer'),
  row(cluster.removeMember, 'administer'),
  row(cluster.replaceMember, 'administer'),
  row(cluster.transferLeadership, 'administer'),
  row(cluster.createSnapshot, 'administer', { member: true }),
  row(cluster.resetTime, 'administer'),
  row(cluster.rebuildReplica, 'administer'),
  row(cluster.getDigest, 'administer', { member: true }),

  row(backups.createBackup, 'administer'),
  row(backups.getBackupStatus, 'observe'),
  row(journal.LokiServiceDefinition.resendEntries, 'administer'),

  row(overlays.describeOverlay, 'read', { on: ({ vclusterId }) => vcluster(vclusterId), node: true }),
  row(overlays.rebuildOverlay, 'write', { on: ({ vclusterId }) => vcluster(vclusterId) }),
  row(overlays.listOverlays, 'read'),

  row(query.getJournalEntry, 'follow', { on: entryPartAt, node: true }),
  row(query.listJournalEntries, 'follow', { on: (request) => listed(request.scope), node: true }),
  row(query.getEffectiveConfig, 'read', {
    on: (request, view) => configAt(request.scope, request.asOf, view),
    node: true,
  }),
  row(query.listDeclarations, 'read', { on: (request) => listed(request.scope), node: true }),
  row(query.diff, 'read', {
    on: ({ leftScope, leftAsOf, rightScope, rightAsOf }, view) => [
      ...configAt(leftScope, leftAsOf, view),
      ...configAt(rightScope, rightAsOf, view),
    ],
    node: true,
  }),
  row(query.getHistory, 'read', { on: (request) => listed(request.scope), node: true }),
  row(query.previewEntry, 'read', {
    on: ({ entry }, view) => ofEntry(fromJson(entry, 'entry'), view),
  }),
  row(query.listEmergencies, 'read'),
  row(query.searchEntries, 'follow', { on: (request) => listed(request.filter?.scope) }),
  row(query.searchOperations, 'audit'),
  row(query.getValueHistory, 'read', { on: (request, view) => configAt(request.scope, request.asOf, view) }),
  row(query.listVirtualClusters, 'read'),

  row(policies.evaluate, 'read', { on: (request) => scope(request.scope), node: true }),
  row(policies.getEffectivePolicy, 'read', { on: ({ vclusterId }) => vcluster(vclusterId), node: true }),
  row(policies.updatePolicy, 'administer', { on: ({ vclusterId }) => vcluster(vclusterId) }),
  row(policies.listPendingApprovals, 'read', { on: ({ scopeFilter }) => filtered(scopeFilter) }),
  row(policies.decideApproval, 'approve', { on: proposal }),

  BOOT_ROW,
  SUBSCRIBE_ROW,

  row(registry.enroll, 'observe', { credentials: 'none' }),
  row(registry.renewCert, 'administer', { node: true, credentials: 'certificate' }),
  row(registry.registerNode, 'administer'),
  row(registry.batchRegisterNodes, 'administer'),
  row(registry.decommissionNode, 'administer'),
  row(registry.assignNode, 'assign', { on: (request, view) => moving(request, view, request.vclusterId) }),
  row(registry.unassignNode, 'assign', { on: (request, view) => moving(request, view, undefined) }),
  row(registry.moveNode, 'assign', { on: (request, view) => moving(request, view, request.toVclusterId) }),
  row(registry.listNodes, 'follow'),
  row(registry.inspectNode, 'follow', { on: knownNode }),

  row(journal.FleetServiceDefinition.listConditions, 'follow'),
  row(journal.FleetServiceDefinition.explainNode, 'read', { on: knownNode, node: true }),
  row(journal.FleetServiceDefinition.listContacts, 'administer', { member: true }),
  row(journal.UpdateServiceDefinition.listUpdates, 'follow'),
  row(journal.UpdateServiceDefinition.shareInventories, 'administer', { member: true }),
  row(journal.HardwareServiceDefinition.listFacts, 'follow'),
  row(journal.HardwareServiceDefinition.shareFacts, 'administer', { member: true }),
  row(journal.HardwareServiceDefinition.listUnknownMachines, 'administer', { member: true }),

  { ...row(journal.IdentityServiceDefinition.whoAmI, 'observe', { node: true }), needsNoRole: true },
  row(journal.IdentityServiceDefinition.listAuthorNames, 'follow'),

  row(members.changeRegistry, 'administer', { member: true }),
  row(members.listIssued, 'administer', { member: true }),
  row(members.listSessions, 'administer', { member: true }),
  row(members.getHoldings, 'administer', { member: true }),
  row(members.checkHoldings, 'administer', { member: true }),

  // The probes of balancers have no credentials.
  { ...standard('/grpc.health.v1.Health/Check'), credentials: 'none' },
  standard('/grpc.health.v1.Health/Watch'),
  standard('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'),
  standard('/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo'),
];
