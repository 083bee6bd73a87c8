import { describe, expect, test } from 'vitest';
import { parseChange } from '../../src/parse/change.ts';
import { toEnd } from '../../src/steps.ts';
import { anIdentity, aRollback } from '../../src/testing/index.ts';
import {
  A,
  change,
  conflictWith,
  GROUP,
  HOUR,
  N1,
  OF_SITE,
  policyOf,
  set,
  setPolicy,
  sysctl,
  valuesIn,
  type Items,
  type Options,
} from './site.ts';
import { DAVE, Overlaps, TWO, withDave } from './overlaps.ts';

describe('a newer value', () => {
  test.each([
    ['complete', 'older'],
    ['undo', undefined],
  ] as const)('outlasts the step %s of the older rollout', (step, rest) => {
    const site = new Overlaps();
    const older = site.start(set(A, TWO));
    site.step(older, 'wave', ['n1']);
    const newer = site.now(set(A, sysctl('newer')));
    expect(site.sysctls).toEqual(['newer', 'older']);
    expect(site.journal.rollouts.replacedBy(newer)).toEqual([{ id: older, isWhole: false }]);
    site.step(older, step);
    expect(site.sysctls).toEqual(['newer', rest]);
    expect(site.status(older)?.replaced_by).toEqual([newer]);
    expect(site.at(newer - 1).kernel.get('vm.a')?.value).toBe('older');
  });

  test.each([{}, null])('ends a rollout that has nothing left (rolling: %j)', (rolling) => {
    const site = new Overlaps();
    const older = site.start(set(A, sysctl('older')), rolling);
    site.step(older, 'wave', ['n1']);
    const newer = site.now(set(A, sysctl('newer')));
    expect(site.status(older)).toMatchObject({ state: 'undone', reason: `replaced by entry ${newer}` });
    expect(site.item()?.value).toBe('newer');
  });

  test.each([TWO, sysctl('older')])('in a rollout reaches a node straight from the replaced one', (items) => {
    const site = new Overlaps();
    const older = site.tryOut(site.start(set(A, items)));
    const newer = site.start(set(A, sysctl('newer')));
    if (items === TWO) site.step(older, 'complete');
    expect([site.item()?.value, site.item('vm.a', 'kernel', 'n2')]).toEqual(['older', undefined]);
    expect(site.journal.rollouts.ids).toEqual([older, newer]);
    site.step(newer, 'wave', ['n1']);
    expect(site.item()?.value).toBe('newer');
    site.step(newer, 'undo');
    expect(site.item()).toBeUndefined();
  });

  test('in another scope replaces nothing, because the narrower one overrides', () => {
    const site = new Overlaps();
    const older = site.start(set(A, sysctl('older')));
    site.now(set('Global', sysctl('wide')));
    site.now(set(N1, sysctl('narrow')));
    site.step(older, 'complete');
    expect([site.item()?.value, site.item('vm.a', 'kernel', 'n2')?.value]).toEqual(['narrow', 'older']);
  });

  test.each([false, true])(
    'in a wider scope ends what an open rollback would keep (over an own value: %s)',
    (hasOwn) => {
      const site = new Overlaps();
      const restores = site.run(set(A, sysctl('first')));
      for (const scope of hasOwn ? [A, N1] : [A]) site.run(set(scope, sysctl('second')));
      const older = site.start(change({ ...valuesIn(N1, sysctl('first')), restores }));
      site.now(set(A, sysctl('newer')));
      if (hasOwn) site.step(older, 'complete');
      expect([site.item()?.value, site.status(older)?.state]).toEqual([
        'newer',
        hasOwn ? 'complete' : 'undone',
      ]);
    },
  );

  test('that removes an account also ends its open copy', () => {
    const site = withDave();
    const older = site.start(site.account(A, { shell: 'zsh' }));
    site.now(set('Global', { files: { [DAVE]: { action: 'Unset' } } }));
    expect(site.status(older)?.state).toBe('undone');
  });

  test('takes only its nodes out of a list', () => {
    const site = new Overlaps();
    const older = site.start(set({ Nodes: ['n1', 'n2'] }, sysctl('older')));
    site.now(set(N1, sysctl('newer')));
    site.step(older, 'complete');
    expect([site.item()?.value, site.item('vm.a', 'kernel', 'n2')?.value]).toEqual(['newer', 'older']);
  });

  test('can come from a rollback', () => {
    const site = new Overlaps();
    const first = site.run(set(A, sysctl('first')));
    site.run(set(A, sysctl('second')));
    const older = site.start(set(A, TWO));
    site.now({ type: 'AppendEntry', entry: aRollback(A, first) });
    site.step(older, 'complete');
    expect(site.sysctls).toEqual(['first', 'older']);
  });

  test.each(['option', 'file'])('ends all parts that must arrive together because of an %s', (cause) => {
    const site = new Overlaps();
    const files = { '/etc/key': { value: site.store('k'), spec: { together: true } } } as const;
    const older =
      cause === 'file' ? site.start(set(A, { ...TWO, files })) : site.start(set(A, TWO), { together: true });
    site.now(set(A, sysctl('newer')));
    expect(site.status(older)?.reason).toMatch(/because its parts must arrive together/u);
  });

  test('replaces nothing before its approval', () => {
    const site = new Overlaps();
    const older = site.start(set(A, sysctl('older')));
    site.requireApproval();
    const pending = site.now(set(A, sysctl('newer'))) as never;
    expect(site.status(older)?.state).toBe('running');
    site.now({
      type: 'DecideApproval',
      approver: anIdentity({ principal: 'bob' }),
      decision: 'approved',
      pending,
    });
    expect(site.status(older)?.state).toBe('undone');
  });

  test.each([true, false])(
    'that has waited outlasts only the commit of an older rollout (older: %s)',
    (isOlder) => {
      const site = new Overlaps();
      const [early, id, late] = [site.seen, site.start(set(A, TWO)), site.seen];
      site.step(id, 'complete');
      const outcome = isOlder ? /^accepted/u : conflictWith(site.newest);
      expect(site.outcome({ ...set(A, sysctl('newer'), isOlder ? late : early), supersedes: true })).toMatch(
        outcome,
      );
    },
  );

  test('waits with --queue, and behind a strict rollout of other keys', () => {
    for (const [first, second, items] of [
      [{}, { queue: true }, TWO],
      [null, {}, { kernel: { 'vm.c': '1' } }],
    ] as const) {
      const site = new Overlaps();
      const older = site.start(set(A, TWO), first);
      expect(site.status(site.start(set(A, items), second))?.reason).toBe(`the end of rollout-${older}`);
      expect(site.status(older)?.replaced_by).toBeUndefined();
    }
  });

  test('is still refused from a released method, with a stale base, or without a required rollout', () => {
    const site = new Overlaps();
    const { seen } = site;
    const older = site.start(set(A, TWO));
    expect(site.outcome(set(A, sysctl('newer')))).toMatch(/^rolloutActive/u);
    expect(site.outcome({ ...set(A, sysctl('newer'), seen), supersedes: true })).toMatch(conflictWith(older));
    site.run(setPolicy({ required_rollout: '1,100%' }));
    expect(site.outcome({ ...set(A, sysctl('newer')), supersedes: true })).toMatch(/^rolloutRequired/u);
  });

  test.each([
    ['a', { VCluster: 'b' }, { moves: [{ from: 'a', nodes: ['n1'], to: 'b' }] }],
    ['b', { VCluster: 'b' }, { moves: [{ from: 'a', nodes: ['n1'], to: 'b' }] }],
    ['a', { Group: 'h' }, { groups: [{ name: 'h', nodes: ['n1'] }] }],
  ])('needs the rollout that %s requires once a wave has put a node into %j', (strict, scope, joining) => {
    const site = new Overlaps();
    site.run(change({ groups: [{ name: 'h', nodes: ['n9'] }] }));
    const older = site.start(change(joining));
    site.now(change(policyOf({ required_rollout: '1,100%' }, strict)));
    site.now(set(scope, sysctl('before the wave')));
    site.step(older, 'wave', ['n1']);
    expect(site.outcome({ ...set(scope, sysctl('newer')), supersedes: true })).toMatch(/^rolloutRequired/u);
    site.now(set({ VCluster: 'c' }, sysctl('elsewhere')));
    expect(site.status(site.start(set(scope, sysctl('newer'))))?.state).toBe('running');
  });
});

