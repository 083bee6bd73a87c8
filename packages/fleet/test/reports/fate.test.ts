import { SYSTEM_IDENTITY, type EntryScope } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anIdentity,
  aRollback,
  JournalFixture,
  node,
  seq,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { isPackageSet, isUndone } from '../../src/reports/nodes/fate.ts';

const PATH = '/etc/rights';
const PLAN = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };
const [A, B, OWN] = [vcluster('a'), vcluster('b'), node('n1')];

/** The node has been in b, and is now in a. Both have declared the path twice. */
class Site extends JournalFixture {
  readonly first: Readonly<Record<'a' | 'b', number>>;

  constructor() {
    super({ rules: 'newest' });
    this.move('n1', 'b');
    this.first = { b: this.set(B), a: this.set(A) };
    this.set(B);
    this.set(A);
    this.move('n1', 'a');
  }

  get last(): number {
    return this.journal.entryCount - 1;
  }

  #link(scope: EntryScope, ttl_seconds: number | null = null) {
    const item = {
      action: 'Add',
      key: PATH,
      value: null,
      previous: null,
      spec: { target: `/${String(this.last)}`, type: 'link' },
    } as const;
    return aCommit(scope, {}, { state_delta: { ...aDelta({}), files: [item] }, ttl_seconds });
  }

  set(scope: EntryScope, ttl?: number): number {
    return this.append(this.#link(scope, ttl));
  }

  unset(scope: EntryScope): number {
    const files = [{ action: 'Unset', key: PATH, value: null, previous: null }] as const;
    return this.append(aCommit(scope, {}, { state_delta: { ...aDelta({}), files } }));
  }

  back(scope: EntryScope, to: number): number {
    return this.append(aRollback(scope, to));
  }

  accepts(command: Parameters<Site['try']>[0]): number {
    expect(this.try(command).result).toMatchObject({ type: 'EntryAppended' });
    return this.last;
  }

  undo(entry: number): number {
    const steps = this.journal.config.inverseSteps(seq(entry));
    for (let step = steps.next(); ; step = steps.next())
      if (step.done === true)
        return this.accepts({ type: 'CommitChange', author: anIdentity(), change: step.value });
  }

  /** Returns the entry of its wave. */
  rollOut(step: 'undo' | 'complete' | 'pause', fields = {}): number {
    const id = this.accepts({ type: 'AppendEntry', entry: { ...this.#link(A), ...fields }, rollout: PLAN });
    const command = { type: 'StepRollout', author: SYSTEM_IDENTITY } as const;
    const wave = this.accepts({ ...command, rollout: { id, step: 'wave' }, nodes: ['n1'] });
    this.accepts({ ...command, rollout: { id, step } });
    return wave;
  }

  endTtls(): void {
    this.advance(10_000);
    this.expire();
  }
}

const backTo = (entry: number) => ({ policy_ref: `rollback:${String(entry)}` });

/** The grant returns the entry at which the node had the right. */
type Story = readonly [string, (site: Site) => number, (site: Site, had: number) => unknown];

const isUndoneIn = (...[, grant, end]: Story) => {
  const site = new Site();
  const had = grant(site);
  end(site, had);
  return isUndone(site.journal, 'n1', PATH, had);
};

it.each<Story>([
  ['a rollback', (s) => s.set(A), (s, had) => s.back(A, had - 1)],
  ['a rollback of the node', (s) => s.set(A), (s, had) => s.back(OWN, had - 1)],
  ['a rollback of later changes too', (s) => s.set(A), (s, had) => [s.set(A), s.back(A, had - 1)]],
  ['a rollback to before the node has come', (s) => s.last, (s) => s.back(A, s.first.a)],
  ['a rollback after a TTL', (s) => s.set(A), (s, had) => [s.set(OWN, 900), s.endTtls(), s.back(A, had - 1)]],
  ['an undo of the entry', (s) => s.set(OWN), (s, had) => s.undo(had)],
  ['an undo of the move', (s) => s.last, (s, had) => s.undo(had)],
  ['a TTL that uncovers a newer declaration', (s) => s.set(OWN, 900), (s) => [s.set(A), s.endTtls()]],
  ['two TTLs', (s) => s.set(OWN, 900), (s) => [s.set(OWN, 1800), s.endTtls()]],
  ['the TTL of a rollout', (s) => s.rollOut('complete', { ttl_seconds: 900 }), (s) => s.endTtls()],
  ['an undone rollout', (s) => s.rollOut('undo'), () => 0],
  ['an undo of a complete rollout', (s) => s.rollOut('complete'), (s) => s.undo(s.last)],
  ['a wave of a rollback', (s) => s.set(A), (s, had) => s.rollOut('pause', backTo(had - 1))],
  ['a complete rollback in waves', (s) => s.set(A), (s, had) => s.rollOut('complete', backTo(had - 1))],
  ['a restore of an older backup', (s) => s.last + 1, () => 0],
])('%s undoes a declaration', (...story) => expect(isUndoneIn(...story)).toBe(true));

it.each<Story>([
  ['a commit', (s) => s.set(A), (s) => s.set(A)],
  ['unset', (s) => s.set(A), (s) => s.unset(A)],
  ['a move to an older declaration', (s) => s.set(A), (s) => s.move('n1', 'b')],
  ['an unset that uncovers an older one', (s) => s.set(OWN), (s) => s.unset(OWN)],
  ['a move and a rollback there', (s) => s.set(A), (s) => [s.move('n1', 'b'), s.back(B, s.first.b)]],
  ['an unset and a wider rollback', (s) => s.set(OWN), (s) => [s.unset(OWN), s.back(A, s.first.a)]],
  ['a rollback to the drop', (s) => s.set(A), (s, had) => [s.set(A), s.back(A, had), s.back(A, had + 1)]],
  ['a rollback in waves to the drop', (s) => s.set(A), (s) => s.rollOut('complete', backTo(s.set(A)))],
  ['a commit after a rollback', (s) => s.set(A), (s, had) => [s.back(A, had - 1), s.set(A)]],
  ['a move before the end of the TTL', (s) => s.set(A, 900), (s) => [s.move('n1', 'b'), s.endTtls()]],
  ['a commit after a complete rollout', (s) => s.rollOut('complete'), (s) => s.set(A)],
  ['a commit before an undone rollout', (s) => s.set(A), (s) => [s.set(A), s.rollOut('undo')]],
])('%s drops a declaration', (...story) => expect(isUndoneIn(...story)).toBe(false));

it.each([
  ['undo', true],
  ['complete', false],
] as const)('without a change of the path itself, the step %s of a rollout decides', (step, expected) => {
  const site = new Site();
  const wave = site.rollOut(step);
  expect(isUndone(site.journal, 'n1', '/etc/other', wave)).toBe(expected);
  expect(isUndone(site.journal, 'n1', '/etc/other', site.first.a)).toBe(false);
});

it('leaving a group drops its declaration, and an undo of joining it undoes that', () => {
  const site = new Site();
  const change = (nodes: readonly string[], values: object[] = []) =>
    site.accepts({
      type: 'CommitChange',
      author: anIdentity(),
      change: { groups: [{ name: 'g', nodes }], moves: [], values } as never,
    });
  site.move('n2', 'a');
  change(
    ['n2'],
    [{ scope: { Group: 'g' }, state_delta: site.journal.entry(seq(site.first.a))?.state_delta }],
  );
  const joined = change(['n1', 'n2']);
  site.undo(joined);
  expect(isUndone(site.journal, 'n1', PATH, joined)).toBe(true);
  const again = change(['n1', 'n2']);
  change(['n2']);
  expect(isUndone(site.journal, 'n1', PATH, again)).toBe(false);
});

const kernel = (version: string) => aCommit(A, { packages: { kernel: version } });

it.each<readonly [string, boolean, (site: Site) => unknown]>([
  ['an unrelated commit', false, (s) => s.set(A)],
  ['a commit of the same version', true, (s) => s.append(kernel('1'))],
  ['a wave with the same version', true, (s) => s.rollOut('pause', kernel('1'))],
  ['a complete rollout of it', true, (s) => s.rollOut('complete', kernel('1'))],
  ['an undone rollout', false, (s) => s.rollOut('undo', kernel('2'))],
  ['a rollback', false, (s) => s.back(A, s.append(kernel('2')) - 1)],
  ['an undo of a complete rollout', false, (s) => [s.rollOut('complete', kernel('2')), s.undo(s.last)]],
  [
    'a rollback in waves',
    false,
    (s) => s.rollOut('complete', { ...kernel('1'), ...backTo(s.append(kernel('2')) - 1) }),
  ],
  ['a rollback to a new commit', true, (s) => [s.append(kernel('1')), s.back(A, s.append(kernel('2')) - 1)]],
])('after %s, a package counts as set again: %s', (_, expected, change) => {
  const site = new Site();
  const since = site.append(kernel('1'));
  change(site);
  expect(isPackageSet(site.journal, 'n1', 'kernel', since, site.last)).toBe(expected);
});
