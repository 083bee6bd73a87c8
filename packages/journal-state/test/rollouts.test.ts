import { describe, expect, test } from 'vitest';
import {
  DELTA_KINDS,
  parsePolicy,
  SYSTEM_IDENTITY,
  timestampToMs,
  type Change,
  type EntrySeq,
  type JournalCommand,
  type JournalState,
  type NewConfigEntry,
  type StateDelta,
} from '../src/index.ts';
import { parseChange } from '../src/parse/change.ts';
import type { RolloutStep } from '../src/rollout-types.ts';
import { decideRollout } from '../src/rollouts/decide.ts';
import { RolloutTrials } from '../src/rollouts/trials.ts';
import { journalOfWave } from '../src/staged-journal.ts';
import { toEnd } from '../src/steps.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import {
  aCommit,
  aDelta,
  anEmergencyStart,
  anIdentity,
  aPolicy,
  aRollback,
  JournalFixture,
  node,
  restoreFrom,
  seq,
  vcluster,
} from '../src/testing/index.ts';
import { seeded, type Random } from './seeded.ts';

const PLAN = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1,50%' };
const NODES = ['a1', 'a2', 'a3', 'a4', 'b1', 'b2'];
const author = anIdentity();

class Site extends JournalFixture {
  constructor() {
    super({ sha256 });
    for (const name of NODES) this.move(name, name.charAt(0));
  }

  /** Returns the sequence, or the reason of the refusal. */
  outcome(command: JournalCommand): number | string {
    const refusal = this.journal.check(command);
    const { result } = this.try(command);
    if (result.type !== 'ValidationError') return result.type === 'Ok' ? -1 : result.sequence;
    expect(refusal).toEqual(result);
    return result.reason;
  }

  commit(entry: NewConfigEntry): number | string {
    return this.outcome({ type: 'AppendEntry', entry });
  }

  start(entry: NewConfigEntry, waves = PLAN.waves): number | string {
    return this.outcome({ type: 'AppendEntry', entry, rollout: { ...PLAN, waves } });
  }

  change(change: unknown, isStaged = false): number | string {
    return this.outcome({
      type: 'CommitChange',
      author,
      change: parseChange(change),
      ...(isStaged && { rollout: PLAN }),
    });
  }

  step(id: number | string, step: RolloutStep['step'], nodes?: readonly string[]): number | string {
    const rollout = { id: Number(id), step };
    return this.outcome({ type: 'StepRollout', author: SYSTEM_IDENTITY, rollout, ...(nodes && { nodes }) });
  }

  /** Returns the journal that a node gets its configuration from. */
  viewOf(name: string): JournalState {
    return journalOfWave(this.journal, name);
  }
}

const setting = (scope: NewConfigEntry['scope'], key = 'vm.k'): NewConfigEntry =>
  aCommit(scope, { kernel: { [key]: '1' } });

type Values = Record<string, string | null>;

const valuesOf = (journal: JournalState, Node: string): Values =>
  Object.fromEntries(
    DELTA_KINDS.flatMap((kind) =>
      Array.from(journal.effectiveConfig({ Node })[kind], ([key, { value }]) => [key, value]),
    ),
  );

function patched(values: Values, delta: StateDelta): Values {
  const result = new Map(Object.entries(values));
  for (const { action, key, value } of DELTA_KINDS.flatMap((kind) => delta[kind]))
    if (action === 'Remove') result.delete(key);
    else result.set(key, value);
  return Object.fromEntries(result);
}

/** Returns the past values of a node from its configuration, from the history of each key, and from its log. */
function valuesReadAt(journal: JournalState, Node: string, at: number): readonly Values[] {
  const [scope, to_sequence] = [{ Node }, seq(at)];
  const config = journal.rollouts.configWithWave(journal.effectiveConfigAt(scope, to_sequence), scope, at);
  const followed = ['vm.x', 'vm.y', 'eth0'].flatMap((key) => {
    const kind = key === 'eth0' ? 'network' : 'kernel';
    const last = [...journal.search.valueChanges({ kind, key, scope, to_sequence, limit: 1 })].at(-1)?.after;
    return last ? [[key, last.value] as const] : [];
  });
  const logged = [
    ...journal.search.entries({ scope, inherited: 'also', to_sequence }, (_, isEffect) => isEffect),
  ].reduce<Values>((values, entry) => patched(values, entry?.state_delta ?? aDelta()), {});
  return [
    Object.fromEntries([...config.kernel, ...config.network].map(([key, { value }]) => [key, value])),
    Object.fromEntries(followed),
    logged,
  ];
}

