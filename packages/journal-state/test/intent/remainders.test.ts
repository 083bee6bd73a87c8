/** Exactly what an open rollout keeps after another change, and what the journal records about that. */
import { describe, expect, test } from 'vitest';
import { formatScope, type JournalCommand } from '../../src/index.ts';
import { placesIn } from '../../src/intent/remaining-values.ts';
import { parseChange } from '../../src/parse/change.ts';
import { aDelta, anEntry, anIdentity, aRollback } from '../../src/testing/index.ts';
import { DAVE, Overlaps, TWO, withDave } from './overlaps.ts';
import {
  A,
  change,
  GROUP,
  HOUR,
  N1,
  policyOf,
  set,
  setPolicy,
  sysctl,
  unset,
  valuesIn,
  type AnyScope,
  type Items,
} from './site.ts';

const author = anIdentity();
const REBOOT = { reboot: { boot_seconds: 900, max_down: 1 } };
const N2 = { Node: 'n2' };

const restOf = (site: Overlaps, id: number) =>
  site.journal.rollouts.active.find((each) => each.id === id)?.change;
const placesOf = (site: Overlaps, id: number) =>
  Array.from(
    placesIn(restOf(site, id) ?? { values: [] }),
    ([{ key, scope }]) => `${formatScope(scope)} ${key.replace(DAVE, 'dave')}`,
  )
    .sort()
    .join(', ');
/** Returns the steps that follow an entry, each with its way back. */
const stepsAfter = (site: Overlaps, sequence: number) =>
  [...site.journal.entries()]
    .slice(sequence + 1)
    .map(({ rollout }) => `${rollout?.step} ${rollout?.step === 'start' ? '' : (rollout?.kept ?? '')}`.trim())
    .join();
const approve = (site: Overlaps, pending: number) =>
  site.now({
    type: 'DecideApproval',
    approver: anIdentity({ principal: 'bob' }),
    decision: 'approved',
    pending: pending as never,
  });
const file = (item: object) => ({ files: { '/f': { action: 'Add', ...item } } }) as Items;
const setGroup = (name: string, ...node_ids: string[]): JournalCommand => ({
  type: 'SetGroup',
  author,
  name,
  node_ids,
});

describe('the way back from a replaced part', () => {
  const mount = (source: string) => ({ mounts: { '/m': source }, kernel: { 'vm.a': source } });
  const pin = (version: string) => ({ packages: { vim: version } });
  test.each([
    ['live', sysctl, {}, {}, {}],
    ['live', sysctl, {}, {}, REBOOT],
    ['drain', sysctl, { drain: true }, {}, {}],
    ['drain', sysctl, {}, REBOOT, {}],
    ['reboot', sysctl, {}, REBOOT, REBOOT],
    ['drain', mount, {}, {}, {}],
    ['drain', pin, {}, {}, {}],
  ])('is %s (case %#)', (kept, items, rolling, older, newer) => {
    const site = new Overlaps();
    const id = site.start(set(A, { ...items('1'), services: { cron: 'running' } }), rolling, older);
    const by = site.start(set(A, items('2')), {}, newer);
    expect(stepsAfter(site, by)).toBe(`replace ${kept}`);
    expect([...site.journal.entries()].at(-1)?.message).toBe(
      `rollout-${id}: partly replaced by rollout-${by}`,
    );
  });

  test('needs a drain for a variable, which any template can read', () => {
    const site = new Overlaps();
    const variable = (text: string) => ({ files: { '/etc/pact/variables/v': site.store(text) } });
    site.start(set(A, { ...TWO, ...variable('1') }));
    expect(stepsAfter(site, site.start(set(A, variable('2'))))).toBe('replace drain');
  });

  test.each([
    ['now', {}],
    ['start', { ttl_seconds: HOUR }],
  ] as const)('is not needed after a commit, or for a temporary value (%s)', (how, options) => {
    const site = new Overlaps();
    site.start(set(A, TWO, options));
    expect(stepsAfter(site, site[how](set(A, sysctl('newer'))))).toBe('replace');
  });

  test.each([
    ['live', 'now', 'older'],
    ['reboot', 'now', 'newer'],
    ['reboot', 'start', 'older'],
  ] as const)('is %s for a whole change (%s, %s)', (kept, how, value) => {
    const site = new Overlaps();
    site.run(set(A, TWO));
    site.start(set(A, TWO));
    expect(stepsAfter(site, site[how](set(A, { kernel: { 'vm.a': 'older', 'vm.b': value } })))).toBe(
      `undo ${kept}`,
    );
  });
});

