/** Tests whose roles a call needs if it concerns several scopes, groups, moved nodes, earlier values or a request for approval. */
import { hash } from 'node:crypto';
import { config, enrollment, journal, policy, stream } from '@pact-journal/journal-proto';
import type { ConfigEntry, EntryScope } from '@pact-journal/journal-state';
import {
  aCommit,
  anIdentity,
  aPolicy,
  aRollback,
  node,
  nodes,
  seq,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { assert, describe, expect, it } from 'vitest';
import { UNAUTHENTICATED, type Caller } from '../src/caller.ts';
import { restoringTargets } from '../src/internal/roles.ts';
import { localRoot } from '../src/local-root.ts';
import {
  ADMIN,
  call,
  computeNode,
  entryOf,
  inVCluster,
  json,
  MEMBER,
  neededFor,
  onNode,
  onNodes,
  Site,
  STRANGER,
  user,
  valuesIn,
  type Call,
  type Needed,
} from './site.ts';

const { appendEntry, getEntry, getNodeState } = journal.ConfigServiceDefinition;
const { diff, getEffectiveConfig, getJournalEntry, getValueHistory, previewEntry, searchEntries } =
  journal.JournalQueryServiceDefinition;
const { describeEffect, getInverse, previewChange, submitChange } = journal.ChangeServiceDefinition;
const { steerRollout } = journal.RolloutServiceDefinition;
const { assignNode, assignNodes, listNodes } = journal.NodeServiceDefinition;
const { recordOperation } = journal.AuditServiceDefinition;
const { decideApproval, listPendingApprovals } = policy.PolicyServiceDefinition;
const { streamBootConfig, subscribeConfigUpdates } = stream.BootConfigServiceDefinition;
const registry = enrollment.EnrollmentServiceDefinition;
const { COMMIT, ROLLBACK } = config.EntryType;
const [ML, HPC, GROUP] = [vcluster('ml'), vcluster('hpc'), { Group: 'g' }];

const recordOn = (hosts: string): Call =>
  call(recordOperation, { operation: journal.Operation.create({ scope: onNode(`list:${hosts}`) }) });
const submitEntry = (value: Uint8Array): Call => call(submitChange, { subject: { $case: 'entry', value } });
const submit = (change: Uint8Array): Call =>
  call(submitChange, { subject: { $case: 'change', value: journal.CommitChangeRequest.create({ change }) } });
const rollBack = (scope: EntryScope, parent: number): Call => submitEntry(json(aRollback(scope, parent)));

function entryAt(site: Site, sequence: number): ConfigEntry {
  const entry = site.journal.entry(seq(sequence));
  assert(entry !== undefined);
  return entry;
}

it.each<readonly [string, Needed, Call]>([
  ['a commit to nodes of ml', 'ml', call(appendEntry, entryOf(COMMIT, onNodes('ml1', 'ml2')))],
  ['a commit to nodes of both', 'ml and hpc', call(appendEntry, entryOf(COMMIT, onNodes('ml1', 'hpc1')))],
  ['a commit to an empty list', 'an administrator', call(appendEntry, entryOf(COMMIT, onNodes()))],
  ['a commit to an unknown node', 'an administrator', call(appendEntry, entryOf(COMMIT, onNode('new')))],
  [
    'a commit with an empty scope',
    'an administrator',
    call(appendEntry, entryOf(COMMIT, config.Scope.create())),
  ],
  ['a request without its entry', 'an administrator', call(appendEntry)],
  ['a request without its operation', 'an administrator', call(recordOperation)],
  ['a command on nodes of ml', 'ml', recordOn('ml[1-2]')],
  ['a command on nodes of both', 'ml and hpc', recordOn('hpc1,ml[1-2]')],
  ['a command that includes an unassigned node', 'an administrator', recordOn('ml1,spare')],
  ['moving a node', 'ml and hpc', call(assignNode, { nodeId: 'ml1', vclusterId: 'hpc' })],
  ['moving several nodes', 'ml and hpc', call(assignNodes, { nodeIds: ['ml1', 'ml2'], vclusterId: 'hpc' })],
  ['moving a registered node', 'ml and hpc', call(registry.moveNode, { nodeId: 'ml1', toVclusterId: 'hpc' })],
  ['assigning a registered node', 'hpc', call(registry.assignNode, { nodeId: 'spare', vclusterId: 'hpc' })],
  [
    'a comparison of both',
    'ml and hpc',
    call(diff, { leftScope: inVCluster('ml'), rightScope: inVCluster('hpc') }),
  ],
  ['the effect of an entry', 'hpc', call(describeEffect, { sequence: 2 })],
  ['the effect of a planned entry', 'hpc', call(describeEffect, { entries: [json({ scope: HPC })] })],
  ['the effect of a planned policy', 'hpc', call(describeEffect, { policy: json({}), vclusterId: 'hpc' })],
  [
    'the effect of a comparison',
    'ml and hpc',
    call(describeEffect, {
      between: journal.DiffRequest.create({ leftScope: onNode('ml1'), rightScope: onNode('hpc1') }),
    }),
  ],
  ['a boot in the own virtual cluster', 'ml', call(streamBootConfig, { nodeId: 'ml1', vclusterId: 'ml' })],
  [
    'a boot in another virtual cluster',
    'ml and hpc',
    call(streamBootConfig, { nodeId: 'ml1', vclusterId: 'hpc' }),
  ],
  ['a boot of an unknown node in ml', 'ml', call(streamBootConfig, { nodeId: 'new', vclusterId: 'ml' })],
  [
    'a boot of an unassigned node in ml',
    'an administrator',
    call(streamBootConfig, { nodeId: 'spare', vclusterId: 'ml' }),
  ],
  ['the state of an unknown node', 'ml or hpc', call(getNodeState, { nodeId: 'new' })],
  ['an entry that does not exist', 'ml or hpc', call(getEntry, { sequence: 99 })],
  ['the JSON of an entry that does not exist', 'ml or hpc', call(getJournalEntry, { sequence: 99 })],
  [
    'deciding on a request that does not exist',
    'ml or hpc',
    call(decideApproval, { approvalId: '9'.repeat(400) }),
  ],
  ['a search without a filter', 'ml or hpc', call(searchEntries)],
  ['listing nodes without a filter', 'ml or hpc', call(listNodes)],
  ['listing requests without a filter', 'ml or hpc', call(listPendingApprovals)],
])('%s needs %s', (_what, needed, made) => {
  expect(new Site().needs(made)).toBe(needed);
});

it('a compute node that the journal does not know boots, but cannot choose a virtual cluster', () => {
  const boots = (vclusterId: string): boolean =>
    new Site().allows(computeNode('new'), call(streamBootConfig, { nodeId: 'new', vclusterId }));
  expect([boots(''), boots('ml')]).toEqual([true, false]);
});

describe('a change', () => {
  it.for<readonly [string, Needed, readonly unknown[], (readonly string[])?]>([
    ['one virtual cluster', 'ml', [ML, node('ml1')]],
    ['two virtual clusters', 'ml and hpc', [ML, node('hpc1')]],
    ['a group within ml', 'ml', [GROUP], ['ml1', 'ml2']],
    ['a group with nodes of both', 'ml and hpc', [GROUP], ['hpc1', 'ml1']],
    ['a group with an unassigned node', 'an administrator', [GROUP], ['ml1', 'spare']],
    ['a group without nodes', 'an administrator', [GROUP, { Group: 'empty' }], ['ml1']],
  ])(
    'of %s needs %s to be planned, submitted, steered and undone',
    ([, needed, scopes, members = ['ml1']]) => {
      const site = new Site();
      site.group('g', members);
      const [change, sequence] = [json(valuesIn(...scopes)), site.change(valuesIn(...scopes))];
      for (const made of [
        call(previewChange, { change }),
        submit(change),
        call(steerRollout, { sequence }),
        call(getInverse, { sequence }),
      ])
        expect(site.needs(made), made.path).toBe(needed);
    },
  );

  it('that gives a group its first nodes shows its values only to administrators', () => {
    const site = new Site();
    const preview = call(previewChange, { change: json({ groups: [{ name: 'g', nodes: ['ml1'] }] }) });
    expect(site.needs(preview)).toBe('an administrator');
    site.group('g', ['hpc1']);
    expect(site.needs(preview)).toBe('ml and hpc');
  });

  it('cannot claim to restore earlier values', () => {
    const made = submit(json({ ...valuesIn(ML), restores: 0 }));
    expect(() => new Site().needs(made)).toThrow('change.restores: only the journal sets this field');
  });

  it('of several scopes can be requested by each reader, who then gets only their part', () => {
    const site = new Site();
    for (const sequence of [
      site.change(valuesIn(ML, HPC)),
      site.append(aCommit(nodes('hpc1', 'ml1'), { kernel: { 'vm.a': '1' } })),
    ]) {
      expect(site.needs(call(getJournalEntry, { sequence }))).toBe('ml or hpc');
      expect(site.needs(call(getEntry, { sequence }))).toBe('ml or hpc');
    }
  });
});

describe('a node that has moved from hpc to ml', () => {
  const scope = onNode('hpc1');

  it.each<readonly [string, (sequence: number) => Call]>([
    ['its configuration', (asOf) => call(getEffectiveConfig, { scope, asOf })],
    ['a file', (asOf) => call(journal.FileServiceDefinition.getFile, { scope, asOf })],
    ['the history of a value', (asOf) => call(getValueHistory, { scope, asOf })],
    [
      'the left side of a comparison',
      (leftAsOf) => call(diff, { leftScope: scope, rightScope: scope, leftAsOf }),
    ],
    [
      'the right side of a comparison',
      (rightAsOf) => call(diff, { leftScope: scope, rightScope: scope, rightAsOf }),
    ],
    ['a subscription', (after) => call(subscribeConfigUpdates, { nodeId: 'hpc1', fromSequence: after + 1 })],
    ['a rollback', (parent) => call(appendEntry, entryOf(ROLLBACK, scope, parent))],
    [
      'a rollback of several nodes',
      (parent) => call(appendEntry, entryOf(ROLLBACK, onNodes('ml1', 'hpc1'), parent)),
    ],
    [
      'the preview of a rollback',
      (parent) => call(previewEntry, { entry: json(aRollback(node('hpc1'), parent)) }),
    ],
    ['the rollout of a rollback', (parent) => rollBack(nodes('hpc1', 'ml1'), parent)],
    ['an undo', (before) => submit(json({ ...valuesIn(node('hpc1')), undoes: before + 1 }))],
  ])('%s from before the move needs both roles', (_what, callAt) => {
    const site = new Site();
    const move = site.move('hpc1', 'ml');
    expect(site.needs(callAt(move - 1))).toBe('ml and hpc');
    expect(site.needs(callAt(move))).toBe('ml');
  });

  it.each<readonly [string, Needed, Call]>([
    ['its present configuration', 'ml', call(getEffectiveConfig, { scope })],
    ['its configuration before it joined hpc', 'ml', call(getEffectiveConfig, { scope, asOf: 1 })],
    [
      'a rollback to before it joined hpc',
      'ml',
      call(previewEntry, { entry: json({ entry_type: 'Rollback', scope: node('hpc1'), parent: 1 }) }),
    ],
    ['a commit with an earlier parent', 'ml', call(appendEntry, entryOf(COMMIT, scope, 2))],
    [
      'a rollout with an earlier parent',
      'ml',
      submitEntry(json({ entry_type: 'Commit', scope: node('hpc1'), parent: 2 })),
    ],
    ['an open subscription', 'ml', call(subscribeConfigUpdates, { nodeId: 'hpc1', fromSequence: -1 })],
    [
      'a subscription from the first entry',
      'ml and hpc',
      call(subscribeConfigUpdates, { nodeId: 'hpc1', fromSequence: 0 }),
    ],
    ['the entry of the move', 'ml or hpc', call(getEntry, { sequence: 3 })],
  ])('%s needs %s', (_what, needed, made) => {
    const site = new Site();
    site.move('hpc1', 'ml');
    expect(site.needs(made)).toBe(needed);
  });

  it('a time without a virtual cluster needs no further role', () => {
    const site = new Site();
    const asOf = site.move('hpc1', null);
    site.move('hpc1', 'ml');
    expect(site.needs(call(getEffectiveConfig, { scope, asOf }))).toBe('ml');
    expect(site.needs(rollBack(node('hpc1'), asOf))).toBe('ml');
  });

  it('the values that a rollback or an undo has restored need both roles', () => {
    const site = new Site();
    const changed = site.change(valuesIn(node('hpc1')));
    const commit = site.append(aCommit(node('hpc1')));
    site.move('hpc1', 'ml');
    const toRead = (entry: ConfigEntry): Needed | undefined =>
      neededFor((caller) => site.access.canRead(caller, restoringTargets(entry, site.journal)));
    const undo = site.change({
      undoes: changed,
      values: [{ scope: node('hpc1'), state_delta: { kernel: [{ action: 'Unset', key: 'vm.a' }] } }],
    });
    for (const restoring of [undo, site.append(aRollback(node('hpc1'), changed))])
      expect(toRead(entryAt(site, restoring))).toBe('ml and hpc');
    for (const other of [changed, commit]) expect(toRead(entryAt(site, other))).toBe('ml or hpc');
  });
});

describe('the earlier values of a group', () => {
  it.each<readonly [Needed, readonly string[] | null]>([
    ['ml', ['ml2']],
    ['ml and hpc', ['hpc1']],
    ['an administrator', null],
  ])('return to a node that has left it only with %s, if the group now has %j', (needed, members) => {
    const site = new Site();
    site.group('g', ['ml1']);
    const parent = site.change(valuesIn(GROUP));
    site.group('g', members);
    expect(site.needs(rollBack(node('ml1'), parent))).toBe(needed);
    expect(site.needs(call(appendEntry, entryOf(ROLLBACK, onNode('ml1'), parent)))).toBe(needed);
  });

  it('return to the group only with an administrator', () => {
    const site = new Site();
    site.group('g', ['ml1']);
    const undoes = site.change(valuesIn(GROUP));
    expect(site.needs(submit(json({ ...valuesIn(GROUP), undoes })))).toBe('an administrator');
  });
});

describe('a request for approval', () => {
  function protecting(ids: readonly string[], site = new Site()): Site {
    for (const id of ids) site.setPolicy(aPolicy(id, { two_person_approval: true }));
    return site;
  }

  function toApprove(site: Site, request: number): Needed | undefined {
    const needed = site.needs(call(decideApproval, { approvalId: String(request), decision: 'approved' }));
    expect(neededFor((caller) => site.access.mayApprove(caller, entryAt(site, request)))).toBe(needed);
    return needed;
  }

  it.each<readonly [string, Needed, readonly string[], (site: Site) => number]>([
    ['a commit to a node', 'ml', ['ml'], (site) => site.append(aCommit(node('ml1')))],
    ['a global commit', 'an administrator', ['ml'], (site) => site.append(aCommit('Global'))],
    ['a change of both', 'ml and hpc', ['ml'], (site) => site.change(valuesIn(ML, HPC))],
    ['a move out of a protected virtual cluster', 'ml', ['ml'], (site) => site.move('ml1', 'hpc')],
    ['a move into a protected virtual cluster', 'hpc', ['hpc'], (site) => site.move('ml1', 'hpc')],
    [
      'a move between protected virtual clusters',
      'ml and hpc',
      ['ml', 'hpc'],
      (site) => site.move('ml1', 'hpc'),
    ],
    ['a first assignment', 'ml', ['ml'], (site) => site.move('spare', 'ml')],
  ])('of %s needs an approver for %s', (_what, needed, protectedIds, request) => {
    const site = protecting(protectedIds);
    expect(toApprove(site, request(site))).toBe(needed);
  });

  it.each<readonly [string, (site: Site) => number]>([
    ['an address', (site) => site.append(aCommit(node('ml1'), { network: { eth0: 'ip=10.0.0.9/24' } }))],
    ['a move', (site) => site.move('ml1', null)],
  ])(
    'of %s that a global template shows needs an approver for its readers, but its author can withdraw it',
    (_what, ask) => {
      const site = new Site();
      const hosts = Buffer.from('{% for n in nodes %}{{ n.address }}{% endfor %}');
      site.run({ type: 'StoreContent', author: anIdentity(), data: hosts.toString('base64') });
      const file = {
        value: `sha256:${hash('sha256', hosts)}`,
        spec: { syntax: 'liquid', template: true },
      } as const;
      site.append(aCommit('Global', { files: { '/etc/hosts': file } }));
      const request = ask(protecting(['hpc'], site));
      expect(toApprove(site, request)).toBe('ml and hpc');
      expect(site.needs(call(decideApproval, { approvalId: String(request), decision: 'rejected' }))).toBe(
        'ml',
      );
    },
  );

  it.each([2, 15, 16, 40])('needs the same role if its ID is padded to %i digits', (digits) => {
    const site = protecting(['ml']);
    const approvalId = String(site.append(aCommit(ML))).padStart(digits, '0');
    for (const decision of ['approved', 'rejected'])
      expect(site.needs(call(decideApproval, { approvalId, decision }))).toBe('ml');
  });

  it.each<readonly [string, boolean, Caller]>([
    ['a person with a token', true, user('pact-regulated-ml')],
    ['anyone, without authentication', true, UNAUTHENTICATED],
    ['a viewer', false, user('pact-viewer-ml')],
    ['a certificate', false, { ...ADMIN, principal: 'cert:ada' }],
    ['root on a member', false, localRoot(1)],
    ['a service', false, { ...ADMIN, principalType: 'Service' }],
    ['an agent', false, { ...ADMIN, principalType: 'Agent' }],
    ['a compute node', false, computeNode('ml1')],
    ['a member', false, MEMBER],
    ['a caller without credentials', false, STRANGER],
  ])('can be approved by %s: %s', (_who, expected, caller) => {
    const site = protecting(['ml']);
    expect(site.access.mayApprove(caller, entryAt(site, site.append(aCommit(node('ml1')))))).toBe(expected);
  });
});