function randomChange(random: Random, { journal }: Site): Change {
  const some = (): readonly string[] => NODES.filter((_, at) => at === 0 || random.chance(0.4));
  const item = (value: string) =>
    random.pick([value, value, null, { action: 'Unset', value: null } as const]);
  const scopes = [
    'Global',
    vcluster('a'),
    vcluster('b'),
    { Group: 'g' },
    { Group: 'h' },
    node('a1'),
    node('b1'),
  ];
  const mover = random.pick([...NODES, 'new']);
  const from = journal.assignment(mover) ?? null;
  return parseChange({
    groups: random.chance(0.3)
      ? [{ name: random.pick(['g', 'h']), nodes: some(), order: random.below(2) }]
      : [],
    moves: random.chance(0.3) ? [{ from, nodes: [mover], to: from === 'a' ? 'b' : 'a' }] : [],
    values: [...new Set([random.pick(scopes), random.pick(scopes)])].map((scope) => ({
      scope,
      state_delta: aDelta({
        kernel: { [random.pick(['vm.x', 'vm.y'])]: item(String(random.below(9))) },
        network: random.chance(0.5)
          ? { eth0: item(random.pick(['mtu=1400', 'inherit=yes mtu=9000', 'inherit=yes ip=dhcp'])) }
          : {},
      }),
    })),
  });
}

test('a node in a wave sees what a plain commit gives, in its files, its boot and its updates', () => {
  for (let seed = 1; seed <= 150; seed += 1) {
    const [random, site] = [seeded(seed), new Site()];
    const { journal } = site;
    for (let count = 0; count < 6; count += 1) site.change(randomChange(random, site));
    // Rollbacks keep old values of wider scopes, and these give way to the change.
    site.append(
      aRollback(random.pick([vcluster('a'), node('a1')]), seq(journal.entryCount - 1 - random.below(5))),
    );
    const change = randomChange(random, site);
    const plain = restoreFrom(journal.snapshot(), { sha256 });
    plain.apply({ command: { type: 'CommitChange', author, change }, time: site.time });
    const before = NODES.map((name) => valuesOf(journal, name));

    const id = site.change(change, true);
    const wave = Number(site.step(id, 'wave', NODES.slice(0, 5)));
    const { rollouts } = journal;
    const staged = site.viewOf('a1');
    const where = `seed ${String(seed)}`;
    expect(
      NODES.map((name) => valuesOf(journal, name)),
      where,
    ).toEqual(before);
    expect(site.viewOf('b2')).toBe(journal);
    for (const id of [undefined, 'a', 'b'])
      expect(staged.inventory.nodes(id).toSorted(), where).toEqual(plain.inventory.nodes(id).toSorted());
    for (const name of NODES) {
      expect(valuesOf(staged, name), where).toEqual(valuesOf(plain, name));
      expect(staged.inventory.groupsOf(name), where).toEqual(plain.inventory.groupsOf(name));
      const own = journal.assignment(name) ?? '';
      const { kernel, network } = journal.effectiveConfig(vcluster(own));
      const overlay = Object.fromEntries([...kernel, ...network].map(([key, { value }]) => [key, value]));
      const booted = patched(overlay, rollouts.withWave(journal.nodeDelta(name), own).delta);
      expect(booted, where).toEqual(valuesOf(site.viewOf(name), name));
    }

    const step = random.pick(['complete', 'undo'] as const);
    const end = Number(site.step(id, step));
    for (const [at, name] of NODES.slice(0, 5).entries()) {
      const during = patched(before[at] ?? {}, rollouts.effect(wave, name, 'a') ?? aDelta());
      expect(during, where).toEqual(valuesOf(plain, name));
      const after = patched(during, rollouts.effect(end, name, 'a') ?? aDelta());
      expect(valuesReadAt(journal, name, wave), where).toEqual(Array(3).fill(during));
      expect(valuesReadAt(journal, name, end), where).toEqual(Array(3).fill(after));
      expect([after, valuesOf(journal, name)], where).toEqual(
        Array(2).fill(step === 'undo' ? before[at] : during),
      );
    }
    expect(restoreFrom(journal.snapshot(), { sha256 }).rollouts.status(Number(id))).toEqual(
      rollouts.status(Number(id)),
    );
  }
});