describe('a rollout stays as it is', () => {
  test.each([
    ['another key', set(A, { kernel: { 'vm.c': '1' } })],
    ['another scope', set('Global', sysctl('1'))],
    [
      'a report',
      {
        type: 'AppendEntry',
        entry: anEntry({ entry_type: 'DriftDetected', scope: N1, state_delta: aDelta(TWO) }),
      },
    ],
    [
      'the removal of another node',
      { type: 'AssignNode', author, node_id: 'n2', vcluster_id: null, remove: true },
    ],
    ['the policy of another virtual cluster', change(policyOf({ max_down: '2' }, 'b'))],
  ] as const)('after %s', (_, command) => {
    const site = new Overlaps();
    const id = site.start(change({ ...valuesIn(N1, TWO), ...policyOf({ max_down: '1' }) }));
    const before = restOf(site, id);
    site.now(command);
    expect(restOf(site, id)).toBe(before);
  });

  test('while a newer change waits for its approval, and then behind it', () => {
    const site = new Overlaps();
    const id = site.start(set(A, TWO));
    site.requireApproval();
    site.start(set(A, sysctl('never approved')));
    approve(site, site.start(set(A, sysctl('newer')), { queue: true }));
    expect(placesOf(site, id)).toBe('vcluster a vm.a, vcluster a vm.b');
  });

  test('if the rollout before it commits the same group', () => {
    const site = new Overlaps();
    const [first = 0, queued = 0] = ['n1', 'n2'].map((node) =>
      site.start(change({ groups: [{ name: 'g', nodes: [node] }] }), { queue: true }),
    );
    site.step(first, 'complete');
    expect(restOf(site, queued)?.groups).toMatchObject([{ nodes: ['n2'] }]);
  });

  test('if both changes declare a whole account', () => {
    const site = withDave();
    site.start(site.account(A, { shell: 'zsh' }, { intent: {} }));
    expect(stepsAfter(site, site.now(site.account('Global', { home: '/h' }, { intent: {} })))).toBe('');
  });
});

describe('groups, moves and policies', () => {
  const parts = {
    'group h': { groups: [{ name: 'h', nodes: ['n1'] }] },
    'node n2': { moves: [{ from: 'a', nodes: ['n2'], to: 'b' }] },
    'policy max_down (vcluster a)': policyOf({ max_down: '1' }),
  };
  const joined = (...list: object[]): object =>
    Object.fromEntries(list.flatMap((each) => Object.entries(each)));

  test.each(Object.entries(parts))('a plan names %s, and the others remain', (name, part) => {
    const site = new Overlaps();
    const id = site.start(change(joined(...Object.values(parts))));
    const planned = site.journal.rollouts.replacementsBy({ ...anEntry(), change: parseChange(part) });
    expect(stepsAfter(site, site.start(change(part)))).toBe('replace');
    expect(planned.map(({ names, rest }) => [names, rest])).toEqual([[[name], restOf(site, id)]]);
    expect(restOf(site, id)).toEqual(
      parseChange(joined(...Object.values(parts).filter((each) => each !== part))),
    );
  });

  test('a whole policy replaces the fields in which it differs', () => {
    const site = new Overlaps();
    const id = site.start(change(policyOf({ max_down: '1', max_failed: '1' })));
    site.now(setPolicy({ max_down: '2' }));
    expect(restOf(site, id)?.policies).toEqual([{ fields: { max_failed: '1' }, vcluster_id: 'a' }]);
  });

  test('a removed node leaves its groups and its values, and nothing else does', () => {
    const site = new Overlaps();
    const groups = [
      { name: 'g', nodes: null },
      { name: 'h', nodes: ['n1', 'n2'] },
      { name: 'i', nodes: ['n2'] },
    ];
    const [grouped, valued] = [
      site.start(change({ ...valuesIn(A, sysctl('1')), groups })),
      site.start(set({ Nodes: ['n1', 'n2'] }, sysctl('2'))),
    ];
    const planned = site.journal.rollouts.replacementsBy({
      ...anEntry({ scope: N2 }),
      assignment: { from: 'a', removed: true, to: null },
    });
    expect(planned.at(-1)?.names).toEqual(['node n2']);
    site.now({ type: 'AssignNode', author, node_id: 'n2', vcluster_id: null, remove: true });
    expect(restOf(site, grouped)?.groups.map(({ nodes }) => nodes)).toEqual([null, ['n1'], null]);
    expect([placesOf(site, grouped), placesOf(site, valued)]).toEqual(['vcluster a vm.a', 'node n1 vm.a']);
  });

  const move = { moves: [{ from: 'free', nodes: ['n3', 'n4'], to: 'a' }] };
  const grouping = (...nodes: string[]) => ({ groups: [{ name: 'h', nodes }] });
  test.each([
    ['undone', valuesIn({ Group: 'h' }, TWO), grouping('n1', 'n3')],
    ['running', valuesIn({ Group: 'h' }, TWO), grouping('n3', 'n4')],
    ['running', valuesIn({ Group: 'h' }, TWO), { groups: [{ name: 'h', nodes: null }] }],
    ['running', valuesIn({ Node: 'n4' }, TWO), grouping('n1', 'n3')],
    ['undone', grouping('n4'), move],
    ['running', valuesIn('Global', TWO), move],
  ])('under two-person approval, the older change is %s (case %#)', (state, older, newer) => {
    const site = new Overlaps();
    for (const node of ['n3', 'n4']) site.assign(node, 'free');
    site.run(setGroup('h', 'n3'));
    const id = site.start(change(older));
    site.requireApproval();
    const sequence = site.now(change(newer));
    if ([...site.journal.entries()][sequence]?.proposal) approve(site, sequence);
    expect(site.status(id)?.state).toBe(state);
  });
});

