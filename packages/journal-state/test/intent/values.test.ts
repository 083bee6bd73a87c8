/** Whole values from stale clients, requests that overlap, and the owners of a site's items. */
import { describe, expect, test } from 'vitest';
import { parseChange } from '../../src/parse/change.ts';
import { toEnd } from '../../src/steps.ts';
import { aDelta, anApproval, anIdentity, nodes, seq, vcluster } from '../../src/testing/index.ts';
import { USER } from './items.ts';
import {
  A,
  change,
  conflictWith,
  GROUP,
  HOUR,
  N1,
  OF_SITE,
  policyOf,
  rolledOut,
  set,
  setPolicy,
  Site,
  sysctl,
  unset,
  valuesIn,
  type Commit,
  type Options,
} from './site.ts';

const UNSET = unset('kernel', 'vm.a');
const applied = (value: string, more: object = {}): Commit =>
  change({ ...valuesIn(A, sysctl(value)), ...more }, OF_SITE);

describe('a change that was planned before another one', () => {
  test.each([
    ['does not overwrite a new value', [sysctl('2')], sysctl('3'), true],
    ['does not bring back the previous value', [sysctl('2')], sysctl('1'), true],
    ['does not remove a new value', [sysctl('2')], sysctl(null), true],
    ['does not bring back a removed key', [sysctl(null)], sysctl('1'), true],
    ['does not unset a removal, which hides inherited values', [sysctl(null)], UNSET, true],
    ['can set the same value', [sysctl('2')], sysctl('2'), false],
    ['can unset a key again', [UNSET], UNSET, false],
    ['can replace a value that has changed back', [sysctl('2'), sysctl('1')], sysctl('3'), false],
    ['can set another key', [sysctl('2')], { kernel: { 'vm.b': '1' } }, false],
  ])('%s', (_rule, meanwhile, planned, isConflict) => {
    for (const scope of ['Global', A, GROUP, nodes('n1', 'n2')] as const) {
      const site = new Site();
      site.run(set(scope, sysctl('1')));
      const stale = set(scope, planned, site.seen);
      for (const items of meanwhile) site.run(set(scope, items));
      expect(site.outcome(stale)).toMatch(isConflict ? conflictWith(site.newest) : 'accepted');
    }
  });

  test.each([
    ['Commit', 'newest', true],
    ['BootConfig', 'newest', true],
    ['DriftDetected', 'newest', false],
    ['Commit', 14, true],
  ] as const)('is checked as a %s under the rules %s: %s', (entry_type, rules, isChecked) => {
    const site = new Site(rules);
    const stale = set(N1, sysctl('1'), { ...site.seen, entry_type });
    site.run(set(N1, sysctl('2')));
    expect(site.try(stale).result.type).toBe(isChecked ? 'ValidationError' : 'EntryAppended');
  });

  test.each([
    ['files', '/etc/x'],
    ['files', USER.key],
    ['network', 'eth0'],
  ])('declares %s %s as a whole if it names no fields', (kind, key) => {
    const site = new Site();
    const value = kind === 'files' ? site.store('{}') : 'mtu=1500';
    const declare = (more: object): Commit => set(A, { [kind]: { [key]: { value, ...more } } }, site.seen);
    site.run(declare({}));
    const stale = declare({});
    const sequence = site.run(
      declare(kind === 'files' ? { spec: { mode: 0o600 } } : { value: 'mtu=1500 gateway=10.0.0.9' }),
    );
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
  });

  test('conflicts with an inherited value only if it was derived from it', () => {
    const site = new Site();
    site.run(set(N1, sysctl('0')));
    site.run(set(N1, UNSET));
    site.run(set(A, sysctl('1')));
    const { seen } = site;
    const sequence = site.run(set(A, sysctl('2')));
    expect(site.outcome(set(N1, { kernel: { 'vm.a': { value: '3', previous: '1' } } }, seen))).toMatch(
      conflictWith(sequence),
    );
    expect(site.outcome(set(N1, { kernel: { 'vm.a': { action: 'Modify', value: '3' } } }, seen))).toBe(
      'accepted',
    );
  });

  test('does not replace the nodes of a group', () => {
    const site = new Site();
    const grouping = (member: string): Commit =>
      change({ groups: [{ name: 'g', nodes: [member] }], ...site.seen });
    const stale = grouping('n1');
    const sequence = site.run(grouping('n2'));
    expect(site.outcome(stale)).toContain(`group g: entry ${String(sequence)} by ann`);
  });

  test('is checked for each node, if the nodes get different values', () => {
    const site = new Site();
    const node_values = [{ kind: 'network', key: 'eth0', values: ['ip=10.0.0.1/24', 'ip=10.0.0.2/24'] }];
    const values = [
      { scope: nodes('n1', 'n2'), state_delta: aDelta({ network: { eth0: 'ip=10.0.0.1/24' } }), node_values },
    ];
    const base = site.newest;
    const sequence = site.run(set(N1, { network: { eth0: 'mtu=9000' } }));
    expect(site.outcome(change({ values, intent: { base } }))).toMatch(conflictWith(sequence));
    expect(site.outcome(change({ values, intent: { base, fields: ['ip'] } }))).toContain(
      'change the nodes separately',
    );
    const { seen } = site;
    const taken = site.run(set({ Node: 'n2' }, { network: { eth0: 'ip=10.0.0.1/24' } }));
    expect(site.outcome(change({ values, ...seen }))).toMatch(conflictWith(taken));
    site.run(change({ values, ...site.seen }));
    expect(site.value('network', 'eth0')).toBe('ip=10.0.0.1/24');
  });

  test('does not replace the value of a rollout that it has not seen', () => {
    const site = new Site();
    site.run(rolledOut(set(A, sysctl('1'))));
    const { seen } = site;
    const id = site.run(rolledOut(set(A, sysctl('2'), seen)));
    expect(site.outcome(rolledOut(set(A, sysctl('3'), seen)))).toMatch(conflictWith(id));
    for (const harmless of [
      set(A, { kernel: { 'vm.b': '3' } }, seen),
      set(vcluster('b'), sysctl('3'), seen),
      rolledOut(set(A, sysctl('2'), seen)),
    ])
      expect(site.outcome(harmless)).toBe('accepted');
  });
});

