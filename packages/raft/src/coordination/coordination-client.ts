import type { RunCoordinator, ScheduledTask } from 'node-cron';
import { checkWait, WAIT_OPTIONS, waitFor } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { checkMs, checkNames, checkText, refuse } from '../checks.ts';
import { runCoordinator, scheduleOnce } from './cron.ts';
import type { CronOptions, JobContext } from './cron.ts';
import { turns } from './fenced-change.ts';
import type { Group } from './group.ts';
import { Leader } from './leader.ts';
import { DRAIN_TIMEOUT_MS, pause } from './leases.ts';
import { Lock } from './lock.ts';
import { createNextCacheHandler } from './next-cache-handler.ts';
import type { NextCacheHandler, NextCacheOptions } from './next-cache-handler.ts';
import type { SessionKeeper } from './session-keeper.ts';
import { SharedMap } from './shared-map.ts';
import type { JsonShape, JsonValue } from './state/commands.ts';

/** Options of `stop` and `leave`. The signal ends the waits for the work and for the group. */
export interface StopOptions extends WaitingOptions {
  /** How long to wait for held locks, leaders and running jobs, in milliseconds. Default 10,000. */
  readonly drainTimeoutMs?: number;
}

/** Without a majority, the locks end with the session. */
const RELEASE_MAX_MS = 2_000;

/** Locks, leaders, maps and cron jobs that processes share. {@link connectCoordination} creates it. */
export class CoordinationClient {
  readonly #group: Group;
  readonly #sessions: SessionKeeper;
  readonly #close: (signal: AbortSignal | undefined) => Promise<void>;
  readonly #tasks = new Map<string, ScheduledTask>();
  #released: Promise<unknown> | undefined;

  /** @internal */
  constructor(
    group: Group,
    sessions: SessionKeeper,
    close: (signal: AbortSignal | undefined) => Promise<void>,
  ) {
    this.#group = group;
    this.#sessions = sessions;
    this.#close = close;
  }

  /** Returns the lock with this name. One process at a time can hold it. */
  lock(name: string): Lock {
    return this.#lock('lock', name);
  }

  /** Returns the election with this name. Call `campaign()` to take part. */
  leader(name: string): Leader {
    return new Leader(this.#lock('leader', name));
  }

  /** Returns the map with this name. */
  map<Value extends JsonShape<Value> = JsonValue>(name: string): SharedMap<Value> {
    checkText('name', name);
    return new SharedMap<Value>(name, this.#group, this.#sessions);
  }

  /**
   * Runs a job in one of the processes, once per scheduled time. Call it in each process with the same name and
   * expression, for example `0 3 * * *`. If a process ends during the job, no other one repeats it. If a job still runs
   * at its next time, that time is left out. An error of the job is reported, and the event `execution:failed` of the task
   * has it.
   */
  cron(
    name: string,
    expression: string,
    job: (context: JobContext) => unknown,
    options: CronOptions = {},
  ): ScheduledTask {
    const lock = this.#lock('cron', name);
    lock.leases.stopping.throwIfAborted();
    const former = this.#tasks.get(name);
    if (former !== undefined && former.getStatus() !== 'destroyed')
      refuse('name', `this process already has a job "${name}"; use another name, or destroy the old task`);
    const task = scheduleOnce(lock, name, expression, job, options);
    this.#tasks.set(name, task);
    task.once('task:destroyed', () => void this.#tasks.delete(name));
    return task;
  }

  /** For programs with node-cron: `setRunCoordinator(...)` makes its tasks with `distributed: true` run once. */
  get runCoordinator(): RunCoordinator {
    return runCoordinator(this.#group, this.#sessions.leases);
  }

  /** Returns a cache for Next.js that all processes share. */
  nextCacheHandler(options: NextCacheOptions = {}): NextCacheHandler {
    checkNames('nextCacheHandler', options, { maxBytes: true, buildId: true, tagsManifest: true });
    return createNextCacheHandler(this.map('next/entries'), this.map('next/tags'), options);
  }

  /**
   * Stops this process. It starts no new work, aborts the signals of held locks, leaders and jobs, and waits until they
   * have ended. Then others get its locks at once.
   */
  async stop(options: StopOptions = {}): Promise<void> {
    await this.drain('stop', options);
    await waitFor(
      this.#close(options.signal),
      { onWait: options.onWait },
      () => `waiting for the last changes: ${this.#group.explain()}`,
    );
  }

  /** Calls `stop`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Ends all work and the session. @internal */
  protected async drain(call: string, options: StopOptions): Promise<void> {
    checkWait(call, options, { ...WAIT_OPTIONS, drainTimeoutMs: true });
    const timeoutMs = checkMs('drainTimeoutMs', options.drainTimeoutMs ?? DRAIN_TIMEOUT_MS, 0);
    for (const task of [...this.#tasks.values()]) void task.destroy();
    await this.#sessions.leases.drain(timeoutMs, options);
    this.#released ??= Promise.race([
      Promise.all([this.#sessions.stop(), turns.get(this.#group)]),
      pause(this.#group, RELEASE_MAX_MS),
    ]).catch(() => undefined);
    await waitFor(this.#released, { signal: options.signal }, this.#group.explain).catch(() => undefined);
  }

  #lock(kind: string, name: string): Lock {
    return new Lock(`${kind}/${checkText('name', name)}`, this.#group, this.#sessions);
  }
}