describe('a committed copy of an account', () => {
  test.each([
    [A, GROUP, [], 'group g dave, vcluster a dave'],
    [A, GROUP, ['n3'], 'node n1 dave, node n2 dave, vcluster a dave'],
    [{ VCluster: 'b' }, GROUP, [], 'vcluster b dave'],
    [{ VCluster: 'b' }, GROUP, ['n3'], 'node n3 dave, vcluster b dave'],
    [{ VCluster: 'b' }, N1, [], 'vcluster b dave'],
    [N1, GROUP, [], 'node n1 dave'],
    [{ Nodes: ['n1', 'n2'] }, GROUP, [], 'node n1 dave, node n2 dave'],
  ] as const)(
    'follows a rollout in %j only where it would hide that (in %j with %j)',
    (ofShell, ofLock, others, places) => {
      const site = withDave();
      site.assign('n3', 'b');
      site.run(setGroup('g', 'n1', 'n2', ...others));
      const id = site.start(site.account(ofShell, { shell: 'zsh' }));
      site.now(site.account(ofLock, { locked: true }));
      expect(placesOf(site, id)).toBe(places);
    },
  );

  test.each([
    ['is only a rollout so far', 'start', { locked: true }, {}, {}],
    ['is temporary', 'now', { locked: true }, {}, { ttl_seconds: HOUR }],
    ['outlasts the rollout', 'now', { locked: true }, { ttl_seconds: HOUR }, {}],
    ['has named the same field', 'now', { shell: 'fish' }, {}, {}],
  ] as const)('does not follow if it %s', (_, how, fields, older, newer) => {
    const site = withDave();
    const id = site.start(site.account(A, { shell: 'zsh' }, older));
    site[how](site.account(N1, fields, newer));
    expect(placesOf(site, id)).toBe('vcluster a dave');
  });

  test('does not follow if it is older than the rollout', () => {
    const site = withDave();
    site.run(site.account(GROUP, { home: '/h' }));
    site.start(site.account(A, { shell: 'zsh' }));
    expect(stepsAfter(site, site.now(site.account(GROUP, { locked: true })))).toBe('');
  });

  test('follows the removal of the account, and spares the other files of its scope', () => {
    const site = withDave();
    const values = [
      { scope: 'Global', state_delta: aDelta(unset('files', DAVE)) },
      { scope: N1, state_delta: aDelta(file({ value: site.store('x') })) },
    ];
    const id = site.start(change({ values }), { together: true });
    site.now(site.account(N1, { locked: true }));
    site.step(id, 'complete');
    expect([site.item(DAVE, 'files'), site.text('/f')]).toEqual([undefined, 'x']);
  });

  test.each(['now', 'start'] as const)(
    'leaves the rollout with the last field that it has followed (%s)',
    (how) => {
      const site = withDave();
      const id = site.start(site.account(A, { shell: 'zsh' }));
      site.now(site.account(N1, { locked: true }));
      site[how](site.account(A, { shell: 'fish' }));
      expect(site.status(id)?.state).toBe('undone');
    },
  );
});

