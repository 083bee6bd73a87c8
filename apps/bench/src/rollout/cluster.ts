/** A simulated cluster with the real journal, and the real decisions of its leader. */
import {
  JournalState,
  msToTimestamp,
  type CommandResult,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import {
  RULES_FOR_SLURM,
  type ActiveRollout,
  type RolloutPlan,
  type RolloutStatus,
} from '@pact-journal/journal-state/internal/rollouts';
import { nativeSha256 as sha256 } from '@pact-journal/journal-state/node';
import { aCommit, anIdentity, restoreFrom, vcluster } from '@pact-journal/journal-state/testing';
import { Agent, type WaitRequest, type World } from './agent.ts';
import { Bundles, type Offer, type ReadValues } from './bundles.ts';
import { SimulatedLeader, type AffectedNodes, type Led } from './leader.ts';
import { HANDOVER_SECONDS, type MachineEvent } from './machine.ts';
import { clockMs, SimulatedTime } from './timeline.ts';
import type { SimulatedItem, Value } from './values.ts';
import { outagesOf, seeded, type Faults, type Jobs } from './workload.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly nodeCount: number;
  readonly jobs: Jobs;
  readonly faults: Faults;
  /** The types of hardware differ only in something that the nodes do not report, such as a firmware. */
  readonly hidesTypes?: boolean;
  /** The policy names an observer, as in the example site. */
  readonly isObserved?: boolean;
  /** Each change can break jobs, so it needs a test job. */
  readonly changesSlurm?: boolean;
}

/** Replaces the default configuration, which has one file and one kernel, and whose changes affect all nodes. */
export interface Scenario extends Pick<World, 'record' | 'skipsRounds'> {
  /** The version of the journal's rules. */
  readonly rules: number;
  /** All hardware is repaired at this time, and no more fails. */
  readonly faultsUntil: number;
  readonly read: ReadValues;
  /** Commits the first values. */
  setUp(cluster: Cluster): void;
  affectedBy(cluster: Cluster, rollout: ActiveRollout): AffectedNodes;
  /** Receives a step of the leader that the journal has refused. */
  onRefusal(reason: string): void;
}

const TYPES = 10;
/** These cover the timeouts of an invitation or of silence, and the timeout of a boot. */
const [SHORT_TIMEOUT_SECONDS, BOOT_TIMEOUT_SECONDS] = [150, 1_000];

const readItems: ReadValues = (view, Node) => {
  const valueOf = (item: SimulatedItem): string =>
    view.effectiveItem({ Node }, 'kernel', `vm.${item}`)?.value ?? '';
  return { file: valueOf('file'), kernel: valueOf('kernel') };
};

export class Cluster implements World, Led {
  readonly time = new SimulatedTime();
  readonly jobs: Jobs;
  readonly agents: readonly Agent[];
  readonly byName: ReadonlyMap<string, Agent>;
  readonly skipsRounds: boolean;
  journal = new JournalState({ sha256 });
  frozen: ReadonlySet<string> = new Set();
  /** The most working machines that were drained and without a job at one time, apart from short handovers. A scenario counts its own. */
  mostDown = 0;
  readonly #names: readonly string[];
  readonly #kinds: NonNullable<AffectedNodes['kinds']>;
  readonly #affected = new Map<ActiveRollout, AffectedNodes>();
  readonly #bundles: Bundles;
  readonly #leader: SimulatedLeader;
  readonly #rules: number | undefined;
  readonly #scenario: Scenario | undefined;

