/**
 * Keeps free space on the disks of the members. All members store the same entries, so disks of the same size fill up
 * together. Below the reserve, the leader refuses commits. The reserve is for elections, and reads and boots continue.
 * A member without free file descriptors counts as full.
 */
import { status } from '@grpc/grpc-js';
import type { Alarms } from './alarms.ts';
import { RpcError } from '@pact-journal/rpc-server';
import type { ClusterFacts, DiskFacts, MemberFacts } from '@pact-journal/journal/internal/member';
import type { Logger } from '../lifecycle/log.ts';

const MIB = 2 ** 20;
const RESERVE_BYTES_MAX = 512 * MIB;
const RESERVE_SHARE = 0.05;
const MEASURE_EVERY_MS = 1_000;
/** Size of an entry in the log without its data. */
const ENTRY_OVERHEAD_BYTES = 512;
const FULL = 'diskFull';
/** Older commits that still wait get an answer after this time while commits are refused. */
const STUCK_MS = 1_000;

/** Returns the reserve for a file system of this size, in bytes. */
export function reserveBytes(totalBytes: number): number {
  return Math.min(RESERVE_BYTES_MAX, RESERVE_SHARE * totalBytes);
}

export interface MemberDisk extends DiskFacts {
  /** True while a write waits because the process has no free file descriptor. */
  readonly lacksDescriptors: boolean;
}

export interface SpaceGuardOptions {
  readonly facts: () => ClusterFacts;
  /** Measures the disk of this member. */
  readonly disk: () => Promise<MemberDisk | undefined>;
  /** Requests the disk status of another member. Returns undefined if it does not report one. */
  readonly ask: (member: MemberFacts) => Promise<MemberDisk | undefined>;
  readonly transferLeadership: (to: number) => Promise<void>;
  /** Ends commits that are at least `ageMs` old with "outcome unknown" and the reason. */
  readonly abandon: (ageMs: number, why: string) => void;
  readonly alarms: Alarms;
  readonly log: Logger;
}

/** A voter, and the number of bytes that it can store above its reserve. */
interface Voter {
  readonly id: number;
  readonly roomBytes: number;
  readonly disk: MemberDisk | undefined;
}

