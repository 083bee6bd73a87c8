import { SeededRandom, toNodeId } from '../src/core/index.ts';
import type { EntryId, NodeId, RaftEvent, Term } from '../src/core/index.ts';
import type { Member } from '../src/runtime/interfaces.ts';
import { Client } from './clients.ts';
import type { ClientView } from './clients.ts';
import { FaultCounts, SLOW_STEPS } from './faults.ts';
import { checkHangingMembers } from './hanging-members.ts';
import { Host } from './host.ts';
import type { HostHooks, Tuning } from './host.ts';
import { checkLossyCatchUp } from './lossy-catch-up.ts';
import { Nemesis } from './nemesis.ts';
import { Oracle, Violation } from './oracle.ts';
import { SimClock } from './sim-clock.ts';
import { NO_FAULTS, SimNetwork } from './sim-network.ts';
import { checkSlowMember } from './slow-member.ts';
import { TraceHash } from './trace-hash.ts';
import { planWorld, SPLIT_BATCHES, TICK_MS } from './tuning.ts';
import type { WorldPlan } from './tuning.ts';
import { hasForwarding, hasShortcuts, setPromptReads } from './shortcuts.ts';

/** The result of one simulation. */
export interface RunResult {
  readonly seed: number;
  readonly ticks: number;
  readonly violation: Error | undefined;
  readonly faults: FaultCounts;
  readonly traceHash: string;
}

/** Maximum number of machines, including removed ones. */
const MAX_HOSTS = 11;
/** After the last fault, the cluster must work again within this time. */
const RECOVERY_MS = 15_000;
/**
 * What follows the recovery, by the seed's remainder. The seeds with a slow member also have slow steps before, which leave less time for
 * other faults. Those with busy members have them only during the faults. The mutants' first seeds depend on this order.
 */
const SCENARIOS = [
  'busyMembers',
  'lossyCatchUp',
  'slowMember',
  undefined,
  'lossyCatchUp',
  'hanging',
] as const;
/** Longer than a simulation, so that only the quicker retries can repair a loss. */
const NO_TIMEOUT_MS = 60_000;
const SCENARIO_TUNING: Readonly<Partial<Record<string, Tuning>>> = {
  busyMembers: SPLIT_BATCHES,
  lossyCatchUp: { snapshotTimeoutMs: NO_TIMEOUT_MS },
};
const BURST_ENTRIES = 40;
/** The longest fault is the reinstallation of a machine. */
const SETTLE_MS = 1_500;

type Run = (durationMs: number) => Promise<void>;

/** One simulation: hosts, a network, clients, and a nemesis that causes faults. */
export class World {
  readonly clock = new SimClock();
  readonly random: SeededRandom;
  readonly faults = new FaultCounts();
  readonly network: SimNetwork;
  readonly hosts = new Map<NodeId, Host>();
  readonly #seed: number;
  readonly #plan: WorldPlan;
  readonly #oracle: Oracle;
  readonly #trace = new TraceHash();
  readonly #clients: Client[] = [];
  /** New leaders whose logs are not checked yet, with their terms. */
  readonly #unchecked = new Map<Host, Term>();
  /** Hosts that never restart. */
  readonly #lost = new Set<NodeId>();
  #nemesis: Nemesis | undefined;
  #chaos = true;
  #quietUntil = 0;
  #violation: Error | undefined;

  constructor(seed: number) {
    this.#seed = seed;
    this.random = new SeededRandom(seed);
    const plan = planWorld(this.random);
    this.#plan = { ...plan, tuning: { ...plan.tuning, ...SCENARIO_TUNING[this.#scenario ?? ''] } };
    this.#oracle = new Oracle(() => [...this.hosts].map(([id, host]) => [id, host.disk] as const));
    this.network = new SimNetwork(this.clock, this.random, this.faults);
    this.network.quality = this.#plan.network;
    this.network.signalsEnds = hasShortcuts(seed);
    setPromptReads(hasShortcuts(seed));
    this.network.onSend = (message) => {
      this.#guard(() => this.#oracle.sent(message, this.hosts.get(message.from)?.disk));
    };
    this.network.onArrival = ({ type, from, to, term, index, commit }) => {
      this.#trace.add(this.clock.now);
      this.#trace.addText(type);
      for (const value of [from, to, term, index, commit]) this.#trace.add(value);
    };
  }

