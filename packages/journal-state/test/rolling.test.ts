import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { SYSTEM_IDENTITY, type JournalCommand, type NewConfigEntry } from '../src/index.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { parseChange } from '../src/parse/change.ts';
import type { RolloutStep } from '../src/rollout-types.ts';
import { decideRollout } from '../src/rollouts/decide.ts';
import { disruptionBy } from '../src/policy/disruptions.ts';
import type { RolloutFacts, Sighting } from '../src/rollouts/facts.ts';
import { RolloutTrials } from '../src/rollouts/trials.ts';
import { journalOfWave } from '../src/staged-journal.ts';
import {
  aCommit,
  anIdentity,
  aPolicy,
  aRollback,
  JournalFixture,
  node,
  restoreFrom,
  seq,
  vcluster,
} from '../src/testing/index.ts';
import { seeded } from './seeded.ts';

const PLAN = {
  healthy_seconds: 30,
  silent_seconds: 90,
  timeout_seconds: 600,
  waves: '1',
  rolling: { max_down: 1, max_failed: 1 },
};
const WITH_DRAIN = { ...PLAN, rolling: { ...PLAN.rolling, drain: true as const } };
const [NODES, KEYS] = [
  ['n1', 'n2', 'n3'],
  ['vm.a', 'vm.b'],
];
const set = (key: string, value: string, scope = vcluster('hpc')) =>
  aCommit(scope, { kernel: { [key]: value } });

class Site extends JournalFixture {
  constructor() {
    super({ sha256, rules: 'newest' });
    this.outcome({ type: 'AssignNodes', author: anIdentity(), node_ids: NODES, vcluster_id: 'hpc' });
  }

  outcome(command: JournalCommand): string {
    const { result } = this.try(command);
    return result.type === 'ValidationError' ? result.code : 'ok';
  }

  commit(entry: NewConfigEntry, rollout?: typeof PLAN): string {
    return this.outcome({ type: 'AppendEntry', entry, ...(rollout && { rollout }) });
  }

  step(id: number, step: RolloutStep['step'], nodes?: readonly string[], fields = {}): void {
    expect(
      this.outcome({
        type: 'StepRollout',
        author: SYSTEM_IDENTITY,
        rollout: { id, step, ...fields },
        ...(nodes && { nodes }),
      }),
    ).toBe('ok');
  }
}

test('each node has the newest value that has reached it, now, after a restore, and in the history', () => {
  for (let seed = 1; seed <= 30; seed += 1) {
    const [site, random] = [new Site(), seeded(seed)];
    const writes: { id: number; key: string; lacking: Set<string>; isOpen: boolean; isUndone?: boolean }[] =
      [];
    const each = <Value>(read: (Node: string, key: string) => Value) =>
      NODES.flatMap((name) => KEYS.map((key) => read(name, key)));
    const history = new Map<number, unknown>();
    for (let turn = 0; turn < 30; turn += 1) {
      const [id, key, name] = [site.journal.entryCount, random.pick(KEYS), random.pick(NODES)];
      const open = writes.find((write) => write.key === key && write.isOpen);
      const late = writes.filter(({ lacking, isUndone = false }) => lacking.has(name) !== isUndone);
      if (late.length > 0 && random.chance(0.4)) {
        const write = random.pick(late);
        for (const step of write.isUndone ? (['revert'] as const) : (['wave', 'pass'] as const))
          site.step(write.id, step, [name]);
        write.lacking[write.isUndone ? 'add' : 'delete'](name);
      } else if (open === undefined) {
        const isOpen = random.chance(0.8);
        expect(site.commit(set(key, String(id)), isOpen ? PLAN : undefined)).toBe('ok');
        if (isOpen) site.step(id, 'invite', NODES);
        writes.push({ id, key, isOpen, lacking: new Set(isOpen ? NODES : []) });
      } else if (random.chance(0.7)) {
        site.step(open.id, 'complete');
        open.isOpen = false;
      } else {
        site.step(open.id, 'undo');
        Object.assign(open, { isOpen: false, isUndone: true });
      }
      const expected = each((Node, of) =>
        writes.findLast((write) => write.key === of && !write.lacking.has(Node))?.id.toString(),
      );
      history.set(site.journal.entryCount - 1, expected);
      for (const journal of turn % 10 === 9
        ? [site.journal, restoreFrom(site.journal.snapshot(), { sha256 })]
        : [site.journal])
        expect(
          each((Node, of) => journalOfWave(journal, Node).effectiveItem({ Node }, 'kernel', of)?.value),
          `seed ${String(seed)}`,
        ).toEqual(expected);
    }
    const { journal } = site;
    for (const [at, expected] of history)
      expect(
        each(
          (Node, key) =>
            journal.rollouts
              .configWithWave(journal.effectiveConfigAt({ Node }, seq(at)), { Node }, at)
              .kernel.get(key)?.value,
        ),
      ).toEqual(expected);
  }
});