describe('a lock', () => {
  const scopes = [
    ['Global', 'Global'],
    ['Global', A],
    ['Global', GROUP],
    ['Global', N1],
    [A, 'Global'],
    [GROUP, A],
    [N1, 'Global'],
  ] as const;
  describe.each(scopes)('during a new shell in %j, itself in %j', (ofShell, ofLock) => {
    test.each([
      ['complete', 'zsh'],
      ['undo', 'bash'],
    ] as const)('arrives at once, and outlasts the step %s', (step, shell) => {
      const site = withDave();
      const older = site.start(site.account(ofShell, { shell: 'zsh' }));
      site.step(older, 'wave', ['n1']);
      const lock = site.now(site.account(ofLock, { locked: true }));
      expect(site.dave()).toEqual({ shell: 'zsh', locked: true });
      expect(site.journal.rollouts.replacedBy(lock)).toEqual([]);
      site.step(older, step);
      expect(site.dave()).toEqual({ shell, locked: true });
    });

    test('arrives on a node that keeps the shell after an undo', () => {
      const site = withDave();
      site.step(site.tryOut(site.start(site.account(ofShell, { shell: 'zsh' }))), 'undo');
      site.now(site.account(ofLock, { locked: true }));
      expect(site.dave()).toEqual({ shell: 'bash', locked: true });
    });

    test.each([{}, { home: '/h' }])('does not keep that shell alive after its revert (with %j)', (others) => {
      const site = withDave();
      const older = site.start(site.account(ofShell, { shell: 'zsh', ...others }));
      site.now(site.account(ofLock, { locked: true }));
      for (const id of [older, site.start(site.account(ofShell, { shell: 'bash' }))])
        if (site.status(id)?.state === 'running') site.step(id, 'complete');
      expect(site.dave()).toEqual({ shell: 'bash', locked: true, ...others });
    });

    test.each([false, true])('rolls out next to it (committed first: %s)', (isFirst) => {
      const site = withDave();
      const ids = [
        site.start(site.account(ofShell, { shell: 'zsh' })),
        site.start(site.account(ofLock, { locked: true })),
      ];
      for (const id of ids) site.step(id, 'wave', ['n1']);
      expect(site.dave()).toEqual({ shell: 'zsh', locked: true });
      for (const id of isFirst ? ids.reverse() : ids) site.step(id, 'complete');
      expect(site.dave()).toEqual({ shell: 'zsh', locked: true });
    });
  });

  test('stays on a node that also gets other uncommitted fields', () => {
    const site = withDave();
    const ids = [{ locked: true }, { home: '/h' }, { shell: 'zsh' }].map((fields) =>
      site.start(site.account('Global', fields)),
    );
    for (const [at, id] of ids.entries()) site.step(id, 'wave', at === 1 ? ['n1'] : ['n1', 'n2']);
    expect([site.dave(), site.dave('n2')]).toEqual([
      { locked: true, home: '/h', shell: 'zsh' },
      { locked: true, shell: 'zsh' },
    ]);
  });

  test('does not become the property of the site whose rollout commits it', () => {
    const site = withDave();
    const files = { [DAVE]: { action: 'Add', value: site.store('{"shell":"zsh"}') } } as const;
    const older = site.start(change(valuesIn('Global', { files }), OF_SITE));
    const lock = site.now(site.account('Global', { locked: true }));
    const owners = () =>
      toEnd(
        site.journal.review.siteOrigins().replacedBy(parseChange(valuesIn('Global', { files }))),
      ).entries.map(({ sequence }) => sequence);
    expect(owners()).toEqual([lock]);
    site.step(older, 'complete');
    expect(owners()).toEqual([lock]);
  });

  test.each(['Global', A] as const)('with a TTL never becomes permanent through a rollout in %j', (scope) => {
    const site = withDave();
    const older = site.start(site.account(scope, { shell: 'zsh' }));
    site.now(site.account('Global', { locked: true }, { ttl_seconds: HOUR }));
    expect(site.status(older)?.state).toBe('undone');
  });
});

