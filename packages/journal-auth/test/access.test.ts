/** Tests authors, revocations, the filter for listings, and how refusals are explained and recorded. */
import { config, journal, policy, stream } from '@pact-journal/journal-proto';
import { assert, describe, expect, it } from 'vitest';
import { admitMethod, rowOf, vclustersOf } from '../src/authorizer.ts';
import { UNAUTHENTICATED, type Caller } from '../src/caller.ts';
import { entryAuthor } from '../src/reported-author.ts';
import {
  ADMIN,
  call,
  computeNode,
  entryOf,
  GLOBAL,
  inVCluster,
  MEMBER,
  onNode,
  ORIGIN,
  Site,
  STRANGER,
  user,
  type Call,
} from './site.ts';

const { appendEntry, getNodeState } = journal.ConfigServiceDefinition;
const { getEffectiveConfig } = journal.JournalQueryServiceDefinition;
const { addLearner, getStatus } = journal.ClusterServiceDefinition;
const { COMMIT, DRIFT_DETECTED, EMERGENCY_START, EXEC_LOG, POLICY_UPDATE } = config.EntryType;

const [OPS, VIEWER, ML1] = [user('pact-ops-ml'), user('pact-viewer-ml'), computeNode('ml1')];
const append = (type: config.EntryType, scope = onNode('ml1')): Call =>
  call(appendEntry, entryOf(type, scope));
const [READ, JOIN] = [call(getEffectiveConfig, { scope: inVCluster('ml') }), call(addLearner, { id: 3 })];

describe('the author', () => {
  const authorOf = (caller: Caller, { path, request }: Call): unknown => {
    const grant = new Site().access.authorize(caller, path, request, ORIGIN);
    expect(grant.caller).toBe(caller);
    return grant.author;
  };

  it('has the role that allows each call', () => {
    const caller = user(
      'gardener',
      'pact-viewer-ml',
      'pact-regulated-hpc',
      'pact-ops-ml',
      'pact-platform-admin',
    );
    for (const [made, role] of [
      [READ, 'pact-viewer-ml'],
      [append(COMMIT), 'pact-ops-ml'],
      [append(COMMIT, onNode('hpc1')), 'pact-regulated-hpc'],
      [append(COMMIT, GLOBAL), 'pact-platform-admin'],
      [JOIN, 'pact-platform-admin'],
    ] as const)
      expect(authorOf(caller, made)).toEqual({ principal: 'ada', principal_type: 'Human', role });
  });

  it('comes from the certificate of a compute node or a member', () => {
    expect(authorOf(ML1, append(DRIFT_DETECTED))).toMatchObject({
      principal: 'node:ml1',
      principal_type: 'Agent',
    });
    expect(authorOf(MEMBER, call(getStatus))).toMatchObject({
      principal: 'member:2',
      principal_type: 'Service',
    });
  });

  it('is left to the request without authentication', () => {
    expect(authorOf(UNAUTHENTICATED, append(POLICY_UPDATE, GLOBAL))).toBeUndefined();
  });

  it('can be a person that a compute node names, but only in a record of what was done there', () => {
    const own = { principal: 'node:ml1', principal_type: 'Agent', role: 'pact-agent' } as const;
    const bob = { principal: 'bob', principal_type: 'Human', role: 'pact-ops-ml' } as const;
    expect(entryAuthor(ML1, own, 'ExecLog', () => bob)).toEqual({ ...bob, reported_by: 'ml1' });
    expect(entryAuthor(ML1, own, 'AutoConverge', () => bob)).toBe(own);
    expect(entryAuthor(ADMIN, own, 'ExecLog', () => bob)).toBe(own);
    for (const principal of ['system:journal', 'node:ml2', 'member:1', 'cert:ada', 'root@member-1', ' '])
      expect(
        entryAuthor(ML1, own, 'ExecLog', () => ({ ...bob, principal })),
        principal,
      ).toBe(own);
  });

  it('gets a readable name only with an allowed call', () => {
    const names: string[] = [];
    const site = new Site({ onName: (principal, name) => names.push(`${principal}: ${name}`) });
    for (const caller of [OPS, { ...OPS, name: 'Ada' }, { ...VIEWER, name: 'Eve' }])
      site.allows(caller, append(COMMIT));
    expect(names).toEqual(['ada: Ada']);
    expect(new Site().allows({ ...OPS, name: 'Ada' }, READ)).toBe(true);
  });
});