export class SpaceGuard {
  readonly #options: SpaceGuardOptions;
  /** The number of bytes that a majority can store above its reserve, at the last measurement. */
  #roomBytes = Infinity;
  /** The number of bytes that this member can store, including its reserve. */
  #ownBytes = Infinity;
  /** The reason for a refusal if `#roomBytes` is too small. */
  #reason = '';
  /** The size of all proposals since that measurement. */
  #proposedBytes = 0;
  /** The last measurement. A busy member can answer too late for the next one. */
  #voters: readonly Voter[] = [];
  #refusal: string | undefined;
  #measuring: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SpaceGuardOptions) {
    this.#options = options;
  }

  /** Call it when this member becomes the leader. */
  begin(): void {
    this.end();
    this.#timer = setInterval(() => void this.#measure(), MEASURE_EVERY_MS);
    this.#timer.unref();
    void this.#measure();
  }

  /** Call it when this member is no longer the leader. */
  end(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#ownBytes = Infinity;
    this.#conclude(Infinity, []);
  }

  /**
   * Counts a command before it is proposed. Returns false if there is possibly no space for it. Then call {@link
   * admit}.
   */
  hasRoomFor(sizeBytes: number): boolean {
    const proposedBytes = this.#proposedBytes + sizeBytes + ENTRY_OVERHEAD_BYTES;
    if (proposedBytes > this.#roomBytes || proposedBytes > this.#ownBytes) return false;
    this.#proposedBytes = proposedBytes;
    return true;
  }

  /**
   * Measures again, because an operator can have freed space. Rejects with `RESOURCE_EXHAUSTED`, which names the full
   * disks.
   */
  async admit(sizeBytes: number): Promise<void> {
    await this.#measure();
    this.#proposedBytes += sizeBytes + ENTRY_OVERHEAD_BYTES;
    if (this.#proposedBytes <= this.#roomBytes) return;
    this.#proposedBytes -= sizeBytes + ENTRY_OVERHEAD_BYTES;
    throw new RpcError(status.RESOURCE_EXHAUSTED, this.#reason);
  }

  #measure(): Promise<void> {
    this.#measuring ??= this.#measureNow().finally(() => {
      this.#measuring = undefined;
    });
    return this.#measuring;
  }

  async #measureNow(): Promise<void> {
    const { facts, disk, ask } = this.#options;
    const { nodeId, members } = facts();
    const before = this.#proposedBytes;
    const voters = await Promise.all(
      members
        .filter(({ role }) => role !== 'learner')
        .map(async (member): Promise<Voter> => {
          const last = member.active === false ? undefined : this.#voters.find(({ id }) => id === member.id);
          const found = (await (member.id === nodeId ? disk() : ask(member))) ?? last?.disk;
          return { id: member.id, disk: found, roomBytes: roomOf(member, found) };
        }),
    );
    if (this.#timer === undefined) return;
    this.#proposedBytes -= before;
    const byRoom = voters.sort((a, b) => b.roomBytes - a.roomBytes);
    const majority = Math.floor(voters.length / 2);
    this.#ownBytes = voters.find(({ id }) => id === nodeId)?.disk?.freeBytes ?? Infinity;
    this.#conclude(byRoom[majority]?.roomBytes ?? Infinity, byRoom);
    await this.#handOn(nodeId, byRoom);
  }

  #conclude(roomBytes: number, voters: readonly Voter[]): void {
    const { alarms, log, abandon } = this.#options;
    this.#voters = voters;
    const limits = voters.flatMap(({ id, disk, roomBytes: room }) =>
      disk !== undefined && room <= Math.max(0, roomBytes) ? [{ id, disk }] : [],
    );
    this.#reason = reasonOf(limits);
    // If no disk is the reason, too few members respond, and there will soon be no leader.
    this.#roomBytes = limits.length === 0 ? Infinity : roomBytes;
    const refusal = this.#roomBytes > ENTRY_OVERHEAD_BYTES ? undefined : this.#reason;
    // Another alarm reports members without file descriptors.
    if (refusal !== undefined && limits.some(({ disk }) => !disk.lacksDescriptors))
      alarms.raise(FULL, refusal);
    else alarms.clear(FULL);
    if (refusal !== undefined && this.#refusal === undefined) log.error(refusal);
    if (refusal === undefined && this.#refusal !== undefined) log.warn('accepting commits again');
    this.#refusal = refusal;
    if (refusal !== undefined) abandon(STUCK_MS, refusal);
  }

  /** Transfers leadership if this member has no space and another one has, because a leader must store its commits. */
  async #handOn(nodeId: number, byRoom: readonly Voter[]): Promise<void> {
    const { transferLeadership, log } = this.#options;
    const own = byRoom.find(({ id }) => id === nodeId);
    const [best] = byRoom;
    if (own === undefined || best === undefined || this.#refusal !== undefined) return;
    if (own.roomBytes > 0 || best.roomBytes <= 0) return;
    log.warn({ to: best.id }, 'transferring leadership, because this member cannot store anything');
    await transferLeadership(best.id).catch((error: unknown) => {
      log.warn({ err: error, to: best.id }, 'cannot transfer leadership: trying again');
    });
  }
}

function reasonOf(limits: readonly { readonly id: number; readonly disk: MemberDisk }[]): string {
  const disks = limits.filter(({ disk }) => !disk.lacksDescriptors).map(({ id, disk }) => describe(id, disk));
  const nodes = limits.filter(({ disk }) => disk.lacksDescriptors).map(({ id }) => `member ${String(id)}`);
  return [
    ...(disks.length === 0 ? [] : [`the cluster refuses commits: ${disks.join('; ')}: free some space`]),
    ...(nodes.length === 0
      ? []
      : [`no file descriptor is left on ${nodes.join(' and ')}: increase the limit for open files`]),
    'Reads and boots still work',
  ].join('. ');
}

/** A member that does not respond cannot store anything. A member that does not report its disk counts as empty. */
function roomOf({ active }: MemberFacts, disk: MemberDisk | undefined): number {
  if (disk === undefined) return active === false ? -Infinity : Infinity;
  if (disk.lacksDescriptors) return -Infinity;
  return disk.freeBytes - reserveBytes(disk.totalBytes);
}

function describe(id: number, { dataDir, freeBytes, totalBytes }: DiskFacts): string {
  const mib = (bytes: number): string => `${(bytes / MIB).toFixed(bytes < 10 * MIB ? 1 : 0)} MiB`;
  return `the disk of member ${String(id)} (${dataDir}) has ${mib(freeBytes)} left, and ${mib(reserveBytes(totalBytes))} must stay free`;
}
