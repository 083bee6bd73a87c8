import { expect, test } from 'vitest';
import { SYSTEM_IDENTITY, type JournalCommand, type NewConfigEntry } from '../src/index.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import type { RolloutStep } from '../src/rollout-types.ts';
import { disruptionBy } from '../src/rollouts/disruptions.ts';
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
const [NODES, KEYS] = [
  ['n1', 'n2', 'n3'],
  ['vm.a', 'vm.b'],
];
const set = (key: string, value: string, scope = vcluster('hpc')) =>
  aCommit(scope, { kernel: { [key]: value } });

class Site extends JournalFixture {
  constructor() {
    super({ sha256 });
    this.outcome({ type: 'AssignNodes', author: anIdentity(), node_ids: NODES, vcluster_id: 'hpc' });
  }

  outcome(command: JournalCommand): string {
    const { result } = this.try(command);
    return result.type === 'ValidationError' ? result.code : 'ok';
  }

  commit(entry: NewConfigEntry, rollout?: typeof PLAN): string {
    return this.outcome({ type: 'AppendEntry', entry, ...(rollout && { rollout }) });
  }

  step(id: number, step: RolloutStep['step'], nodes?: readonly string[]): void {
    expect(
      this.outcome({
        type: 'StepRollout',
        author: SYSTEM_IDENTITY,
        rollout: { id, step },
        ...(nodes && { nodes }),
      }),
    ).toBe('ok');
  }
}

test('each node has the newest value that has reached it, now, after a restore, and in the history', () => {
  for (let seed = 1; seed <= 30; seed += 1) {
    const [site, random] = [new Site(), seeded(seed)];
    const writes: { id: number; key: string; lacking: Set<string>; isOpen: boolean }[] = [];
    const each = <Value>(read: (Node: string, key: string) => Value) =>
      NODES.flatMap((name) => KEYS.map((key) => read(name, key)));
    const history = new Map<number, unknown>();
    for (let turn = 0; turn < 30; turn += 1) {
      const [id, key, name] = [site.journal.entryCount, random.pick(KEYS), random.pick(NODES)];
      const open = writes.find((write) => write.key === key && write.isOpen);
      const late = writes.filter(({ lacking }) => lacking.has(name));
      if (late.length > 0 && random.chance(0.4)) {
        const write = random.pick(late);
        site.step(write.id, 'wave', [name]);
        write.lacking.delete(name);
      } else if (open === undefined) {
        const isOpen = random.chance(0.8);
        expect(site.commit(set(key, String(id)), isOpen ? PLAN : undefined)).toBe('ok');
        if (isOpen) site.step(id, 'invite', NODES);
        writes.push({ id, key, isOpen, lacking: new Set(isOpen ? NODES : []) });
      } else if (random.chance(0.7)) {
        site.step(open.id, 'complete');
        open.isOpen = false;
      } else site.step(writes.splice(writes.indexOf(open), 1)[0]?.id ?? 0, 'undo');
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
