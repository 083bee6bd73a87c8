import { describe, expect, it, test } from 'vitest';
import {
  TTL_SECONDS_MIN,
  decodeCommand,
  emptyDelta,
  encodeCommand,
  parseStateDelta,
} from '@pact-journal/journal-state';
import type { DeltaItem, NewConfigEntry, Scope } from '@pact-journal/journal-state';
import { aCommit, aRollback, anEnvelope, anIdentity } from '@pact-journal/journal-state/testing';
import type { JournalFixture } from '@pact-journal/journal-state/testing';
import { fleet, ml, n1 } from './fleet.ts';
import { append, refusal } from './support.ts';

const valueIn = (fixture: JournalFixture, scope: Scope, key = 'a'): string | null | undefined =>
  fixture.journal.effectiveConfig(scope).kernel.get(key)?.value;

function change(scope: Scope, ...items: Partial<DeltaItem>[]): NewConfigEntry {
  return { ...aCommit(scope, {}), state_delta: parseStateDelta({ kernel: items }) };
}

describe('unset', () => {
  it('makes the value of a wider scope effective again, unlike Remove', () => {
    const fixture = fleet();
    fixture.append(aCommit('Global', { kernel: { a: 'global' } }));
    fixture.append(aCommit(ml, { kernel: { a: 'ml' } }));
    fixture.append(aCommit(n1, { kernel: { a: 'n1' } }));
    fixture.append(change(n1, { action: 'Unset', key: 'a' }));
    expect(valueIn(fixture, n1)).toBe('ml');
    fixture.append(aCommit(ml, { kernel: { a: 'new' } }));
    expect(valueIn(fixture, n1)).toBe('new');
    fixture.append(change(ml, { action: 'Unset', key: 'a' }));
    expect([valueIn(fixture, ml), valueIn(fixture, n1)]).toEqual(['global', 'global']);
    expect(fixture.journal.nodeDelta('n1').delta).toEqual(emptyDelta());
  });

  it('also undoes a Remove, and changes nothing if the scope does not declare the key', () => {
    const fixture = fleet();
    fixture.append(aCommit(ml, { kernel: { a: 'ml' } }));
    fixture.append(aCommit(n1, { kernel: { a: null } }));
    expect(valueIn(fixture, n1)).toBeUndefined();
    fixture.append(change(n1, { action: 'Unset', key: 'a' }, { action: 'Unset', key: 'unknown' }));
    expect(valueIn(fixture, n1)).toBe('ml');
  });

  it('is undone by a rollback', () => {
    const fixture = fleet();
    fixture.append(aCommit(ml, { kernel: { a: 'ml' } }));
    const own = fixture.append(aCommit(n1, { kernel: { a: 'n1' } }));
    fixture.append(change(n1, { action: 'Unset', key: 'a' }));
    fixture.append(aRollback(n1, own));
    fixture.append(aCommit(ml, { kernel: { a: 'new' } }));
    expect(valueIn(fixture, n1)).toBe('n1');
  });
});

describe('a value that a rollback keeps although a wider scope has changed it', () => {
  /** n1 is rolled back to a time at which its virtual cluster had another value. */
  function rolledBack(): JournalFixture {
    const fixture = fleet();
    fixture.append(aCommit(ml, { kernel: { a: '20' } }));
    const then = fixture.append(aCommit(n1, { kernel: { other: '1' } }));
    fixture.append(aCommit(ml, { kernel: { a: '30' } }));
    fixture.append(aRollback(n1, then));
    return fixture;
  }

  it('is effective until a wider scope changes the key again', () => {
    const fixture = rolledBack();
    fixture.append(aCommit(ml, { kernel: { other: '2' } }));
    expect([valueIn(fixture, n1), valueIn(fixture, n1, 'other')]).toEqual(['20', '1']);
    fixture.append(aCommit(ml, { kernel: { a: '40' } }));
    expect(valueIn(fixture, n1)).toBe('40');
  });

  it('is also replaced by the global scope, but not by another virtual cluster', () => {
    const fixture = rolledBack();
    fixture.append(aCommit({ VCluster: 'hpc' }, { kernel: { a: '50' } }));
    expect(valueIn(fixture, n1)).toBe('20');
    fixture.append(aCommit('Global', { kernel: { a: '60' } }));
    expect(valueIn(fixture, n1)).toBe('30');
  });

  it('is not restored by an expired TTL if a wider scope has changed the key', () => {
    const fixture = rolledBack();
    fixture.append(aCommit(n1, { kernel: { a: 'short' } }, { ttl_seconds: TTL_SECONDS_MIN }));
    fixture.append(aCommit(ml, { kernel: { a: '40' } }));
    fixture.advance(TTL_SECONDS_MIN);
    fixture.expire();
    expect(valueIn(fixture, n1)).toBe('40');
  });
});

