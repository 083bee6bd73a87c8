/** Changes of several scopes, the values of groups, and interfaces that inherit attributes. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  appendChecked,
  emptyDelta,
  encodeCommand,
  JournalState,
  parseNewEntry,
  parseStateDelta,
  RestoreBuilder,
  defaultPolicy,
} from '../src/index.ts';
import { packParts, type ChangePart } from '../src/parse/change-parts.ts';
import { toEnd } from '../src/steps.ts';
import type { Change, CommandResult, EntrySeq, Identity, JournalCommand, Scope } from '../src/index.ts';

const TIME = '2026-01-01T00:00:00.000Z';
const person = (principal: string): Identity => ({
  principal,
  principal_type: 'Human',
  role: 'pact-platform-admin',
});
const [ada, bob] = [person('first'), person('second')];
const run = (journal: JournalState, command: JournalCommand, rules = 5): CommandResult =>
  journal.applyBytes(encodeCommand({ time: TIME, command, rules })).result;
const commit = (journal: JournalState, change: Partial<Change>, author = ada): CommandResult =>
  run(journal, { type: 'CommitChange', author, change: { groups: [], moves: [], values: [], ...change } });

/** `null` removes a key, and undefined unsets it. */
const deltaOf = (values: Record<string, string | null | undefined>, kind = 'kernel') =>
  parseStateDelta({
    [kind]: Object.entries(values).map(([key, value]) =>
      typeof value === 'string'
        ? { action: 'Add', key, value }
        : { action: value === null ? 'Remove' : 'Unset', key },
    ),
  });
const part = (scope: ChangePart['scope'], values: Parameters<typeof deltaOf>[0], kind?: string) => ({
  scope,
  state_delta: deltaOf(values, kind),
});
const plain = (items: ReadonlyMap<string, { value: string | null }>) =>
  Object.fromEntries([...items].map(([key, { value }]) => [key, value]));
const kernelOf = (journal: JournalState, Node: string) => plain(journal.effectiveConfig({ Node }).kernel);

function restored(journal: JournalState): JournalState {
  const builder = new RestoreBuilder();
  for (const { key, records } of journal.snapshot().sections) {
    builder.section(key);
    for (const record of records()) builder.record(record);
  }
  return builder.finish();
}

function withGroups(): JournalState {
  const journal = new JournalState();
  commit(journal, {
    moves: [
      { from: null, nodes: ['n1', 'n2'], to: 'open' },
      { from: null, nodes: ['n3'], to: 'guarded' },
    ],
    groups: [
      { name: 'gpu', nodes: ['n1'], order: 2 },
      { name: 'rack', nodes: ['n1', 'n2'], order: 1 },
    ],
    values: [
      part({ VCluster: 'open' }, { 'a.a': 'open', 'a.b': 'open' }),
      part({ Group: 'gpu' }, { 'a.a': 'gpu' }),
      part({ Group: 'rack' }, { 'a.a': 'rack' }),
    ],
  });
  return journal;
}

const guard = (journal: JournalState): CommandResult =>
  run(journal, {
    type: 'SetPolicy',
    author: ada,
    vcluster_id: 'guarded',
    policy: { ...defaultPolicy('guarded'), two_person_approval: true },
  });
const append = (journal: JournalState, fields: object): CommandResult =>
  run(journal, appendChecked(parseNewEntry({ author: ada, ...fields }, 'entry')));