  constructor(
    {
      seed,
      nodeCount,
      jobs,
      faults,
      hidesTypes = false,
      isObserved = false,
      changesSlurm = false,
    }: ClusterOptions,
    scenario?: Scenario,
  ) {
    this.#scenario = scenario;
    this.#rules = scenario?.rules ?? (changesSlurm ? RULES_FOR_SLURM : undefined);
    this.skipsRounds = scenario?.skipsRounds ?? false;
    this.#bundles = new Bundles(scenario?.read ?? readItems);
    this.#leader = new SimulatedLeader(this, isObserved);
    const random = seeded(seed);
    const oddType = Math.floor(random() * TYPES);
    const outages = outagesOf(faults, nodeCount, random, scenario?.faultsUntil);
    const typeAt = (at: number): number => Math.floor((at * TYPES) / nodeCount);
    const kinds = Array.from({ length: TYPES }, () => ({
      drains: false,
      isServer: false,
      ...(changesSlurm && { jobProof: 'slurm.conf' }),
    }));
    this.jobs = jobs;
    this.#names = outages.map((_, at) => `n${String(at).padStart(5, '0')}`);
    this.#kinds = new Map(
      kinds.flatMap((kind, type) =>
        this.#names.filter((_, at) => (hidesTypes ? 0 : typeAt(at)) === type).map((name) => [name, kind]),
      ),
    );
    this.agents = this.#names.map(
      (name, at) =>
        new Agent(
          name,
          this,
          { type: typeAt(at), hasDisk: random() < 0.5, isOddType: typeAt(at) === oddType },
          seeded(seed, name),
        ),
    );
    this.byName = new Map(this.agents.map((agent) => [agent.name, agent]));
    this.apply({ type: 'AssignNodes', author: anIdentity(), node_ids: this.#names, vcluster_id: 'compute' });
    if (scenario) scenario.setUp(this);
    else for (const item of ['file', 'kernel'] as const) this.change(item, 'old');
    for (const agent of this.agents) agent.values = this.bundleOf(agent.name).values;
    this.#bundles.forget();
    for (const [at, { machine }] of this.agents.entries()) machine.start(outages[at] ?? []);
  }

  get work(): SimulatedLeader['work'] {
    return this.#leader.work;
  }

  /** Starts a rollout, or commits without a plan. Returns the entry. */
  change(item: SimulatedItem, value: Value, rollout?: RolloutPlan): number {
    const entry = aCommit(vcluster('compute'), { kernel: { [`vm.${item}`]: value } });
    this.apply({ type: 'AppendEntry', entry, ...(rollout && { rollout }) });
    return this.journal.entryCount - 1;
  }

  /** Throws if the journal refuses the command. */
  apply(command: JournalCommand): void {
    const result = this.submit(command);
    if (result.type === 'ValidationError')
      throw new Error(`the journal has refused a command: ${JSON.stringify(result)}`);
  }

  /** Applies a step of the leader. */
  step(command: JournalCommand): void {
    if (this.#scenario === undefined) return this.apply(command);
    const result = this.submit(command);
    if (result.type === 'ValidationError') this.#scenario.onRefusal(result.reason);
  }

  /** Applies a command, and notifies the leader and the nodes. */
  submit(command: JournalCommand): CommandResult {
    const [{ entryCount }, time] = [this.journal, msToTimestamp(clockMs(this.time.now))];
    const { result } = this.journal.apply({
      command,
      time,
      ...(this.#rules !== undefined && { rules: this.#rules }),
    });
    if (this.journal.entryCount === entryCount) return result;
    const { nodes, rollout } = command.type === 'StepRollout' ? command : {};
    if (rollout === undefined)
      this.frozen = new Set(this.#names.filter((name) => this.journal.nodeState(name) === 'Emergency'));
    if (rollout === undefined || ['complete', 'settle', 'undo'].includes(rollout.step))
      this.#affected.clear();
    this.#leader.wake(rollout === undefined || rollout.step === 'invite' ? SHORT_TIMEOUT_SECONDS : 0);
    this.#refresh(nodes);
    return result;
  }

  /** Builds the bundles of these nodes again, or of all. A step can also change the duty of other nodes that are out of service. */
  #refresh(nodes: readonly string[] | undefined): void {
    const unused = this.#scenario ? this.agents.filter(({ machine }) => machine.unusedSince < Infinity) : [];
    const names = nodes && [...nodes, ...unused.map(({ name }) => name)];
    this.#bundles.forget(names);
    for (const name of names ?? this.#names) this.byName.get(name)?.compare();
  }

  status(id: number): RolloutStatus | undefined {
    return toEnd(this.journal.rollouts.statusSteps(id, this.#leader.verdicts.get(id)));
  }

  /** The new leader starts from a snapshot. */
  changeLeader(): void {
    this.journal = restoreFrom(this.journal.snapshot(), { sha256 });
    this.#bundles.forget();
    this.#leader.restart();
    if (this.skipsRounds) this.#leader.wake(BOOT_TIMEOUT_SECONDS);
  }

  /** Runs for at most this long, and calls `isDone` after each round of the leader. Returns false if it has not become true. */
  run(seconds: number, isDone: () => boolean = () => false): boolean {
    const { time } = this;
    for (const end = time.now + seconds; time.now < end;) {
      time.advance();
      if (!this.#leader.isDue) continue;
      if (this.#scenario === undefined) this.#countDown();
      this.#leader.round();
      if (isDone()) return true;
    }
    return false;
  }

  affectedBy(rollout: ActiveRollout): AffectedNodes {
    if (this.#scenario === undefined) return { affected: this.#names, kinds: this.#kinds };
    const known = this.#affected.get(rollout) ?? this.#scenario.affectedBy(this, rollout);
    this.#affected.set(rollout, known);
    return known;
  }

  bundleOf(name: string): Offer {
    return this.#bundles.of(this.journal, name);
  }

  hear(agent: Agent, progress: WaitRequest): void {
    this.#leader.hear(agent, progress);
  }

  record(agent: Agent, event: MachineEvent): void {
    if (this.skipsRounds && event === 'break') this.#leader.wake(BOOT_TIMEOUT_SECONDS);
    this.#scenario?.record(agent, event);
  }

  #countDown(): void {
    const { now } = this.time;
    let down = 0;
    for (const { machine, isFaulty } of this.agents)
      if (machine.brokeAt > now && !isFaulty && now - machine.unusedSince > HANDOVER_SECONDS) down += 1;
    this.mostDown = Math.max(this.mostDown, down);
  }
}