describe('an open rollback', () => {
  test.each([
    ['loses a value that it would keep', [], 'now', A, 'replace'],
    ['does so after an unset', [sysctl('own'), unset('kernel', 'vm.a')], 'now', A, 'replace'],
    ["restores the node's own value", [sysctl('first')], 'now', A, ''],
    ['waits for the commit of a wider value', [], 'start', A, ''],
    ['ignores another node', [], 'now', N2, ''],
  ] as const)('%s', (_, own, how, scope: AnyScope, steps) => {
    const site = new Overlaps();
    for (const items of own) site.run(set(N1, items));
    const first = { kernel: { 'vm.a': 'first', 'vm.b': 'first' } };
    const restores = site.run(set(A, first));
    site.run(set(A, TWO));
    site.start(change({ ...valuesIn(N1, first), restores }));
    expect(stepsAfter(site, site[how](set(scope, sysctl('newer'))))).toBe(steps);
  });
});

test.each([
  [null, 'vcluster a vm.a'],
  [aDelta(unset('kernel', 'vm.a')), 'vcluster a vm.b'],
])('a rollback replaces only the keys that it changes or names (case %#)', (state_delta, places) => {
  const site = new Overlaps();
  const target = site.run(set(A, sysctl('first')));
  site.run(set(A, { kernel: { 'vm.b': '1', 'vm.c': '1' } }));
  const id = site.start(set(A, TWO));
  site.now({ type: 'AppendEntry', entry: aRollback(A, target, { state_delta }) });
  expect(placesOf(site, id)).toBe(places);
});

test('nodes that prepare to switch together get all of a change or nothing', () => {
  const site = new Overlaps();
  const id = site.start(set(A, TWO));
  site.step(id, 'prepare', ['n1']);
  expect(stepsAfter(site, site.now(set(A, sysctl('newer'))))).toBe('undo reboot');
});

describe('a new mode of a file', () => {
  const MODE = { '/f': { action: 'Modify', spec: { mode: 0o600 } } } as const;
  function withFile() {
    const site = new Overlaps();
    site.run(set(A, file({ value: site.store('1'), spec: { mode: 0o644 } })));
    return site;
  }

  test.each([
    { spec: { type: 'directory', mode: 0o755 } },
    { spec: { edit: 'attributes', mode: 0o640 } },
    { action: 'Remove' },
    { action: 'Unset' },
  ])('replaces all of %j, which it does not fit', (older) => {
    const site = withFile();
    const id = site.start(set(A, file(older)));
    site.now(set(A, { files: MODE }));
    expect(site.status(id)?.state).toBe('undone');
  });

  test('leaves the content to the rollout, also next to a whole file and after an approval', () => {
    const site = withFile();
    const id = site.start(set(A, file({ value: site.store('2'), spec: { mode: 0o644 } })));
    site.requireApproval();
    approve(site, site.now(set(A, { files: { '/e': site.store('e'), ...MODE } })));
    site.step(id, 'complete');
    expect([site.text('/f'), site.item('/f', 'files')?.spec]).toEqual(['2', { mode: 0o600 }]);
  });
});

test('the attributes of a new interface are merged, but a narrower scope copies none', () => {
  const site = new Overlaps();
  const eth = (scope: AnyScope, eth0: string, field: string) =>
    set(scope, { network: { eth0 } }, { intent: { fields: [field] } });
  const id = site.start(eth(A, 'mtu=9000', 'mtu'));
  for (const scope of [A, N2]) site.now(eth(scope, 'gateway=10.0.0.1', 'gateway'));
  expect(placesOf(site, id)).toBe('vcluster a eth0');
  site.step(id, 'complete');
  expect(site.value('network', 'eth0')).toBe('mtu=9000 gateway=10.0.0.1');
});
