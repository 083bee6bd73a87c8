/**
 * The one list of a member's current problems. Warnings, `health()`, the errors of calls and the choice of a leader all come from it.
 *
 * The list is computed from the present state for each use, so a problem ends with its cause. Durations count only the time in which
 * the node ticks, so that a paused process blames no other one.
 */
import type { NodeId } from '../../core/types.ts';
import { describeStatus } from '../describe-status.ts';
import type { StateComparison } from '../comparison/state-comparison.ts';
import type { LeaderJobs } from '../leadership/leader-jobs.ts';
import type { NodeParts } from '../node-parts.ts';
import type { RaftStatus } from '../status.ts';
import { ApplyDelay } from './apply-delay.ts';
import { Durations } from './durations.ts';
import {
  REMOVED,
  joiningProblems,
  missingLeader,
  participationProblems,
  redundancyProblems,
} from './group-problems.ts';
import type { NodeHealth, Problem, ProblemHost, ProblemList, ProblemSource } from './problem.ts';
import { readiness } from './readiness.ts';
import { redundancyOf, type Redundancy } from './redundancy.ts';
import { STALLED_MS, storageProblems } from './storage-problems.ts';

interface MonitoredNode<Result> extends NodeParts<Result> {
  readonly comparison: StateComparison<Result>;
  readonly jobs: LeaderJobs;
}

const CHECK_MS = 1_000;
/** Kubernetes waits one second for a probe by default. */
const TIMEOUT_MS = 800;
/** Voters without a leader call each other at least once in two election timeouts. */
const SILENT_ELECTIONS = 3;

const keyOf = ({ key, message }: Problem): string => key ?? message;
const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

export class HealthMonitor<Result> implements ProblemList {
  readonly #loop: MonitoredNode<Result>;
  readonly #sources: ProblemSource[];
  #host: ProblemHost = { optionNames: { members: 'bootstrap', founding: 'bootstrap' }, explainsCalls: true };
  readonly #durations = new Durations<string>();
  readonly #warned = new Set<string>();
  /** The commit index at the last checks, the oldest first. */
  readonly #commits: number[] = [];
  /** The last response to `askLeader`. */
  #reported: Redundancy | undefined;
  #isProbed = false;
  #wasMember = false;
  #tickedAt: number;
  #nowMs = 0;
  #checkedMs = 0;
  #hadLeaderMs = 0;
  /** When the state machine was last idle or made progress. */
  #progress = { index: 0, atMs: 0 };
  readonly #applyDelay = new ApplyDelay();
  #isUnable = false;