test('a commit without values has nothing to merge', () => {
  const site = new Site();
  const { seen } = site;
  site.run(set(A, sysctl('1'), { ttl_seconds: HOUR }));
  for (const options of [seen, { intent: {} }])
    expect(site.outcome(set(A, {}, { ...options, state_delta: null }))).toBe('accepted');
});

describe('requests for one value', () => {
  test.each<readonly [string, boolean, (value: string) => Commit]>([
    ['set', true, (value) => set(A, sysctl(value))],
    ['a client with another reference', true, (value) => set(A, sysctl(value), { policy_ref: 'ticket-7' })],
    [
      'an edit of the previous value',
      false,
      (value) => set(A, { kernel: { 'vm.a': { value, previous: '0' } } }),
    ],
    ["a site's entry", false, (value) => set(A, sysctl(value), OF_SITE)],
    ["a site's change", false, applied],
    ['a change of a group', false, (value) => set(GROUP, sysctl(value))],
  ])('of %s never replace a later one, and replace an earlier one: %s', (_origin, replaces, request) => {
    const site = new Site();
    site.requireApproval();
    const [first, second, third] = [site.run(request('1')), site.run(request('2')), site.run(request('3'))];
    const sequence = site.run(anApproval(second));
    expect(site.outcome(anApproval(first))).toMatch(conflictWith(sequence));
    expect(site.outcome(anApproval(third))).toMatch(replaces ? 'accepted' : conflictWith(sequence));
    expect(site.value()).toBe(replaces ? '3' : '2');
  });

  test('are refused if they were planned before an approval', () => {
    const site = new Site();
    site.requireApproval();
    const first = site.run(set(A, sysctl('1')));
    site.run(set(vcluster('b'), sysctl('1')));
    const stale = set(A, sysctl('2'), site.seen);
    const sequence = site.run(anApproval(first));
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
  });

  test('do not replace a later commit that needed no approval', () => {
    const site = new Site();
    const request = site.run(set(A, sysctl('1'), { entry_type: 'PendingApproval' }));
    const sequence = site.run(set(A, sysctl('2')));
    expect(site.outcome(anApproval(request))).toMatch(conflictWith(sequence));
  });

  test('can be approved after the TTL of an earlier value has ended', () => {
    const site = new Site();
    site.run(set(A, sysctl('1'), { ttl_seconds: HOUR / 4 }));
    site.requireApproval();
    const request = site.run(set(A, sysctl('2')));
    site.advance(HOUR / 4);
    expect(site.expire()).toHaveLength(1);
    expect(site.outcome(anApproval(request))).toBe('accepted');
  });

  test('replace each other in any order under the rules 13', () => {
    const site = new Site(13);
    site.requireApproval();
    const requests = ['1', '2'].map((value) => site.run(set(A, sysctl(value))));
    for (const request of requests.reverse()) site.run(anApproval(request));
    expect(site.value()).toBe('1');
  });

  test('can be denied despite a conflict', () => {
    const site = new Site();
    site.requireApproval();
    const [first, second] = [site.run(set(A, sysctl('1'))), site.run(set(A, sysctl('2')))];
    site.run(anApproval(second));
    expect(site.outcome(anApproval(first, { decision: 'rejected' }))).toBe('accepted');
  });

  test('show their approver what would be committed now', () => {
    const site = new Site();
    site.requireApproval();
    const [first, second] = [
      site.run(USER.edit(site, A, USER.revoked)),
      site.run(USER.edit(site, A, USER.other)),
    ];
    site.run(anApproval(first));
    const request = site.journal.entry(seq(second));
    const shown = request && site.journal.review.asApproved(request).entry.state_delta;
    expect(site.journal.entry(seq(site.run(anApproval(second))))?.state_delta).toEqual(shown);
  });
});