test('only a change of the same value conflicts with a rolling plan', () => {
  const site = new Site();
  const group = (name: string) =>
    site.outcome({ type: 'SetGroup', author: anIdentity(), name, node_ids: ['n2'] });
  site.commit(set('vm.a', 'old'));
  site.commit(set('vm.c', 'own', node('n3')));
  const id = site.journal.entryCount;
  site.commit(set('vm.a', 'new'), PLAN);
  for (const step of ['wave', 'pass'] as const) site.step(id, step, ['n1']);
  expect([
    site.commit(set('vm.b', '1'), PLAN),
    group('rack'),
    site.commit(aRollback(node('n3'), seq(1))),
    site.commit(set('vm.a', 'own', node('n1'))),
  ]).toEqual(['ok', 'ok', 'ok', 'ok']);
  site.outcome({
    type: 'SetPolicy',
    author: anIdentity(),
    vcluster_id: 'secure',
    policy: aPolicy('secure', { two_person_approval: true }),
  });
  const refused = [
    site.commit(set('vm.a', 'other')),
    site.commit(set('vm.a', 'own', node('n2'))),
    site.commit(aRollback(vcluster('hpc'), seq(0))),
    group('second'),
  ];
  expect(new Set(refused)).toEqual(new Set(['rolloutActive']));
});

test('a required rollout covers the inputs of the first template before that is committed', () => {
  const site = new Site();
  const policy = aPolicy('hpc', { required_rollout: '1' });
  site.outcome({ type: 'SetPolicy', author: anIdentity(), vcluster_id: 'hpc', policy });
  const text = Buffer.from('{{ nodes | size }}');
  const hash = `sha256:${createHash('sha256').update(text).digest('hex')}`;
  const data = text.toString('base64');
  expect(site.outcome({ type: 'StoreContent', author: anIdentity(), data })).toBe('ok');
  const files = [
    { action: 'Add', key: '/etc/list', value: hash, spec: { syntax: 'liquid', template: true } },
  ];
  const change = parseChange({ values: [{ scope: 'Global', state_delta: { files } }] });
  expect(site.outcome({ type: 'CommitChange', author: anIdentity(), change, rollout: PLAN })).toBe('ok');
  expect(site.commit(set('vm.a', '1', node('new')))).toBe('rolloutRequired');
});

test.each([
  ['files', 'Modify', 'x', false],
  ['kernel', 'Modify', '1', false],
  ['mounts', 'Add', 'x', false],
  ['mounts', 'Modify', 'x', true],
  ['mounts', 'Remove', null, true],
  ['network', 'Modify', 'mtu=1500', true],
  ['packages', 'Add', 'installed', false],
  ['packages', 'Add', '3.0.1', true],
  ['packages', 'Remove', null, true],
] as const)('%s: %s of %s drains: %s', (kind, action, value, drains) => {
  expect(disruptionBy(kind, { action, value }, true) !== undefined).toBe(drains);
});

/** Starts a rollout for which all nodes must drain, and lets n1 pass. */
function afterCanary() {
  const site = new Site();
  const id = site.journal.entryCount;
  site.commit(set('vm.a', 'new'), WITH_DRAIN);
  site.step(id, 'enlist', NODES);
  for (const step of ['wave', 'pass'] as const) site.step(id, step, ['n1']);
  const rollout = site.journal.rollouts.active[0] ?? expect.fail('no rollout');
  const decide = (reports: Record<string, Partial<Sighting>>, facts: Partial<RolloutFacts> = {}) => {
    const nowMs = Date.parse(rollout.since);
    const sightings = new Map(NODES.map((name) => [name, { seenMs: nowMs, ...reports[name] }]));
    return decideRollout(rollout, {
      nowMs,
      watchedSinceMs: 0,
      affected: NODES,
      sightings,
      isInEmergency: () => false,
      ...facts,
    });
  };
  return { site, id, rollout, decide };
}