it('a call needs a caller, unless authentication is off', () => {
  expect(new Site().access.callerOf(OPS)).toBe(OPS);
  expect(() => new Site().access.callerOf(undefined)).toThrow(
    expect.objectContaining({ reason: 'missingCredentials' }),
  );
  expect(new Site({ enforced: false }).access.callerOf(undefined).kind).toBe('unauthenticated');
});

it('a revoked user or a decommissioned node loses its permissions, and others keep theirs', () => {
  const site = new Site({
    isRevoked: (id) => id !== 'ml2',
    isRevokedUser: (principal) => principal !== 'ada',
  });
  expect(site.refusal({ ...ADMIN, principal: 'cert:eve' }, READ)).toMatch(/^certificateRevoked/u);
  expect(site.refusal(ML1, READ)).toMatch(/^nodeRevoked/u);
  for (const caller of [OPS, computeNode('ml2')]) expect(site.refusal(caller, READ)).toBeUndefined();
});

describe.each([
  ['StreamBootConfig', stream.BootConfigServiceDefinition.streamBootConfig.path],
  ['SubscribeConfigUpdates', stream.BootConfigServiceDefinition.subscribeConfigUpdates.path],
] as const)('%s', (method, path) => {
  const boot = (site: Site, identity: Caller | undefined, nodeId = 'ml1'): Caller =>
    site.access.authorizeBoot({ method, identity, nodeId, vclusterId: '', ...ORIGIN }).caller;

  it("is for the node itself, and for the readers of the node's present virtual cluster", () => {
    const site = new Site();
    site.move('hpc1', 'ml');
    expect(boot(site, ML1)).toBe(ML1);
    expect(boot(site, VIEWER, 'hpc1')).toBe(VIEWER);
    expect(() => boot(site, ML1, 'ml2')).toThrow('not allowed');
    expect(site.refusals).toEqual([
      { reason: 'scopeForbidden', method: path, caller: 'node:ml1', ...ORIGIN },
    ]);
  });

  it('refuses a decommissioned node even without authentication, but users can still read its configuration', () => {
    const open = new Site({ enforced: false, isRevoked: () => true });
    expect(() => boot(open, undefined)).toThrow('NODE_REVOKED');
    expect(open.refusals).toMatchObject([{ reason: 'nodeRevoked', ...ORIGIN }]);
    expect(boot(new Site({ isRevoked: () => true }), VIEWER)).toBe(VIEWER);
  });
});

describe('a listing', () => {
  const [ml, hpc] = [
    { kind: 'vcluster', id: 'ml' },
    { kind: 'vcluster', id: 'hpc' },
  ] as const;
  const ITEMS = { global: [{ kind: 'global' }], ml: [ml], hpc: [hpc], both: [ml, hpc] } as const;

  it.for<readonly [string, readonly string[], Caller, ('audit' | 'follow')?]>([
    ['anyone without authentication', Object.keys(ITEMS), UNAUTHENTICATED],
    ['an administrator', Object.keys(ITEMS), ADMIN],
    ['a viewer', ['global', 'ml'], VIEWER],
    ['a viewer of both', Object.keys(ITEMS), user('pact-viewer-ml', 'pact-viewer-hpc')],
    ['a compute node', ['global', 'ml'], ML1],
    ['pact-service-agent, of entries,', Object.keys(ITEMS), user('pact-service-agent'), 'follow'],
    ['pact-service-agent, of configurations,', [], user('pact-service-agent')],
    ['pact-service-ai, of the audit log,', [], user('pact-service-ai'), 'audit'],
    ['a user without a role', [], user()],
    ['a member', [], MEMBER],
    ['a caller without credentials', [], STRANGER],
  ])('for %s contains %j', ([, expected, caller, action]) => {
    const { access } = new Site();
    expect(
      Object.entries(ITEMS).flatMap(([name, targets]) =>
        access.canRead(caller, targets, action) ? name : [],
      ),
    ).toEqual(expected);
  });

  it('is limited to the virtual clusters of the roles, unless one role covers all', () => {
    expect(vclustersOf(user('pact-viewer-ml', 'gardener', 'pact-ops-hpc'))).toEqual(['ml', 'hpc']);
    expect(vclustersOf(user('pact-viewer-ml', 'pact-service-ai'))).toBeUndefined();
  });
});

