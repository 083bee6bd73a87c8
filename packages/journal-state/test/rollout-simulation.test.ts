/** Runs the real state machine and the real decisions against simulated compute nodes and leaders. */
import { expect, test } from 'vitest';
import { JournalState, msToTimestamp, nodesIn, type JournalCommand } from '../src/index.ts';
import { decideRollout } from '../src/rollouts/decide.ts';
import type { NodeCheck, Sighting } from '../src/rollouts/facts.ts';
import { journalOfWave } from '../src/staged-journal.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { waveSizes } from '../src/parse/waves.ts';
import { aCommit, anIdentity, restoreFrom, vcluster } from '../src/testing/index.ts';
import { seeded, type Random } from './seeded.ts';

const SEEDS = 1_000;
const PLAN = { healthy_seconds: 4, silent_seconds: 10, timeout_seconds: 120 };
const START_MS = Date.UTC(2026, 0, 1);

interface SimulatedNode {
  readonly name: string;
  /** What the change does to this node, some seconds after it has arrived. */
  readonly harm: 'none' | 'unhealthy' | 'silent';
  readonly harmAfter: number;
  offUntil: number;
  /** The second since which it has run with the change. */
  since: number | undefined;
  hasFailed: boolean;
}

class World {
  journal = new JournalState({ sha256 });
  second = 0;
  readonly nodes: readonly SimulatedNode[];
  readonly waves: string;
  /** No node fails by itself, and no person aborts. */
  readonly isCalm: boolean;
  /** The nodes that have got the change before it was committed. */
  readonly exposed = new Set<string>();
  readonly id: number;
  leaderChanges = 0;
  reboots = 0;
  readonly #random: Random;
  #leader = { sightings: new Map<string, Sighting>(), from: 0 };
  /** Commands that are on their way into the log. A lost leader's command can still arrive. */
  #proposed: { readonly command: JournalCommand; readonly arrives: number }[] = [];

  constructor(seed: number) {
    const random = (this.#random = seeded(seed));
    const [harm, share] = [random.pick(['none', 'unhealthy', 'silent'] as const), random.pick([1, 1, 0.2])];
    this.isCalm = random.chance(0.5);
    this.waves = random.pick(['1,10%,100%', '1,50%', '2,4,8', '25%', '1']);
    this.nodes = Array.from({ length: 2 + random.below(14) }, (_, at) => ({
      name: `n${String(at).padStart(2, '0')}`,
      harm: random.chance(share) ? harm : 'none',
      harmAfter: random.below(PLAN.healthy_seconds),
      // Some nodes are off for ever, and others boot during the rollout.
      offUntil: at !== 1 && random.chance(0.25) ? random.pick([Infinity, random.below(40)]) : 0,
      since: undefined,
      hasFailed: false,
    }));
    const node_ids = this.nodes.map(({ name }) => name);
    this.#apply({ type: 'AssignNodes', author: anIdentity(), node_ids, vcluster_id: 'hpc' });
    this.#apply({ type: 'AppendEntry', entry: aCommit(vcluster('hpc'), { kernel: { 'vm.k': 'old' } }) });
    const entry = aCommit(vcluster('hpc'), { kernel: { 'vm.k': 'new' } });
    this.id = this.journal.entryCount;
    this.#apply({ type: 'AppendEntry', entry, rollout: { ...PLAN, waves: this.waves } });
  }

  get #nowMs(): number {
    return START_MS + this.second * 1000;
  }

