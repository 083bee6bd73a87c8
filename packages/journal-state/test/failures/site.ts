/**
 * A site with scripted nodes and a clock, for tests of the manual's rules. A test says what the nodes do, and reads what
 * `rollout status` shows. Only this file knows how the leader decides.
 */
import { expect } from 'vitest';
import type { JournalCommand, VClusterPolicy } from '../../src/index.ts';
import { nativeSha256 as sha256 } from '../../src/node/index.ts';
import type { RolloutPlan } from '../../src/rollout-types.ts';
import { decideRollout } from '../../src/rollouts/decide.ts';
import { hasRecorded } from '../../src/rollouts/duty.ts';
import type { NodeCheck, RolloutVerdict, Sighting } from '../../src/rollouts/facts.ts';
import {
  findingsIn,
  type ObserverFinding,
  type ObserverOrder,
} from '../../src/rollouts/observers/findings.ts';
import { nextSighting } from '../../src/rollouts/sighting.ts';
import { toEnd } from '../../src/steps.ts';
import { aCommit, anIdentity, JournalFixture, vcluster } from '../../src/testing/index.ts';
import { timestampToMs } from '../../src/timestamp.ts';

/** What a node reports about a change. `dies`: it loses contact instead. */
type Report = Omit<NodeCheck, 'rollout'> | 'dies';

export const checking = (output = 'applies the change'): Report => ({ state: 'checking', output });
export const fails = (output = 'slurmd.service does not run'): Report => ({ state: 'failed', output });
export const passes = (output = ''): Report => ({ state: 'passed', output });

export const OUT_OF_SERVICE = 'slurm:service is not checked';

export interface Behavior {
  /** The node sends these in turn once it has a change, and then repeats the last one. */
  reports?: Report[];
  isOff?: boolean;
  hasJob?: boolean;
  /** Who reports before its wave that its scheduler has it out of service. */
  outageSeenBy?: 'itself' | 'observer';
  hasEmergency?: boolean;
  isRemoved?: boolean;
  agent?: 'older' | 'rust';
}

export interface Options {
  waves?: string;
  maxFailed?: number;
  drain?: boolean;
  reboot?: boolean;
  strict?: boolean;
}

/** The manual's defaults, in seconds. */
export const [HEALTHY_FOR, SILENT_AFTER, BOOT_TIMEOUT, WAVE_TIMEOUT] = [30, 90, 900, 3_600];

/** Returns names such as `c01`, up to and including `last`. Nodes with the same letter are of one kind. */
export const range = (letter: string, first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => letter + String(first + at).padStart(2, '0'));

export class Site {
  policy: Partial<VClusterPolicy> = {};
  /** Returns what the hook of the observer `login1` prints. */
  observe: (order: ObserverOrder) => string | undefined = () => '';
  readonly #fixture = new JournalFixture({ sha256, rules: 'newest' });
  readonly #names: string[];
  readonly #nodes: Map<string, Behavior>;
  readonly #sightings = new Map<string, Sighting>();
  readonly #observations = new Map<number, readonly ObserverFinding[]>();
  readonly #verdicts = new Map<number, RolloutVerdict>();
  #leaderSinceMs: number;

  constructor(names: string[]) {
    this.#names = names;
    this.#nodes = new Map([...names, 'login1'].map((name) => [name, {}]));
    for (const name of names) this.#fixture.assign(name, 'hpc');
    this.#leaderSinceMs = this.#nowMs;
  }

  set(names: string | string[], behavior: Behavior): this {
    for (const name of [names].flat())
      this.#nodes.set(name, { ...this.#nodes.get(name), ...structuredClone(behavior) });
    return this;
  }

  /** Starts a rollout that sets a new sysctl. The other methods are about the first one. */
  rollOut({ waves = '1,100%', maxFailed = 100, drain, reboot, strict }: Options = {}): this {
    const rollout: RolloutPlan = {
      waves,
      healthy_seconds: HEALTHY_FOR,
      silent_seconds: SILENT_AFTER,
      timeout_seconds: WAVE_TIMEOUT,
      ...(reboot && { reboot: { boot_seconds: BOOT_TIMEOUT, max_down: 100 } }),
      ...(!strict && { rolling: { max_down: 100, max_failed: maxFailed, ...(drain && { drain }) } }),
    };
    const kernel = { [`vm.k${this.#rollouts.ids.length}`]: '1' };
    this.#submit({ type: 'AppendEntry', entry: aCommit(vcluster('hpc'), { kernel }), rollout });
    return this.wait(0);
  }

  steer(step: 'pause' | 'resume'): this {
    this.#submit({ type: 'StepRollout', author: anIdentity(), rollout: { id: this.#id, step } });
    return this.wait(0);
  }

  /** The new leader knows only the journal. */
  changeLeader(): this {
    this.#sightings.clear();
    this.#leaderSinceMs = this.#nowMs;
    return this.wait(0);
  }

  /** Advances the clock. The nodes and the leader then act until nothing changes. */
  wait(seconds: number): this {
    this.#fixture.advance(seconds);
    for (let [quiet, left] = [0, 200]; quiet < 3; left -= 1) {
      if (left === 0) throw new Error('the leader keeps writing entries');
      this.poll();
      quiet = this.#lead() ? 0 : quiet + 1;
    }
    return this;
  }