describe('a site that is applied again while its request waits', () => {
  const entry = (options: Options = {}): Commit => set(A, sysctl('1'), { ...OF_SITE, ...options });
  const move = (): Commit => applied('1', { moves: [{ from: 'a', nodes: ['n2'], to: 'b' }] });
  const author = anIdentity({ principal: 'cem' });
  const otherRequest = (site: Site): number => site.run(set(A, sysctl('2'), { author }));

  test.each<readonly [string, boolean, () => Commit, (site: Site) => unknown]>([
    ['at once', true, entry, () => undefined],
    ['with a move, at once', true, move, () => undefined],
    ["after another person's request", true, () => applied('1'), otherRequest],
    ["with a move, after another person's request", false, move, otherRequest],
    ['after another version', false, entry, (site) => site.run(applied('2'))],
    ['after a conflicting change', false, entry, (site) => site.run(anApproval(otherRequest(site)))],
    ['when the request expires', false, entry, (site) => site.advance(HOUR / 2 - 1)],
    ['as an ordinary commit', false, () => entry({ policy_ref: null }), () => undefined],
  ])('%s gets the same request: %s', (_when, isSame, command, meanwhile) => {
    const site = new Site();
    site.requireApproval();
    const first = site.run(command());
    meanwhile(site);
    expect(site.run(command()) === first).toBe(isSame);
  });

  test.each<Options>([
    { author },
    { message: 'why' },
    { intent: { git_commit: 'abcdef12' } },
    { policy_ref: 'site:t' },
    { scope: N1 },
    { ttl_seconds: HOUR },
  ])('with %j gets a new request', (difference) => {
    const site = new Site();
    site.requireApproval();
    expect(site.run(entry())).toBeLessThan(site.run(entry(difference)));
  });

  test.each([
    [13, false],
    [14, true],
  ])('under the rules %i gets the same request: %s', (rules, isSame) => {
    const site = new Site(rules);
    site.requireApproval();
    const first = site.run(entry());
    expect(site.run(entry()) === first).toBe(isSame);
  });
});

