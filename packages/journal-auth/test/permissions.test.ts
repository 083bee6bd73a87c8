/** Tests each cell of the manual's table of roles, and the rules for programs, compute nodes and members. */
import { readFileSync } from 'node:fs';
import { type config, enrollment, entryTypeToWire, journal, policy } from '@pact-journal/journal-proto';
import type { EntryScope, EntryType } from '@pact-journal/journal-state';
import { aCommit, aPolicy, node, vcluster } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import type { Caller } from '../src/caller.ts';
import { ENTRY_ROW, rowOf } from '../src/internal/roles.ts';
import { methods, shortName } from './role-calls.ts';
import {
  ADMIN,
  call,
  computeNode,
  entryOf,
  GLOBAL,
  inVCluster,
  json,
  MEMBER,
  onNode,
  onNodes,
  ORIGIN,
  Site,
  STRANGER,
  user,
  valuesIn,
  type Call,
} from './site.ts';

const { appendEntry, getEntry, getNodeState, listEntries } = journal.ConfigServiceDefinition;
const { getEffectiveConfig, getJournalEntry } = journal.JournalQueryServiceDefinition;
const { listOperations, recordOperation } = journal.AuditServiceDefinition;
const { describeEffect, submitChange } = journal.ChangeServiceDefinition;
const { decideApproval, updatePolicy } = policy.PolicyServiceDefinition;
const { renewCert } = enrollment.EnrollmentServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const { EXEC, SHELL_START } = journal.OperationType;

const append = (type: EntryType, scope: config.Scope): Call =>
  call(appendEntry, entryOf(entryTypeToWire(type), scope));
const record = (operationType: journal.OperationType, scope: config.Scope): Call =>
  call(recordOperation, { operation: journal.Operation.create({ operationType, scope }) });

type Actions = Readonly<Record<string, (vclusterId: string, site: Site) => Call>>;

const submit = (request: Parameters<typeof journal.SubmitChangeRequest.create>[0]): Call =>
  call(submitChange, journal.SubmitChangeRequest.create(request));

const submitted = (what: string, change: (id: string) => object): Actions => ({
  [`submit ${what}`]: (id) => submit({ subject: { $case: 'change', value: { change: json(change(id)) } } }),
});

const ENTRIES_AND_STATES: Actions = {
  'read the log': (id) => call(listEntries, { scope: inVCluster(id) }),
  'read an entry': (id, site) => call(getEntry, { sequence: site.append(aCommit(vcluster(id))) }),
  'read an entry as JSON': (id, site) =>
    call(getJournalEntry, { sequence: site.append(aCommit(vcluster(id))) }),
  'read the state of a node': (id) => call(getNodeState, { nodeId: `${id}1` }),
};

/** The calls that each column of the table stands for. */
const COLUMNS: Readonly<Record<string, Actions>> = {
  read: {
    ...ENTRIES_AND_STATES,
    'plan a change': (id) =>
      submit({ dryRun: true, subject: { $case: 'entry', value: json(aCommit(vcluster(id))) } }),
    'read the configuration': (id) => call(getEffectiveConfig, { scope: inVCluster(id) }),
    'read the configuration of a node': (id) => call(getEffectiveConfig, { scope: onNode(`${id}1`) }),
  },
  'commit, roll back, approve': {
    commit: (id) => append('Commit', inVCluster(id)),
    'commit to a node': (id) => append('Commit', onNode(`${id}1`)),
    'roll back': (id) => append('Rollback', inVCluster(id)),
    'change a service': (id) => append('ServiceLifecycle', inVCluster(id)),
    'submit an entry': (id) => submit({ subject: { $case: 'entry', value: json(aCommit(vcluster(id))) } }),
    ...submitted('values', (id) => valuesIn(vcluster(id))),
    approve: (id, site) => {
      site.setPolicy(aPolicy(id, { two_person_approval: true }));
      return call(decideApproval, {
        approvalId: String(site.change(valuesIn(vcluster(id)))),
        decision: 'approved',
      });
    },
  },
  'emergencies, nodes of V': {
    'start an emergency': (id) => append('EmergencyStart', inVCluster(id)),
    'end an emergency': (id) => append('EmergencyEnd', inVCluster(id)),
    'submit a removal': (id) =>
      submit({ subject: { $case: 'move', value: { nodeIds: [`${id}1`], remove: true } } }),
    'unassign a node': (id) => call(journal.NodeServiceDefinition.assignNode, { nodeId: `${id}1` }),
    ...submitted('a move', (id) => ({ moves: [{ from: id, nodes: [`${id}1`], to: null }] })),
  },
  'policies, members': {
    'set a policy': (vclusterId) => call(updatePolicy, { vclusterId }),
    'submit a whole policy': (vclusterId) => submit({ subject: { $case: 'policy', value: { vclusterId } } }),
    'submit a group': (id) =>
      submit({ subject: { $case: 'group', value: { name: 'g', nodeIds: [`${id}1`] } } }),
    'append a policy': (id) => append('PolicyUpdate', inVCluster(id)),
    ...submitted('a policy', (id) => ({
      policies: [{ vcluster_id: id, fields: { regulated: true } }],
    })),
    ...submitted('the nodes of a group', (id) => ({ groups: [{ name: 'g', nodes: [`${id}1`] }] })),
    'remove a member': () => call(journal.ClusterServiceDefinition.removeMember),
  },
};

