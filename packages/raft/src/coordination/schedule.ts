/** Decides when a job is due. node-cron parses the expression and runs the timer. */
import { createTask } from '#node-cron';
import type { ScheduledTask, TaskFn, TaskOptions } from 'node-cron';
import { inTimeZone } from './schedule-times.ts';
import type { Times } from './schedule-times.ts';

/** Starts a task like `schedule` of node-cron, but handles daylight saving time like Debian's cron. */
export function schedule(expression: string, run: TaskFn, options: TaskOptions = {}): ScheduledTask {
  const inUtc = createTask(expression, run, { timezone: 'UTC' });
  void inUtc.destroy();
  const times = inTimeZone(timesOf(inUtc), options.timezone, hasFixedTime(expression));
  const task = createTask(expression, run, options);
  Object.assign(timesOf(task), times);
  try {
    void task.start();
  } catch (error) {
    void task.destroy();
    throw error;
  }
  return task;
}

/** Returns the object that the timer and all methods of a task use. It is not public, so the version of node-cron is pinned. */
function timesOf(task: ScheduledTask): Times {
  return (task as ScheduledTask & { readonly timeMatcher: Times }).timeMatcher;
}

/** Returns false if the minute or the hour starts with a wildcard. */
function hasFixedTime(expression: string): boolean {
  const fields = expression.trim().toLowerCase().split(/\s+/);
  return fields[0] !== '@hourly' && !fields.slice(-5, -3).some((field) => field.startsWith('*'));
}