describe('groups', () => {
  test('override the virtual cluster in their order, and values follow the nodes of a group', () => {
    const journal = withGroups();
    expect([kernelOf(journal, 'n1'), kernelOf(journal, 'n2')]).toEqual([
      { 'a.a': 'gpu', 'a.b': 'open' },
      { 'a.a': 'rack', 'a.b': 'open' },
    ]);
    run(journal, { type: 'SetGroup', author: ada, name: 'gpu', node_ids: ['n2'] });
    expect([kernelOf(journal, 'n1')['a.a'], kernelOf(journal, 'n2')['a.a']]).toEqual(['rack', 'gpu']);
    expect(journal.nodeDelta('n1')).toMatchObject({
      version: 1,
      delta: { kernel: [{ key: 'a.a', value: 'rack' }] },
    });
    expect(journal.config.ownDelta('n1').delta).toEqual(emptyDelta());
    expect([...journal.blame({ Node: 'n2' })][0]).toMatchObject({ group: 'gpu', set_by: 0 });
    expect(journal.nodesReached({ VCluster: 'open' }, deltaOf({ 'a.a': 'x' }))).toBe(0);
  });

  test('need a second person if, and only if, they reach a virtual cluster that requires one', () => {
    const journal = withGroups();
    guard(journal);
    expect(commit(journal, { values: [part({ Group: 'gpu' }, { 'a.c': '1' })] })).not.toHaveProperty(
      'pending',
    );
    expect(
      run(journal, { type: 'SetGroup', author: ada, name: 'gpu', node_ids: ['n1', 'n3'] }),
    ).toMatchObject({ pending: true, sequence: 3 });
    expect(kernelOf(journal, 'n3')).toEqual({});
    const approve = (pending: number, approver = bob) =>
      run(journal, { type: 'DecideApproval', approver, decision: 'approved', pending: pending as EntrySeq });
    expect(approve(3, ada)).toMatchObject({ code: 'selfApproval' });
    // The approver has not seen this value.
    commit(journal, { values: [part({ Group: 'gpu' }, { 'a.c': '2' })] });
    expect(approve(3)).toMatchObject({ code: 'nodeChanged' });
    run(journal, { type: 'SetGroup', author: ada, name: 'gpu', node_ids: ['n1', 'n3'] });
    expect(restored(journal).approvals(TIME)).toEqual(journal.approvals(TIME));
    approve(5);
    expect(kernelOf(journal, 'n3')).toEqual({ 'a.a': 'gpu', 'a.c': '2' });
    expect(commit(journal, { values: [part({ Group: 'gpu' }, { 'a.c': '3' })] })).toMatchObject({
      pending: true,
    });
  });
});

test.each<[string, Partial<Change>, string]>([
  ['a node that has moved', { moves: [{ from: 'other', nodes: ['n1'], to: 'new' }] }, 'nodeChanged'],
  [
    'a scope twice',
    { values: [part({ Node: 'n1' }, { 'a.a': '1' }), part({ Node: 'n1' }, { 'a.b': '1' })] },
    'malformed',
  ],
  [
    'an incomplete item',
    {
      values: [
        {
          scope: { Node: 'n1' },
          state_delta: parseStateDelta({ kernel: [{ action: 'Modify', key: 'a.a', value: '1' }] }),
        },
      ],
    },
    'malformed',
  ],
  [
    'too few values',
    {
      values: [
        {
          ...part('Global', { 'a.a': '1' }),
          scope: { Nodes: ['n1', 'n2'] },
          node_values: [{ kind: 'kernel', key: 'a.a', values: ['1'] }],
        },
      ],
    },
    'malformed',
  ],
  ['other values than those before the undone entry', { undoes: 0 as EntrySeq }, 'previousChanged'],
])('a change with %s is refused as a whole', (_name, wrong, code) => {
  const journal = withGroups();
  const before = journal.digest();
  expect(commit(journal, { groups: [{ name: 'new', nodes: ['n9'] }], ...wrong })).toMatchObject({ code });
  expect(journal.digest()).toBe(before);
});

test('the rules of feature level 4 refuse a change', () => {
  const change = { groups: [], moves: [], values: [part('Global', { 'a.a': '1' })] };
  expect(run(new JournalState(), { type: 'CommitChange', author: ada, change }, 4)).toMatchObject({
    code: 'malformed',
  });
});

test('an interface inherits the attributes that it does not name, also later ones', () => {
  const journal = withGroups();
  const set = (scope: ChangePart['scope'], eth0: string) =>
    commit(journal, { values: [part(scope, { eth0 }, 'network')] });
  set({ VCluster: 'open' }, 'mtu=9000 gateway=10.0.0.254 dns=10.0.0.2');
  set({ Node: 'n1' }, 'ip=10.0.0.1/24 ip=10.1.0.1/24 dns= inherit=yes');
  set({ Node: 'n2' }, 'ip=10.0.0.2/24');
  set({ VCluster: 'open' }, 'mtu=9000 gateway=10.0.0.253 dns=10.0.0.2');
  const wanted = 'mtu=9000 gateway=10.0.0.253 ip=10.0.0.1/24 ip=10.1.0.1/24';
  expect(plain(journal.effectiveConfig({ Node: 'n1' }).network)).toEqual({ eth0: wanted });
  expect(journal.nodeDelta('n1').delta.network[0]?.value).toBe(wanted);
  expect(journal.effectiveConfigAt({ Node: 'n1' }, 2).network.get('eth0')?.value).toBe(
    wanted.replace('253', '254'),
  );
  expect(journal.effectiveItem({ Node: 'n2' }, 'network', 'eth0')?.value).toBe('ip=10.0.0.2/24');
});

