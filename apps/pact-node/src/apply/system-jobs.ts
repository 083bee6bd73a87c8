/** The jobs that concern no single unit. */
import { existsSync } from 'node:fs';
import type { Scene } from '../kinds/kind.ts';
import { reloadNetwork } from '../kinds/network/interface.ts';
import { touch } from '../kinds/paths/labels.ts';
import { messageOf, say } from '../messages.ts';
import { loadRecords, saveRecords, type Job } from '../state/records.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';
import { hasProgram, mustRun, runProgram } from '../system/programs.ts';
import { isOwnUnit } from '../units/memory.ts';
import { systemctl } from '../units/systemd.ts';

/** Covers the lines that no item has, and images without useradd. The items report what has failed. */
async function createUsers({ host, bundle }: Scene): Promise<void> {
  // On a running system, the files of the image would bring absent users back.
  const files = bundle.items.flatMap(({ jobs, args: [path = ''] }) =>
    host.isLive && jobs.includes('system/users') && path.endsWith('.conf') && existsSync(path) ? path : [],
  );
  if ((host.isLive && files.length === 0) || !host.isRoot || !hasProgram('systemd-sysusers')) return;
  await mustRun('systemd-sysusers', host.root === '' ? files.sort() : [`--root=${host.root}`]).catch(
    (error: unknown) => say(`systemd-sysusers failed: ${messageOf(error)}`),
  );
  for (const name of ['passwd', 'group', 'shadow', 'gshadow'])
    for (const suffix of ['', '-']) touch(host, `/etc/${name}${suffix}`);
}

/** Runs the chosen ones, each once, and removes them from the state. Returns true if there was one. */
export async function runSystemJobs(scene: Scene, isDue: (job: Job) => boolean): Promise<boolean> {
  const { host, state } = scene;
  const due = [...state.jobs].filter(
    ([, job]) => (job.verb === 'system' || job.verb === 'sysctl') && isDue(job),
  );
  const has = (name: string): boolean =>
    due.some(([, { verb, target }]) => verb === 'system' && target === name);
  if (has('users')) await createUsers(scene);
  if (host.hasSystemd) {
    if (has('units')) await runProgram('systemctl', ['daemon-reload']);
    if (has('network')) await reloadNetwork();
    // Ended sysctls get the values from the files of the image.
    const prefixes = due.flatMap(([, { verb, target }]) => (verb === 'sysctl' ? `--prefix=/${target}` : []));
    const program = '/lib/systemd/systemd-sysctl';
    if (prefixes.length > 0)
      await runProgram(existsSync(`/usr${program}`) ? `/usr${program}` : program, prefixes);
  }
  for (const [key] of due) state.jobs.delete(key);
  return due.length > 0;
}

/** Restarts or stops the units of this program, which can end this process. */
export function runOwnJobs(host: Host): Promise<void> {
  return withLock(host, 'lock', async () => {
    const state = loadRecords(host, true);
    const own = [...state.jobs].filter(([, { target }]) => isOwnUnit(target));
    for (const [key] of own) state.jobs.delete(key);
    saveRecords(host, state);
    for (const [unit, verb] of new Map(own.map(([, job]) => [job.target, job.verb])))
      await systemctl(verb.startsWith('re') ? 'try-restart' : verb, [unit], '--no-block');
  });
}
