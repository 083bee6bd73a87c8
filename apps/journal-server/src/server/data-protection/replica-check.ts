/**
 * Compares the state digests of all members at equal log indexes. Members that applied the same entries have the same
 * digest. If one differs, its memory, its disk or its software has a fault, and it must not boot compute nodes or be
 * the leader.
 */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { MARK_INTERVAL, type DigestMark, type MemberFacts } from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';

const CALL_TIMEOUT_MS = 2_000;
/** Maximum number of indexes for which digests are kept. */
const INDEXES_MAX = 512;
/** Digests this far back are requested, because other members can be behind. */
const MARKED_BACK = 32 * MARK_INTERVAL;

/** Alarm codes. */
const SELF = 'digestMismatch';
const OTHERS = 'replicaDiffers';

export class ReplicaCheck {
  readonly #member: ServerMember;
  readonly #onBackups: (memberIds: readonly number[]) => void;
  /** Received digests, by log index and member. */
  readonly #known = new Map<number, Map<number, string>>();
  readonly #stopListening: () => void;
  #timer: NodeJS.Timeout | undefined;
  #refusal: string | undefined;
  /** Members that refuse to send their digest. Each is logged once. */
  readonly #refusing = new Set<number>();
  #differing: readonly number[] = [];
  #comparedIndex = 0;
  #stopped = false;

  /** `onBackups` is called after each round with the members that have a `backup.url`. */
  constructor(member: ServerMember, onBackups: (memberIds: readonly number[]) => void) {
    this.#member = member;
    this.#onBackups = onBackups;
    this.#stopListening = member.machine.onReplaced(() => this.#begin());
    member.group.node.problems.add(() =>
      this.#refusal === undefined ? [] : [{ message: this.#refusal, preventsLeading: true }],
    );
    this.#schedule();
  }

  /** The reason why this member must not boot compute nodes or be the leader, or undefined. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** Other members whose state differs from the majority. */
  get differing(): readonly number[] {
    return this.#differing;
  }

  /** The highest index at which this member's digest was equal to another one. */
  get comparedIndex(): number {
    return this.#comparedIndex;
  }

