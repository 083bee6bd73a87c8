import { toNodeId } from '../../core/ids.ts';
import { SeededRandom } from '../../core/random.ts';
import { isRaftError } from '../../runtime/errors.ts';
import type { Member, AsyncStateMachine } from '../../runtime/interfaces.ts';
import { checkMethods } from '../../runtime/options.ts';
import { RaftNode } from '../../runtime/raft-node.ts';
import { checkSnapshot } from '../../runtime/storage/machine-snapshot.ts';
import { ManualClock } from '../manual-clock.ts';
import { MemoryLogStore } from '../memory-log-store.ts';
import { MemoryNetwork } from '../memory-network.ts';
import { MemorySnapshotStore } from '../memory-snapshot-store.ts';
import type { SimulationOptions } from './options.ts';
import { quoted, Reference, stateOf } from './reference.ts';
import type { ScriptAction } from './script.ts';
import { beginUpgrade } from './upgrade.ts';
import { closeMachine, WatchedMachine } from './watched-machine.ts';

interface Host {
  readonly member: Member;
  readonly disk: string;
  /** True while the host runs the previous release. */
  isOld: boolean;
  logStore: MemoryLogStore;
  snapshotStore: MemorySnapshotStore;
  node?: RaftNode<unknown> | undefined;
  /** Undefined while the host is down. */
  crash?: (() => Promise<void>) | undefined;
}

const STEP_MS = 50;
const RECOVERY_STEPS = 2_000;
const TUNING = { tickIntervalMs: STEP_MS, electionTicks: 4, commitIndexDelayMs: 0, snapshotTimeoutMs: 500 };
const memberOf = (id: number): Member => ({ id: toNodeId(id), address: `member-${id}`, attributes: {} });
const randomOf = (seed: number): ((bound: number) => number) => {
  const random = new SeededRandom(seed);
  return (bound) => random.nextInt(bound);
};
let disks = 0;
const newDisk = (): string => `disk-${(disks += 1)}`;

/** One run: real nodes on the stores, the network and the clock in memory. */
export class SimulatedGroup<Machine extends AsyncStateMachine<unknown>> {
  /** See `Reference.isUnchanged`. It is set at the end of a run. */
  isUnchanged = false;
  /** The commands and faults so far, for people. */
  readonly trace: string[] = [];
  /** The number of actions that have begun. */
  position = 0;
  readonly #options: SimulationOptions<Machine>;
  readonly #batchSize: number;
  readonly #counts: Record<string, number>;
  readonly #random: (bound: number) => number;
  readonly #clock = new ManualClock();
  readonly #network = new MemoryNetwork({ clock: this.#clock });
  readonly #founders = [1, 2, 3].map(memberOf);
  readonly #hosts: Host[] = [];
  readonly #jobs: (() => Promise<void>)[] = [];
  readonly #failures: unknown[] = [];
  #hasFaults = false;

  constructor(
    options: SimulationOptions<Machine>,
    seed: number,
    batchSize: number,
    counts: Record<string, number>,
  ) {
    this.#random = randomOf(seed);
    this.#options = options;
    this.#batchSize = batchSize;
    this.#counts = counts;
  }

