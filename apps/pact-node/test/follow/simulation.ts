/** Runs `decide` in a storm of random events, and then in a calm. Throws if the node breaks a rule. */
import assert from 'node:assert/strict';
import { firstState, type decide } from '../../src/follow/decide/decide.ts';
import type { FollowAction, FollowEvent, FollowState } from '../../src/follow/decide/model.ts';
import { EFFECTS, hasEffect, PATHS } from './journal-model.ts';
import { MachineModel } from './machine-model.ts';

const STORM_SECONDS = 1_500;
const CALM_SECONDS = 6_000;
const SHUTDOWN_SECONDS = 20;
/** A node that acts this often without a pause is in a loop. */
const ACTIONS_MAX = 20_000;

/** The end of the process. */
class Ending extends Error {
  override readonly cause: 'crash' | 'reboot' | 'time';

  constructor(cause: Ending['cause']) {
    super(cause);
    this.cause = cause;
  }
}

export class Simulation {
  readonly #decide: typeof decide;
  readonly #random: () => number;
  readonly #machine: MachineModel;
  /** Each seed has its own pace, so that some let a trial or a rollout end undisturbed. */
  readonly #pace: number;
  #nextEvent = 0;
  #shutdownEnds = Infinity;
  #isCalm = false;
  #ending: Ending['cause'] | undefined;
  #actions = 0;
  /** The first configuration of the disk does not boot, so there is none to return to. */
  #hasBootedBlindly = false;
  /** What has happened, for the count of cases and for failures. */
  readonly log: string[] = [];

  constructor(seed: number, decider: typeof decide) {
    let state = seed;
    this.#random = (): number => {
      state = (state + 0x9e_37_79_b9) | 0;
      const mixed = Math.imul(state ^ (state >>> 16), 0x21_f0_aa_ad);
      return (Math.imul(mixed ^ (mixed >>> 15), 0x73_5a_2d_97) >>> 0) / 2 ** 32;
    };
    this.#decide = decider;
    this.#machine = new MachineModel(this.#random);
    this.#pace = this.#pick([20, 60, 200]);
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[Math.floor(this.#random() * values.length)] as Value;
  }

  #disturb(): void {
    const { journal, now } = this.#machine;
    const [path, effect] = [this.#pick(PATHS), this.#pick(EFFECTS)];
    const events = {
      commit: () => journal.commit(path, effect),
      repair: () => journal.commit(path, 'good'),
      rollout: () => journal.startRollout(path, effect, false, now),
      rolloutWithReboot: () => journal.startRollout(path, effect, true, now),
      abort: () => journal.undo(),
      emergency: () => journal.setEmergency(!journal.hasEmergency && this.#random() < 0.4),
      outage: () => void (journal.upSince = undefined),
      powerCut: () => void (this.#ending = 'reboot'),
    };
    if (journal.upSince === undefined) journal.upSince = this.#random() < 0.5 ? now : -1_000;
    else {
      const [name, happen] = this.#pick(Object.entries(events));
      this.log.push(`${now.toFixed(0)} ${name} ${path} ${effect}`);
      happen();
    }
    this.#nextEvent = now - this.#pace * Math.log(1 - this.#random());
  }

  /** The administrator ends all trouble in the journal. */
  #calmDown(): void {
    const { journal, now } = this.#machine;
    this.#isCalm = true;
    this.#machine.isFlaky = false;
    journal.upSince ??= now;
    journal.setEmergency(false);
    this.#nextEvent = now + 200;
  }

  #repair(): void {
    const { journal, now, disk } = this.#machine;
    const held = disk.trials.held?.flatMap(({ items }) => items.map(({ id }) => id)) ?? [];
    for (const path of PATHS)
      if (journal.files[path]?.startsWith('good ') !== true || held.includes(path))
        journal.commit(path, 'good');
    this.#nextEvent = now + 500;
  }

  /** Lets the time pass, until the condition holds. */
  #pass(seconds: number, isOver = (): boolean => false): void {
    const machine = this.#machine;
    for (const end = machine.now + seconds; machine.now < end && !isOver();) {
      const idleEnds = (machine.idle?.endsAt ?? 0) > machine.now ? (machine.idle?.endsAt ?? 0) : Infinity;
      machine.now = Math.min(end, this.#nextEvent, this.#shutdownEnds, idleEnds);
      if (machine.now >= this.#nextEvent)
        if (this.#isCalm) this.#repair();
        else if (machine.now >= STORM_SECONDS) this.#calmDown();
        else this.#disturb();
      if (machine.journal.upSince !== undefined) machine.journal.checkTime(machine.now);
      const cause = machine.now >= this.#shutdownEnds ? 'reboot' : this.#ending;
      if (machine.now >= STORM_SECONDS + CALM_SECONDS) throw new Ending('time');
      if (cause !== undefined) throw new Ending(cause);
    }
  }

  #wait({ progress, seconds, untilIdle }: FollowAction<'wait'>): void {
    const machine = this.#machine;
    const { journal, disk, memory } = machine;
    const { rollout } = journal;
    if (progress.check?.state === 'passed' && progress.check.rollout === rollout?.id) {
      const files = rollout.boot === undefined ? disk.files : memory.bootedWith;
      const isBad = [
        'cuts',
        'fails',
        'sickens',
        ...(rollout.boot === undefined ? [] : ['breaksBoot', 'hangsBoot']),
      ].some((effect) => hasEffect(rollout.change, effect));
      const hasChange = Object.entries(rollout.change).every(([path, content]) => files[path] === content);
      assert.ok(hasChange && !isBad, 'the node passes without a working change');
      assert.ok(!machine.isDrained, 'the node passes while it is drained');
      assert.notEqual(memory.failedWave, rollout.id, 'the node passes after a failure');
    }
    if (
      progress.check?.state === 'failed' &&
      memory.isSick === true &&
      memory.wave?.id === progress.check.rollout
    )
      memory.failedWave = progress.check.rollout;
    const rests = machine.isDrained && machine.failedResumes === 1 && seconds > 2_900;
    assert.ok(!rests, 'the node stays drained until its next comparison');
    // A new leader can miss a report.
    const isMissed = progress.check?.state === 'failed' && !this.#isCalm && this.#random() < 0.3;
    this.#pass(seconds, () => {
      if (machine.isConnected && !isMissed) journal.hear(progress, String(machine.boots), machine.now);
      const hasChanged = machine.isConnected && progress.stamp !== String(journal.sequence);
      return hasChanged || (untilIdle === true && machine.now >= (machine.idle?.endsAt ?? Infinity));
    });
  }

