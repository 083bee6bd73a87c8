import type { RunCoordinator, ScheduledTask, TaskContext } from 'node-cron';
import { hasEnded } from '../calls/failures.ts';
import { checkNames, refuse } from '../checks.ts';
import { describeMistimed } from './claim-guard.ts';
import type { Group } from './group.ts';
import type { HeldLock } from './held-lock.ts';
import { describeLock } from './leases.ts';
import type { Leases } from './leases.ts';
import type { Lock } from './lock.ts';
import { schedule } from './schedule.ts';

/** Options of `cron`. */
export interface CronOptions {
  /** The time zone of the expression, for example `Europe/Zurich`. Default: the time zone of the process. Use the same one everywhere. */
  readonly timezone?: string;
}

/** What a job gets: the context of node-cron, and the signal and the fencing token of the job's lock. */
export type JobContext = TaskContext & Pick<HeldLock, 'signal' | 'token'>;

/** A run that starts later than this is left out. */
const LATE_MAX_MS = 30_000;

/** Lets one process run a job, once per scheduled time. */
export async function claimRun(group: Group, job: string, timeMs: number): Promise<boolean> {
  const { answer } = await group.propose({ type: 'claim', job, timeMs });
  if (answer === 'mistimed') group.warn(describeMistimed(job, timeMs));
  return answer === 'done';
}

/** Splits `NAME:TIME`, with the scheduled time in ISO format. */
function runOf(key: string): readonly [job: string, timeMs: number] {
  const [, job = '', time = ''] = /^(.*):(\d{4}-.*Z)$/s.exec(key) ?? [];
  return [job, Date.parse(time)];
}

/** Returns the part of node-cron that decides which process runs a task. A stop waits for these runs too. */
export function runCoordinator(group: Group, leases: Leases): RunCoordinator {
  const running = new Map<string, () => void>();
  return {
    shouldRun: async (key) => {
      const [job, timeMs] = runOf(key);
      if (leases.stopping.aborted) return false;
      const end = leases.begin(describeLock(`cron/${job}`));
      try {
        if (await claimRun(group, job, timeMs)) running.set(key, end);
      } finally {
        if (running.get(key) !== end) end();
      }
      return running.get(key) === end;
    },
    onComplete: (key) => {
      running.get(key)?.();
      running.delete(key);
    },
  };
}

/** Schedules a job that runs in one process. `lock` prevents that two runs overlap. */
export function scheduleOnce(
  lock: Lock,
  name: string,
  expression: string,
  job: (context: JobContext) => unknown,
  options: CronOptions,
): ScheduledTask {
  checkNames('cron', options, { timezone: true });
  if (typeof job !== 'function') refuse('job', 'it must be a function');
  const { timezone } = options;
  const { group } = lock;
  /** The locks of the runs that begin now, by their scheduled times. */
  const claimed = new Map<number, HeldLock>();
  const run = async (context: TaskContext): Promise<unknown> => {
    // `task.execute()` claims no time, and waits for the lock.
    const isScheduled = context.execution?.reason !== 'invoked';
    const held = (isScheduled ? claimed.get(context.date.getTime()) : undefined) ?? (await lock.acquire());
    try {
      return await held.guard(({ signal, token }) => job({ ...context, signal, token }));
    } catch (error) {
      group.report(describeLock(lock.name), error, { isLogged: true });
      throw error;
    }
  };
  return schedule(expression, run, {
    name,
    distributed: true,
    runCoordinator: {
      shouldRun: async (key) => {
        const [, timeMs] = runOf(key);
        try {
          const held = (await claimRun(group, name, timeMs)) ? await lock.tryAcquire() : undefined;
          if (held !== undefined) claimed.set(timeMs, held);
          return held !== undefined;
        } catch (error) {
          if (hasEnded(error) && lock.leases.stopping.aborted) return false;
          throw error;
        }
      },
      onComplete: async (key) => {
        const [, timeMs] = runOf(key);
        await claimed.get(timeMs)?.release();
        claimed.delete(timeMs);
      },
    },
    missedExecutionTolerance: LATE_MAX_MS,
    ...(timezone === undefined ? {} : { timezone }),
  });
}
