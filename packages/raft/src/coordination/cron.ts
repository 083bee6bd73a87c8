import type { RunCoordinator, ScheduledTask, TaskContext, TaskFn } from 'node-cron';
import { checkNames } from '../checks.ts';
import type { Group } from './group.ts';
import type { HeldLock, Lock } from './lock.ts';
import { schedule } from './schedule.ts';

/** Options of {@link Coordination.cron}. */
export interface CronOptions {
  /** The time zone of the expression, for example `Europe/Zurich`. Default: the time zone of the process. Use the same one everywhere. */
  readonly timezone?: string;
}

/** A run that starts later than this is left out. */
const LATE_MAX_MS = 30_000;

/** Lets one process run a job, once per scheduled time. */
export async function claimRun(group: Group, job: string, timeMs: number): Promise<boolean> {
  const { answer } = await group.propose({ type: 'claim', job, timeMs });
  return answer === 'done';
}

/** Returns the part of node-cron that decides which process runs a task. */
export function runCoordinator(group: Group): RunCoordinator {
  return {
    shouldRun: (key) => {
      // `NAME:TIME`, with the scheduled time in ISO format.
      const [, job = '', time = ''] = /^(.*):(\d{4}-.*Z)$/s.exec(key) ?? [];
      return claimRun(group, job, Date.parse(time));
    },
  };
}

/** Schedules a job that runs in one process. `lock` prevents that two runs overlap. */
export function scheduleOnce(
  group: Group,
  lock: Lock,
  name: string,
  expression: string,
  job: (context: TaskContext) => unknown,
  options: CronOptions,
): ScheduledTask {
  checkNames('cron', options, { timezone: true });
  const { timezone } = options;
  const run: TaskFn = (context) => job(context);
  const coordinator = runCoordinator(group);
  /** The locks of the present runs. */
  const held = new Map<string, HeldLock>();
  return schedule(expression, run, {
    name,
    distributed: true,
    runCoordinator: {
      shouldRun: async (key, ttlMs) => {
        if (!(await coordinator.shouldRun(key, ttlMs))) return false;
        const taken = await lock.tryAcquire();
        if (taken !== undefined) held.set(key, taken);
        return taken !== undefined;
      },
      onComplete: async (key) => {
        await held.get(key)?.release();
        held.delete(key);
      },
    },
    missedExecutionTolerance: LATE_MAX_MS,
    ...(timezone === undefined ? {} : { timezone }),
  });
}