const BOTH = ['ml', 'hpc'];

/** Returns the virtual clusters in which a cell allows an action. V is `ml`. */
function meaningOf(cell: string, action: string): readonly string[] | undefined {
  if (cell === 'entries and the state of nodes') return action in ENTRIES_AND_STATES ? BOTH : [];
  return { everything: BOTH, yes: BOTH, 'every virtual cluster': BOTH, V: ['ml'], no: [] }[cell];
}

const manual = readFileSync(new URL('../../../docs/operations/identity.md', import.meta.url), 'utf8');
const [[, ...headings] = [], ...rows] = (manual.match(/^\| (?:role |`pact-).*/gmu) ?? []).map((line) =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim().replaceAll('`', '').replace(/-V$/u, '-ml')),
);
const ROLES = rows.map(([role = '']) => role);
const WRITERS = ['pact-platform-admin', 'pact-ops-ml', 'pact-regulated-ml'];

const rolesThatMay = (made: Call, site = new Site()): readonly string[] =>
  ROLES.filter((role) => site.allows(user(role), made));

function mayStream(
  caller: Caller,
  entry: { readonly entry_type?: EntryType; readonly scope?: EntryScope },
): boolean {
  const site = new Site();
  const grant = site.access.ifAllowed((access) => access.authorizeBy(ENTRY_ROW, caller, entry, ORIGIN));
  return site.allows(caller, call(appendStream)) && grant !== undefined;
}

describe("the manual's table of roles", () => {
  it('has six roles, and calls for each column', () => {
    expect(ROLES).toHaveLength(6);
    expect(headings).toEqual(Object.keys(COLUMNS));
  });

  it.each(
    rows.flatMap(([role = '', ...cells]) =>
      cells.map((cell, at) => [role, headings[at] ?? '', cell] as const),
    ),
  )('%s: %s: %s', (role, heading, cell) => {
    const site = new Site();
    for (const [action, callIn] of Object.entries(COLUMNS[heading] ?? {}))
      expect(
        BOTH.filter((id) => site.allows(user(role), callIn(id, site))),
        action,
      ).toEqual(meaningOf(cell, action));
  });
});

describe('roles', () => {
  it('anyone who can read a virtual cluster reads the global configuration, but only administrators change it', () => {
    expect(rolesThatMay(call(getEffectiveConfig, { scope: GLOBAL }))).toEqual([
      ...WRITERS,
      'pact-viewer-ml',
      'pact-service-ai',
    ]);
    expect(rolesThatMay(append('Commit', GLOBAL))).toEqual(['pact-platform-admin']);
  });

  it('programs cannot read the audit log', () => {
    expect(rolesThatMay(call(listOperations))).toEqual([...WRITERS, 'pact-viewer-ml']);
  });

  it('pact-service-ai runs commands only if the policy allows it, and never opens a shell', () => {
    const site = new Site();
    for (const id of BOTH) site.setPolicy(aPolicy(id, { ai_exec_allowed: id === 'ml' }));
    for (const made of [append('ExecLog', onNode('ml1')), record(EXEC, onNode('ml1'))])
      expect(rolesThatMay(made, site)).toEqual([...WRITERS, 'pact-service-ai']);
    for (const made of [
      append('ExecLog', onNode('hpc1')),
      record(EXEC, onNode('hpc1')),
      record(EXEC, GLOBAL),
    ])
      expect(rolesThatMay(made, site)).toEqual(['pact-platform-admin']);
    for (const made of [append('ShellSession', onNode('ml1')), record(SHELL_START, onNode('ml1'))])
      expect(rolesThatMay(made, site)).toEqual(WRITERS);
  });

  it('the permissions of one role do not apply in the virtual cluster of another', () => {
    const caller = user('pact-viewer-hpc', 'pact-ops-ml');
    expect(BOTH.filter((id) => new Site().allows(caller, append('Commit', inVCluster(id))))).toEqual(['ml']);
  });

  it.each(['pact-ops-', 'pact-ops-m', 'pact-ops-ml2', 'not-pact-ops-ml', 'pact-admin-ml', 'PACT-OPS-ml'])(
    '%s is no role for ml',
    (role) => {
      expect(new Site().allows(user(role), call(listEntries, { scope: inVCluster('ml') }))).toBe(false);
    },
  );

  it.each([
    ['Commit', WRITERS],
    ['EmergencyStart', ['pact-platform-admin', 'pact-ops-ml']],
    ['PolicyUpdate', ['pact-platform-admin']],
  ] as const)('a %s in an append stream needs one of %j', (entry_type, expected) => {
    expect(ROLES.filter((role) => mayStream(user(role), { entry_type, scope: vcluster('ml') }))).toEqual(
      expected,
    );
    expect(mayStream(user('pact-ops-hpc'), { entry_type, scope: vcluster('ml') })).toBe(false);
  });

  it('only those who may commit can open an append stream', () => {
    expect(rolesThatMay(call(appendStream))).toEqual(WRITERS);
  });

  it('an entry without a type counts as a commit', () => {
    const entry = { scope: node('ml1') };
    expect(ROLES.filter((role) => mayStream(user(role), entry))).toEqual(WRITERS);
    expect(mayStream(computeNode('ml1'), entry)).toBe(false);
  });

  it('the calls for secrets, and those between members, are closed to all roles but the administrator', () => {
    for (const { path } of methods.filter((method) =>
      /(?:Secret|Member)Service|RenewCert/u.test(method.path),
    ))
      expect(rolesThatMay({ path, request: {} }), path).toEqual(['pact-platform-admin']);
  });
});

describe('a compute node', () => {
  const ml1 = computeNode('ml1');
  const { getFile } = journal.FileServiceDefinition;

  it.each<EntryType>([
    'AutoConverge',
    'DriftDetected',
    'CapabilityChange',
    'ExecLog',
    'ShellSession',
    'ServiceLifecycle',
  ])('reports a %s only about itself', (entry_type) => {
    const site = new Site();
    const scopes = [onNode('ml1'), onNode('ml2'), onNodes('ml1', 'ml2'), inVCluster('ml'), GLOBAL];
    expect(scopes.filter((scope) => site.allows(ml1, append(entry_type, scope)))).toEqual([onNode('ml1')]);
    expect(['ml1', 'ml2'].filter((id) => mayStream(ml1, { entry_type, scope: node(id) }))).toEqual(['ml1']);
  });

  it.each<EntryType>([
    'Commit',
    'Rollback',
    'PolicyUpdate',
    'BootConfig',
    'EmergencyStart',
    'EmergencyEnd',
    'PendingApproval',
  ])('cannot append a %s, even for itself', (entry_type) => {
    expect(new Site().allows(ml1, append(entry_type, onNode('ml1')))).toBe(false);
    expect(mayStream(ml1, { entry_type, scope: node('ml1') })).toBe(false);
  });

  it.each([
    ['reads its own entry', call(getEntry, { sequence: 0 }), true],
    ['reads its own entry as JSON', call(getJournalEntry, { sequence: 0 }), true],
    ['reads the effect of an entry about itself', call(describeEffect, { sequence: 0 }), true],
    ['reads its earlier configuration', call(getEffectiveConfig, { scope: onNode('ml1'), asOf: 1 }), true],
    [
      'compares itself with its virtual cluster',
      call(describeEffect, {
        between: journal.DiffRequest.create({ leftScope: onNode('ml1'), rightScope: inVCluster('ml') }),
      }),
      true,
    ],
    ['renews its certificate', call(renewCert), true],
    ["cannot read a neighbor's entry", call(getEntry, { sequence: 1 }), false],
    ["cannot read a neighbor's file", call(getFile, { scope: onNode('ml2') }), false],
    ['cannot read an earlier version of its file', call(getFile, { scope: onNode('ml1'), asOf: 1 }), false],
    ['cannot approve', call(decideApproval), false],
    ['cannot get the key for secrets', call(journal.SecretServiceDefinition.getSecretKey), false],
    ['cannot append an empty request', call(appendEntry), false],
    ['cannot record an empty request', call(recordOperation), false],
  ])('%s', (_what, made, isAllowed) => {
    expect(new Site().allows(ml1, made)).toBe(isAllowed);
  });

  it.each(['ml1', 'ml2'])('%s cannot record a command for a host list that contains it', (id) => {
    expect(new Site().allows(computeNode(id), record(EXEC, onNode('list:ml[1-2]')))).toBe(false);
  });
});

describe('callers without a role', () => {
  const callsOf = (caller: Caller, request: object = {}): readonly string[] => {
    const site = new Site();
    return methods
      .filter(({ path }) => site.allows(caller, { path, request }))
      .map(({ path }) => shortName(path))
      .sort();
  };
  const BETWEEN_MEMBERS = [
    'ClusterService/CreateSnapshot',
    'ClusterService/GetBootLoad',
    'ClusterService/GetDigest',
    'ClusterService/GetStatus',
    'ClusterService/ListMembers',
    'FleetService/ListContacts',
    'HardwareService/ListUnknownMachines',
    'HardwareService/ShareFacts',
    'MemberService/ChangeRegistry',
    'MemberService/CheckHoldings',
    'MemberService/GetHoldings',
    'MemberService/ListIssued',
    'MemberService/ListSessions',
    'NodeService/ReportNodes',
    'RolloutService/ListFollowers',
    'SecretService/GetSecretKey',
    'UpdateService/ShareInventories',
  ];

  it.each([
    ['makes only the calls between members', { id: 3, onlyThisMember: false }, []],
    ['adds only itself as a learner', { id: 2 }, ['ClusterService/AddLearner']],
    [
      'asks one member for its part of a call',
      { onlyThisMember: true },
      ['NodeService/GetProgress', 'SecretService/AddSecretKey', 'SecretService/GetSecretStatus'],
    ],
  ])('a member %s', (_what, request, more) => {
    expect(callsOf(MEMBER, request)).toEqual([...BETWEEN_MEMBERS, ...more].sort());
  });

  it('a caller without credentials can only enroll and check the health', () => {
    expect(callsOf(STRANGER)).toEqual(['EnrollmentService/Enroll']);
    expect(new Site().allows(STRANGER, { path: '/grpc.health.v1.Health/Check', request: {} })).toBe(true);
  });

  it('a user without a role can only call whoami, which compute nodes can call too', () => {
    expect(callsOf(user('gardener'))).toEqual(['IdentityService/WhoAmI']);
    expect(new Site().allows(computeNode('ml1'), call(journal.IdentityServiceDefinition.whoAmI))).toBe(true);
  });

  it.each([
    '/grpc.health.v1.Health/Watch',
    '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
    '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
  ])('%s needs any role, or the certificate of a node or a member', (path) => {
    const known = [ADMIN, user('pact-service-agent'), computeNode('ml1'), MEMBER];
    const site = new Site();
    expect(
      [...known, STRANGER, user()].filter((caller) => site.allows(caller, { path, request: {} })),
    ).toEqual(known);
  });

  it('over HTTP, a node boots only itself, and only its enrollment needs no credentials', () => {
    const paths = ['/boot/enroll', '/boot/renew', '/boot/ml1', '/boot/enroll/ml1'];
    const openTo = (caller: Caller): readonly string[] =>
      paths.filter((path) => new Site().allows(caller, { path, request: { nodeId: 'ml1', vclusterId: '' } }));
    expect(openTo(STRANGER)).toEqual(['/boot/enroll']);
    expect(openTo(computeNode('ml2'))).toEqual(['/boot/renew']);
    expect(openTo(computeNode('ml1'))).toEqual(paths.slice(1));
  });

  it('a token cannot renew a certificate', () => {
    for (const path of [renewCert.path, '/boot/renew']) expect(rowOf(path)?.credentials).toBe('certificate');
  });
});