  #apply(command: JournalCommand): void {
    this.journal.apply({ command, time: msToTimestamp(this.#nowMs) });
  }

  valueOn(Node: string): string | null | undefined {
    return journalOfWave(this.journal, Node).effectiveItem({ Node }, 'kernel', 'vm.k')?.value;
  }

  tick(): void {
    this.second += 1;
    for (const node of this.nodes) this.#runNode(node);
    if (this.#random.chance(0.04)) this.#changeLeader();
    const [rollout] = this.journal.rollouts.active;
    if (rollout === undefined) return;
    const { from, sightings } = this.#leader;
    if (this.second >= from) {
      const affected = this.nodes.map(({ name }) => name);
      const facts = { affected, nowMs: this.#nowMs, sightings, watchedSinceMs: START_MS + from * 1000 };
      const { command } = decideRollout(rollout, { ...facts, isInEmergency: () => false });
      if (command !== undefined)
        this.#proposed.push({ command, arrives: this.second + this.#random.below(3) });
    }
    const step = rollout.isPaused
      ? 'resume'
      : this.isCalm
        ? 'pause'
        : this.#random.pick(['pause', 'undo'] as const);
    if (this.#random.chance(rollout.isPaused ? 0.2 : 0.01))
      this.#apply({ type: 'StepRollout', author: anIdentity(), rollout: { id: this.id, step } });
    for (const { arrives, command } of this.#proposed) if (arrives === this.second) this.#apply(command);
    this.#proposed = this.#proposed.filter(({ arrives }) => arrives > this.second);
  }

  #changeLeader(): void {
    this.leaderChanges += 1;
    const digest = this.journal.digest();
    this.journal = restoreFrom(this.journal.snapshot(), { sha256 });
    expect(this.journal.digest()).toBe(digest);
    this.#leader = { sightings: new Map(), from: this.second + 1 + this.#random.below(4) };
    this.#proposed = this.#proposed.filter(() => this.#random.chance(0.5));
  }

  #runNode(node: SimulatedNode): void {
    if (this.second < node.offUntil) return;
    if (this.#random.chance(0.005)) {
      this.reboots += 1;
      const pause = this.isCalm ? 2 : this.#random.pick([2, 6, 30, Infinity]);
      Object.assign(node, { offUntil: this.second + pause, since: undefined, hasFailed: false });
      return;
    }
    let check: NodeCheck | undefined;
    if (this.valueOn(node.name) === 'new') {
      this.exposed.add(node.name);
      const seconds = this.second - (node.since ??= this.second);
      if (node.harm === 'silent' && seconds >= node.harmAfter) {
        node.offUntil = Infinity;
        return;
      }
      node.hasFailed ||= node.harm === 'unhealthy' && seconds >= node.harmAfter;
      const state = node.hasFailed ? 'failed' : seconds >= PLAN.healthy_seconds ? 'passed' : 'checking';
      check = { rollout: this.id, state, output: node.hasFailed ? 'NHC failed' : '' };
    }
    // The member of the node does not always answer the leader.
    if (this.second >= this.#leader.from && !this.#random.chance(0.05))
      this.#leader.sightings.set(node.name, { seenMs: this.#nowMs, check });
  }
}

test('1,000 rollouts end complete or undone, and no failing change gets beyond its wave', () => {
  const seen = { complete: 0, undone: 0, harmful: 0, withOffNodes: 0, leaderChanges: 0, reboots: 0 };
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const world = new World(seed);
    while (world.journal.rollouts.active.length > 0 && world.second < 2_000) world.tick();
    const { journal, nodes } = world;
    const where = `seed ${String(seed)}`;
    const { state } = journal.rollouts.status(world.id) ?? {};
    if (state !== 'complete' && state !== 'undone')
      throw new Error(`${where}: the rollout is ${String(state)}`);
    expect(new Set(nodes.map(({ name }) => world.valueOn(name))), where).toEqual(
      new Set([state === 'complete' ? 'new' : 'old']),
    );

    const waves = [...journal.entries()].flatMap(({ rollout, scope }) =>
      rollout?.step === 'wave' ? [{ names: nodesIn(scope), off: rollout.off ?? [] }] : [],
    );
    const reached = waves.flatMap(({ names }) => names);
    expect(reached, where).toEqual(expect.arrayContaining([...world.exposed]));
    const sizes = waveSizes(world.waves, nodes.length);
    let before = 0;
    for (const { names, off } of waves) {
      const limit = sizes.find((size) => size > before) ?? 0;
      expect(before + names.length - off.length, where).toBeLessThanOrEqual(limit);
      before += names.length;
    }
    const failing = waves.findIndex(({ names, off }) =>
      nodes.some(({ harm, name }) => harm !== 'none' && names.includes(name) && !off.includes(name)),
    );
    if (failing >= 0) expect([state, waves.length], where).toEqual(['undone', failing + 1]);
    if (world.isCalm && nodes.every(({ harm }) => harm === 'none')) expect(state, where).toBe('complete');
    if (nodes.every(({ harm }) => harm !== 'none'))
      expect([state, world.exposed.size <= (sizes[0] ?? 0)], where).toEqual(['undone', true]);

    seen[state] += 1;
    seen.harmful += Number(failing >= 0);
    seen.withOffNodes += Number(state === 'complete' && waves.some(({ off }) => off.length > 0));
    seen.leaderChanges += world.leaderChanges;
    seen.reboots += world.reboots;
  }
  for (const [name, count] of Object.entries(seen)) expect(count, name).toBeGreaterThan(100);
});