  async run(): Promise<RunResult> {
    this.#bootstrap();
    const observe = (): void => this.#guard(() => this.#checkLeaders());
    const broken = (): boolean => this.#violation !== undefined;
    await this.clock.run(this.#plan.chaosMs, observe, broken);
    if (!broken()) {
      this.#endFaults();
      let converged = false;
      const done = (): boolean => broken() || converged;
      const probe = (): void => {
        if (done()) return;
        // A host that was stopping when the faults ended may be down only now.
        for (const host of this.hosts.values()) this.#restart(host);
        this.#probe().then(
          (well) => {
            converged ||= well;
          },
          (error: unknown) => this.#reportViolation(error),
        );
        this.clock.schedule(50, probe);
      };
      probe();
      await this.clock.run(RECOVERY_MS, observe, done);
      const waiting = [...this.hosts.values()].filter(({ hasAllData }) => !hasAllData).map(({ id }) => id);
      if (!done() && !this.#oracle.cannotCommitWithout(new Set([...this.#lost, ...waiting]))) {
        this.#reportViolation(new Violation('liveness', this.#describeHosts()));
      } else if (done() && !broken()) {
        await this.#runScenario((durationMs) => this.clock.run(durationMs, observe, broken)).catch(
          (error: unknown) => this.#reportViolation(error),
        );
      }
    }
    return {
      seed: this.#seed,
      ticks: Math.round(this.clock.now / TICK_MS),
      violation: this.#violation,
      faults: this.faults,
      traceHash: this.#trace.digest(),
    };
  }

  leader(): Host | undefined {
    let best: Host | undefined;
    for (const host of this.hosts.values()) {
      if (host.leadsTerm > (best?.leadsTerm ?? 0)) best = host;
    }
    return best;
  }

  addHost(): Host | undefined {
    if (this.hosts.size >= MAX_HOSTS) return undefined;
    const host = this.#newHost(toNodeId(this.hosts.size + 1), undefined);
    host.start();
    return host;
  }

  canLose(id: NodeId): boolean {
    // If the only initial member lost its data, it would create a new cluster at once, before it could contact the
    // others.
    return this.#plan.initialVoters > 1 && this.#oracle.selectExpendable([id]).length > 0;
  }

  newest(): EntryId | undefined {
    return this.#oracle.newest;
  }

  pauseFaults(durationMs: number): void {
    this.#quietUntil = Math.max(this.#quietUntil, this.clock.now + durationMs);
    this.network.heal();
    this.network.quality = NO_FAULTS;
    for (const host of this.hosts.values()) host.clearFaults();
    this.clock.schedule(durationMs, () => {
      if (this.#chaos && !this.isQuiet()) this.network.quality = this.#plan.network;
    });
  }

  isQuiet(): boolean {
    return this.clock.now < this.#quietUntil;
  }

  get #scenario(): (typeof SCENARIOS)[number] {
    return SCENARIOS[this.#seed % SCENARIOS.length];
  }

  #slowDown(host: Host | undefined): void {
    if (host !== undefined) host.slowStep = SLOW_STEPS[this.random.nextInt(SLOW_STEPS.length)];
  }

  /** Gives the members different speeds, and the leader a burst that they get as one batch. */
  #keepBusy(): void {
    for (const host of this.hosts.values()) host.applyCostMs = this.random.nextInt(8);
    this.faults.count('busy_apply');
    const leader = this.leader();
    if (leader === undefined) return;
    for (let count = 0; count < BURST_ENTRIES; count += 1) void this.#clients[0]?.write(leader);
  }

  async #runScenario(run: Run): Promise<void> {
    if (this.#scenario === undefined || this.#scenario === 'busyMembers') return;
    for (const host of this.hosts.values()) host.clearFaults();
    if (this.#scenario === 'hanging') return await this.#hangSome(run);
    const [leader, joiner] = [this.leader(), this.addHost()];
    if (leader?.node === undefined || joiner === undefined) return;
    const { node } = leader;
    const scene = { leader: node, isLeaderUp: () => leader.node === node, joiner, run };
    if (this.#scenario === 'lossyCatchUp')
      return this.faults.count(
        'loss_in_catch_up',
        await checkLossyCatchUp({ ...scene, network: this.network }),
      );
    this.#slowDown(joiner);
    const { logRetentionMaxEntries = 0 } = this.#plan.tuning;
    const write = (): void => void this.#clients[0]?.write(leader);
    await checkSlowMember({ ...scene, logRetentionMaxEntries, write });
  }

  async #hangSome(run: Run): Promise<void> {
    // The faults that are still scheduled must end first.
    await run(SETTLE_MS);
    const status = this.leader()?.node?.status();
    const [client] = this.#clients;
    if (status === undefined || client === undefined) return;
    const voters = status.confState.voters
      .flatMap((id) => this.hosts.get(id) ?? [])
      .filter(({ hasAllData, node }) => hasAllData && node !== undefined);
    if (2 * voters.length <= status.confState.voters.length) return;
    const hanging = await checkHangingMembers({
      random: this.random,
      voters,
      leader: () => this.leader(),
      canLoseOne: 2 * (voters.length - 1) > status.confState.voters.length,
      write: (leader) => client.write(leader),
      run,
    });
    this.faults.count('hanging_apply', hanging);
  }

  #bootstrap(): void {
    const { initialVoters, clients, faultEveryMs } = this.#plan;
    const members = Array.from({ length: initialVoters }, (_, position): Member => {
      const id = toNodeId(position + 1);
      return { id, address: `host-${id}`, attributes: {} };
    });
    const voters = members.map((member) => ({ ...member, role: 'voter' }) as const);
    this.#oracle.configured(0, voters);
    for (const { id } of members) this.#newHost(id, { members });
    for (const host of this.hosts.values()) host.start();
    const view: ClientView = {
      clock: this.clock,
      random: this.random,
      oracle: this.#oracle,
      hosts: () => [...this.hosts.values()],
      leader: () => this.leader(),
      forwards: hasForwarding(this.#seed),
      guard: (check) => this.#guard(check),
    };
    for (let i = 0; i < clients; i += 1) {
      const client = new Client(view, `client${i}`);
      this.#clients.push(client);
      client.start();
    }
    const nemesis = new Nemesis(this);
    this.#nemesis = nemesis;
    const nextFault = (): void => {
      if (!this.#chaos) return;
      this.#guard(() => nemesis.injectFault());
      if (this.#scenario === 'slowMember' && !this.isQuiet() && this.random.nextInt(8) === 0)
        this.#slowDown([...this.hosts.values()][this.random.nextInt(this.hosts.size)]);
      if (this.#scenario === 'busyMembers' && !this.isQuiet() && this.random.nextInt(4) === 0)
        this.#keepBusy();
      this.clock.schedule(1 + this.random.nextInt(2 * faultEveryMs), nextFault);
    };
    // This is usually enough time for the first election.
    this.clock.schedule(this.random.nextInt(400), nextFault);
  }

  #newHost(id: NodeId, bootstrap: { readonly members: readonly Member[] } | undefined): Host {
    const { clock, network, random } = this;
    const { tuning } = this.#plan;
    const host = new Host(id, { clock, network, random, tuning, hooks: this.#hooks() }, bootstrap);
    this.hosts.set(id, host);
    return host;
  }

  #hooks(): HostHooks {
    return {
      onCoreEvent: (host, event) => this.#guard(() => this.#onCoreEvent(host, event)),
      onApplied: (host, entry) => this.#guard(() => this.#oracle.applied(host.id, entry)),
      onRestored: (host, machine) => this.#guard(() => this.#oracle.restored(host.id, machine.records)),
      onDurable: (host, entries) => this.#guard(() => this.#oracle.logWritten(host.id, entries, host.disk)),
      onMembership: (_host, { index, members }) => this.#oracle.configured(index, members),
      onSnapshot: (_host, what) =>
        this.faults.count(what === 'taken' ? 'snapshot_taken' : 'snapshot_installed'),
      onSlow: (step) => this.faults.count(`slow_${step}`),
      onCrash: (host) => {
        this.faults.count('crash');
        this.clock.schedule(this.random.nextInt(100), () => this.#restart(host));
      },
      onFatal: (host, error, injected) => {
        if (!injected) this.#failed(host, 'nodes fail only after disk errors', error);
        else this.clock.schedule(20 + this.random.nextInt(100), () => this.#restart(host));
      },
      onStartFailed: (host, error) => this.#failed(host, 'nodes start after a crash', error),
    };
  }

  #failed({ id }: Host, invariant: string, error: unknown): void {
    this.#reportViolation(new Violation(invariant, `node ${id}: ${describe(error)}`));
  }

  #restart(host: Host): void {
    if (host.up || this.#lost.has(host.id)) return;
    this.faults.count('restart');
    host.start();
  }

  #onCoreEvent(host: Host, event: RaftEvent): void {
    if (event.type !== 'roleChanged') return;
    this.#trace.add(event.term);
    this.#trace.addText(event.role);
    this.#unchecked.delete(host);
    if (event.role !== 'leader') return;
    this.#oracle.leaderElected(host.id, event.term, host.disk);
    this.#unchecked.set(host, event.term);
    if (this.#chaos) this.#nemesis?.leaderElected(host);
  }

  /** Checks the logs of new leaders. Waits until a log is long enough, because some entries are perhaps not written yet. */
  #checkLeaders(): void {
    for (const [host, term] of this.#unchecked) {
      const { logStore } = host;
      if (logStore === undefined) {
        this.#unchecked.delete(host);
        continue;
      }
      if (logStore.lastIndex() < this.#oracle.lastCommitted) continue;
      this.#unchecked.delete(host);
      this.#oracle.leaderLog(host.id, term, (wanted, index) => {
        if (index < logStore.firstIndex() || index > logStore.lastIndex()) return undefined;
        return logStore.term(index) === wanted;
      });
    }
  }

  /** Ends all faults. Some hosts are lost permanently. */
  #endFaults(): void {
    this.#chaos = false;
    for (const client of this.#clients) client.stop();
    this.network.heal();
    this.network.quality = NO_FAULTS;
    for (const host of this.hosts.values()) {
      host.slowDisk(0);
      host.slowStep = undefined;
      host.applyCostMs = 0;
    }
    const hosts = [...this.hosts.values()];
    if (hosts.some(({ node }) => node?.status().membershipChangePending === true)) return;
    // A host without all data needs all others.
    if (hosts.some((host) => !host.hasAllData)) return;
    // Lose some hosts permanently. The others still have a majority.
    const candidates = hosts.filter(() => this.random.nextInt(3) > 0).map(({ id }) => id);
    for (const id of this.#oracle.selectExpendable(candidates)) {
      this.#lost.add(id);
      this.hosts.get(id)?.crash();
      this.faults.count('machine_lost');
    }
  }

  /** Returns true if the cluster accepts writes, is not in a joint configuration, and all members are up to date. */
  async #probe(): Promise<boolean> {
    const leader = this.leader();
    const [client] = this.#clients;
    const floor = this.#oracle.readFloor();
    if (leader === undefined || client === undefined || !(await client.write(leader))) return false;
    const status = leader.node?.status();
    if (status === undefined || status.members.some(({ role }) => role !== 'voter' && role !== 'learner'))
      return false;
    client.read(leader);
    return status.members.every(({ id }) => this.#lost.has(id) || (this.hosts.get(id)?.seen ?? 0) >= floor);
  }

  #describeHosts(): string {
    const hosts = [...this.hosts.values()].map((host) => {
      const status = host.node?.status();
      const members = status?.members.map(({ id, role }) => `${id}:${role}`).join(' ');
      const waits =
        status?.participation.waiting === undefined ? '' : ` waiting (${status.participation.waiting})`;
      return `node ${host.id} ${status?.role ?? 'down'}${waits} term ${status?.term} applied ${status?.appliedIndex} [${members}]`;
    });
    return `no recovery within ${RECOVERY_MS} ms: ${hosts.join('; ')}`;
  }

  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#reportViolation(error);
    }
  }

  #reportViolation(error: unknown): void {
    this.#violation ??= error instanceof Error ? error : new Error(String(error));
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'code' in error ? `${String(error.code)}: ${error.message}` : error.message;
}