describe('during a rollout', () => {
  test('an overlapping change is refused with its name, and others are accepted', () => {
    const site = new Site();
    site.change({ groups: [{ name: 'g', nodes: ['a2'] }] });
    const id = site.start(setting(vcluster('a')));
    site.step(id, 'wave', ['a1']);
    const overlapping = [
      ...['Global' as const, vcluster('a'), node('a3')].map((scope) => site.commit(setting(scope))),
      site.change({ values: [{ scope: { Group: 'g' }, state_delta: setting('Global').state_delta }] }),
      site.commit(aRollback(node('a1'), seq(0))),
      site.start(setting(node('a4'), 'vm.other')),
      site.outcome({ type: 'AssignNode', author, node_id: 'a1', vcluster_id: 'b' }),
      site.outcome({ type: 'AssignNode', author, node_id: 'a1', vcluster_id: null, remove: true }),
      site.outcome({ type: 'SetGroup', author, name: 'g', node_ids: ['a1'] }),
    ];
    for (const outcome of overlapping) expect(outcome).toContain(`overlaps rollout-${String(id)}:`);
    expect(site.start(setting(vcluster('b')))).toBeTypeOf('number');
    const view = site.viewOf('a1');
    expect(valuesOf(view, 'a1')).toEqual({ 'vm.k': '1' });
    site.append(setting(vcluster('a'), 'vm.other'));
    expect(valuesOf(view, 'a1')).toEqual({ 'vm.k': '1', 'vm.other': '1' });
    site.step(id, 'undo');
    expect(site.commit(setting(vcluster('a')))).toBeTypeOf('number');
  });

  test('a TTL on the same key ends, and the wave keeps the change', () => {
    const site = new Site();
    site.append(aCommit(vcluster('a'), { kernel: { 'vm.k': '7' } }, { ttl_seconds: 900 }));
    site.step(site.start(setting(vcluster('a'))), 'wave', ['a1']);
    site.advance(900);
    const [ended = 0] = site.expire();
    expect(['a1', 'a2'].map((name) => valuesOf(site.viewOf(name), name))).toEqual([{ 'vm.k': '1' }, {}]);
    expect(site.journal.rollouts.effect(ended, 'a1', 'a')).toEqual(aDelta());
  });
});

test('a policy that requires rollouts holds for every scope, but not for rollbacks and emergencies', () => {
  const site = new Site();
  const committed = site.append(setting(vcluster('a'), 'vm.old'));
  site.change({
    groups: [{ name: 'g', nodes: ['b1'] }],
    values: [{ scope: { Group: 'g' }, state_delta: setting('Global').state_delta }],
  });
  site.setPolicy(aPolicy('a', { required_rollout: '1,50%' }));
  const refused = [
    ...['Global' as const, vcluster('a'), node('a3')].map((scope) => site.commit(setting(scope))),
    site.commit({ ...setting(node('a1')), entry_type: 'BootConfig' }),
    site.commit({ ...setting(vcluster('a')), entry_type: 'AutoConverge' }),
    site.change({ groups: [{ name: 'g', nodes: ['a1', 'b1'] }] }),
    ...['100%', '2,3', '1'].map((waves) => site.start(setting(vcluster('a')), waves)),
    site.start(setting('Global'), '1,4'),
  ];
  for (const outcome of refused)
    expect(outcome).toContain('vcluster a requires a rollout with the waves 1,50%');
  site.append(setting(vcluster('b')));
  // A global template shows the interfaces and the groups of all nodes.
  const template = { value: `sha256:${'0'.repeat(64)}`, spec: { template: true, syntax: 'liquid' } } as const;
  site.step(site.start(aCommit('Global', { files: { '/etc/hosts': template } })), 'complete');
  expect(site.commit(aCommit(node('b1'), { network: { eth0: 'ip=10.0.0.1/8' } }))).toContain('requires');
  expect(site.outcome({ type: 'SetGroup', author, name: 'rack', node_ids: ['b2'] })).toContain('requires');
  site.append(aRollback(vcluster('a'), seq(committed - 1)));
  site.append(anEmergencyStart(node('a1')));
  site.append(setting(node('a1'), 'vm.repair'));
  expect(site.start(setting(vcluster('a')), '1,2')).toBeTypeOf('number');
});

test('a rollout that needs a second person begins with the approval, and ends without another one', () => {
  const site = new Site();
  site.setPolicy(aPolicy('a', { two_person_approval: true }));
  const pending = site.start(setting(vcluster('a'))) as EntrySeq;
  expect(site.journal.rollouts.active).toEqual([]);
  expect(site.journal.approvals(site.time)).toMatchObject([{ action: 'commit' }]);
  const approver = anIdentity({ principal: 'second@example.org' });
  const id = site.outcome({ type: 'DecideApproval', approver, decision: 'approved', pending });
  expect(valuesOf(site.journal, 'a1')).toEqual({});
  const byPerson = { type: 'StepRollout', author, rollout: { id: Number(id), step: 'complete' } } as const;
  expect(site.outcome(byPerson)).toContain('only the journal');
  const end = site.step(id, 'complete') as EntrySeq;
  expect(site.journal.entry(end)).toMatchObject({ entry_type: 'Commit', author });
  expect(valuesOf(site.journal, 'a1')).toEqual({ 'vm.k': '1' });
});

