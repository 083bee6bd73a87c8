/** A change of a policy sets only the fields that it names. */
import { describe, expect, test } from 'vitest';
import type { JournalCommand, VClusterPolicy } from '../../src/index.ts';
import { toEnd } from '../../src/steps.ts';
import { anApproval, seq } from '../../src/testing/index.ts';
import {
  A,
  change,
  conflictWith,
  policyOf,
  rolledOut,
  set,
  setPolicy,
  Site,
  sysctl,
  valuesIn,
} from './site.ts';

type Fields = Partial<VClusterPolicy>;

describe.each<readonly [string, (fields: Fields, site: Site) => JournalCommand]>([
  ['policy set', (fields) => setPolicy(fields, Object.keys(fields))],
  ['a site', (fields) => change(policyOf(fields))],
  [
    'a client that sends the whole policy',
    (fields, site) => setPolicy({ ...site.journal.policy('a'), updated_at: null, ...fields }),
  ],
])('%s', (_client, command) => {
  test('keeps the other fields', () => {
    const site = new Site();
    site.run(setPolicy({ emergency_allowed: false, policy_id: 'chosen' }));
    site.run(command({ regulated: true }, site));
    expect(site.journal.policy('a')).toMatchObject({
      emergency_allowed: false,
      policy_id: 'chosen',
      regulated: true,
    });
  });

  test('has its requests merged, unless they disagree on a field', () => {
    const site = new Site();
    site.requireApproval();
    const asked = (fields: Fields): JournalCommand => anApproval(site.run(command(fields, site)));
    const [first, rival] = [asked({ enforcement_mode: 'enforce' }), asked({ enforcement_mode: 'warn' })];
    const others = [asked({ manage_packages: true }), asked({ enforcement_mode: 'enforce' })];
    const sequence = site.newest + 1;
    site.run(first);
    expect(site.outcome(rival)).toContain(
      `policy enforcement_mode (vcluster a): entry ${String(sequence)} by ann`,
    );
    for (const approval of others) site.run(approval);
    expect(site.journal.policy('a')).toMatchObject({
      enforcement_mode: 'enforce',
      manage_packages: true,
      two_person_approval: true,
    });
  });

  test('cannot change a field that a rollout changes, but can change the others', () => {
    const site = new Site();
    const policies = [
      { vcluster_id: 'a', fields: { enforcement_mode: 'enforce' } },
      { vcluster_id: 'b', fields: { regulated: false } },
    ];
    site.run(rolledOut(set(A, { kernel: { 'vm.b': '1' } })));
    site.run(rolledOut(change({ ...valuesIn(A, sysctl('1')), policies })));
    expect(site.outcome(command({ enforcement_mode: 'warn', regulated: true }, site))).toMatch(
      /^rolloutActive/u,
    );
    expect(site.outcome(command({ regulated: true }, site))).toBe('accepted');
  });
});

test('a site does not overwrite a field that was set after its plan, even if that kept the value', () => {
  const site = new Site();
  const forbid = setPolicy({ emergency_allowed: false }, ['emergency_allowed']);
  const allow = (): JournalCommand => change({ ...policyOf({ emergency_allowed: true }), ...site.seen });
  site.run(forbid);
  const stale = allow();
  const sequence = site.run(forbid);
  expect(site.outcome(stale)).toMatch(conflictWith(sequence));
  expect(site.outcome(allow())).toBe('accepted');
});

test('a whole policy conflicts only in the fields that it has changed', () => {
  const site = new Site();
  site.run(setPolicy({ regulated: true }));
  const { seen } = site;
  const sequence = site.run(setPolicy({ regulated: true, policy_id: 'chosen' }));
  expect(site.outcome(change({ ...policyOf({ policy_id: 'other' }), ...seen }))).toMatch(
    conflictWith(sequence),
  );
  expect(site.outcome(change({ ...policyOf({ regulated: false }), ...seen }))).toBe('accepted');
});

test('a whole policy cannot reset a field that a rollout changes', () => {
  const site = new Site();
  site.run(setPolicy({ enforcement_mode: 'warn' }));
  site.run(rolledOut(change({ ...valuesIn(A, sysctl('1')), ...policyOf({ enforcement_mode: 'enforce' }) })));
  expect(site.outcome(setPolicy({}))).toMatch(/^rolloutActive/u);
});

test('each version of a policy gets a new ID', () => {
  const site = new Site();
  for (let version = 0; version < 12; version += 1) {
    const sequence = site.run(setPolicy({ regulated: true }, ['regulated']));
    expect(site.journal.policy('a').policy_id).toBe(`a@${String(sequence)}`);
  }
});

test('reverting a site restores only the fields that it has set', () => {
  const site = new Site();
  site.run(setPolicy({ enforcement_mode: 'warn' }));
  const sequence = site.run(change(policyOf({ enforcement_mode: 'enforce', manage_packages: true })));
  site.run(setPolicy({ regulated: true }, ['regulated']));
  site.run(change(toEnd(site.journal.config.inverseSteps(seq(sequence)))));
  expect(site.journal.policy('a')).toMatchObject({ enforcement_mode: 'warn', regulated: true });
  expect(site.journal.policy('a').manage_packages).toBeUndefined();
});

test.each([
  ['its policy', 'undo', policyOf({ manage_packages: true }), ['n1'], []],
  ['its policy', 'complete', policyOf({ manage_packages: true }), ['n1'], ['n1', 'n2']],
  ['no policy of another virtual cluster', 'complete', policyOf({ manage_packages: true }, 'b'), [], []],
  ['no policy if it has none', 'complete', {}, [], []],
] as const)(
  'a rollout gives the nodes of a wave %s, until the step %s',
  (_what, end, policy, inWave, atEnd) => {
    const site = new Site();
    const managing = (): readonly string[] =>
      ['n1', 'n2'].filter((id) => site.journal.review.policyOfNode(id)?.manage_packages);
    const id = site.run(rolledOut(change({ ...valuesIn(A, sysctl('1')), ...policy })));
    site.step(id, 'wave', ['n1']);
    expect(managing()).toEqual(inWave);
    site.step(id, end);
    expect(managing()).toEqual(atEnd);
  },
);
