import { NO_TERM } from '../src/core/index.ts';
import type { Entry, EntryId, NodeId, RaftEvent, SeededRandom } from '../src/core/index.ts';
import type { RaftEvents } from '../src/runtime/events.ts';
import { reaches } from '../src/runtime/handshake/hello.ts';
import type { AsyncStateMachine } from '../src/runtime/interfaces.ts';
import { RaftNode } from '../src/runtime/raft-node.ts';
import type { RaftNodeOptions } from '../src/runtime/options.ts';
import { LedgerStateMachine } from '../src/testing/ledger-state-machine.ts';
import { MemorySnapshotStore } from '../src/testing/memory-snapshot-store.ts';
import type { SlowStep } from './faults.ts';
import { NodeClock } from './sim-clock.ts';
import type { SimClock } from './sim-clock.ts';
import { INJECTED_FAILURE, LogImage, SimLogStore } from './sim-log-store.ts';
import type { DiskBehaviour } from './sim-log-store.ts';
import { SimTransport } from './sim-network.ts';
import type { SimNetwork } from './sim-network.ts';

/** The duration of a slow step. It outlasts every timeout of the plan. */
export const SLOW_MS = 1600;

/** Options that all nodes of a cluster share. */
export type Tuning = Partial<
  Omit<
    RaftNodeOptions<number>,
    'id' | 'logStore' | 'snapshotStore' | 'stateMachine' | 'transport' | 'clock' | 'bootstrap'
  >
>;

/** An operation during which a process can crash. */
export type StorageOperation = 'append' | 'compact' | 'reset' | 'save' | 'install';

/** Shared by all hosts of a simulation. */
export interface Environment {
  readonly clock: SimClock;
  readonly network: SimNetwork;
  readonly random: SeededRandom;
  readonly tuning: Tuning;
  readonly hooks: HostHooks;
}

/** Events of a host. */
export interface HostHooks {
  onCoreEvent(host: Host, event: RaftEvent): void;
  onApplied(host: Host, entry: Entry): void;
  onRestored(host: Host, machine: LedgerStateMachine): void;
  onDurable(host: Host, entries: readonly Entry[]): void;
  onMembership(host: Host, change: RaftEvents['membershipChange']): void;
  onSnapshot(host: Host, what: 'taken' | 'installed'): void;
  onSlow(step: SlowStep): void;
  /** Called after a crash that `crashDuring` caused. */
  onCrash(host: Host): void;
  /** Called when the node stops with an error. `injected` is true if the simulator caused the error. */
  onFatal(host: Host, error: Error, injected: boolean): void;
  /** Called when the node cannot start with the data of the previous process. */
  onStartFailed(host: Host, error: unknown): void;
}

/** A state machine that reports which entries it applies. */
class ObservedLedger extends LedgerStateMachine {
  readonly #onApplied: (entry: Entry) => void;
  readonly #onRestored: () => void;

  constructor(onApplied: (entry: Entry) => void, onRestored: () => void) {
    super();
    this.#onApplied = onApplied;
    this.#onRestored = onRestored;
  }

  override apply(entries: readonly Entry[]): readonly number[] {
    for (const entry of entries) this.#onApplied(entry);
    return super.apply(entries);
  }

  override async restore(...args: Parameters<LedgerStateMachine['restore']>): Promise<void> {
    await super.restore(...args);
    this.#onRestored();
  }
}

/** One process of a node, from its start to its end. */
interface Process {
  readonly clock: NodeClock;
  readonly machine: LedgerStateMachine;
  readonly logStore: SimLogStore;
  node: RaftNode<number> | undefined;
  diskDelayMs: number;
  leadsTerm: number;
}

/** A simulated machine with a disk. It runs at most one process. */
export class Host {
  readonly id: NodeId;
  readonly disk = new LogImage();
  /** True while the disk is full. */
  isFull = false;
  /** The next step of this kind takes `SLOW_MS`. */
  slowStep: SlowStep | undefined;
  /** While it is true, no call of `apply` returns. */
  hangs = false;
  /** The processor time that `apply` takes per entry. */
  applyCostMs = 0;
  readonly #world: Environment;
  readonly #bootstrap: RaftNodeOptions<number>['bootstrap'];
  #snapshots: MemorySnapshotStore;
  #process: Process | undefined;
  #crashDuring: StorageOperation | undefined;
  #copy: { readonly disk: LogImage; readonly snapshots: MemorySnapshotStore } | undefined;
  /** The newest committed entry when this machine lost data. The machine needs it before it has all data again. */
  #requiredEntry: EntryId | undefined;
  #offline = false;
  #hasStarted = false;