describe('a refusal', () => {
  const audit = call(journal.AuditServiceDefinition.listOperations);

  it.each<readonly [string, Caller, Call]>([
    ['methodUnknown: /new is not served', ADMIN, { path: '/new', request: {} }],
    [`missingCredentials: ${JOIN.path} requires authentication`, STRANGER, JOIN],
    [
      'noRole: Ada has no role in this journal: no claim',
      { ...user(), name: 'Ada', noRoleReason: 'no claim' },
      READ,
    ],
    [`roleInsufficient: compute nodes cannot call ${JOIN.path}`, ML1, JOIN],
    ['roleInsufficient: compute nodes can only report about themselves', ML1, append(COMMIT)],
    [`roleInsufficient: members can call ${READ.path} only for a client`, MEMBER, READ],
    ['roleInsufficient: member 2 can do this only for itself', MEMBER, JOIN],
    [
      `roleInsufficient: ada (pact-ops-ml) is not allowed to call ${JOIN.path}: this needs the role pact-platform-admin`,
      OPS,
      JOIN,
    ],
    [
      `roleInsufficient: ada (pact-service-ai, pact-service-agent) is not allowed to call ${audit.path}`,
      user('pact-service-ai', 'gardener', 'pact-service-agent'),
      audit,
    ],
    [
      'scopeForbidden: compute node hpc1 is not allowed to read virtual cluster "ml"',
      computeNode('hpc1'),
      READ,
    ],
  ])('says %s', (expected, caller, made) => {
    const site = new Site();
    expect(site.refusal(caller, made)).toBe(expected);
    expect(site.refusals).toMatchObject([{ reason: expected.split(':')[0], method: made.path, ...ORIGIN }]);
  });

  it.each([
    ['change the global scope', append(COMMIT, GLOBAL)],
    ['read all scopes: select one', call(getEffectiveConfig)],
    ['read compute node "ml1"', call(getNodeState, { nodeId: 'ml1' })],
    [
      'read compute node "ml2" as it was in virtual cluster "ml"',
      call(getEffectiveConfig, { scope: onNode('ml2'), asOf: 1 }),
    ],
    ['record commands in compute node "ml1"', append(EXEC_LOG)],
    ['start or end an emergency of compute node "ml1"', append(EMERGENCY_START)],
    ['administer virtual cluster "hpc"', append(POLICY_UPDATE, inVCluster('hpc'))],
    ['assign compute node "ml1"', call(journal.NodeServiceDefinition.assignNode, { nodeId: 'ml1' })],
    [
      'approve changes of compute node "ml1"',
      call(policy.PolicyServiceDefinition.decideApproval, { approvalId: '0' }),
    ],
  ])('says that an operator is not allowed to %s', (words, made) => {
    const site = new Site();
    site.move('ml2', 'hpc');
    expect(site.refusal(user('pact-ops-hpc'), made)).toBe(
      `scopeForbidden: ada (pact-ops-hpc) is not allowed to ${words}`,
    );
  });

  it('lists the roles for a user who has none', () => {
    expect(new Site().refusal(user('gardener'), READ)).toMatch(/^noRole: ada .* pact-ops-VCLUSTER/u);
  });

  it('comes before the request is read, unless the audit log records the attempt of a user with a role', () => {
    const admit = (caller: Caller, path: string) => (): void => {
      const row = rowOf(path);
      assert(row !== undefined);
      admitMethod(caller, row);
    };
    expect(admit(VIEWER, appendEntry.path)).not.toThrow();
    expect(admit(VIEWER, JOIN.path)).toThrow('not allowed');
    expect(admit(user('gardener'), appendEntry.path)).toThrow('no role');
    expect(admit(STRANGER, appendEntry.path)).toThrow('requires authentication');
  });

  it('is not recorded for a trial, nor for a malformed request', () => {
    const site = new Site();
    const tried = ({ path, request }: Call): unknown =>
      site.access.ifAllowed((access) => access.authorize(OPS, path, request, ORIGIN).caller);
    const malformed = call(journal.ChangeServiceDefinition.previewChange, { change: Buffer.from('{') });
    expect([tried(READ), tried(JOIN)]).toEqual([OPS, undefined]);
    expect(() => tried(malformed)).toThrow('change');
    expect(() => site.allows(OPS, malformed)).toThrow('change');
    expect(site.refusals).toEqual([]);
  });
});
