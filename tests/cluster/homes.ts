/**
 * Shared home directories with root_squash. Many test kernels have no NFS, so disorderfs is the file server: it serves each
 * request with the IDs of its caller. Without its capabilities, root has no more permissions there than any other user.
 */
import { chmodSync, chownSync, mkdirSync, mkdtempSync } from 'node:fs';
import { command } from '../../scripts/lib/workspace.mjs';
import { EXPORTS } from './sandbox.ts';

/** The Debian package that this host needs. */
export const FILE_SERVER = 'disorderfs';
const NOBODY = 65_534;

/** Serves an empty directory at `point` until the sandbox ends, and returns its path on the file server. */
export function serveHomes(point: string): string {
  // The users must be able to reach it, and the test's own directory is private.
  const exported = mkdtempSync(`${EXPORTS}/homes-`);
  chmodSync(exported, 0o755);
  chownSync(exported, NOBODY, NOBODY);
  mkdirSync(point);
  command('setpriv', [
    '--bounding-set=-all,+setuid,+setgid,+sys_admin',
    ...[FILE_SERVER, '--quiet', '--multi-user=yes'],
    // The kernel's cache would show root what a user has just looked up.
    ...['-o', 'attr_timeout=0,entry_timeout=0', exported, point],
  ]);
  return exported;
}

/** Creates a private home on the file server. */
export function createHome(path: string, uid: number, authorizedKeys = ''): void {
  const script = `umask 077; mkdir -p "$1/.ssh"; echo "$3" >"$1/.ssh/authorized_keys"; chown -R "$2:$2" "$1"`;
  command('sh', ['-ec', script, 'sh', path, String(uid), authorizedKeys]);
}