test('a rollback of a node keeps the old inherited attributes, until a wider scope changes them', () => {
  const journal = withGroups();
  const set = (scope: ChangePart['scope'], eth0: string) =>
    commit(journal, { values: [part(scope, { eth0 }, 'network')] });
  const eth0 = (state = journal) => state.effectiveItem({ Node: 'n1' }, 'network', 'eth0')?.value;
  set({ VCluster: 'open' }, 'gateway=10.0.0.254');
  set({ Node: 'n1' }, 'ip=10.0.0.1/24 inherit=yes');
  set({ VCluster: 'open' }, 'gateway=10.0.0.253');
  append(journal, { entry_type: 'Rollback', parent: 2, scope: { Node: 'n1' } });
  expect([eth0(), eth0(restored(journal))]).toEqual(Array(2).fill('gateway=10.0.0.254 ip=10.0.0.1/24'));
  set({ VCluster: 'open' }, 'gateway=10.0.0.252');
  expect([eth0(), eth0(restored(journal))]).toEqual(Array(2).fill('gateway=10.0.0.252 ip=10.0.0.1/24'));
  const at = (sequence: number) => journal.effectiveConfigAt({ Node: 'n1' }, sequence).network;
  expect(plain(at(4))).toEqual({ eth0: 'gateway=10.0.0.254 ip=10.0.0.1/24' });

  const network = [{ action: 'Modify', key: 'eth0', value: 'mtu=1', previous: 'ip=10.0.0.1/24 inherit=yes' }];
  const state_delta = parseStateDelta({ network });
  expect(append(journal, { entry_type: 'Commit', scope: { Node: 'n1' }, state_delta })).toHaveProperty(
    'sequence',
  );
});

test('a request for the nodes of a group is refused if they have changed since', () => {
  const journal = withGroups();
  guard(journal);
  for (const other of ['n1', 'n2'])
    run(journal, { type: 'SetGroup', author: ada, name: 'gpu', node_ids: [other, 'n3'] });
  const approve = (pending: number) =>
    run(journal, {
      type: 'DecideApproval',
      approver: bob,
      decision: 'approved',
      pending: pending as EntrySeq,
    });
  approve(2);
  expect(approve(3)).toMatchObject({ code: 'nodeChanged' });
  expect(journal.nodeGroups.nodesOf('gpu')).toEqual(['n1', 'n3']);
});

test('a group without values needs a second person only if a template could read it', () => {
  const journal = withGroups();
  guard(journal);
  const setGroup = (name: string) => run(journal, { type: 'SetGroup', author: ada, name, node_ids: ['n3'] });
  expect(setGroup('first')).not.toHaveProperty('pending');
  const spec = { template: true, syntax: 'liquid' };
  const state_delta = parseStateDelta({
    files: [{ action: 'Add', key: '/etc/groups', value: 'sha256:1', spec }],
  });
  expect(commit(journal, { values: [{ scope: { VCluster: 'open' }, state_delta }] })).toHaveProperty(
    'sequence',
  );
  expect(setGroup('second')).toMatchObject({ pending: true });
});

