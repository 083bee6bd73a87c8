/** Scripted nodes that follow several rollouts, and write down what their users would notice. Each tick is one second. */
import { expect } from 'vitest';
import { LogCopy, valuesIn } from '../../../../tests/support/log-copy.ts';
import { canonicalJson } from '../../src/canonical.ts';
import {
  decideRollout,
  fieldsOfDuty,
  findingsIn,
  hasRecorded,
  journalOfWave,
  nextSighting,
  orderNodes,
  RolloutTrials,
  wayBackSteps,
  type ActiveRollout,
  type NodeKind,
  type ObserverFinding,
  type RolloutVerdict,
  type Sighting,
} from '../../src/internal/rollouts.ts';
import { nativeSha256 as sha256 } from '../../src/node/index.ts';
import { toEnd } from '../../src/steps.ts';
import { aCommit, anIdentity, JournalFixture, vcluster } from '../../src/testing/index.ts';
import { timestampToMs } from '../../src/timestamp.ts';
import type { JournalCommand, VClusterPolicy } from '../../src/types.ts';

type Values = Record<string, string>;
type Duty = ReturnType<typeof fieldsOfDuty>;

export interface Options {
  now?: boolean;
  strict?: boolean;
  reboot?: boolean;
  together?: true;
  maxDown?: number;
  waves?: string;
}

/** These keys are mounts, whose change needs a drain. All others are sysctls. */
const needsDrain = (key: string) => key.startsWith('/');
const KEYS = ['/a', '/b', '/c', 'vm.k', 'vm.l', 'vm.m'];
export const TIMEOUT = 3_600;

export class Machine {
  /** Such as `drain /a=1 reboot resume`. A `!` marks what has disturbed a job. */
  readonly events: string[] = [];
  hasJob = false;
  isOff = false;
  hasEmergency = false;
  cannotDrain = false;
  /** It does not respond to the order to drain. */
  isMute = false;
  /** Its check does not end. */
  isSlow = false;
  isSick = false;
  isDrained = false;
  values: Values = Object.fromEntries(KEYS.map((key) => [key, '0']));
  #boot = 1;
  #applied: number | undefined;
  #checked = '';
  #offer = { entry: -1, ticks: 0 };