describe.each(['now', 'start'] as const)('a single field (%s)', (how) => {
  function after(
    first: Items,
    older: Items,
    newer: Items,
    site = new Overlaps(),
    options: Options = { intent: {} },
  ) {
    site.run(set(A, first));
    const ids = [site.start(set(A, older)), site[how](set(A, newer, options))];
    for (const id of ids) if (site.status(id)?.state === 'running') site.step(id, 'complete');
    return site;
  }

  test('of a file leaves the others to the older rollout, also if it names the committed value', () => {
    const site = new Overlaps();
    const [one, two] = [site.store('1'), site.store('2')];
    const file = (item: object) => ({ files: { '/f': { action: 'Add', ...item } } }) as Items;
    after(
      file({ value: one, spec: { mode: 0o644 } }),
      file({ value: two, spec: { mode: 0o600 } }),
      file({ action: 'Modify', spec: { mode: 0o644 } }),
      site,
    );
    expect(site.item('/f', 'files')).toMatchObject({ value: two, spec: { mode: 0o644 } });
  });

  test('of a mount does too', () => {
    const mount = (action: 'Add' | 'Modify', source: string, fs_type: string, options: string) => ({
      mounts: { '/m': { action, value: source, spec: { source, fs_type, options, read_only: false } } },
    });
    const site = after(
      mount('Add', 'a:/', 'nfs', 'soft'),
      mount('Add', 'b:/', 'nfs', 'soft'),
      mount('Modify', '', '', 'hard'),
    );
    expect(site.item('/m', 'mounts')).toMatchObject({
      value: 'b:/',
      spec: { source: 'b:/', fs_type: 'nfs', options: 'hard' },
    });
  });

  test('of an interface does too', () => {
    const eth = (eth0: string) => ({ network: { eth0 } });
    const site = after(
      eth('mtu=1500 ip=10.0.0.1/8'),
      eth('mtu=9000 ip=10.0.0.1/8'),
      eth('mtu=1500 ip=10.0.0.2/8'),
      undefined,
      { intent: { fields: ['ip'] } },
    );
    expect(site.item('eth0', 'network')?.value).toBe('mtu=9000 ip=10.0.0.2/8');
  });
});