  async run(script: readonly ScriptAction[]): Promise<void> {
    const machine = await this.#options.create(newDisk());
    let previous: AsyncStateMachine<unknown> | undefined;
    try {
      checkMethods({ stateMachine: machine }, ['stateMachine']);
      await checkSnapshot(machine, true);
      previous = await this.#options.previous?.(newDisk());
      if (previous !== undefined) checkMethods({ stateMachine: previous }, ['stateMachine']);
      const upgrade = previous && (await beginUpgrade(previous, machine));
      const states = { state: await stateOf(machine), previousState: previous && (await stateOf(previous)) };
      const reference = new Reference(machine, states, this.#options, this.#random(2 ** 31), upgrade);
      this.#founders.forEach(() => this.#addHost());
      await this.#recover(reference);
      for (const action of script) {
        this.position += 1;
        if (action.kind === 'command') this.#propose(action);
        else if (action.kind === 'fault') await this.#injectFault(randomOf(action.seed), reference);
        else if (action.kind === 'upgrade') await this.#upgradeNext(reference);
        else await this.#step();
      }
      await this.#recover(reference);
      // Even a short run completes the upgrade, and applies a command after it.
      while (reference.at(Infinity).previousState !== undefined) {
        await this.#upgradeNext(reference);
        await this.#recover(reference);
        this.#propose({ kind: 'command', seed: this.#random(2 ** 31) });
        await this.#recover(reference);
      }
      this.trace.push('restart all members');
      for (const host of this.#hosts) await host.crash?.();
      await this.#recover(reference);
      this.#count('commands', reference.commands);
      this.isUnchanged = reference.isUnchanged;
    } finally {
      for (const host of this.#hosts) await host.crash?.();
      await closeMachine(machine);
      if (previous !== undefined) await closeMachine(previous);
    }
  }

  /** Restarts one member with the new release. */
  async #upgradeNext(reference: Reference<Machine>): Promise<void> {
    const host = this.#hosts.find(({ isOld }) => isOld);
    if (host === undefined || reference.upgrade === undefined) return;
    this.#count('upgrades');
    this.trace.push(`upgrade member ${host.member.id}`);
    await host.crash?.();
    host.isOld = false;
    await this.#start(host, reference);
    reference.upgrade.isComplete = !this.#hosts.some(({ isOld }) => isOld);
  }

  async #step(): Promise<void> {
    this.#count('steps');
    await this.#clock.advance(STEP_MS);
    while (this.#failures.length === 0 && this.#jobs.length > 0) {
      for (const job of this.#jobs.splice(0)) await job();
      await this.#clock.settle();
    }
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  #propose(action: ScriptAction): void {
    const leader = this.#leader();
    if (leader === undefined) return;
    const command = (action.command ??= this.#options.command(randomOf(action.seed)));
    const data = typeof command === 'string' ? new TextEncoder().encode(command) : command;
    this.trace.push(`propose ${quoted(data)}`);
    leader
      .propose(data)
      .catch((error: unknown) => isRaftError(error, 'invalidArgument') && this.#fail(error));
  }

  async #injectFault(random: (bound: number) => number, reference: Reference<Machine>): Promise<void> {
    const leader = this.#leader();
    const members = leader?.status().members ?? [];
    const id = members[random(members.length)]?.id;
    const kind = random(7);
    if (leader === undefined || id === undefined || kind > 4) return await this.#repair(reference);
    this.#hasFaults ||= kind < 3;
    if (kind === 0) {
      this.#count('crashes');
      this.trace.push(`crash member ${id}`);
      await this.#hosts[id - 1]?.crash?.();
    } else if (kind < 3) {
      this.#count('partitions');
      this.trace.push(`cut off member ${id}`);
      this.#network.heal();
      this.#network.isolate(id);
    } else if (kind === 3) {
      this.trace.push(`save a snapshot on member ${id}`);
      this.#hosts[id - 1]?.node?.snapshot().catch(() => undefined);
    } else {
      this.trace.push(members.length > 3 ? `remove member ${id}` : 'add a member');
      const change =
        members.length > 3
          ? leader.remove(id)
          : leader.addLearner(this.#addHost(), { promoteWhenCaughtUp: true });
      change.then(() => this.#count('membershipChanges')).catch(() => undefined);
    }
  }

  async #repair(reference: Reference<Machine>): Promise<void> {
    if (this.#hasFaults) this.trace.push('end the faults');
    this.#hasFaults = false;
    this.#network.heal();
    for (const host of this.#hosts) if (host.crash === undefined) await this.#start(host, reference);
  }

  /** Ends all faults, and waits until all members have applied the leader's log. */
  async #recover(reference: Reference<Machine>): Promise<void> {
    await this.#repair(reference);
    for (let step = 0; step < RECOVERY_STEPS; step += 1) {
      await this.#step();
      const { members, lastIndex } = this.#leader()?.status() ?? {};
      if (members?.every(({ id }) => this.#hosts[id - 1]?.node?.status().appliedIndex === lastIndex) === true)
        return;
    }
    throw new Error('the group did not recover after the faults; please report this as a bug of raft-core');
  }

  #leader(): RaftNode<unknown> | undefined {
    const leaders = this.#hosts.flatMap(({ node }) => (node?.status().role === 'leader' ? [node] : []));
    return leaders.sort((a, b) => b.status().term - a.status().term)[0];
  }

  #addHost(): Member {
    const member = memberOf(this.#hosts.length + 1);
    // Commands and crashes arrive while a snapshot is being saved.
    const snapshotStore = new MemorySnapshotStore({ beforeSync: () => this.#pause(this.#random(3)) });
    const isOld = this.#options.previous !== undefined && this.#hosts.every((host) => host.isOld);
    this.#hosts.push({ member, isOld, disk: newDisk(), logStore: new MemoryLogStore(), snapshotStore });
    return member;
  }

  async #start(host: Host, reference: Reference<Machine>): Promise<void> {
    const {
      member: { id },
      disk,
      logStore,
      snapshotStore,
    } = host;
    // Only the invariants need the type, and they never get an old machine.
    const machine = (await (host.isOld
      ? this.#options.previous?.(disk)
      : this.#options.create(disk))) as Machine;
    if (host.isOld) reference.upgrade?.oldMachines.add(machine);
    const stateMachine = new WatchedMachine(machine, {
      id,
      reference,
      batchSize: this.#batchSize,
      betweenSteps: (work) => void this.#jobs.push(work),
      // Some take longer than an election.
      delay: () => this.#pause(this.#random(8) === 0 ? this.#random(10) : 0),
    });
    const whileUp = (work: () => void) => (): void => (stateMachine.isClosed ? undefined : work());
    const transport = this.#network.transport(id);
    host.crash = async () => {
      host.node = host.crash = undefined;
      host.logStore = logStore.crash();
      host.snapshotStore = snapshotStore.crash();
      await Promise.all([stateMachine.close(), transport.stop()]);
    };
    RaftNode.start({
      ...TUNING,
      ...{ id, logStore, snapshotStore, stateMachine, transport },
      ...(id > this.#founders.length ? {} : { bootstrap: { members: this.#founders } }),
      snapshotIntervalEntries: 5 + this.#random(20),
      logRetentionEntries: this.#random(4),
      randomSeed: this.#random(2 ** 31),
      clock: {
        now: () => this.#clock.now(),
        setTimer: (delayMs, work) => this.#clock.setTimer(delayMs, whileUp(work)),
        defer: (work) => this.#clock.defer(whileUp(work)),
      },
    }).then((node) => {
      host.node = node;
      node.on('fatal', ({ error }) => whileUp(() => this.#fail(error))());
      node.on('snapshotInstalled', () => this.#count('snapshotsInstalled'));
    }, this.#fail);
    await this.#clock.settle();
  }

  #pause(steps: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.setTimer(steps * STEP_MS, resolve));
  }

  readonly #fail = (error: unknown): void => {
    this.#failures.push(isRaftError(error) ? (error.cause ?? error) : error);
  };

  #count(name: string, amount = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + amount;
  }
}