  constructor(loop: MonitoredNode<Result>) {
    this.#loop = loop;
    this.#tickedAt = loop.options.clock.now();
    this.#sources = [
      (status) => {
        if (this.#wasRemoved(status)) return [REMOVED];
        return status.leaderId === 0
          ? [missingLeader(status, this.#lostVoters(status), this.#host)]
          : joiningProblems(status);
      },
      () => this.#machineProblems(),
      (status) => participationProblems(status, this.#host),
      () => loop.comparison.problems(this.#host.hasExactSnapshots === true),
      () => loop.warnings.problems(),
      storageProblems(loop),
      () => loop.jobs.problems(),
      (status) => {
        const redundancy = this.#redundancy(status);
        if (redundancy === undefined || this.#host.isStopping?.() === true) return [];
        return redundancyProblems(redundancy, status.confState.voters);
      },
    ];
    for (const name of [
      'leaderChange',
      'participationChange',
      'membershipChange',
      'snapshotTransfer',
    ] as const)
      loop.events.on(name, () => this.report());
  }

  /** True if the program listens for warnings, or has called `health`. */
  get isWatched(): boolean {
    return this.#isProbed || this.#loop.events.has('warning');
  }

  /** True if a majority agrees on another state than this member's. */
  get isOutvoted(): boolean {
    return this.#loop.comparison
      .problems(this.#host.hasExactSnapshots === true)
      .some(({ effect }) => effect === 'unready');
  }

  /** True if a problem keeps this member from a leader's work. It is at most a second old. */
  get isUnable(): boolean {
    return this.#isUnable;
  }

  /** How long the oldest committed entry has waited for the state machine. */
  get applyDelayMs(): number {
    return this.#applyDelay.ms;
  }

  configure(host: Partial<ProblemHost>): void {
    this.#host = { ...this.#host, ...host };
  }

  add(source: ProblemSource): void {
    this.#sources.push(source);
  }

  tick(): void {
    const { applyWorker, options, leadership, core } = this.#loop;
    const now = options.clock.now();
    this.#nowMs += Math.min(now - this.#tickedAt, Math.max(CHECK_MS, options.tickIntervalMs));
    this.#tickedAt = now;
    if (leadership.leaderId !== 0) this.#hadLeaderMs = this.#nowMs;
    const { committed } = core.basicStatus();
    this.#applyDelay.update(committed, applyWorker.appliedIndex, this.#nowMs);
    if (this.#nowMs - this.#checkedMs < CHECK_MS) return;
    this.#checkedMs = this.#nowMs;
    if (this.#commits.push(committed) > STALLED_MS / CHECK_MS) this.#commits.shift();
    this.#watchProgress();
    this.#wasMember ||= this.#loop.directory.list().some(({ id }) => id === options.id);
    void this.#askLeader();
    this.report();
  }

  /** Warns once of each problem that has lasted long enough. A warning waits for the first listener. */
  report(): void {
    const { events, jobs } = this.#loop;
    const all = this.#list();
    this.#isUnable = all.some(({ preventsLeading }) => preventsLeading === true);
    // Only the problems of jobs are reported without a listener.
    const problems = events.has('warning') ? all : jobs.problems();
    const sinceMs = this.#durations.lasting(problems.map(keyOf), this.#nowMs, 0);
    for (const key of this.#warned) if (!sinceMs.has(key)) this.#warned.delete(key);
    const due = problems.filter(
      (problem) =>
        !this.#warned.has(keyOf(problem)) &&
        this.#nowMs - (sinceMs.get(keyOf(problem)) ?? 0) >= (problem.warnAfterMs ?? 0),
    );
    for (const problem of due) this.#warned.add(keyOf(problem));
    for (const text of distinct(due.map(({ warning, message }) => warning ?? message)))
      events.emitWarning(text);
  }

  explain(): string | undefined {
    if (!this.#host.explainsCalls) return undefined;
    const causes = this.#list().filter(({ effect }) => effect !== undefined);
    return causes.length === 0 ? undefined : distinct(causes.map(({ message }) => message)).join('; ');
  }

  /** Returns the implementation of `RaftNode.health`. */
  probe(status: () => RaftStatus, read: () => Promise<unknown>): () => Promise<NodeHealth> {
    const refusal = (): string | undefined =>
      this.#list().find(({ effect }) => effect === 'unready')?.message;
    const reasonsAgainstTraffic = readiness(
      {
        facts: status,
        stopping: () => this.#host.isStopping?.() === true || status().lifecycle !== 'running',
        fatal: () => status().fatal?.message,
        refusal,
        waiting: () => status().participation.waiting,
        caughtUp: read,
        timeoutMs: TIMEOUT_MS,
      },
      this.#loop.options.clock,
    );
    return async () => {
      this.#isProbed = true;
      const [reasons] = await Promise.all([reasonsAgainstTraffic(), this.#askLeader()]);
      return {
        isReady: reasons.length === 0 && refusal() === undefined,
        toleratedFailures: this.#redundancy(status())?.toleratedFailures,
        problems: distinct([...reasons, ...this.#list().map(({ message }) => message)]),
      };
    };
  }

  stall(): string | undefined {
    const { applyWorker, options } = this.#loop;
    const { index, atMs } = this.#progress;
    if (this.#checkedMs - atMs < STALLED_MS || index !== applyWorker.appliedIndex) return undefined;
    return `the state machine of member ${options.id} has not applied entry ${index + 1} for over ${STALLED_MS / 1000} seconds: its apply or snapshot hangs; check what it waits for, or restart this member`;
  }

  redundancyAsLeader(): Redundancy | undefined {
    return this.#loop.leadership.role === 'leader' ? this.#redundancy(this.#status()) : undefined;
  }

  #machineProblems(): readonly Problem[] {
    const stall = this.stall();
    if (stall !== undefined) return [{ message: stall, effect: 'unready', preventsLeading: true }];
    if (this.applyDelayMs < STALLED_MS) return [];
    const message = `the state machine of member ${this.#loop.options.id} is over ${STALLED_MS / 1000} seconds behind its log`;
    // That is usual after a start with a long log.
    return [{ message, preventsLeading: true, warnAfterMs: Infinity }];
  }

  /** A host with `whyExcluded` has its own words. */
  #wasRemoved({ id, members, participation }: RaftStatus): boolean {
    const isKnown = this.#wasMember && (participation.waiting ?? this.#host.whyExcluded) === undefined;
    return isKnown && members.every((member) => member.id !== id);
  }

  #status(): RaftStatus {
    return describeStatus(this.#loop, 'running', undefined);
  }

  #list(): readonly Problem[] {
    if (!this.#loop.running) return [];
    const status = this.#status();
    return this.#sources.flatMap((source) => source(status));
  }

  #watchProgress(): void {
    const { appliedIndex, queuedBytes } = this.#loop.applyWorker;
    if (queuedBytes === 0 || appliedIndex !== this.#progress.index)
      this.#progress = { index: queuedBytes === 0 ? -1 : appliedIndex, atMs: this.#nowMs };
  }

  #redundancy(status: RaftStatus): Redundancy | undefined {
    if (status.role === 'leader') return redundancyOf(status, this.#commits[0] ?? 0);
    return status.leaderId === 0 ? undefined : this.#reported;
  }

  async #askLeader(): Promise<void> {
    const { leaderId, role } = this.#loop.leadership;
    const follows = leaderId !== 0 && role !== 'leader';
    this.#reported = follows
      ? await this.#host.askLeader?.(leaderId, TIMEOUT_MS).catch(() => undefined)
      : undefined;
  }

  /** Returns the voters whose connection has failed, or that have ignored several elections. */
  #lostVoters({ id: own, confState: { voters }, participation }: RaftStatus): readonly NodeId[] {
    const { options, peers } = this.#loop;
    const { waiting, recovering, otherGroup } = participation;
    const silentMs = SILENT_ELECTIONS * options.electionTicks * options.tickIntervalMs;
    const hasCampaigned =
      waiting === undefined && voters.includes(own) && this.#nowMs - this.#hadLeaderMs >= silentMs;
    return voters.filter(
      (id) =>
        (peers.isLost(id) && options.transport.stats(id)?.connected !== true) ||
        (hasCampaigned && !peers.responds(id, silentMs) && ![...recovering, ...otherGroup].includes(id)),
    );
  }
}
