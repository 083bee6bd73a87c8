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
  failure?: { readonly reason: string; readonly atMs: number } | undefined;
}

const RETRY_MS = 1_000;
/** A job that never returns counts as working when it has not failed for this long. */
const RECOVERED_MS = 60_000;

export class LeaderJobs {
  readonly #node: Node;
  readonly #jobs = new Set<Job>();
  #added = 0;
  /** Undefined unless this node leads. */
  #term: Term | undefined;
  #isClosed = false;

  constructor(node: Node) {
    this.#node = node;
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
    const { applyWorker, monitor, options } = this.#node;
    if (this.#term !== applyWorker.appliedTerm) return;
    for (const job of this.#jobs)
      if (job.run === undefined && options.clock.now() >= job.notBeforeMs && !monitor.isOutvoted)
        void this.#run(job, this.#term);
  }

  problems(): readonly Problem[] {
    const nowMs = this.#node.options.clock.now();
    return [...this.#jobs].flatMap(({ key, failure }) =>
      failure === undefined || nowMs - failure.atMs >= RECOVERED_MS
        ? []
        : { key, message: `a job of whileLeading has failed, and is retried: ${failure.reason}` },
    );
  }

  async #run(job: Job, term: Term): Promise<void> {
    const { signal } = (job.run = new AbortController());
    const isConfirmed = await this.#confirm();
    if (signal.aborted) return;
    if (!isConfirmed) return this.#end(job, this.#node.options.tickIntervalMs);
    try {
      await job.work({ signal, term });
      if (job.run?.signal === signal) job.failure = undefined;
    } catch (error) {
      this.#failed(job, signal, error);
    }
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
    if (!isRaftError(error, 'transferInProgress')) job.failure = { reason, atMs: options.clock.now() };
    this.#end(job, RETRY_MS);
    monitor.report();
  }

  #end(job: Job, pauseMs: number): void {
    const { run } = job;
    job.run = undefined;
    job.notBeforeMs = this.#node.options.clock.now() + pauseMs;
    run?.abort();
  }
}
