/** A Raft group of members in memory. Begin here to test a rule without processes. */
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { toNodeId } from '@pact-journal/raft-core';
import type { DataFiles } from '../data-files.ts';
import type { FleetHost } from '../host.ts';
import { memoryFiles, MemoryMember, type MemoryMemberOptions } from './memory-member.ts';
import { SimulatedTimers } from './simulated-timers.ts';

export interface MemoryGroupOptions extends Partial<
  Pick<MemoryMemberOptions, 'isManual' | 'onWarning' | 'security' | 'timers' | 'waitMs'>
> {
  /** The number of members. Default: 1. */
  readonly size?: number;
}

interface Disk {
  readonly logStore: MemoryLogStore;
  readonly snapshotStore: MemorySnapshotStore;
  readonly dataFiles: DataFiles;
}

const TICK_MS = 250;
const ELECTION_MS_MAX = 60_000;
const CALL_MS_MAX = 10_000;

export class MemoryGroup {
  readonly timers: SimulatedTimers;
  readonly #options: MemoryGroupOptions;
  /** A single member needs no heartbeats, and a simulated month would have millions. So its Raft has a time that passes only in elections. */
  readonly #raftTimers: SimulatedTimers;
  readonly #network: MemoryNetwork;
  /** Both by the IDs of the members, which begin with 1. */
  readonly #disks = new Map<number, Disk>();
  readonly #members = new Map<number, MemoryMember>();

  private constructor(options: MemoryGroupOptions) {
    this.#options = options;
    this.timers = options.timers ?? new SimulatedTimers();
    const { size = 1 } = options;
    this.#raftTimers = size === 1 ? new SimulatedTimers() : this.timers;
    this.#network = new MemoryNetwork({ clock: this.#raftTimers });
    for (let id = 1; id <= size; id += 1)
      this.#disks.set(id, {
        logStore: new MemoryLogStore(),
        snapshotStore: new MemorySnapshotStore(),
        dataFiles: memoryFiles(),
      });
  }

  /** Resolves when the group has a leader and the newest feature level. */
  static async start(options: MemoryGroupOptions = {}): Promise<MemoryGroup> {
    const group = new MemoryGroup(options);
    for (const id of group.#disks.keys()) await group.restart(id);
    await group.awaitLeader();
    await group.run(group.leader.host.raiser.raise());
    return group;
  }

  /** The members that run. */
  get members(): readonly MemoryMember[] {
    return [...this.#members.values()].filter(({ isRunning }) => isRunning);
  }

  /** Returns the newest run of a member, even if it has stopped. */
  member(id: number): MemoryMember {
    const member = this.#members.get(id);
    if (member === undefined) throw new RangeError(`the group has no member ${String(id)}`);
    return member;
  }

  /** Advances the time only as far as a call needs it, for example for the replication of its commit. */
  async run<Result>(call: Promise<Result>): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    if (this.#raftTimers === this.timers) await this.timers.advance(CALL_MS_MAX, () => isSettled);
    return call;
  }

  /** Throws during an election. */
  get leader(): MemoryMember {
    for (const member of this.#members.values()) if (member.isRunning && member.host.leads()) return member;
    throw new Error('the group has no leader: call awaitLeader');
  }

  /** Advances the time until a member leads. */
  async awaitLeader(): Promise<MemoryMember> {
    await this.#raftTimers.advance(ELECTION_MS_MAX, () => this.members.some(({ host }) => host.leads()));
    return this.leader;
  }

  /** Starts a member from its disk, so it knows nothing about the nodes. If it runs, it stops first. */
  async restart(id: number): Promise<MemoryMember> {
    const disk = this.#disks.get(id);
    if (disk === undefined) throw new RangeError(`the group has no member ${String(id)}`);
    if (this.#members.has(id)) await this.stopMember(id);
    const { dataFiles, ...stores } = disk;
    const members = Array.from(this.#disks.keys(), (each) => ({
      id: toNodeId(each),
      address: String(each),
      attributes: { grpc: `member-${String(each)}.invalid:0` },
    }));
    const member = await MemoryMember.start({
      onWarning: () => undefined,
      ...this.#options,
      id: toNodeId(id),
      raft: {
        ...stores,
        bootstrap: { members },
        transport: this.#network.transport(id),
        clock: this.#raftTimers,
        tickIntervalMs: TICK_MS,
      },
      dataFiles,
      timers: this.timers,
      askMember: this.#askFrom(id),
      hasSilentMembers: () => this.members.length < members.length,
    });
    this.#members.set(id, member);
    return member;
  }

  /** A leader hands over first. */
  stopMember(id: number): Promise<void> {
    return this.run(this.member(id).stop());
  }

  async stop(): Promise<void> {
    for (const id of this.#members.keys()) await this.stopMember(id);
  }

  #askFrom(memberId: number): FleetHost['askMember'] {
    return async ({ id }, method, request) => {
      const other = this.#members.get(id);
      if (other?.isRunning !== true) throw new Error(`member ${String(id)} does not answer`);
      return other.call({ kind: 'member', memberId, expiresAtMs: Infinity }, method, request);
    };
  }
}
