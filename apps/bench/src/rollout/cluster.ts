/** Simulated machines around a real member in memory. Changes take the same path as in the server, from the request to each bundle. */
import { aUser, MemoryGroup, MemoryNode, type MemoryMember } from '@pact-journal/fleet/internal/testing';
import type { User } from '@pact-journal/journal-auth';
import { fromJson, journal, toJson } from '@pact-journal/journal-proto';
import type { JournalCommand, JournalState, VClusterPolicy } from '@pact-journal/journal-state';
import type { ChangeOutcome, DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, anIdentity, aPolicy, vcluster } from '@pact-journal/journal-state/testing';
import { Agent, type World } from './agent.ts';
import type { Machine, MachineEvent } from './machine.ts';
import { OBSERVER, SimulatedObserver, type Observed } from './observer.ts';
import { COMPUTE, SiteFields } from './site.ts';
import { SimulatedTime } from './timeline.ts';
import type { FieldValues } from './values.ts';
import { outagesOf, seeded, type Faults, type Jobs } from './workload.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly nodeCount: number;
  readonly jobs: Jobs;
  readonly faults: Faults;
  /** The types of hardware differ only in something that the nodes do not report, such as a firmware. */
  readonly hidesTypes?: boolean;
  /** The policy names an observer, and the nodes have Slurm support, as in the example site. So a reboot needs a test job. */
  readonly isObserved?: boolean;
  /** The site has no policy `rollout`, so a change with waves gets a strict plan. */
  readonly isStrict?: boolean;
  /** The policy `max_draining`, unless it is empty. */
  readonly maxDraining?: string;
  /** The files belong to Slurm, so each change of one needs a test job. */
  readonly changesSlurm?: boolean;
}

/** Replaces the default configuration, which has one file and one kernel. */
export interface Scenario extends Pick<World, 'record' | 'skipsRounds'> {
  readonly first: FieldValues;
  /** All hardware is repaired at this time, and no more fails. */
  readonly faultsUntil: number;
  /** Receives a step of the leader that the journal has refused. */
  onRefusal(reason: string): void;
}

/** The policy of the example site. */
export const WAVES = '1,10%,100%';
export const PLATFORM_ADMIN = aUser('root@example.org');
const TYPES = 10;
const FIRST_VALUES: FieldValues = { file: 'old', kernel: 'old' };

const factsOf = (type: number): string =>
  `cpus=64 sockets=2 cores_per_socket=32 threads_per_core=1 memory_mib=262144 gpus=0 cpu_model=model${String(type)} gpu_models=none interfaces=eth0 kernel=6.1 image=none`;

export class Cluster implements World, Observed {
  readonly time: SimulatedTime;
  readonly jobs: Jobs;
  readonly site: SiteFields;
  readonly agents: readonly Agent[];
  readonly byName: ReadonlyMap<string, Agent>;
  readonly skipsRounds: boolean;
  /** The most working machines that were drained and being changed at one time. A scenario counts its own. */
  mostDown = 0;
  readonly #options: ClusterOptions;
  readonly #scenario: Scenario | undefined;
  readonly #group: MemoryGroup;
  #member: MemoryMember;
  /** The time stands still until this work has ended. */
  readonly #pending: (() => Promise<unknown>)[] = [];