  constructor(id: NodeId, world: Environment, bootstrap: RaftNodeOptions<number>['bootstrap']) {
    this.id = id;
    this.#world = world;
    this.#bootstrap = bootstrap;
    this.#snapshots = this.#newSnapshotStore();
  }

  get up(): boolean {
    return this.#process !== undefined;
  }

  /** The running node. Undefined before it has started. */
  get node(): RaftNode<number> | undefined {
    return this.#process?.node;
  }

  /** The term in which this node considers itself the leader, or 0. */
  get leadsTerm(): number {
    return this.#process?.leadsTerm ?? 0;
  }

  /** The state machine of the running process. */
  get machine(): LedgerStateMachine | undefined {
    return this.#process?.machine;
  }

  /** Index of the last applied command. */
  get seen(): number {
    return this.machine?.records.at(-1)?.index ?? 0;
  }

  /** The log store of the running process. */
  get logStore(): SimLogStore | undefined {
    return this.#process?.logStore;
  }

  get snapshotIndex(): number {
    return this.#snapshots.latest()?.meta.index ?? 0;
  }

  /** True if the disk has all entries that this node has ever acknowledged. */
  get hasAllData(): boolean {
    const { lastIndex: index, hardState } = this.disk;
    if (this.#offline || index === 0) return false;
    if (
      this.#requiredEntry !== undefined &&
      !this.disk.contains(this.#requiredEntry.term, this.#requiredEntry.index)
    )
      return false;
    const { required } = hardState;
    return required === undefined || reaches({ index, term: this.disk.term(index) ?? NO_TERM }, required);
  }

  start(): void {
    if (this.#process !== undefined || this.#offline) return;
    const { clock: worldClock, network, random, tuning, hooks } = this.#world;
    const isFirstStart = !this.#hasStarted;
    this.#hasStarted = true;
    const clock = new NodeClock(worldClock, 0.98 + random.nextInt(5) * 0.01);
    const machine = new ObservedLedger(
      (entry) => hooks.onApplied(this, entry),
      () => hooks.onRestored(this, machine),
    );
    const behaviour: DiskBehaviour = {
      latencyMs: (operation) => {
        this.#maybeCrashDuring(operation);
        return random.nextInt(4) + (this.#process?.diskDelayMs ?? 0);
      },
      isFull: () => this.isFull,
    };
    const logStore = new SimLogStore(this.disk, clock, behaviour);
    logStore.onDurable = (batch) => hooks.onDurable(this, batch.entries);
    const running: Process = { clock, machine, logStore, node: undefined, diskDelayMs: 0, leadsTerm: 0 };
    this.#process = running;
    RaftNode.start<number>({
      ...tuning,
      // A group turns leases on with one restart after another. Until then, most followers have no lease setting that protects the leader.
      ...(network.signalsEnds && isFirstStart && this.id % 3 !== 1 && { readOnlyOption: 'safe' }),
      id: this.id,
      logStore,
      snapshotStore: this.#snapshots,
      stateMachine: this.#withSlowSteps(machine, clock),
      transport: new SimTransport(network, this.id, clock, () => this.#delayMs('transfer')),
      clock,
      randomSeed: random.nextInt(2 ** 31),
      ...(this.#bootstrap === undefined ? {} : { bootstrap: this.#bootstrap }),
      onCoreEvent: (event) => hooks.onCoreEvent(this, event),
    }).then(
      (node) => this.#started(running, node),
      (error: unknown) => {
        if (this.#process === running) hooks.onStartFailed(this, error);
      },
    );
  }

  /** Kills the process. Unsynced data is lost. */
  crash(): void {
    const running = this.#process;
    if (running === undefined) return;
    this.#process = undefined;
    running.clock.kill();
    running.logStore.crash(this.#world.random);
    this.#snapshots = this.#snapshots.crash();
    this.#world.network.detach(this.id);
  }

  /** Kills the process, and prevents a start until `loseData` is called. */
  takeOffline(): void {
    this.crash();
    this.#offline = true;
  }

  /** Makes a copy of the disk, like a snapshot of a virtual machine. */
  copyDisk(): void {
    this.#copy = { disk: this.disk.copy(), snapshots: this.#snapshots.copy() };
  }

  /** Replaces the disk by its old copy, or by an empty disk. The machine can then start again. */
  loseData(toCopy: boolean, committed: EntryId | undefined): void {
    const copy = toCopy ? this.#copy : undefined;
    this.disk.replace(copy?.disk ?? new LogImage());
    this.#snapshots = copy?.snapshots.copy() ?? this.#newSnapshotStore();
    this.#requiredEntry = committed;
    this.#offline = false;
  }

  /** Cancels all faults that were requested but have not happened yet. */
  clearFaults(): void {
    this.slowStep = undefined;
    this.applyCostMs = 0;
    this.#crashDuring = undefined;
    if (this.#process === undefined) return;
    this.#process.logStore.failNextSync = false;
    this.#process.logStore.failNextRead = false;
    this.#process.diskDelayMs = 0;
  }

  get hasCopy(): boolean {
    return this.#copy !== undefined;
  }

  /** Stops the node gracefully, and then ends the process. */
  stop(): void {
    const running = this.#process;
    if (running?.node === undefined) return;
    const finish = (): void => {
      if (this.#process === running) this.crash();
    };
    running.node.stop().then(finish, finish);
  }

  /** Suspends the process for some time. */
  pause(durationMs: number): void {
    const running = this.#process;
    if (running === undefined) return;
    running.clock.pause();
    this.#world.clock.schedule(durationMs, () => running.clock.resume());
  }

  /** Crashes the process during or shortly after its next operation of this kind. */
  crashDuring(operation: StorageOperation): void {
    this.#crashDuring = operation;
  }

  failNextSync(): void {
    if (this.#process !== undefined) this.#process.logStore.failNextSync = true;
  }

  /** Makes the next read of log entries fail. Ignored while the node is starting. */
  failNextRead(): void {
    if (this.#process?.node !== undefined) this.#process.logStore.failNextRead = true;
  }

  /** Delays every disk operation. */
  slowDisk(delayMs: number): void {
    if (this.#process !== undefined) this.#process.diskDelayMs = delayMs;
  }

  #delayMs(step: SlowStep): number {
    if (this.slowStep !== step || this.node === undefined) return 0;
    this.slowStep = undefined;
    this.#world.hooks.onSlow(step);
    return SLOW_MS;
  }

  #withSlowSteps(machine: LedgerStateMachine, clock: NodeClock): AsyncStateMachine<number> {
    return {
      snapshot: () => machine.snapshot(),
      apply: (entries) => {
        if (this.hangs) return new Promise(() => undefined);
        clock.spend(this.applyCostMs * entries.length);
        const [results, delayMs] = [machine.apply(entries), this.#delayMs('apply')];
        return delayMs === 0 ? results : clock.sleep(delayMs).then(() => results);
      },
      restore: (sections) => {
        const [restored, delayMs] = [machine.restore(sections), this.#delayMs('restore')];
        return delayMs === 0 ? restored : restored.then(() => clock.sleep(delayMs));
      },
    };
  }

  #newSnapshotStore(): MemorySnapshotStore {
    return new MemorySnapshotStore({
      beforeSync: async (operation) => {
        const running = this.#process;
        if (running === undefined) return;
        if (this.isFull && operation === 'save')
          throw Object.assign(new Error('no space for a snapshot'), { temporary: true });
        this.#maybeCrashDuring(operation);
        const delayMs = operation === 'install' ? this.#delayMs(operation) : 0;
        await running.clock.sleep(delayMs + 1 + this.#world.random.nextInt(10));
      },
    });
  }

  #maybeCrashDuring(operation: StorageOperation): void {
    const running = this.#process;
    if (this.#crashDuring !== operation || running === undefined) return;
    this.#crashDuring = undefined;
    const { clock, random, hooks } = this.#world;
    clock.schedule(random.nextInt(6), () => {
      if (this.#process !== running) return;
      this.crash();
      hooks.onCrash(this);
    });
  }

  #started(running: Process, node: RaftNode<number>): void {
    if (this.#process !== running) return;
    running.node = node;
    const { hooks } = this.#world;
    node.on('roleChange', ({ role, term }) => {
      running.leadsTerm = role === 'leader' ? term : 0;
    });
    node.on('membershipChange', (change) => hooks.onMembership(this, change));
    node.on('snapshotSaved', () => hooks.onSnapshot(this, 'taken'));
    node.on('snapshotInstalled', () => hooks.onSnapshot(this, 'installed'));
    node.on('fatal', ({ error }) => {
      if (this.#process !== running) return;
      // End the process. The simulation restarts it, as systemd would.
      const injected = error.message.includes(INJECTED_FAILURE);
      const leads = running.leadsTerm > 0 || node.status().role === 'leader';
      this.crash();
      if (leads) hooks.onFatal(this, new Error('the node has failed, but is still the leader'), false);
      else hooks.onFatal(this, error, injected);
    });
  }
}
