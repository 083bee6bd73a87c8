/** The job that follows a change in sysusers.d. */
import { isUsersJob, USERS_JOB } from '../../jobs/commands.ts';
import { messageOf, say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import type { Job } from '../../state/records.ts';
import { exists } from '../../system/files.ts';
import { mustRun } from '../../system/programs.ts';
import { touch } from '../paths/labels.ts';

/** Covers the lines that no item has, and images without useradd. The items report what has failed. */
export async function runSysusers({ host, bundle }: Scene, jobs: readonly Job[]): Promise<void> {
  if (!jobs.some(isUsersJob)) return;
  // On a running system, the files of the image would bring absent users back.
  const files = bundle.items.flatMap(({ jobs: own, key: path }) =>
    host.isLive && own.includes(USERS_JOB) && path.endsWith('.conf') && exists(host.root + path) ? path : [],
  );
  if ((host.isLive && files.length === 0) || !host.isRoot || !host.programs.has('systemd-sysusers')) return;
  await mustRun(host, 'systemd-sysusers', host.root === '' ? files.sort() : [`--root=${host.root}`]).catch(
    (error: unknown) => say(`systemd-sysusers failed: ${messageOf(error)}`),
  );
  for (const name of ['passwd', 'group', 'shadow', 'gshadow'])
    for (const suffix of ['', '-']) touch(host, `/etc/${name}${suffix}`);
}
