import { toNodeId } from '../../core/ids.ts';
import { SeededRandom } from '../../core/random.ts';
import { isRaftError } from '../../runtime/errors.ts';
import type { Member, StateMachine } from '../../runtime/interfaces.ts';
import { RaftNode } from '../../runtime/raft-node.ts';
import { ManualClock } from '../manual-clock.ts';
import { MemoryLogStore } from '../memory-log-store.ts';
import { MemoryNetwork } from '../memory-network.ts';
import { MemorySnapshotStore } from '../memory-snapshot-store.ts';
import type { SimulationOptions } from './options.ts';
import { Reference } from './reference.ts';
import { closeMachine, WatchedMachine } from './watched-machine.ts';

interface Host {
  readonly member: Member;
  readonly disk: string;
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
let disks = 0;
const newDisk = (): string => `disk-${(disks += 1)}`;

/** One run: real nodes on the stores, the network and the clock in memory. */
export class SimulatedGroup<Machine extends StateMachine<unknown>> {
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

  constructor(
    options: SimulationOptions<Machine>,
    seed: number,
    batchSize: number,
    counts: Record<string, number>,
  ) {
    const random = new SeededRandom(seed);
    this.#random = (bound) => random.nextInt(bound);
    this.#options = options;
    this.#batchSize = batchSize;
    this.#counts = counts;
  }

  async run(steps: number): Promise<void> {
    const machine = await this.#options.create(newDisk());
    try {
      const reference = new Reference(machine, this.#options, this.#random(2 ** 31));
      this.#founders.forEach(() => this.#addHost());
      await this.#recover(reference);
      for (let step = 1; step <= steps; step += 1) {
        for (let left = this.#random(4); left > 0; left -= 1) this.#propose();
        if (step % 5 === 0) await this.#injectFault(reference);
        await this.#step();
      }
      await this.#recover(reference);
      for (const host of this.#hosts) await host.crash?.();
      await this.#recover(reference);
      this.#count('commands', reference.commands);
    } finally {
      for (const host of this.#hosts) await host.crash?.();
      await closeMachine(machine);
    }
  }

  async #step(): Promise<void> {
    await this.#clock.advance(STEP_MS);
    while (this.#failures.length === 0 && this.#jobs.length > 0) {
      await this.#jobs.shift()?.();
      await this.#clock.settle();
    }
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  #propose(): void {
    const leader = this.#leader();
    if (leader === undefined) return;
    const command = this.#options.command(this.#random);
    const data = typeof command === 'string' ? new TextEncoder().encode(command) : command;
    leader
      .propose(data)
      .catch((error: unknown) => isRaftError(error, 'invalidArgument') && this.#fail(error));
  }

  async #injectFault(reference: Reference<Machine>): Promise<void> {
    const leader = this.#leader();
    const members = leader?.status().members ?? [];
    const id = members[this.#random(members.length)]?.id;
    const kind = this.#random(6);
    if (leader === undefined || id === undefined || kind > 3) return await this.#repair(reference);
    if (kind === 0) {
      this.#count('crashes');
      await this.#hosts[id - 1]?.crash?.();
    } else if (kind < 3) {
      this.#count('partitions');
      this.#network.heal();
      this.#network.isolate(id);
    } else {
      const change =
        members.length > 3
          ? leader.remove(id)
          : leader.addLearner(this.#addHost(), { promoteWhenCaughtUp: true });
      change.then(() => this.#count('membershipChanges')).catch(() => undefined);
    }
  }

  async #repair(reference: Reference<Machine>): Promise<void> {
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
    const beforeSync = (): Promise<void> =>
      new Promise((resolve) => void this.#clock.setTimer(this.#random(3) * STEP_MS, resolve));
    const snapshotStore = new MemorySnapshotStore({ beforeSync });
    this.#hosts.push({ member, disk: newDisk(), logStore: new MemoryLogStore(), snapshotStore });
    return member;
  }

  async #start(host: Host, reference: Reference<Machine>): Promise<void> {
    const {
      member: { id },
      disk,
      logStore,
      snapshotStore,
    } = host;
    const stateMachine = new WatchedMachine(await this.#options.create(disk), {
      id,
      reference,
      batchSize: this.#batchSize,
      betweenSteps: (work) => void this.#jobs.push(work),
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

  readonly #fail = (error: unknown): void => {
    this.#failures.push(isRaftError(error) ? (error.cause ?? error) : error);
  };

  #count(name: string, amount = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + amount;
  }
}