describe('previous', () => {
  const check = (fixture: JournalFixture, ...items: Partial<DeltaItem>[]): string =>
    refusal(fixture, { type: 'AppendEntry', entry: change(ml, ...items), check_previous: true });

  it('must be the effective value, and a refusal contains this value and its author', () => {
    const fixture = fleet();
    const author = anIdentity({ principal: 'ann@example.org' });
    fixture.append(aCommit(ml, { kernel: { a: '10' } }, { author }));
    const item = { action: 'Modify', key: 'a', value: '30', previous: '60' } as const;
    expect(check(fixture, item)).toBe('previousChanged');
    const entry = change(ml, item);
    expect(fixture.journal.check({ type: 'AppendEntry', entry, check_previous: true })).toMatchObject({
      reason: expect.stringContaining('"a" is "10" (set by ann@example.org in entry 0), not "60"'),
    });
    expect(check(fixture, { ...item, previous: '10' })).toBe('accepted');
    expect(check(fixture, { ...item, previous: '10' }), 'the second of two at the same time').toBe(
      'previousChanged',
    );
    expect(check(fixture, { action: 'Remove', key: 'b', previous: '1' }), 'not declared').toBe('accepted');
  });

  it('can be that there is no value', () => {
    const fixture = fleet();
    const item = { action: 'Add', key: 'a', value: '1', if_missing: true } as const;
    expect(check(fixture, item)).toBe('accepted');
    expect(check(fixture, item), 'the second of two at the same time').toBe('previousChanged');
    fixture.append(change(ml, { action: 'Remove', key: 'a' }));
    expect(check(fixture, item), 'removed again').toBe('accepted');
    const bytes = encodeCommand(anEnvelope(append(change(ml, item))));
    expect(decodeCommand(bytes).rules, 'unknown to the previous release').toBe(3);
  });

  it('also includes the attributes of mounts and files', () => {
    const fixture = fleet();
    const spec = { fs_type: 'nfs4', options: 'hard', read_only: false, source: 'nas:/p' };
    const mount = (previous_spec: object): NewConfigEntry => ({
      ...aCommit(ml, {}),
      state_delta: parseStateDelta({ mounts: [{ action: 'Remove', key: '/p', previous_spec }] }),
    });
    fixture.append({
      ...aCommit(ml, {}),
      state_delta: parseStateDelta({ mounts: [{ action: 'Add', key: '/p', spec }] }),
    });
    const answers = [{ ...spec, options: 'soft' }, spec].map((previous) =>
      refusal(fixture, { type: 'AppendEntry', entry: mount(previous), check_previous: true }),
    );
    expect(answers).toEqual(['previousChanged', 'accepted']);
  });

  it('is not checked by default', () => {
    const fixture = fleet();
    fixture.append(change(ml, { action: 'Add', key: 'a', value: '1', previous: 'wrong' }));
    expect(valueIn(fixture, ml)).toBe('1');
  });
});

describe('an entry that replaces a baseline', () => {
  it('unsets the other declarations of its scope, for each of its kinds', () => {
    const fixture = fleet();
    fixture.append(aCommit('Global', { packages: { curl: '1' } }));
    fixture.append(aCommit(ml, { packages: { nginx: '1', slurm: '23' }, kernel: { a: '1' } }));
    const entry = aCommit(ml, { packages: { slurm: '24' } });
    const { changes } = fixture.try({ type: 'AppendEntry', entry, replace: true });
    expect(changes.entry?.state_delta?.packages).toMatchObject([
      { action: 'Add', key: 'slurm' },
      { action: 'Unset', key: 'nginx' },
    ]);
    const { packages } = fixture.journal.effectiveConfig(ml);
    expect([...packages.keys()]).toEqual(['curl', 'slurm']);
    expect(valueIn(fixture, ml)).toBe('1');
  });
});

test('declarations start with the widest scope', () => {
  const fixture = fleet();
  fixture.append(aCommit(n1, { kernel: { b: null, a: 'n1', c: '1' } }));
  fixture.append(aCommit(ml, { kernel: { a: 'ml' } }));
  fixture.append(aCommit('Global', { packages: { slurm: '23' } }));
  fixture.append(change(n1, { action: 'Unset', key: 'c' }));
  const shown = (scope?: Scope): readonly unknown[] =>
    [...fixture.journal.declarations(scope)].map(({ scope: of, kind, item }) => [
      ...[of, kind, item.action, item.key, item.value],
    ]);
  const own = [
    [n1, 'kernel', 'Add', 'a', 'n1'],
    [n1, 'kernel', 'Remove', 'b', null],
  ];
  expect(shown()).toEqual([
    ['Global', 'packages', 'Add', 'slurm', '23'],
    [ml, 'kernel', 'Add', 'a', 'ml'],
    ...own,
  ]);
  expect(shown(n1)).toEqual(own);
});