  tick(duty: Duty, values: Values): Omit<Sighting, 'seenMs'> {
    const { reboot, rollout, staysDrained } = duty;
    const isInWave = rollout?.isLive === false;
    const begins = isInWave && rollout.id !== this.#applied;
    const mustReboot = reboot?.phase !== 'wait' && reboot?.boot === String(this.#boot);
    const report = { boot: String(this.#boot) };
    if (begins || mustReboot) this.#setDrained(true);
    if ((begins || mustReboot) && this.hasJob)
      return {
        ...report,
        check: { rollout: (reboot ?? rollout)?.id ?? 0, state: 'checking', output: 'waits until it is idle' },
      };
    for (const key of KEYS)
      if (values[key] !== this.values[key])
        this.events.push(`${key}=${values[key]}${needsDrain(key) && this.hasJob ? '!' : ''}`);
    this.values = values;
    this.#applied = rollout?.id;
    if (mustReboot) this.events.push('reboot');
    if (mustReboot) this.#boot += 1;
    const turn = this.#turn(isInWave && rollout.phase !== 'retry' ? undefined : duty.turn);
    const check = this.#check(duty);
    if (turn?.state === 'drained') this.#setDrained(true);
    else if ((check?.state ?? 'passed') === 'passed' && !staysDrained) this.#setDrained(false);
    return { ...report, check, turn };
  }

  #check({ reboot, rollout }: Duty): Sighting['check'] {
    const [id, name] = [(reboot ?? rollout)?.id, JSON.stringify([rollout?.id, reboot])];
    const isNew = this.#checked !== name;
    this.#checked = name;
    if (id === undefined) return undefined;
    if (reboot?.phase === 'wait' && reboot.boot !== String(this.#boot))
      return {
        rollout: id,
        state: 'checking',
        output: this.isDrained ? 'is drained' : 'waits for its reboot',
      };
    if ((isNew || this.isSlow) && rollout?.phase !== 'watch')
      return { rollout: id, state: 'checking', output: 'is healthy so far' };
    const fails = this.isSick || Object.values(this.values).includes('bad');
    return {
      rollout: id,
      state: fails ? 'failed' : 'passed',
      output: fails ? 'slurmd.service does not run' : '',
    };
  }

  #turn(order: Duty['turn']): Sighting['turn'] {
    if (order?.entry !== this.#offer.entry || this.hasJob)
      this.#offer = { entry: order?.entry ?? -1, ticks: 0 };
    if (order === undefined || this.isMute) return undefined;
    const { entry, task } = order;
    if (task === 'prepare') return { entry, state: 'prepared' };
    if (this.cannotDrain || this.hasJob) return { entry, state: this.cannotDrain ? 'failed' : 'busy' };
    return { entry, state: task === 'drain' && (this.#offer.ticks += 1) <= 3 ? 'drained' : 'idle' };
  }

  #setDrained(isDrained: boolean) {
    if (isDrained !== this.isDrained) this.events.push(isDrained ? 'drain' : 'resume');
    this.isDrained = isDrained;
  }
}

/** Nodes with the same first letter are of one kind: `s` for servers, `n` for servers that the others need, and `l` for leaving nodes. */
export class Fleet {
  policy: Partial<VClusterPolicy> = {};
  observerIsSlow = false;
  /** The most nodes that were drained at one time. */
  mostDown = 0;
  readonly fixture;
  readonly #machines: Map<string, Machine>;
  readonly #sightings = new Map<string, Sighting>();
  readonly #observations = new Map<number, readonly ObserverFinding[]>();
  readonly #verdicts = new Map<number, RolloutVerdict>();
  readonly #copy = new LogCopy();
  #known = new WeakMap<ActiveRollout, ReturnType<Fleet['affectedBy']>>();
  #leaderSinceMs: number;
  #checkedEntries = 0;

  constructor(names: string) {
    this.fixture = new JournalFixture({ sha256, rules: 'newest' });
    this.#machines = new Map(names.split(' ').map((name) => [name, new Machine()]));
    for (const name of this.#machines.keys()) this.fixture.assign(name, 'hpc');
    this.#leaderSinceMs = this.#nowMs;
    this.start(new Machine().values, { now: true });
  }

  get rollouts() {
    return this.fixture.journal.rollouts;
  }

  node(name: string): Machine {
    const machine = this.#machines.get(name);
    if (machine === undefined) throw new Error(`there is no node ${name}`);
    return machine;
  }

  set(names: string, traits: Partial<Machine>): this {
    for (const name of names.split(' ')) Object.assign(this.node(name), traits);
    return this;
  }

  /** Returns the events of a node since the last call. */
  story(name: string): string {
    return this.node(name).events.splice(0).join(' ');
  }

  start(
    values: Values,
    { now, strict, reboot, together, maxDown: max_down = 10, waves = '1,100%' }: Options = {},
  ): number {
    const [mounts = {}, kernel = {}] = [true, false].map((wanted) =>
      Object.fromEntries(Object.entries(values).filter(([key]) => needsDrain(key) === wanted)),
    );
    const rollout = {
      waves,
      healthy_seconds: 0,
      silent_seconds: 90,
      timeout_seconds: TIMEOUT,
      ...(reboot && { reboot: { boot_seconds: 900, max_down } }),
      ...(!strict && { rolling: { max_down, max_failed: 9, ...(together && { together }) } }),
    };
    const id = this.fixture.journal.entryCount;
    this.#submit({
      type: 'AppendEntry',
      entry: aCommit(vcluster('hpc'), { mounts, kernel }),
      ...(!now && { rollout }),
      supersedes: true,
    });
    return id;
  }

  /** Starts a change, and runs until nothing happens. */
  change(values: Values, options?: Options): number {
    const id = this.start(values, options);
    this.run();
    return id;
  }

  steer(id: number, step: 'pause' | 'resume' | 'undo'): this {
    this.#submit({ type: 'StepRollout', author: anIdentity(), rollout: { id, step } });
    return this.run();
  }

  endJobs(names: string): this {
    return this.set(names, { hasJob: false }).run();
  }

  changeLeader(): this {
    this.#sightings.clear();
    this.#known = new WeakMap();
    this.#leaderSinceMs = this.#nowMs;
    return this;
  }

  /** Skips these seconds, and then runs until nothing happens. */
  run(seconds = 0): this {
    this.fixture.advance(seconds);
    for (let [quiet, left] = [0, 300]; quiet < 5; quiet = this.tick() ? 0 : quiet + 1)
      if ((left -= 1) === 0) throw new Error('the leader keeps writing entries');
    this.#checkNewEntries();
    return this;
  }

  /** `verify` rejects the hash of an entry whose fields were not stored in sorted order. The log must also show what each node gets. */
  #checkNewEntries() {
    for (
      const { journal } = this.fixture;
      this.#checkedEntries < journal.entryCount;
      this.#checkedEntries += 1
    ) {
      const entry = journal.entry(this.#checkedEntries);
      const json = JSON.stringify(entry);
      if (json !== canonicalJson(entry)) throw new Error(`an entry is not canonical: ${json}`);
      this.#copy.apply(journal.written(this.#checkedEntries));
    }
    for (const Node of this.#machines.keys()) {
      const served = valuesIn(journalOfWave(this.fixture.journal, Node).effectiveConfig({ Node }));
      expect(this.#copy.valuesOf(Node), `what a reader of the log has for ${Node}`).toEqual(served);
    }
  }

  status(id: number) {
    return toEnd(this.rollouts.statusSteps(id, this.#verdicts.get(id)));
  }

  /** Returns the phase that the status of a rollout shows for a node. */
  phase(id: number, name: string) {
    return toEnd(this.rollouts.statusSteps(id, this.#verdicts.get(id), (each) => each === name))?.phases?.[0];
  }

  get troubles() {
    const steps = this.fixture.journal.review.changes.overview({
      nodes: new Map(),
      nowMs: this.#nowMs,
      partOf: (entry) => entry,
      verdictOf: ({ id }) => this.#verdicts.get(id),
    });
    return toEnd(steps).changes.map(({ trouble }) => trouble);
  }

  get isSettled() {
    const { open, returning } = this.rollouts.facts;
    return open.length + returning.length === 0;
  }

  /** Returns the nodes of a rollout, with a `|` between its waves. */
  waves(id: number): string {
    const waves = new Map<number, string[]>();
    for (const [name, { wave }] of this.rollouts.places(id))
      waves.set(wave, [...(waves.get(wave) ?? []), name]);
    return Array.from(waves.values(), (names) => names.join(' ')).join(' | ');
  }

  affectedBy(rollout: ActiveRollout) {
    const [shared, kinds, trials] = [
      new Map<string, NodeKind>(),
      new Map<string, NodeKind>(),
      new RolloutTrials(rollout.change),
    ];
    for (const name of this.#machines.keys()) {
      const effect = this.rollouts.changeFor(rollout, name);
      if (effect.mounts.length + effect.kernel.length === 0 && !this.rollouts.replacesOn(rollout, name))
        continue;
      const drains = this.rollouts.disturbs(rollout, name, effect, false);
      const kind = shared.get(`${name[0]}${drains}`) ?? {
        drains,
        isServer: /^[sn]/u.test(name),
        isNeededFirst: name.startsWith('n'),
        isLeaving: name.startsWith('l'),
      };
      shared.set(`${name[0]}${drains}`, kind);
      kinds.set(name, kind);
      trials.add(name, 'hpc', effect);
    }
    return { affected: orderNodes([[...kinds.keys()]], kinds), kinds, trials };
  }

  /** Returns true if the leader has written an entry. */
  tick(): boolean {
    const { journal } = this.fixture;
    const before = journal.entryCount;
    this.fixture.advance(1);
    for (const [Node, machine] of this.#machines) {
      if (machine.isOff) continue;
      const [duty, view] = [this.rollouts.dutyOf(Node), journalOfWave(journal, Node)];
      const values = KEYS.map(
        (key) =>
          [
            key,
            view.effectiveItem({ Node }, needsDrain(key) ? 'mounts' : 'kernel', key)?.value ?? '',
          ] as const,
      );
      const request = {
        seenMs: this.#nowMs,
        ...(!machine.hasEmergency && machine.tick(fieldsOfDuty(duty), Object.fromEntries(values))),
      };
      this.#sightings.set(
        Node,
        nextSighting(this.#sightings.get(Node), request, (id) => hasRecorded(duty, id)),
      );
    }
    this.mostDown = Math.max(
      this.mostDown,
      [...this.#machines.values()].filter(({ isDrained }) => isDrained).length,
    );
    this.#observe();
    this.#lead();
    return journal.entryCount > before;
  }

  get #nowMs() {
    return timestampToMs(this.fixture.time) ?? 0;
  }

  /** A test job needs a free node in service. */
  #observe() {
    this.#sightings.set('login1', { seenMs: this.#nowMs });
    for (const { entry, nodes } of this.observerIsSlow
      ? []
      : (this.rollouts.dutyOf('login1').observe ?? [])) {
      const lines = nodes.map(
        (name) => `${this.node(name).hasJob || this.node(name).isDrained ? 'unknown' : 'works'} job ${name}`,
      );
      if (!this.#observations.has(entry)) this.#observations.set(entry, findingsIn(lines.join('\n'), nodes));
    }
  }

  #lead() {
    const knownAbout = (rollout: ActiveRollout) => {
      const known = this.#known.get(rollout) ?? this.affectedBy(rollout);
      this.#known.set(rollout, known);
      return known;
    };
    const factsFor = (rollout: ActiveRollout) => ({
      ...this.rollouts.facts,
      nowMs: this.#nowMs,
      watchedSinceMs: this.#leaderSinceMs,
      sightings: this.#sightings,
      followers: this.#machines,
      observations: this.#observations,
      isReplaced: this.rollouts.isReplaced(rollout),
      isInEmergency: (name: string) => this.#machines.get(name)?.hasEmergency === true,
      isGone: () => false,
      policyOf: () => this.policy,
      knownAbout,
    });
    for (const rollout of this.rollouts.facts.open)
      for (let left = 4; left > 0 && this.rollouts.facts.open.includes(rollout); left -= 1) {
        const verdict = decideRollout(rollout, {
          ...factsFor(rollout),
          ...knownAbout(rollout),
          blocker: this.rollouts.blockerOf(rollout),
        });
        this.#verdicts.set(rollout.id, verdict);
        if (!this.#submit(verdict.command)) break;
      }
    for (const rollout of this.rollouts.returning)
      this.#submit(toEnd(wayBackSteps(rollout, factsFor(rollout))));
  }

  #submit(command: JournalCommand | undefined) {
    if (command === undefined) return false;
    const { result } = this.fixture.try(command);
    if (result.type === 'ValidationError') throw new Error(result.reason);
    // The fixture adds a second per command.
    this.fixture.advance(-1);
    if (command.type !== 'StepRollout' || ['complete', 'undo', 'settle'].includes(command.rollout.step))
      this.#known = new WeakMap();
    return true;
  }
}

/** Returns a fleet in which c1 is idle, and the other nodes have jobs. */
export const busyFleet = (busy = 'c2 c3 c4') => new Fleet(`c1 ${busy}`).set(busy, { hasJob: true });
