/**
 * Runs the jobs of `RaftNode.whileLeading`.
 *
 * A new leader can lack commands that its predecessor has acknowledged. It has them all when it has applied an entry of its
 * term. That can take long enough for another election, so a linearizable read then confirms the leadership. A read that fails is
 * repeated, so no job is skipped.
 */
import type { Term } from '../../core/types.ts';
import { describeError, isRaftError } from '../errors.ts';
import type { Problem, ProblemList } from '../health/problem.ts';
import type { NodeParts } from '../node-parts.ts';

type Work = (leadership: { readonly signal: AbortSignal; readonly term: Term }) => unknown;
type Node = Pick<NodeParts<unknown>, 'options' | 'reads' | 'events' | 'wake'> & {
  readonly monitor: Pick<ProblemList, 'report'> & { readonly isOutvoted: boolean };
  readonly applyWorker: { readonly appliedTerm: Term };
};

interface Job {
  readonly key: string;
  readonly work: Work;
  /** Set from the read before a run until its signal aborts. */
  run?: AbortController | undefined;
  notBeforeMs: number;
  /** The end of the wait for the last run, until that run has returned. */
  busy?: { untilMs: number } | undefined;
  /** The last failure of this leadership. */
  failure?: Failure | undefined;
}

interface Failure {
  readonly reason: string;
  readonly atMs: number;
  /** How many there were in a row. */
  readonly count: number;
  /** A job that never returns counts as working if it has not failed again by then. */
  readonly recoveredAtMs: number;
}

const RETRY_MS = 1_000;
/** Added to the time between the last two failures, which can be a connection's timeout of minutes. */
const RECOVERED_MS = 60_000;
/** Failures that are further apart are not in a row. */
const IN_A_ROW_MS = 600_000;
/** After this many failures in a row, another member should try the job. */
const FAILURES_MAX = 3;
/** For this long after that, the next leader prefers other successors. */
const AVOIDED_MS = 600_000;
/** How long the next run waits for an aborted one. */
const CLEAN_UP_MS = 10_000;

export class LeaderJobs {
  readonly #node: Node;
  readonly #jobs = new Set<Job>();
  #added = 0;
  /** Undefined unless this node leads. */
  #term: Term | undefined;
  #isClosed = false;
  #failingAtMs = -Infinity;

  constructor(node: Node) {
    this.#node = node;
  }

  /** True if a job keeps failing in this leadership. */
  get isFailing(): boolean {
    return [...this.#jobs].some((job) => this.#failuresOf(job) >= FAILURES_MAX);
  }

  /** True if a job has kept failing a short time ago, also in an earlier leadership. */
  get hasFailedRecently(): boolean {
    return this.#node.options.clock.now() - this.#failingAtMs < AVOIDED_MS;
  }

  /** Returns a function that ends the job for good. */
  add(work: Work): () => void {
    const job: Job = { key: `job ${(this.#added += 1)}`, work, notBeforeMs: -Infinity };
    this.#jobs.add(job);
    this.#node.wake();
    return () => {
      this.#jobs.delete(job);
      job.run?.abort();
    };
  }

  /** Takes the term in which this node leads, or undefined. A change aborts all runs. */
  follow(term: Term | undefined): void {
    if (term === this.#term || this.#isClosed) return;
    this.#term = term;
    for (const job of this.#jobs) {
      job.failure = undefined;
      this.#end(job, 0);
    }
  }

  close(): void {
    this.follow(undefined);
    this.#isClosed = true;
  }

  /** Called at the end of each turn. */
  startDue(): void {
    const { applyWorker, monitor } = this.#node;
    if (this.#term !== applyWorker.appliedTerm) return;
    for (const job of this.#jobs)
      if (job.run === undefined && this.#isDue(job) && !monitor.isOutvoted) void this.#run(job, this.#term);
  }

  problems(): readonly Problem[] {
    return [...this.#jobs].flatMap((job) =>
      job.failure === undefined || this.#failuresOf(job) === 0
        ? []
        : {
            key: job.key,
            message: `a job of whileLeading has failed, and is retried: ${job.failure.reason}`,
          },
    );
  }

  #failuresOf({ failure }: Job): number {
    return failure !== undefined && this.#node.options.clock.now() < failure.recoveredAtMs
      ? failure.count
      : 0;
  }

  #isDue({ busy, notBeforeMs }: Job): boolean {
    return this.#node.options.clock.now() >= Math.max(notBeforeMs, busy?.untilMs ?? -Infinity);
  }

  async #run(job: Job, term: Term): Promise<void> {
    const { signal } = (job.run = new AbortController());
    const isConfirmed = await this.#confirm();
    if (signal.aborted) return;
    if (!isConfirmed) return this.#end(job, this.#node.options.tickIntervalMs);
    if (job.busy !== undefined)
      this.#node.events.emitWarning(
        `a job of whileLeading starts again, although its last run has not ended ${CLEAN_UP_MS / 1000} seconds after its signal aborted: make it return sooner`,
      );
    const busy = (job.busy = { untilMs: Infinity });
    try {
      await job.work({ signal, term });
      if (job.run?.signal === signal) job.failure = undefined;
    } catch (error) {
      this.#failed(job, signal, error);
    }
    if (job.busy === busy) job.busy = undefined;
    this.#node.wake();
  }

  #confirm(): Promise<boolean> {
    this.#node.wake();
    return this.#node.reads.submit().then(
      () => true,
      () => false,
    );
  }

  #failed(job: Job, signal: AbortSignal, error: unknown): void {
    const { events, monitor, options } = this.#node;
    const reason = describeError(error);
    if (signal.aborted) {
      const isExpected = isRaftError(error) || (error as Partial<Error> | undefined)?.name === 'AbortError';
      if (!isExpected)
        events.emitWarning(`a job of whileLeading has failed after its signal aborted: ${reason}`);
      return;
    }
    // A leader refuses proposals shortly before each planned handover.
    if (!isRaftError(error, 'transferInProgress')) {
      const [last, atMs] = [job.failure, options.clock.now()];
      const isInARow = last !== undefined && atMs - last.atMs < IN_A_ROW_MS;
      const recoveredAtMs = atMs + RECOVERED_MS + (isInARow ? atMs - last.atMs : 0);
      job.failure = { reason, atMs, count: isInARow ? last.count + 1 : 1, recoveredAtMs };
    }
    if (this.#failuresOf(job) >= FAILURES_MAX) this.#failingAtMs = options.clock.now();
    this.#end(job, RETRY_MS);
    monitor.report();
  }

  #end(job: Job, pauseMs: number): void {
    const { busy, run } = job;
    const nowMs = this.#node.options.clock.now();
    job.run = undefined;
    job.notBeforeMs = nowMs + pauseMs;
    if (busy !== undefined) busy.untilMs = Math.min(busy.untilMs, nowMs + CLEAN_UP_MS);
    run?.abort();
  }
}