test('a node in an emergency tries nothing, and a rollout without such a node is undone after its time', () => {
  const site = new Site();
  site.start(setting(vcluster('a')));
  const decide = (seconds: number, inEmergency: readonly string[]) => {
    const [rollout] = site.journal.rollouts.active;
    const watchedSinceMs = timestampToMs(site.time) ?? 0;
    const nowMs = watchedSinceMs + seconds * 1000;
    const sightings = new Map(['a1', 'a2'].map((name) => [name, { seenMs: nowMs }]));
    const isInEmergency = (name: string): boolean => inEmergency.includes(name);
    return (
      rollout &&
      decideRollout(rollout, { affected: NODES.slice(0, 4), nowMs, watchedSinceMs, sightings, isInEmergency })
    );
  };
  expect(decide(0, ['a1'])?.command).toMatchObject({ nodes: ['a2'] });
  expect(decide(100, ['a1', 'a2'])).toMatchObject({ waitsFor: 'a connected node without an emergency' });
  expect(decide(630, ['a1', 'a2'])?.command).toMatchObject({ rollout: { step: 'undo' } });
});

test.each([
  ['another virtual cluster', 'Global', ['b1', 'a1', 'a2', 'a3'], [['b1'], ['a1'], ['a2', 'a3']]],
  [
    'a value that the first node lacks',
    { Nodes: ['a2', 'a3', 'a4'] },
    ['a1', 'a2', 'a3', 'a4'],
    [['a1'], ['a2'], ['a3', 'a4']],
  ],
  ['nothing new', vcluster('a'), ['a1', 'a2', 'a3'], [['a1'], ['a2', 'a3']]],
])('one node tries each value first, if the second wave has %s', (_what, scope, affected, expected) => {
  const site = new Site();
  const part = (where: unknown, key: string): unknown => ({
    scope: where,
    state_delta: aDelta({ kernel: { [key]: { action: 'Add', value: '1' } } }),
  });
  const change = parseChange({ values: [part(scope, 'vm.risky'), part(node('a1'), 'vm.harmless')] });
  const id = Number(site.outcome({ type: 'CommitChange', author, change, rollout: { ...PLAN, waves: '1' } }));
  const { rollouts } = site.journal;
  const trials = new RolloutTrials(change);
  const nowMs = timestampToMs(site.time) ?? 0;
  const sighting = { seenMs: nowMs, check: { rollout: id, state: 'passed', output: '' } } as const;
  const sightings = new Map(affected.map((name) => [name, sighting]));
  const facts = { affected, trials, nowMs, watchedSinceMs: nowMs, sightings, isInEmergency: () => false };
  for (const rollout of rollouts.active) {
    for (const name of affected) trials.add(name, name.charAt(0), rollouts.changeFor(rollout, name));
    for (const nodes of expected) {
      expect(decideRollout(rollout, facts).command).toMatchObject({ nodes });
      site.step(id, 'wave', nodes);
    }
  }
  expect(rollouts.status(id)?.wave).toBe(expected.length);
});

test('rollouts need version 6 of the rules, and waves that grow', () => {
  const site = new Site();
  const command = { type: 'AppendEntry', entry: setting('Global'), rollout: PLAN } as const;
  expect(site.journal.apply({ command, rules: 5, time: site.time }).result).toMatchObject({
    code: 'malformed',
  });
  const temporary = { ...command, entry: { ...command.entry, ttl_seconds: 900 } };
  expect(
    JSON.stringify(site.journal.apply({ command: temporary, rules: 13, time: site.time }).result),
  ).toContain('without a ttl');
  for (const required_rollout of ['0', '5,1', '100%,1', '101%', '1,,2', '1.5', true])
    expect(() => parsePolicy({ required_rollout }, 'a')).toThrow('such as 1,10%,100%');
});

test('a rollout without a message names its keys, and a rollback of its start names what to undo', () => {
  const site = new Site();
  const id = Number(site.start(setting(vcluster('a'))));
  const inverse = (): Change => toEnd(site.journal.config.inverseSteps(seq(id)));
  expect(site.journal.rollouts.status(id)?.message).toBe('kernel vm.k');
  expect(inverse).toThrow(`rollout abort rollout-${String(id)}`);
  const end = site.step(id, 'complete');
  expect(inverse).toThrow(`was committed as entry ${String(end)}: undo that one`);
});

test('a node that is still being checked at the timeout fails with a reason', () => {
  const site = new Site();
  const id = Number(site.start(setting(node('a1'))));
  site.step(id, 'wave', ['a1']);
  const nowMs = (timestampToMs(site.time) ?? 0) + 630_000;
  const check = { rollout: id, state: 'checking', output: '' } as const;
  const sightings = new Map([['a1', { seenMs: nowMs, check }]]);
  const facts = { affected: ['a1'], nowMs, watchedSinceMs: 0, sightings, isInEmergency: () => false };
  expect(site.journal.rollouts.active.map((each) => decideRollout(each, facts).command)).toMatchObject([
    { rollout: { failures: [{ nodes: ['a1'], output: 'did not pass in time' }] } },
  ]);
});