describe('any history of changes', () => {
  const NODES = ['n1', 'n2', 'n3', 'n4'];
  const SCOPES: ChangePart['scope'][] = [
    'Global',
    { VCluster: 'a' },
    { VCluster: 'b' },
    { Group: 'g' },
    { Group: 'h' },
    ...NODES.map((Node) => ({ Node })),
  ];
  const values = fc.dictionary(
    fc.constantFrom('k.a', 'k.b', 'k.c'),
    fc.constantFrom('1', '2', '3', null, undefined),
    { minKeys: 1 },
  );
  const steps = fc.array(
    fc.record({
      values: fc.uniqueArray(fc.tuple(fc.constantFrom(...SCOPES), values), {
        minLength: 1,
        selector: ([scope]) => scope,
      }),
      moves: fc.dictionary(fc.constantFrom(...NODES), fc.constantFrom('a', 'b', null)),
      groups: fc.dictionary(
        fc.constantFrom('g', 'h'),
        fc.record({ nodes: fc.subarray(NODES), order: fc.nat(2) }),
      ),
      then: fc.constantFrom('keep', 'keep', 'undo', 'rollBackNode'),
    }),
    { minLength: 1, maxLength: 8 },
  );

  interface Model {
    values: Record<string, Record<string, string | null | undefined>>;
    moves: Record<string, string | null>;
    groups: Record<string, { nodes: string[]; order: number }>;
  }

  function expected({ values, moves, groups }: Model, Node: string): Record<string, unknown> {
    const own = Object.entries(groups)
      .filter(([, { nodes }]) => nodes.includes(Node))
      .sort(([a, x], [b, y]) => x.order - y.order || a.localeCompare(b));
    const layers = ['Global', { VCluster: moves[Node] }, ...own.map(([Group]) => ({ Group })), { Node }];
    const all = layers
      .flatMap((scope) => Object.entries(values[JSON.stringify(scope)] ?? {}))
      .filter(([, value]) => value !== undefined);
    return Object.fromEntries([...new Map(all)].filter(([, value]) => value !== null));
  }

  test('gives each node what a naive model gives it: now, earlier, in updates, and after a restore', () => {
    fc.assert(
      fc.property(steps, (all) => {
        const journal = new JournalState();
        let model: Model = { values: {}, moves: {}, groups: {} };
        const past: Record<string, unknown>[][] = [];
        const record = (configs = NODES.map((node) => expected(model, node))) => void past.push(configs);
        for (const [at, step] of all.entries()) {
          const before = structuredClone(model);
          const moves = Object.entries(step.moves).map(([node, to]) => ({
            from: model.moves[node] ?? null,
            nodes: [node],
            to,
          }));
          const groups = Object.entries(step.groups).map(([name, { nodes, order }]) => ({
            name,
            nodes: nodes.length === 0 ? null : nodes,
            order,
          }));
          expect(
            commit(journal, {
              moves,
              groups,
              values: packParts(step.values.map(([scope, each]) => ({ scope, delta: deltaOf(each) }))),
            }),
          ).toMatchObject({ type: 'EntryAppended' });
          for (const [scope, each] of step.values)
            Object.assign((model.values[JSON.stringify(scope)] ??= {}), each);
          model = {
            ...model,
            moves: { ...model.moves, ...step.moves },
            groups: { ...model.groups, ...step.groups },
          };
          record();
          if (step.then === 'undo') {
            expect(
              commit(journal, toEnd(journal.config.inverseSteps((journal.entryCount - 1) as EntrySeq))),
            ).toMatchObject({ type: 'EntryAppended' });
            model = before;
            record();
          }
          if (step.then !== 'rollBackNode' || at < all.length - 1) continue;
          const entry = {
            author: ada,
            emergency_reason: null,
            entry_type: 'Rollback',
            parent: 0 as EntrySeq,
            policy_ref: null,
            scope: { Node: 'n1' },
            state_delta: null,
            ttl_seconds: null,
          } as const;
          run(journal, { type: 'AppendEntry', entry });
          record(NODES.map((node, index) => (index === 0 ? (past[0]?.[0] ?? {}) : expected(model, node))));
          // The kept values are now older versions, which must be read from the entries.
          commit(journal, { values: [part({ Node: 'n1' }, { 'k.a': '9', 'k.b': '9', 'k.c': '9' })] });
          record(
            NODES.map((node, index) =>
              index === 0 ? { 'k.a': '9', 'k.b': '9', 'k.c': '9' } : expected(model, node),
            ),
          );
        }
        const copy = restored(journal);
        expect(copy.digest()).toBe(journal.digest());
        for (const each of [journal, copy])
          for (const [index, Node] of NODES.entries()) {
            const scope: Scope = { Node };
            const followed: Record<string, unknown> = {};
            for (const [sequence, configs] of past.entries()) {
              expect(plain(each.effectiveConfigAt(scope, sequence as EntrySeq).kernel)).toEqual(
                configs[index],
              );
              for (const { key, value } of each.config.effect(sequence as EntrySeq, scope).kernel)
                followed[key] = value ?? undefined;
              expect(followed).toEqual(configs[index]);
            }
            const booted = new Map<string, { value: string | null }>(
              each.effectiveConfig({ VCluster: each.assignment(Node) ?? '' }).kernel,
            );
            for (const item of each.nodeDelta(Node).delta.kernel)
              if (item.action === 'Remove') booted.delete(item.key);
              else booted.set(item.key, item);
            expect(plain(booted)).toEqual(past.at(-1)?.[index]);
          }
      }),
      { numRuns: 100 },
    );
  });
});
