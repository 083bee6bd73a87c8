/** The jobs that concern no single unit. */
import { KINDS_BY_STAGE } from '../kinds/table.ts';
import type { Scene } from '../scene.ts';
import { isSystemJob, loadRecords, saveRecords, type Job } from '../state/records.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';
import { isOwnUnit } from '../units/memory.ts';
import { systemctl } from '../units/systemd.ts';

/** Runs the chosen ones, each once, and removes them from the state. Returns true if there was one. */
export async function runSystemJobs(scene: Scene, isDue: (job: Job) => boolean): Promise<boolean> {
  const { host, state } = scene;
  const due = [...state.jobs].filter(([, job]) => isSystemJob(job) && isDue(job));
  if (due.length === 0) return false;
  const jobs = due.map(([, job]) => job);
  if (host.hasSystemd && jobs.some(({ verb, target }) => verb === 'system' && target === 'units'))
    await host.programs.run('systemctl', ['daemon-reload']);
  for (const kind of KINDS_BY_STAGE) await kind.runJobs?.(scene, jobs);
  for (const [key] of due) state.jobs.delete(key);
  return true;
}

/** Restarts or stops the units of this program, which can end this process. */
export function runOwnJobs(host: Host): Promise<void> {
  return withLock(host, 'lock', async () => {
    const state = loadRecords(host, true);
    const own = [...state.jobs].filter(([, { target }]) => isOwnUnit(target));
    for (const [key] of own) state.jobs.delete(key);
    saveRecords(host, state);
    for (const [unit, verb] of new Map(own.map(([, job]) => [job.target, job.verb])))
      await systemctl(host, verb.startsWith('re') ? 'try-restart' : verb, [unit], '--no-block');
  });
}
