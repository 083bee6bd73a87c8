import { describe, expect, it } from 'vitest';
import { JournalState, encodeCommand, parseStateDelta } from '@pact-journal/journal-state';
import type { DeltaKind, Scope } from '@pact-journal/journal-state';
import {
  JournalFixture,
  aCommit,
  aPolicy,
  aRollback,
  anApproval,
  anEntry,
  anEnvelope,
  at,
  node,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { append, refusal } from './support.ts';

const lustre = { fs_type: 'lustre', options: 'flock,_netdev', read_only: true, source: '10.0.0.1@o2ib:/s' };
const KINDS: readonly DeltaKind[] = ['mounts', 'files', 'network', 'services', 'kernel', 'packages', 'gpu'];

/** Returns a Commit of one Modify. */
const modify = (scope: Scope, kind: DeltaKind, item: object, over: object = {}): ReturnType<typeof anEntry> =>
  anEntry({ scope, state_delta: parseStateDelta({ [kind]: [{ action: 'Modify', ...item }] }), ...over });

const valueOf = ({ journal }: JournalFixture, scope: Scope, kind: DeltaKind, key: string): unknown => {
  const { set_by: _entry, ...rest } = journal.effectiveConfig(scope)[kind].get(key) ?? { set_by: -1 };
  return rest;
};

/** Returns a journal in which `io` mounts /scratch and n1 belongs to `io`. */
function mounted(): JournalFixture {
  const fixture = new JournalFixture();
  fixture.assign('n1', 'io');
  fixture.append(aCommit(vcluster('io'), { mounts: { '/scratch': { value: lustre.source, spec: lustre } } }));
  return fixture;
}

describe('a Modify changes only the given fields', () => {
  it.each([
    ['its source', { value: 'b:/s' }, { source: 'b:/s' }],
    ['its type', { spec: { fs_type: 'nfs4' } }, { fs_type: 'nfs4' }],
    ['its options', { spec: { options: 'ro' } }, { options: 'ro' }],
    ['nothing', {}, {}],
    [
      'its options and its write access',
      { cleared: ['options', 'read_only'] },
      { options: '', read_only: false },
    ],
  ])('of a mount: %s', (_what, item, changed) => {
    const fixture = mounted();
    fixture.append(modify(vcluster('io'), 'mounts', { key: '/scratch', ...item }));
    const spec = { ...lustre, ...changed };
    expect(valueOf(fixture, vcluster('io'), 'mounts', '/scratch')).toEqual({ value: spec.source, spec });
  });

  it.each([
    ['its content', { value: 'sha256:b' }, { value: 'sha256:b' }, {}],
    ['its mode', { spec: { mode: 0o600 } }, {}, { mode: 0o600 }],
    ['its owner', { spec: { owner: 'slurm:slurm' } }, {}, { owner: 'slurm:slurm' }],
  ])('of a file: %s', (_what, item, changed, changedSpec) => {
    const fixture = new JournalFixture();
    const spec = { mode: 0o644, owner: 'root:root' };
    fixture.append(aCommit('Global', { files: { '/f': { value: 'sha256:a', spec } } }));
    fixture.append(modify('Global', 'files', { key: '/f', ...item }));
    expect(valueOf(fixture, 'Global', 'files', '/f')).toEqual({
      value: 'sha256:a',
      ...changed,
      spec: { ...spec, ...changedSpec },
    });
  });

  it.each(KINDS)('of %s, relative to the effective value in the scope', (kind) => {
    const fixture = new JournalFixture();
    fixture.assign('n1', 'ml');
    fixture.append(aCommit('Global', { [kind]: { '1': { key: '1', value: 'a' } } }));
    for (const scope of ['Global', vcluster('ml'), node('n1')] as const) {
      fixture.append(modify(scope, kind, { key: '1' }));
      expect(valueOf(fixture, scope, kind, '1')).toEqual({ value: 'a' });
    }
  });

  it.each(KINDS)('and is refused for a missing key of %s, unless it has a value', (kind) => {
    const fixture = new JournalFixture();
    const entry = modify(vcluster('ml'), kind, { key: '1' });
    expect(refusal(fixture, append(entry))).toBe('nothingToModify');
    expect(fixture.journal.check(append(entry))).toMatchObject({
      reason: `entry.state_delta.${kind}[0].value: must be given, because vcluster ml has no "1" that a Modify could take it from`,
    });
    const spec = { fs_type: 'nfs', options: '', read_only: false, source: 'a' };
    const declared = { key: '1', value: 'a', ...(kind === 'mounts' ? { spec } : {}) };
    expect(refusal(fixture, append(modify(vcluster('ml'), kind, declared)))).toBe('accepted');
  });

  it('and is refused for a new mount without a type', () => {
    const entry = modify(vcluster('ml'), 'mounts', { key: '/scratch', value: '10.0.0.9@o2ib:/s' });
    expect(new JournalFixture().journal.check(append(entry))).toMatchObject({
      code: 'nothingToModify',
      reason: expect.stringContaining('entry.state_delta.mounts[0].spec.fs_type: must be given'),
    });
  });
});

describe('the complete item after a Modify', () => {
  it('is stored in the journal, for rollbacks and expired TTLs', () => {
    const fixture = mounted();
    const second = fixture.append(modify(node('n1'), 'mounts', { key: '/scratch', value: 'b:/s' }));
    const spec = { ...lustre, source: 'b:/s' };
    expect(fixture.journal.entry(second)?.state_delta?.mounts[0]).toMatchObject({ value: 'b:/s', spec });
    fixture.append(
      modify(node('n1'), 'mounts', { key: '/scratch', spec: { options: 'x' } }, { ttl_seconds: 900 }),
    );
    fixture.advance(900);
    fixture.expire();
    expect(valueOf(fixture, node('n1'), 'mounts', '/scratch')).toEqual({ value: 'b:/s', spec });
    fixture.append(modify(node('n1'), 'mounts', { key: '/scratch', value: 'c:/s' }));
    fixture.append(aRollback(node('n1'), second));
    expect(valueOf(fixture, node('n1'), 'mounts', '/scratch')).toEqual({ value: 'b:/s', spec });
  });

  it('uses the effective value at the time of the approval', () => {
    const fixture = mounted();
    fixture.setPolicy(aPolicy('io', { two_person_approval: true }));
    const asked = fixture.append(modify(vcluster('io'), 'mounts', { key: '/scratch', value: 'b:/s' }));
    fixture.append(aCommit('Global', {}, { entry_type: 'DriftDetected' }));
    expect(fixture.journal.entry(asked)?.state_delta?.mounts[0]?.spec).toBeUndefined();
    fixture.try(anApproval(asked));
    const spec = { ...lustre, source: 'b:/s' };
    expect(valueOf(fixture, vcluster('io'), 'mounts', '/scratch')).toEqual({ value: 'b:/s', spec });
  });

  it('is not created for commands of old logs, which replaced the item', () => {
    const journal = new JournalState();
    const old = (entry: ReturnType<typeof anEntry>): unknown =>
      journal.applyBytes(encodeCommand({ ...anEnvelope(append(entry), at(0)), rules: 0 }));
    old(aCommit('Global', { mounts: { '/scratch': { value: lustre.source, spec: lustre } } }));
    old(modify('Global', 'mounts', { key: '/scratch', value: 'b:/s' }));
    expect(journal.effectiveConfig('Global').mounts.get('/scratch')).toEqual({ set_by: 1, value: 'b:/s' });
  });
});
