/** Runs the real decisions about reboots against simulated compute nodes and leaders. */
import { expect, test } from 'vitest';
import { JournalState, msToTimestamp, type JournalCommand } from '../src/index.ts';
import { decideRollout } from '../src/rollouts/decide.ts';
import type { NodeCheck, Sighting } from '../src/rollouts/facts.ts';
import { wayBackSteps } from '../src/rollouts/way-back.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { toEnd } from '../src/steps.ts';
import { aCommit, anIdentity, restoreFrom, vcluster } from '../src/testing/index.ts';
import { seeded } from './seeded.ts';

const PLAN = { healthy_seconds: 0, silent_seconds: 6, timeout_seconds: 600 };

class SimulatedNode {
  readonly name: string;
  readonly harm: string;
  boot = 0;
  hasChange = false;
  isDown = false;
  offFor = 0;

  constructor(name: string, harm: string) {
    this.name = name;
    this.harm = harm;
  }

  /** For a node that the plan does not reboot. */
  followWithoutReboot({ rollouts }: JournalState): NodeCheck | undefined {
    const { check, reboot } = rollouts.dutyOf(this.name);
    if (reboot !== undefined) throw new Error(`${this.name} has an order to reboot`);
    return check && { rollout: check.rollout.id, state: 'passed', output: '' };
  }

  /** `bootSeconds` is 0 while a job runs. */
  follow({ rollouts }: JournalState, bootSeconds: number): NodeCheck | undefined {
    const { id = 0, end, reached } = rollouts.of(this.name) ?? rollouts.returning[0] ?? {};
    const { boot, bootBack } = reached?.get(this.name) ?? {};
    if (boot === undefined) return undefined;
    const says = (state: NodeCheck['state'], output = ''): NodeCheck => ({
      rollout: end ?? id,
      state,
      output,
    });
    if ((end === undefined ? boot : bootBack) === String(this.boot + 1)) {
      this.isDown = true;
      if (bootSeconds === 0) return says('checking');
      this.boot += 1;
      this.hasChange = end === undefined;
      this.offFor = this.hasChange && this.harm === 'dead' ? Infinity : bootSeconds;
      return says('checking');
    }
    if (this.hasChange && end !== undefined)
      return says('checking', this.isDown ? 'is drained' : 'waits for its reboot');
    this.isDown = this.hasChange && this.harm === 'sick';
    return says(this.isDown ? 'failed' : 'passed');
  }
}

function simulate(seed: number, spared: readonly SimulatedNode[] = []): string {
  const random = seeded(seed);
  const where = `seed ${String(seed)}`;
  const nodes = Array.from(
    { length: 2 + random.below(8) },
    (_, at) =>
      new SimulatedNode(`n${String(at)}`, random.chance(0.15) ? random.pick(['sick', 'dead']) : 'none'),
  );
  const rebooting = [...nodes.map(({ name }) => name), 'off'];
  const affected = [...spared.map(({ name }) => name), ...rebooting];
  const reboot = {
    boot_seconds: 20,
    max_down: 1 + random.below(3),
    ...(spared.length > 0 && { nodes: rebooting }),
  };
  let [journal, nowMs] = [new JournalState({ sha256 }), Date.UTC(2026, 0, 1)];
  let leader = { sightings: new Map<string, Sighting>(), watchedSinceMs: nowMs };
  const apply = (command?: JournalCommand) =>
    command && journal.apply({ command, time: msToTimestamp(nowMs) });
  apply({ type: 'AssignNodes', author: anIdentity(), node_ids: affected, vcluster_id: 'hpc' });
  const id = journal.entryCount;
  const entry = aCommit(vcluster('hpc'), { kernel: { 'vm.k': 'new' } });
  apply({ type: 'AppendEntry', entry, rollout: { ...PLAN, reboot, waves: random.pick(['1,50%', '100%']) } });
  let late: JournalCommand | undefined;
  let mostDown = 0;
  for (let second = 0; second < 600; second += 1, nowMs += 1000) {
    const [[active], [returning]] = [journal.rollouts.active, journal.rollouts.returning];
    if ((active ?? returning) === undefined) break;
    for (const node of nodes.filter((each) => (each.offFor -= 1) < 0)) {
      const boot = String(node.boot + 1);
      const check = node.follow(journal, random.pick([0, 0, 2, 12]));
      if (random.chance(0.95)) leader.sightings.set(node.name, { seenMs: nowMs, boot, check });
    }
    for (const node of spared)
      leader.sightings.set(node.name, { seenMs: nowMs, boot: '1', check: node.followWithoutReboot(journal) });
    mostDown = Math.max(mostDown, nodes.filter(({ isDown }) => isDown).length);
    const facts = { ...leader, affected, nowMs, isInEmergency: () => false, isGone: () => false };
    const command = active
      ? decideRollout(active, facts).command
      : returning && toEnd(wayBackSteps(returning, facts));
    apply(late);
    late = command;
    if (!random.chance(0.02)) continue;
    const digest = journal.digest();
    journal = restoreFrom(journal.snapshot(), { sha256 });
    expect(journal.digest(), where).toBe(digest);
    leader = { sightings: new Map(), watchedSinceMs: nowMs };
  }
  expect(mostDown, where).toBeLessThanOrEqual(reboot.max_down);
  const isGood = nodes.every(({ harm }) => harm === 'none');
  expect(journal.rollouts.status(id)?.state, where).toBe(isGood ? 'complete' : 'undone');
  const alive = nodes.filter(({ offFor }) => offFor < Infinity);
  expect(journal.rollouts.returning.length, where).toBe(Number(alive.length < nodes.length));
  if (nodes.length - alive.length === reboot.max_down) return 'blocked';
  for (const node of alive) expect(node, where).toMatchObject({ hasChange: isGood, isDown: false });
  expect(Math.max(...nodes.map(({ boot }) => boot)), where).toBeLessThanOrEqual(isGood ? 1 : 2);
  return isGood ? 'complete' : 'undone';
}

test('300 rollouts keep the limit on nodes that are down, also on the way back', () => {
  const ends = Array.from({ length: 300 }, (_, at) => simulate(at + 1));
  expect(new Set(ends)).toEqual(new Set(['blocked', 'complete', 'undone']));
});

test('a node that the plan does not list reboots neither for the change nor for its undo', () => {
  const ends = Array.from({ length: 30 }, (_, at) => simulate(at + 1, [new SimulatedNode('login', 'none')]));
  expect(ends).toEqual(expect.arrayContaining(['complete', 'undone']));
});