  stop(): void {
    this.#stopped = true;
    this.#stopListening();
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#stopped) return;
    this.#timer = setTimeout(() => {
      void this.#compareNow().finally(() => this.#schedule());
    }, this.#member.config.storage.digestInterval);
    this.#timer.unref();
  }

  /** Starts again after the state was replaced. */
  #begin(): void {
    this.#known.clear();
    this.#refusal = undefined;
    this.#member.group.node.problems.report();
    this.#differing = [];
    this.#member.alarms.clear(SELF);
    this.#member.alarms.clear(OTHERS);
  }

  async #compareNow(): Promise<void> {
    const { facts, group, machine, membership } = this.#member;
    const { checkpoints } = machine;
    const { nodeId, groupId, members } = facts();
    // If the log of a member contradicts this one's, its state differs without a fault.
    const contradicting: readonly number[] = group.node.status().participation.conflicting;
    const others = members.filter(
      ({ id, grpc }) => id !== nodeId && grpc !== '' && !contradicting.includes(id),
    );
    if (others.length === 0 || this.#stopped) return this.#onBackups([]);
    const after = Math.max(0, checkpoints.lastIndex - MARKED_BACK);
    const answers = await Promise.all(others.map((member) => this.#ask(member, after)));
    this.#onBackups(answers.flatMap((answer) => (answer?.hasBackup === true ? answer.nodeId : [])));
    for (const mark of checkpoints.marksAfter(after)) this.#note(nodeId, mark);
    for (const answer of answers) {
      // A member with another journal under the same name has no fault. It can have the only copy of its entries.
      if (answer?.groupId !== groupId) continue;
      if (answer.removed) membership.removed(answer.appliedIndex);
      for (const mark of answer.marks) this.#note(answer.nodeId, mark);
      // Use its present digest too, if this member has recorded its own at the same index.
      const mine = this.#digestAt(answer.appliedIndex);
      if (mine === undefined) continue;
      this.#note(answer.nodeId, { index: answer.appliedIndex, digest: answer.digest });
      this.#note(nodeId, { index: answer.appliedIndex, digest: mine });
    }
    this.#judge(nodeId, members.length);
    this.#forget();
  }

  #digestAt(index: number): string | undefined {
    const { facts, machine } = this.#member;
    if (facts().appliedIndex === index) return machine.state.digest();
    const known = machine.checkpoints.atOrBefore(index);
    return known?.index === index ? known.digest : undefined;
  }

  async #ask(member: MemberFacts, after: number): Promise<journal.GetDigestResponse | undefined> {
    const { facts, machine, leaderClient } = this.#member;
    const { nodeId, appliedIndex } = facts();
    const { entryCount, headHash } = machine.state;
    const request = { marksAfter: after, asker: { nodeId, appliedIndex, entries: entryCount, headHash } };
    try {
      const method = journal.ClusterServiceDefinition.getDigest;
      return await leaderClient.ask(member, method, request, CALL_TIMEOUT_MS);
    } catch (error) {
      // Another alarm reports members that do not respond.
      const refused = isRefusal(error) && !this.#refusing.has(member.id);
      if (isRefusal(error)) this.#refusing.add(member.id);
      this.#member.log[refused ? 'warn' : 'debug'](
        { err: error, node_id: member.id },
        'a member refuses to send its digest, so its state is not compared',
      );
      return undefined;
    }
  }

  #note(nodeId: number, { index, digest }: DigestMark): void {
    const known = this.#known.get(index) ?? new Map<number, string>();
    known.set(nodeId, digest);
    this.#known.set(index, known);
  }

  #forget(): void {
    const indexes = [...this.#known.keys()].sort((a, b) => a - b);
    for (const index of indexes.slice(0, -INDEXES_MAX)) this.#known.delete(index);
  }

  /** Decides which members are wrong, at the newest index for which that is possible. */
  #judge(nodeId: number, members: number): void {
    let undecided: number | undefined;
    for (const index of [...this.#known.keys()].sort((a, b) => b - a)) {
      const digests = this.#known.get(index) ?? new Map<number, string>();
      const own = digests.get(nodeId);
      if (own === undefined || digests.size < 2) continue;
      const right = this.#rightDigest(digests, members);
      if (right === undefined) {
        undecided ??= index;
        continue;
      }
      const sound = [...digests].filter(([, digest]) => digest === right).map(([id]) => id);
      const diverged = [...digests].filter(([, digest]) => digest !== right).map(([id]) => id);
      if (diverged.length === 0) this.#comparedIndex = Math.max(this.#comparedIndex, index);
      return this.#conclude(nodeId, index, sound, diverged);
    }
    if (undecided === undefined) return;
    const message = `the states of the members differ at log index ${String(undecided)}: start all members, so that they can find the wrong one`;
    this.#member.alarms.raise(OTHERS, message);
  }

  /**
   * Returns the digest of the majority. If all members have responded and there is a tie, returns the digest of the
   * leader.
   */
  #rightDigest(digests: ReadonlyMap<number, string>, members: number): string | undefined {
    const counts = new Map<string, number>();
    for (const digest of digests.values()) counts.set(digest, (counts.get(digest) ?? 0) + 1);
    if (counts.size === 1) return [...counts.keys()][0];
    const majority = [...counts].find(([, count]) => count * 2 > members)?.[0];
    if (majority !== undefined || digests.size < members) return majority;
    return digests.get(this.#member.facts().leaderId);
  }

  #conclude(nodeId: number, index: number, sound: readonly number[], diverged: readonly number[]): void {
    const { alarms } = this.#member;
    const self = diverged.includes(nodeId);
    this.#differing = diverged.filter((id) => id !== nodeId);
    const nodes = (ids: readonly number[]): string => ids.map((id) => `member ${String(id)}`).join(', ');
    if (self) {
      const message = `the state of member ${String(nodeId)} differs from ${nodes(sound)} at log index ${String(index)}, so it boots no compute nodes and cannot be the leader: rebuild it with "pact-journal member rebuild ${String(nodeId)}"`;
      this.#refusal = message;
      this.#member.group.node.problems.report();
      alarms.raise(SELF, message);
    } else if (this.#refusal !== undefined && diverged.length === 0) {
      // Only a new state fixes this one, even if the digests are equal later.
      return;
    }
    if (this.#differing.length === 0 || self) return alarms.clear(OTHERS);
    const message = `the state of ${nodes(this.#differing)} differs from ${nodes(sound)} at log index ${String(index)}: rebuild it with "pact-journal member rebuild ${String(this.#differing[0])}"`;
    alarms.raise(OTHERS, message);
  }
}

function isRefusal(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return code === status.UNAUTHENTICATED || code === status.PERMISSION_DENIED;
}
