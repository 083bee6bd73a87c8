import type { AsyncStateMachine, NodeId, RaftNode } from '@pact-journal/raft-core';
import { Durations, readiness, redundancyOf } from '@pact-journal/raft-core/internal/health';
import type { Redundancy } from '@pact-journal/raft-core/internal/health';
import { list } from '../missing-leader.ts';
import { participationProblems } from '../participation-reports.ts';

/** The result of {@link RaftMember.health}. */
export interface MemberHealth {
  /** True if this member can serve: it has joined, a majority responds, and its state is current. Use it for a readiness probe. */
  readonly isReady: boolean;
  /** How many more voters can fail before the group stops. It is 0 if the leader does not report it, and `problems` then says why. */
  readonly toleratedFailures: number;
  /** What is wrong with this member or its group, and what to do. A member can be ready although its group has problems. */
  readonly problems: readonly string[];
}

export interface HealthHost {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'linearizableRead'>;
  /** Rejects if the leader does not respond in time, or is of a version that has no such report. */
  readonly askLeader: (leader: NodeId, timeoutMs: number) => Promise<Redundancy | undefined>;
  /** Returns why there is no leader. */
  readonly explain: () => string;
  readonly isStopping: () => boolean;
  /** Called when the state machine begins to hang, and again at intervals. */
  readonly onStall: () => void;
  readonly warn: (message: string) => void;
}

/** The interval of `HealthWatch.tick`. */
export const TICK_MS = 1_000;
/** Kubernetes waits one second for a probe by default. */
const TIMEOUT_MS = 800;
/** A working member stores and applies an entry much faster. */
const STALLED_MS = 5_000;
/** A restart is usually faster. */
const LASTING_MS = 15_000;

/** Answers `health()`, and warns of lasting problems. It counts time in ticks, so that a paused process blames no other one. */
export class HealthWatch {
  readonly #host: HealthHost;
  readonly #reasonsAgainstTraffic: () => Promise<readonly string[]>;
  /** The commit index at the last ticks, the oldest first. */
  readonly #commits: number[] = [];
  readonly #applying = new Durations<number>();
  readonly #missing = new Durations<NodeId>();
  #nowMs = 0;
  #stalledAt: number | undefined;
  #reported: ReadonlyMap<NodeId, number> = new Map();

  constructor(host: HealthHost) {
    this.#host = host;
    const { node } = host;
    this.#reasonsAgainstTraffic = readiness({
      facts: () => node.status(),
      stopping: () => host.isStopping() || node.status().lifecycle !== 'running',
      fatal: () => node.status().fatal?.message,
      refusal: () => this.#refusal(),
      waiting: () => node.status().participation.waiting,
      caughtUp: () => node.linearizableRead(),
      timeoutMs: TIMEOUT_MS,
    });
  }

  async health(): Promise<MemberHealth> {
    const [reasons, redundancy] = await Promise.all([this.#reasonsAgainstTraffic(), this.#redundancy()]);
    const { participation, leaderId } = this.#host.node.status();
    const problems = [...reasons, ...participationProblems(participation)];
    if (redundancy !== undefined) problems.push(...describeRedundancy(redundancy));
    else if (reasons.length === 0)
      problems.push(
        `the redundancy is unknown, because the leader does not report it; check or upgrade member ${leaderId}`,
      );
    return {
      isReady: reasons.length === 0,
      toleratedFailures: redundancy?.toleratedFailures ?? 0,
      problems: [...new Set(problems)],
    };
  }

  /** Returns undefined unless this member leads. */
  redundancyAsLeader(): Redundancy | undefined {
    const status = this.#host.node.status();
    return status.role === 'leader' ? redundancyOf(status, this.#commits[0] ?? 0) : undefined;
  }

  /** Describes a state machine that hangs, or returns undefined. */
  stall(): string | undefined {
    const { node } = this.#host;
    if (this.#stalledAt === undefined || this.#stalledAt !== node.status().appliedIndex) return undefined;
    return `the state machine of member ${node.id} has not applied entry ${this.#stalledAt + 1} for over ${STALLED_MS / 1000} seconds: its apply or snapshot hangs; check what it waits for, or restart this member`;
  }

  /** Never rejects. */
  async tick(): Promise<void> {
    const { node, warn, isStopping } = this.#host;
    const { commitIndex, appliedIndex, queues, lifecycle } = node.status();
    if (lifecycle !== 'running') return;
    this.#nowMs += TICK_MS;
    if (this.#commits.push(commitIndex) > STALLED_MS / TICK_MS) this.#commits.shift();

    const previous = this.#stalledAt;
    [this.#stalledAt] = this.#applying
      .lasting(queues.applyBytes > 0 ? [appliedIndex] : [], this.#nowMs, STALLED_MS)
      .keys();
    const stall = this.stall();
    if (stall !== undefined && this.#stalledAt !== previous) warn(stall);
    if (stall !== undefined && (this.#stalledAt !== previous || this.#nowMs % STALLED_MS === 0))
      this.#host.onStall();

    const redundancy = await this.#redundancy();
    if (redundancy === undefined || isStopping()) return;
    const lasting = this.#missing.lasting(
      [...redundancy.silent, ...redundancy.behind],
      this.#nowMs,
      LASTING_MS,
    );
    if ([...lasting.keys()].some((id) => !this.#reported.has(id)))
      warn(describeRedundancy(redundancy).join('; '));
    this.#reported = lasting;
  }

  async #redundancy(): Promise<Redundancy | undefined> {
    const { node, askLeader } = this.#host;
    const { leaderId } = node.status();
    if (leaderId === 0 || leaderId === node.id) return this.redundancyAsLeader();
    return await askLeader(leaderId, TIMEOUT_MS).catch(() => undefined);
  }

  #refusal(): string | undefined {
    const { node, explain } = this.#host;
    const { leaderId, members } = node.status();
    if (leaderId === 0) return explain();
    // The next replica is restarted when this one is ready, and then its vote is needed.
    const isJoining = members.find(({ id }) => id === node.id)?.promoting ?? true;
    return (
      this.stall() ?? (isJoining ? 'this member is joining the group, and does not vote yet' : undefined)
    );
  }
}

/** Warns after an `apply` that has blocked the process. No timer can run meanwhile, so `HealthWatch` does not see it. */
export function reportBlockingApply<Result>(
  machine: AsyncStateMachine<Result>,
  warn: (message: string) => void,
): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (entries) => {
    const startedAt = performance.now();
    const results = apply(entries);
    const tookMs = performance.now() - startedAt;
    if (tookMs >= STALLED_MS)
      warn(
        `apply has blocked this member for ${Math.round(tookMs / 1000)} seconds, from entry ${entries[0]?.index ?? 0} on`,
      );
    return results;
  };
}

function describeRedundancy({ toleratedFailures, silent, behind }: Redundancy): readonly string[] {
  if (silent.length + behind.length === 0) return [];
  return [
    ...(silent.length > 0
      ? [`no response from ${list(silent)}: start, replace or remove each lost member`]
      : []),
    ...behind.map(
      (id) =>
        `member ${id} responds, but does not store new entries: unless it is catching up, check its disk`,
    ),
    toleratedFailures === 0
      ? 'the group has no redundancy: it stops if another voter fails'
      : `the group tolerates ${toleratedFailures} more ${toleratedFailures === 1 ? 'failure' : 'failures'}`,
  ];
}