  /** Each running node sends one request, which the leader does not act on yet. */
  poll(): this {
    for (const [name, node] of this.#nodes)
      if (!node.isOff && node.agent !== 'rust') this.#request(name, node);
    return this;
  }

  /** `running`, `paused: REASON`, `undone: REASON`, `committed` or `committed, paused: REASON`. */
  get outcome(): string {
    const { state, catch_up, reason } = this.#status() ?? {};
    if (state === 'complete') return catch_up === 'paused' ? `committed, paused: ${reason}` : 'committed';
    return state === 'running' ? state : `${state}: ${reason}`;
  }

  get isCatchingUp(): boolean {
    return this.#status()?.catch_up !== undefined;
  }

  /** Returns `STATE` or `STATE: OUTPUT`. `rollout` counts from 0. */
  node(name: string, rollout = 0): string {
    const [{ state, output } = { state: 'not listed', output: '' }] =
      this.#status(name, this.#rollouts.ids[rollout])?.nodes ?? [];
    return output === '' ? state : `${state}: ${output}`;
  }

  /** The nodes whose configuration has the change now. */
  get changed(): string[] {
    return this.#names.filter((Node) =>
      this.#rollouts
        .configWithWave(this.#fixture.journal.effectiveConfig({ Node }), { Node })
        .kernel.has('vm.k0'),
    );
  }

  get #rollouts() {
    return this.#fixture.journal.rollouts;
  }

  get #id() {
    return this.#rollouts.ids[0] ?? -1;
  }

  get #nowMs() {
    return timestampToMs(this.#fixture.time) ?? 0;
  }

  #status(node?: string, id = this.#id) {
    return toEnd(this.#rollouts.statusSteps(id, this.#verdicts.get(id), (each) => each === node));
  }

  #submit(command: JournalCommand) {
    expect(this.#fixture.try(command).result).not.toMatchObject({ type: 'ValidationError' });
    // The fixture adds a second per command, but only `wait` may move the clock.
    this.#fixture.advance(-1);
  }

  #request(name: string, node: Behavior) {
    const duty = this.#rollouts.dutyOf(name);
    for (const order of duty.observe ?? []) {
      const printed = this.observe(order);
      if (printed !== undefined) this.#observations.set(order.entry, findingsIn(printed, order.nodes));
    }
    const { reports = [passes()] } = node;
    const report = duty.check && (reports.length > 1 ? reports.shift() : reports[0]);
    if (report === 'dies') return void (node.isOff = true);
    const state = node.hasJob ? 'busy' : duty.turn?.task === 'drain' ? 'drained' : 'idle';
    const request: Sighting = {
      seenMs: this.#nowMs,
      boot: 'b1',
      isOutdated: node.agent === 'older',
      check: duty.check && report && { rollout: duty.check.rollout.id, ...report },
      turn: duty.turn && {
        entry: duty.turn.entry,
        state,
        ...(node.outageSeenBy === 'itself' && { output: OUT_OF_SERVICE }),
      },
    };
    this.#sightings.set(
      name,
      nextSighting(this.#sightings.get(name), request, (id) => hasRecorded(duty, id)),
    );
  }

  /** Returns true if the leader has written an entry. */
  #lead() {
    const before = this.#fixture.journal.entryCount;
    const kinds = new Map(this.#names.map((name) => [name[0], { drains: false, isServer: false }]));
    const open = [...this.#rollouts.catchingUp, ...this.#rollouts.active];
    for (const rollout of open) {
      const verdict = decideRollout(rollout, {
        nowMs: this.#nowMs,
        watchedSinceMs: this.#leaderSinceMs,
        ...this.#rollouts.facts,
        affected: this.#names,
        kinds: new Map(this.#names.map((name) => [name, kinds.get(name[0]) ?? expect.unreachable()])),
        sightings: this.#sightings,
        observations: this.#observations,
        subscribers: new Set(this.#names.filter((name) => this.#nodes.get(name)?.agent === 'rust')),
        isInEmergency: (name) => this.#nodes.get(name)?.hasEmergency === true,
        isGone: (name) => this.#nodes.get(name)?.isRemoved === true,
        isOutOfService: (name) => this.#nodes.get(name)?.outageSeenBy === 'observer',
        policyOf: () => this.policy,
      });
      this.#verdicts.set(rollout.id, verdict);
      if (verdict.command) this.#submit(verdict.command);
    }
    return this.#fixture.journal.entryCount > before;
  }
}

/** Returns a site with the nodes `c01` and following. The first one is the canary. */
export const siteOf = (size: number) => new Site(range('c', 1, size));

/** Returns a site in which the first `idle` nodes have passed a change with a drain, and the others wait for their jobs. */
export const underJobs = (idle: number, busy: number, options: Options = {}) =>
  siteOf(idle + busy)
    .set(range('c', idle + 1, idle + busy), { hasJob: true })
    .rollOut({ drain: true, ...options });