test('a node in an emergency keeps the earlier values, because it can have jobs', () => {
  const { command } = afterCanary().decide({}, { isInEmergency: (name) => name !== 'n1' });
  expect(command).toMatchObject({ rollout: { step: 'invite' }, nodes: ['n2', 'n3'] });
});

test('a node that returns with a job waits for it, and leaves its place to another node', () => {
  const { site, id, decide } = afterCanary();
  site.step(id, 'invite', ['n2']);
  site.step(id, 'wave', ['n3'], { off: ['n3'] });
  site.step(id, 'complete');
  const { command, nodes } = decide({
    n2: { turn: { entry: id, state: 'drained' } },
    n3: { check: { rollout: id, state: 'checking', output: 'waits until it is idle' } },
  });
  expect(command).toMatchObject({ rollout: { step: 'wave' }, nodes: ['n2'] });
  expect(nodes.get('n3')?.state).toBe('waiting');
});

test('the first node with a value is a canary even after the commit', () => {
  const { site, id, rollout, decide } = afterCanary();
  site.step(id, 'invite', ['n2', 'n3']);
  site.step(id, 'complete');
  const trials = new RolloutTrials(rollout.change);
  for (const name of NODES) trials.add(name, 'hpc', set('vm.a', name).state_delta ?? expect.fail('no delta'));
  const { command } = decide({ n2: { turn: { entry: id, state: 'drained' } } }, { trials });
  expect(command).toMatchObject({ rollout: { step: 'wave', canaries: ['n2'] } });
});

test('the correction of an undone value replaces it on a node that has not drained yet', () => {
  const site = new Site();
  const id = site.journal.entryCount;
  site.commit(set('vm.a', 'bad'), PLAN);
  for (const step of ['invite', 'wave', 'pass'] as const) site.step(id, step, ['n1']);
  site.step(id, 'undo');
  site.commit(set('vm.a', 'good'), PLAN);
  const { rollouts } = site.journal;
  const changes = rollouts.active.flatMap((rollout) =>
    ['n1', 'n2'].map((name) => rollouts.changeOfKept(rollout, name)?.kernel),
  );
  expect(changes).toMatchObject([[{ action: 'Modify', previous: 'bad', value: 'good' }], undefined]);
});

test('a decision looks each node up equally often, however many there are', () => {
  const lookupsPerNode = (count: number): number => {
    const [site, affected] = [
      new Site(),
      Array.from({ length: count }, (_, at) => `m${String(at).padStart(5, '0')}`),
    ];
    site.outcome({ type: 'AssignNodes', author: anIdentity(), node_ids: affected, vcluster_id: 'hpc' });
    const id = site.journal.entryCount;
    site.commit(set('vm.a', 'new'), WITH_DRAIN);
    site.step(id, 'enlist', affected);
    for (const step of ['wave', 'pass'] as const) site.step(id, step, affected.slice(0, count / 4));
    const sightings = new Map<string, Sighting>(
      affected.map((name, at) => [
        name,
        { seenMs: 1, turn: { entry: id, state: at % 10 === 0 ? 'idle' : 'busy' } },
      ]),
    );
    const rollout = site.journal.rollouts.active[0] ?? expect.fail('no rollout');
    let lookups = 0;
    for (const map of [sightings, rollout.reached, rollout.waiting ?? new Map()]) {
      const get = (name: string): unknown => {
        lookups += 1;
        return Map.prototype.get.call(map, name);
      };
      Object.assign(map, { get });
    }
    const facts = { affected, sightings, nowMs: 1, watchedSinceMs: 0, isInEmergency: () => false };
    expect(decideRollout(rollout, facts).command).toMatchObject({ rollout: { step: 'invite' } });
    return lookups / count;
  };
  expect(lookupsPerNode(10_000) / lookupsPerNode(400)).toBeCloseTo(1, 1);
});
