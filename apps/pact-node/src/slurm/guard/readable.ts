/** Finds a file that the controller's user could not read. */
import { bestEffort, statOf } from '../../system/files.ts';
import type { PathAccess } from '../../system/outlook.ts';
import { succeeds, type SlurmClient } from '../client.ts';

/** Only the first class that matches counts, so a mode such as 0044 excludes the owner. */
function mayRead({ mode, uid, gid }: PathAccess, user: number, groups: readonly number[]): boolean {
  const bit = uid === user ? 0o400 : groups.includes(gid) ? 0o040 : 0o004;
  return user === 0 || (mode & bit) !== 0;
}

/** `files` has the new owner and mode of each path, or undefined for a file that stays as it is. */
export async function findUnreadable(
  slurm: SlurmClient,
  user: string,
  files: ReadonlyMap<string, PathAccess | undefined>,
): Promise<string | undefined> {
  const idsOf = async (option: string): Promise<readonly number[]> =>
    (await slurm.run(['id', option, '--', user])).stdout.match(/\d+/gu)?.map(Number) ?? [];
  const [uid] = await idsOf('-u');
  // The user can come from a package or a directory server later, and needs its files then.
  if (uid === undefined) return undefined;
  const groups = await idsOf('-G');
  const asUser = [`--reuid=${user}`, `--regid=${String(groups[0])}`, '--init-groups'];
  for (const [path, declared] of files) {
    const access = declared ?? bestEffort(() => statOf(slurm.host.root + path));
    if (access === undefined || mayRead(access, uid, groups)) continue;
    // An existing file can have an ACL.
    if (declared !== undefined || !(await succeeds(slurm.ask(['setpriv', ...asUser, 'test', '-r', path]))))
      return path;
  }
  return undefined;
}
