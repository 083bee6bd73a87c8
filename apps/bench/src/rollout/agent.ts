/** Runs the real decisions of pact-node on a simulated machine, and carries out their actions. */
import { decide, firstState } from '../../../pact-node/src/follow/decide/decide.ts';
import type {
  FollowAction,
  FollowEvent,
  FollowState,
  IdleCause,
  Surroundings,
} from '../../../pact-node/src/follow/decide/model.ts';
import { Machine, type MachineEvent } from './machine.ts';
import type { SimulatedTime } from './timeline.ts';
import { DRAIN_FIELDS, isSick, type MachineValues } from './values.ts';
import { HOUR, type Jobs, type Draw } from './workload.ts';

export interface SimulatedBundle {
  readonly header: NonNullable<FollowState['header']>;
  readonly values: MachineValues;
}

export type WaitRequest = FollowAction<'wait'>['progress'];

export interface World {
  readonly time: SimulatedTime;
  readonly jobs: Jobs;
  /** Leaves out more of the rounds that cannot bring news. That shifts events by seconds. */
  readonly skipsRounds: boolean;
  record(agent: Agent, event: MachineEvent): void;
  bundleOf(name: string): SimulatedBundle;
  /** Receives the request with which a node waits. */
  hear(agent: Agent, progress: WaitRequest): void;
}

export interface Traits {
  /** The type of its hardware. */
  readonly type: number;
  readonly hasDisk: boolean;
  readonly isOddType: boolean;
}

type Stored = { -readonly [Field in keyof Surroundings]?: Surroundings[Field] };

const APPLY_SECONDS = { file: 2, kernel: 30 };
/** A member notices this late that a dead node's request is no longer open. */
const LINGER_SECONDS = 45;
const OUTCOME = {
  differences: [],
  isPending: false,
  isSettling: false,
  rolloutUnits: { started: [], named: [] },
  hasOwnJobs: false,
};

export class Agent {
  readonly name: string;
  readonly machine: Machine;
  readonly type: number;
  values: MachineValues = { file: 'old', kernel: 'old' };
  booted = this.values;
  /** When a new value first took effect. */
  readonly changedAt = { file: Infinity, kernel: Infinity };
  /** Its hardware fails the health check, whatever its configuration is. */
  isFaulty = false;
  /** Until when a member sees the node. */
  seenUntil = -Infinity;
  readonly #world: World;
  readonly #traits: Traits;
  readonly #random: Draw;
  #state = firstState('watch');
  #disk: Stored = {};
  #memory: Stored = {};
  #idle: IdleCause | undefined;
  #fetched: SimulatedBundle | undefined;
  #wait: { readonly action: FollowAction<'wait'>; readonly since: number } | undefined;
  #lastReport = '';
  /** Counts the steps of the process, so that an outdated timer does nothing. */
  #step = 0;

  constructor(name: string, world: World, traits: Traits, random: Draw) {
    this.name = name;
    this.type = traits.type;
    this.#world = world;
    this.#traits = traits;
    this.#random = random;
    this.machine = new Machine(world.time, world.jobs, random, {
      onUp: () => this.#boot(),
      onDown: () => this.#stop(),
      onJob: () => {
        if (!world.skipsRounds || this.machine.isDrained || this.#state.header?.turn !== undefined)
          this.notice();
      },
    });
  }

  get runningKernel(): string {
    return this.booted.kernel;
  }

  get isSick(): boolean {
    return isSick(this, this.#traits.isOddType);
  }

  /** Call this if the node's bundle can have changed. */
  compare(): void {
    if (
      this.#wait !== undefined &&
      this.#wait.action.progress.stamp !== this.#world.bundleOf(this.name).header.stamp
    )
      this.#continueAfter(1, { type: 'wait', hasChanged: true });
  }

  /** Call this if the machine has changed. A node whose rounds only repeat is not simulated until then, which saves most of the work. */
  notice(): void {
    if (this.#wait === undefined) return;
    const { action, since } = this.#wait;
    const isIdle = action.untilIdle === true && this.machine.job === undefined;
    this.#lastReport = '';
    this.#continueAfter(isIdle ? 1 : action.seconds - ((this.#world.time.now - since) % action.seconds), {
      type: 'wait',
      hasChanged: false,
    });
  }

  #stop(): void {
    this.#step += 1;
    this.seenUntil = Math.min(
      this.seenUntil,
      this.#world.time.now + (this.machine.isBroken && this.#wait ? LINGER_SECONDS : 0),
    );
    this.#wait = undefined;
    this.#world.record(this, this.machine.isBroken ? 'break' : 'reboot');
  }

