/** Runs the real decisions of pact-node on a simulated machine, and carries out their actions. */
import type { BundleContent, MemoryNode, OpenWait } from '@pact-journal/fleet/internal/testing';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { decide, firstState } from '../../../pact-node/src/follow/decide/decide.ts';
import type {
  FollowAction,
  FollowEvent,
  IdleCause,
  Surroundings,
} from '../../../pact-node/src/follow/decide/model.ts';
import { Machine, type MachineEvent } from './machine.ts';
import type { SiteFields } from './site.ts';
import type { SimulatedTime } from './timeline.ts';
import { DRAIN_FIELDS, isSick, type MachineValues } from './values.ts';
import { HOUR, type Jobs, type Draw, type Outage } from './workload.ts';

interface SimulatedBundle {
  readonly header: BundleContent['header'];
  readonly values: MachineValues;
}

export interface World {
  readonly time: SimulatedTime;
  readonly jobs: Jobs;
  readonly site: SiteFields;
  /** Leaves out more of the rounds that cannot bring news. That shifts events by seconds. */
  readonly skipsRounds: boolean;
  record(agent: Agent, event: MachineEvent): void;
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
  /** It has begun to change during its present drain. */
  isChanging = false;
  readonly #node: MemoryNode;
  readonly #world: World;
  readonly #traits: Traits;
  readonly #random: Draw;
  #state = firstState('watch');
  #disk: Stored = {};
  #memory: Stored = {};
  #idle: IdleCause | undefined;
  #fetched: SimulatedBundle | undefined;
  /** The header of the last bundle that it has applied. */
  #stored: SimulatedBundle['header'] | undefined;
  #wait: { readonly action: FollowAction<'wait'>; readonly since: number } | undefined;
  /** Its open request. It stays open through the rounds that would only repeat it. */
  #request: { readonly text: string; readonly wait: OpenWait } | undefined;
  #lastReport = '';
  /** Counts the steps of the process, so that an outdated timer does nothing. */
  #step = 0;

  constructor(node: MemoryNode, world: World, traits: Traits, random: Draw) {
    this.name = node.name;
    this.#node = node;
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

  /** The machine begins with the committed values, also if it is broken at first. */
  start(outages: readonly Outage[]): void {
    this.values = this.#fetch().values;
    this.machine.start(outages);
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
    const request = this.#request;
    this.#request = undefined;
    if (this.machine.isBroken) this.#world.time.after(LINGER_SECONDS, () => request?.wait.close());
    else request?.wait.close();
    this.#wait = undefined;
    this.#world.record(this, this.machine.isBroken ? 'break' : 'reboot');
  }

  #boot(): void {
    const [{ time }, { machine }, { hasDisk, isOddType }] = [this.#world, this, this.#traits];
    const { header, values } = this.#fetch();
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

  #fetch(): SimulatedBundle {
    const content = this.#node.fetch(this.#state.header);
    return { header: content.header, values: this.#world.site.valuesIn(content) };
  }

  /** Returns how long that takes. */
  #take({ header, values }: SimulatedBundle): number {
    const hasChanged = values !== this.values;
    const disturbs = hasChanged && DRAIN_FIELDS.some((field) => values[field] !== this.values[field]);
    if (disturbs && this.machine.bootedAt < this.#world.time.now) this.machine.disturb();
    this.isChanging ||= disturbs && this.machine.isDrained;
    this.values = values;
    this.#stored = header;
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
    if (this.#wait === undefined) this.#endRequest();
  }

  #endRequest(): void {
    this.#request?.wait.close();
    this.#request = undefined;
  }

  #send(progress: FollowAction<'wait'>['progress']): void {
    const text = JSON.stringify(progress);
    if (text === this.#request?.text) return;
    this.#endRequest();
    const onResponse = (status: number): void => {
      if (this.#request?.text !== text) return;
      this.#request = undefined;
      if (status === 412) return this.#run({ type: 'wait', hasChanged: true });
      // The member restarts. This replaces the node's own timer.
      this.#step += 1;
      this.#wait = undefined;
      this.#continueAfter(1, { type: 'wait', hasChanged: false });
    };
    const wait = this.#node.wait(
      { ...progress, boot: String(this.machine.boots), level: RULES_NEWEST },
      onResponse,
    );
    this.#request = { text, wait };
  }

  /** Returns the result, or undefined if the action takes time. */
  #carryOut(action: FollowAction): object | undefined {
    const { machine } = this;
    switch (action.type) {
      case 'fetch':
        this.#fetched = this.#fetch();
        return { header: this.#fetched.header, stored: this.#stored };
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
        return {
          jobs: machine.job
            ? { state: 'busy', endsAt: this.#world.time.dateOf(machine.job.limit) }
            : { state: 'idle' },
        };
      case 'recordHealth':
        return { id: action.id, isHealthy: this.#isHealthy };
      case 'checkReservation':
        return { hasRebooted: action.hasRebooted, isUnreserved: !machine.isReserved };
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
        this.isChanging = false;
        machine.resume();
        return { hasResumed: true };
      case 'reboot':
        this.#disk.rebootDue = undefined;
        this.isChanging = true;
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
    this.#send(action.progress);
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
  }
}