  private constructor(
    options: ClusterOptions,
    scenario: Scenario | undefined,
    time: SimulatedTime,
    group: MemoryGroup,
  ) {
    const { nodeCount, seed } = options;
    this.#options = options;
    this.#scenario = scenario;
    this.#group = group;
    this.#member = group.leader;
    this.time = time;
    this.jobs = options.jobs;
    this.skipsRounds = scenario?.skipsRounds ?? false;
    this.site = new SiteFields(
      Object.keys(scenario?.first ?? FIRST_VALUES),
      options.changesSlurm ? '/etc/slurm' : '/etc/site',
    );
    const random = seeded(seed, 'hardware');
    const oddType = Math.floor(random() * TYPES);
    this.agents = Array.from({ length: nodeCount }, (_, at) => {
      const name = `n${String(at).padStart(5, '0')}`;
      const type = Math.floor((at * TYPES) / nodeCount);
      const traits = { type, hasDisk: random() < 0.5, isOddType: type === oddType };
      return new Agent(this.#connect(name), this, traits, seeded(seed, name));
    });
    this.byName = new Map(this.agents.map((agent) => [agent.name, agent]));
  }

  /** Resolves when the working machines follow the journal. */
  static async start(options: ClusterOptions, scenario?: Scenario): Promise<Cluster> {
    const time = new SimulatedTime();
    const onWarning = (message: string, fields: object): void => {
      if ('err' in fields) cluster.#refused(`${message}: ${String(fields.err)}`);
    };
    // Repeated requests are no news, and would be most of the work.
    const group = await MemoryGroup.start({ timers: time.timers, waitMs: Infinity, onWarning });
    const cluster = new Cluster(options, scenario, time, group);
    await cluster.#setUp();
    return cluster;
  }

  get journal(): JournalState {
    return this.#member.state;
  }

  get member(): MemoryMember {
    return this.#member;
  }

  /** Requests a change as a client does. Rejects with the `RpcError` of a refusal. */
  async submit(
    values: FieldValues,
    options: DeliveryOptions,
    user: User = PLATFORM_ADMIN,
  ): Promise<ChangeOutcome> {
    const { contents, entry } = this.site.declare(this.journal, values);
    for (const text of contents) await this.#store(text, user);
    const subject = { $case: 'entry', value: toJson(entry) } as const;
    const request = journal.SubmitChangeRequest.create({ subject, options: toJson(options) });
    const { result } = await this.#member.call(user, journal.ChangeServiceDefinition.submitChange, request);
    return fromJson<ChangeOutcome>(result, 'result');
  }

  async steer(sequence: number, action: 'pause' | 'resume' | 'abort'): Promise<void> {
    const request = journal.SteerRolloutRequest.create({ sequence, action });
    await this.#member.call(PLATFORM_ADMIN, journal.RolloutServiceDefinition.steerRollout, request);
  }

  async status(sequence: number): Promise<RolloutStatus> {
    const { listRollouts } = journal.RolloutServiceDefinition;
    const { rollouts } = await this.#member.call(PLATFORM_ADMIN, listRollouts, { sequence, ended: 1 });
    return fromJson<RolloutStatus>(rollouts[0] ?? new Uint8Array(), 'rollout');
  }

  /** Commits a command that only sets the scene, without a plan or a check of rights. */
  commit(command: JournalCommand): ReturnType<MemoryMember['host']['writer']['submitOwn']> {
    return this.#member.host.writer.submitOwn(command);
  }

  /** Returns the policy of the compute nodes, with these fields. */
  policyWith(fields: Partial<VClusterPolicy> = {}): VClusterPolicy {
    const { isObserved, isStrict, maxDraining = '' } = this.#options;
    return aPolicy(COMPUTE, {
      ...(!isStrict && { rollout: WAVES }),
      ...(isObserved && { observers: [OBSERVER] }),
      ...(maxDraining !== '' && { max_draining: maxDraining }),
      ...fields,
    });
  }

  /** The member restarts from its disk. So the new leader knows no earlier contact, and the nodes send their requests again. */
  async changeLeader(): Promise<void> {
    this.#member = await this.#group.restart(1);
    await this.#group.awaitLeader();
    this.#reportHardware();
  }

  /** Runs `work` after this time. It takes no simulated time, and its error ends the run. */
  later(seconds: number, work: () => Promise<unknown>): void {
    this.time.after(seconds, () => this.#pending.push(work));
  }

  /** Runs for at most this long, and calls `isDone` whenever something has happened. Returns false if it has not become true. */
  async run(seconds: number, isDone: () => boolean = () => false): Promise<boolean> {
    const { timers } = this.time;
    const endMs = timers.now() + Math.ceil(seconds) * 1000;
    while (await timers.advance(endMs - timers.now(), () => this.#pending.length > 0 || isDone())) {
      if (this.#pending.length === 0) return true;
      for (const work of this.#pending.splice(0)) await work();
    }
    return false;
  }

  stop(): Promise<void> {
    return this.#group.stop();
  }

  machineOf(name: string): Machine | undefined {
    return this.byName.get(name)?.machine;
  }

  record(agent: Agent, event: MachineEvent): void {
    if (this.#scenario !== undefined) this.#scenario.record(agent, event);
    else if (event === 'resume') this.#countDown();
  }

  #connect(name: string): MemoryNode {
    return new MemoryNode(name, () => this.#member);
  }

  #refused(reason: string): void {
    if (this.#scenario !== undefined) this.#scenario.onRefusal(reason);
    else this.#pending.push(() => Promise.reject(new Error(reason)));
  }

  async #setUp(): Promise<void> {
    const { faults, isObserved, nodeCount, seed } = this.#options;
    const author = anIdentity();
    await this.commit({
      type: 'AssignNodes',
      author,
      node_ids: [...this.byName.keys()],
      vcluster_id: COMPUTE,
    });
    await this.commit({ type: 'AssignNode', author, node_id: OBSERVER, vcluster_id: 'login' });
    await this.commit({ type: 'SetPolicy', author, vcluster_id: COMPUTE, policy: this.policyWith() });
    if (isObserved) {
      const files = { [SLURM_PATH]: await this.#store('# The defaults\n', PLATFORM_ADMIN) };
      await this.commit({
        type: 'AppendEntry',
        entry: aCommit(vcluster(COMPUTE), { files, services: { 'slurmd.service': 'enabled' } }),
      });
      await this.commit({ type: 'AppendEntry', entry: aCommit(vcluster('login'), { files }) });
    }
    for (const [field, value] of Object.entries(this.#scenario?.first ?? FIRST_VALUES))
      await this.submit({ [field]: value }, { now: true });
    this.#reportHardware();
    const outages = outagesOf(faults, nodeCount, seeded(seed, 'outages'), this.#scenario?.faultsUntil);
    for (const [at, agent] of this.agents.entries()) agent.start(outages[at] ?? []);
    if (isObserved) new SimulatedObserver(this.#connect(OBSERVER), this).follow();
    await this.run(2);
  }

  /** Returns the hash of the content. */
  async #store(text: string, user: User): Promise<string> {
    const request = journal.StoreContentRequest.create({ content: Buffer.from(text), targetsChecked: true });
    return (await this.#member.call(user, journal.FileServiceDefinition.storeContent, request)).hash;
  }

  #reportHardware(): void {
    for (const { name, type } of this.agents)
      if (!this.#member.parts.hardware.report(name, factsOf(this.#options.hidesTypes ? 0 : type)))
        throw new Error('assertion failed: the member accepts the simulated hardware');
  }

  /** Call this before a machine resumes, because the number only grows until then. */
  #countDown(): void {
    const { now } = this.time;
    let down = 0;
    for (const { isChanging, isFaulty, machine } of this.agents)
      if (machine.brokeAt > now && !isFaulty && isChanging) down += 1;
    this.mostDown = Math.max(this.mostDown, down);
  }
}