  #boot(): void {
    const [{ time }, { machine }, { hasDisk, isOddType }] = [this.#world, this, this.#traits];
    const { header, values } = this.#world.bundleOf(this.name);
    this.booted = hasDisk ? this.values : values;
    if (this.runningKernel !== 'old') this.changedAt.kernel = Math.min(this.changedAt.kernel, time.now);
    this.#disk = hasDisk ? this.#disk : {};
    this.#memory = hasDisk ? {} : { firstEntry: header.sequence };
    this.#state = firstState('watch');
    this.#idle = undefined;
    if (!hasDisk || header.mode !== 'emergency') this.#take({ header, values });
    this.#world.record(this, 'boot');
    if (this.runningKernel === 'hangs-one-type' && isOddType) return machine.break();
    const { boots } = machine;
    if (this.runningKernel === 'crashes-later')
      time.after(2 * HOUR * this.#random(), () => {
        if (machine.boots !== boots || !machine.isUp) return;
        machine.break();
        // A watchdog restarts it.
        machine.repair();
      });
    this.#continueAfter(1, { type: 'start' });
  }

  /** Returns how long that takes. */
  #take({ header, values }: SimulatedBundle): number {
    const hasChanged = values !== this.values;
    const disturbs = hasChanged && DRAIN_FIELDS.some((field) => values[field] !== this.values[field]);
    if (disturbs && this.machine.bootedAt < this.#world.time.now) this.machine.disturb();
    this.values = values;
    this.#disk.appliedRollout = header.rollout?.id;
    if (values.file !== 'old') this.changedAt.file = Math.min(this.changedAt.file, this.#world.time.now);
    if (!hasChanged) return 0;
    this.#world.record(this, 'change');
    return APPLY_SECONDS[disturbs ? 'kernel' : 'file'];
  }

  get #isHealthy(): boolean {
    return !this.isFaulty && !this.isSick;
  }

  get #facts(): Surroundings {
    const [{ machine }, disk, memory] = [this, this.#disk, this.#memory];
    return {
      now: this.#world.time.now - machine.bootedAt,
      random: 0.5,
      boot: String(machine.boots),
      trials: {},
      wave: memory.wave,
      firstEntry: memory.firstEntry,
      bootsWithChanges: true,
      appliedRollout: disk.appliedRollout,
      isDrained: disk.isDrained === true,
      hasRunIdle: disk.isDrained === true,
      rebootDue: disk.rebootDue,
      rebootedFrom: memory.rebootedFrom,
      hasIdleHook: true,
      idle: this.#idle && { ...this.#idle, hasEnded: machine.job === undefined, failure: undefined },
    };
  }

  #continueAfter(seconds: number, event: object): void {
    const step = this.#step;
    this.#world.time.after(seconds, () => {
      if (step === this.#step) this.#run(event);
    });
  }

  #run(first: object): void {
    this.#step += 1;
    this.#wait = undefined;
    for (let event: object | undefined = first; event !== undefined;) {
      const { actions, state } = decide(
        this.#state,
        Object.assign(event, { facts: this.#facts }) as FollowEvent,
      );
      this.#state = state;
      for (const action of actions) {
        const result = this.#carryOut(action);
        event = result && Object.assign(result, { type: action.type });
      }
    }
  }

  /** Returns the result, or undefined if the action takes time. */
  #carryOut(action: FollowAction): object | undefined {
    const { machine } = this;
    switch (action.type) {
      case 'fetch':
        this.#fetched = this.#world.bundleOf(this.name);
        return { header: this.#fetched.header };
      case 'apply': {
        const seconds =
          this.#fetched && this.#fetched.header.mode !== 'emergency' ? this.#take(this.#fetched) : 0;
        if (this.values.file === 'cuts-off') return void machine.break();
        return seconds === 0
          ? { outcome: OUTCOME }
          : void this.#continueAfter(seconds, { type: 'apply', outcome: OUTCOME });
      }
      case 'report':
        return { isReported: true };
      case 'wait':
        return void this.#beginWait(action);
      case 'askJobs':
        return { jobs: machine.job ? { state: 'busy', endsAt: machine.job.limit } : { state: 'idle' } };
      case 'recordHealth':
        return { id: action.id, isHealthy: this.#isHealthy };
      case 'checkUnits':
        return { wave: action.wave };
      case 'checkHealth':
        return {
          wave: action.wave,
          failure: this.#isHealthy ? undefined : 'the hook health has ended with status 1',
        };
      case 'resume':
        this.#disk.isDrained = false;
        if (machine.isDrained) this.#world.record(this, 'resume');
        machine.resume();
        return { hasResumed: true };
      case 'reboot':
        this.#disk.rebootDue = undefined;
        this.#world.time.after(2, () => machine.isUp && machine.reboot());
        return {};
      default:
        this.#note(action);
        return {};
    }
  }

  #note(action: FollowAction): void {
    if (action.type === 'startIdle') {
      this.#idle = action;
      this.#disk.isDrained = true;
      if (!this.machine.isDrained) this.#world.record(this, 'drain');
      this.machine.drain();
    } else if (action.type === 'endIdle') this.#idle = undefined;
    else if (action.type === 'noteDrained') this.#disk.isDrained = true;
    else if (action.type === 'noteRebootDue') this.#disk.rebootDue = action.id;
    else if (action.type === 'noteRebooted') this.#memory.rebootedFrom = action.from;
    else if (action.type === 'saveWave') this.#memory.wave = action.wave;
    else if (action.type !== 'checkWayBack')
      throw new Error(`the simulation lacks the action ${action.type}`);
  }

  /** Returns the seconds until the round that ends the observation period, if the node waits for nothing else. */
  #restOfObservation({ progress, seconds }: FollowAction<'wait'>): number {
    const [{ wave }, rollout] = [this.#memory, this.#state.header?.rollout];
    const hasOtherWork = progress.turn !== undefined && this.machine.job === undefined;
    if (hasOtherWork || wave?.healthySince === undefined || wave.id !== rollout?.id) return 0;
    const left = wave.healthySince + rollout.healthySeconds - (this.#world.time.now - this.machine.bootedAt);
    return Math.ceil(left / seconds) * seconds;
  }

  #beginWait(action: FollowAction<'wait'>): void {
    const report = JSON.stringify([action.progress, action.seconds]);
    const isRepeated = report === this.#lastReport;
    this.#wait = { action, since: this.#world.time.now };
    this.seenUntil = Infinity;
    if (!isRepeated) this.#world.hear(this, action.progress);
    const observed = this.#world.skipsRounds ? this.#restOfObservation(action) : 0;
    if (observed > 0) this.#continueAfter(observed, { type: 'wait', hasChanged: false });
    // A short wait belongs to a check, which ends without any event.
    else if (
      !isRepeated ||
      action.seconds < 15 ||
      (action.untilIdle === true && this.machine.job === undefined)
    )
      this.notice();
    this.#lastReport = report;
    this.compare();
  }
}