describe('moves, groups and policies', () => {
  const author = anIdentity();

  test('are replaced one by one', () => {
    const site = new Overlaps();
    const groups = [
      { name: 'g', nodes: ['n1'] },
      { name: 'h', nodes: ['n1'] },
    ];
    const older = site.start(
      change({
        groups,
        moves: [{ from: 'a', nodes: ['n1', 'n2'], to: 'b' }],
        ...policyOf({ max_down: '1', max_failed: '1' }),
      }),
    );
    site.now({ type: 'AssignNode', author, node_id: 'n1', vcluster_id: 'c' });
    site.now({ type: 'SetGroup', author, name: 'g', node_ids: ['n2'] });
    site.now(setPolicy({ max_down: '2' }, ['max_down']));
    site.step(older, 'complete');
    expect(
      ['n1', 'n2'].map((id) => [site.journal.assignment(id), ...site.journal.inventory.groupsOf(id)]),
    ).toEqual([
      ['c', 'h'],
      ['b', 'g'],
    ]);
    expect(site.journal.policy('a')).toMatchObject({ max_down: '2', max_failed: '1' });
  });

  test('a removed node does not come back with a commit', () => {
    const site = new Overlaps();
    const older = site.start(
      change({ ...valuesIn({ Nodes: ['n1', 'n2'] }, TWO), groups: [{ name: 'h', nodes: ['n1', 'n2'] }] }),
    );
    site.now({ type: 'AssignNode', author, node_id: 'n2', vcluster_id: null, remove: true });
    site.step(older, 'complete');
    expect([site.journal.nodeState('n2'), site.journal.inventory.groupsOf('n2'), site.item()?.value]).toEqual(
      [undefined, [], 'older'],
    );
  });

  test.each([false, true])('a move carries no value past an approver (the move is older: %s)', (isOlder) => {
    const site = new Overlaps();
    site.assign('n3', 'free');
    site.requireApproval();
    const approve = (pending: number) =>
      site.now({
        type: 'DecideApproval',
        approver: anIdentity({ principal: 'bob' }),
        decision: 'approved',
        pending: pending as never,
      });
    const [move, value] = [
      change({ moves: [{ from: 'free', nodes: ['n3'], to: 'a' }] }),
      set({ Node: 'n3' }, TWO),
    ];
    const older = isOlder ? approve(site.start(move)) : site.start(value);
    site.now(set({ VCluster: 'free' }, TWO));
    expect(site.status(older)?.state).toBe('running');
    if (isOlder) site.now(value);
    else approve(site.now(move));
    expect(site.status(older)?.reason).toMatch(/approval does not cover/u);
  });
});