describe("the owners of a site's items", () => {
  const intent = { git_commit: 'abcdef12' };
  const ofCheckout = { ...intent, site: 'site:s' };
  const replacedBy = ({ journal }: Site, parts: object) =>
    toEnd(journal.review.siteOrigins().replacedBy(parseChange(parts)));
  const heldBy = ({ journal }: Site, name: string) => toEnd(journal.review.siteOrigins().heldBy(name));

  test.each(['committed', 'in a rollout'])(
    'a checkout learns which Git commit it must contain, if that is %s',
    (state) => {
      const site = new Site();
      const newer = applied('2', { ...policyOf({ regulated: true }), intent });
      site.run(state === 'committed' ? newer : rolledOut(newer));
      expect(replacedBy(site, valuesIn(A, sysctl('1'))).entries).toMatchObject([
        { ...ofCheckout, names: ['kernel vm.a (vcluster a)'] },
      ]);
      expect(replacedBy(site, policyOf({ regulated: false })).entries).toMatchObject([ofCheckout]);
    },
  );

  test('a manual value belongs to its author, until the site adopts it or its TTL ends', () => {
    const site = new Site();
    site.run(applied('1', { intent }));
    const sequence = site.run(set(A, sysctl('2')));
    site.run(set(A, sysctl('3'), { ttl_seconds: HOUR }));
    expect(replacedBy(site, valuesIn(A, sysctl('3'))).entries).toMatchObject([{ sequence: site.newest }]);
    site.advance(HOUR);
    site.expire();
    expect(replacedBy(site, valuesIn(A, sysctl('1'))).entries).toMatchObject([{ sequence, author: 'ann' }]);
    expect(replacedBy(site, valuesIn(A, sysctl('2'))).entries).toMatchObject([ofCheckout]);
  });

  test('removing a group replaces the manual values of that group', () => {
    const site = new Site();
    site.run(set(GROUP, sysctl('1')));
    const { entries } = replacedBy(site, { groups: [{ name: 'g', nodes: null }] });
    expect(entries.flatMap(({ names }) => names)).toEqual(['group g', 'kernel vm.a (group g)']);
  });

  test('a site still holds what another command has overridden', () => {
    const site = new Site();
    site.run(applied('1', policyOf({ manage_packages: true, regulated: true })));
    site.run(set(A, sysctl('2')));
    site.run(setPolicy({ regulated: false }, ['regulated']));
    expect(heldBy(site, 'site:s')).toEqual([
      { scope: A, field: 'manage_packages', isOverridden: false },
      { scope: A, field: 'regulated', isOverridden: true },
      { scope: A, kind: 'kernel', key: 'vm.a' },
    ]);
    expect(heldBy(site, 'site:other')).toEqual([]);
  });

  test.each([
    ['in its place', A, '/etc/key', []],
    ['in a narrower scope', N1, '/etc/key', []],
    ['in another place', 'Global', '/etc/renamed', [A]],
  ] as const)('an old secret is recognized %s', (_where, scope, path, pruned) => {
    const site = new Site();
    const [old, present] = [site.store('old', true), site.store('new', true)];
    for (const hash of [old, present]) site.run(set(A, { files: { '/etc/key': hash } }));
    const removals = pruned.map((each) => ({ scope: each, state_delta: aDelta(unset('files', '/etc/key')) }));
    const oldSecrets = (hash: string): readonly string[] =>
      replacedBy(site, { values: [{ scope, state_delta: aDelta({ files: { [path]: hash } }) }, ...removals] })
        .old_secrets;
    expect([oldSecrets(old), oldSecrets(present)]).toEqual([[old], []]);
  });
});