  #carryOut(action: FollowAction): FollowEvent {
    const machine = this.#machine;
    assert.ok((this.#actions += 1) < ACTIONS_MAX, 'the node never rests');
    // systemd restarts no unit during a shutdown.
    if (!this.#isCalm && machine.memory.isShuttingDown !== true && this.#random() < 0.2 / this.#pace)
      throw new Ending('crash');
    this.#pass(action.type === 'probe' && !machine.isConnected ? action.seconds : 0.05);
    if (action.type === 'sleep') this.#pass(action.seconds);
    if (action.type === 'fetch') this.#pass(action.patience, () => machine.isConnected);
    if (action.type === 'wait') this.#wait(action);
    const result = (machine.actions[action.type] as (action: FollowAction) => object | undefined)(action);
    this.log.push(`${machine.now.toFixed(0)} ${action.type} ${action.type === 'say' ? action.message : ''}`);
    if (machine.memory.isShuttingDown === true && this.#shutdownEnds === Infinity)
      this.#shutdownEnds = machine.now + SHUTDOWN_SECONDS * this.#random();
    return { type: action.type, ...result, facts: machine.facts } as FollowEvent;
  }

  #runProcess(task: FollowState['task']): void {
    this.#machine.endIdle();
    let decision = this.#decide(firstState(task), { type: 'start', facts: this.#machine.facts });
    for (;;) {
      const event = decision.actions.map((action) => this.#carryOut(action)).at(-1);
      if (event === undefined) return;
      decision = this.#decide(decision.state, event);
    }
  }

  #boot(): void {
    const machine = this.#machine;
    const { journal } = machine;
    [this.#ending, this.#shutdownEnds] = [undefined, Infinity];
    machine.powerOn();
    this.log.push(`${machine.now.toFixed(0)} boot ${machine.hasDisk ? 'with' : 'without'} a disk`);
    this.#pass(30);
    const { stored } = machine.disk;
    this.#pass(stored === undefined ? Infinity : 60, () => machine.isConnected);
    if (machine.isConnected || stored === undefined) machine.take(journal.bundle, true);
    else {
      this.#runProcess('fallback');
      machine.take(stored, true);
    }
    // The initramfs writes the files before the system starts.
    machine.memory.bootedWith = machine.disk.files;
    if (stored === undefined) this.#hasBootedBlindly = machine.staysDown;
  }

  /** On a real node, `watch` runs next to the guard as soon as the system is up. */
  #guard(): void {
    const machine = this.#machine;
    if (machine.hasDisk) this.#runProcess('guard');
    if (machine.memory.isShuttingDown === true) this.#pass(Infinity);
    if (!machine.staysDown) return;
    const hasWayBack = machine.hasDisk && !this.#hasBootedBlindly;
    assert.ok(!hasWayBack || machine.disk.stored?.header.mode === 'emergency', 'the node stays down');
    // A person repairs the journal, and switches the node off and on.
    this.#pass(Infinity, () => this.#isCalm);
    this.#pass(500);
    throw new Ending('reboot');
  }

  run(): void {
    const machine = this.#machine;
    let [cause, isBooted]: [Ending['cause'], boolean] = ['reboot', false];
    while (cause !== 'time') {
      try {
        isBooted &&= cause === 'crash';
        if (!isBooted) this.#boot();
        isBooted = true;
        this.#guard();
        this.#pass(5);
        this.#runProcess('watch');
        assert.fail('watch has ended');
      } catch (error) {
        if (!(error instanceof Ending)) throw error;
        ({ cause } = error);
        this.log.push(`${machine.now.toFixed(0)} ${cause}`);
      }
    }
    const { journal, disk } = machine;
    if (machine.isCutOff) return assert.ok(machine.isExcused, 'the node stays cut off');
    assert.ok(!machine.isDrained, 'the node stays drained');
    assert.deepEqual([journal.rollout, journal.returning], [undefined, undefined], 'a rollout never ends');
    assert.deepEqual(disk.files, journal.files, 'the node lags');
  }
}
