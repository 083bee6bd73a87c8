/** Reads a user's own file, such as `authorized_keys`, even if the file server hides it from root. */
import type { Stats } from 'node:fs';
import { hasCode, readText } from './files.ts';
import type { Host } from './host.ts';
import { failureOf } from './programs.ts';

export const USER_FILE_BYTES_MAX = 1024 ** 2;
const TIMEOUT_MS = 10_000;

/** Returns an empty string if the file does not exist, and throws if neither root nor the user can read it. */
export async function readUserFile(
  { root, programs }: Host,
  { uid, gid }: Pick<Stats, 'uid' | 'gid'>,
  path: string,
): Promise<string> {
  try {
    return readText(root + path, USER_FILE_BYTES_MAX) ?? '';
  } catch (error) {
    if (!hasCode(error, 'EACCES', 'EPERM')) throw error;
  }
  // This machine cannot look up the groups of an image's user.
  const asUser = [
    `--reuid=${String(uid)}`,
    `--regid=${String(gid)}`,
    root === '' ? '--init-groups' : '--clear-groups',
  ];
  const head = ['head', '-c', String(USER_FILE_BYTES_MAX + 1), '--', root + path];
  const result = await programs.run('setpriv', [...asUser, ...head], { timeoutMs: TIMEOUT_MS });
  if (Buffer.byteLength(result.stdout) > USER_FILE_BYTES_MAX) throw new Error(`${path} is larger than 1 MiB`);
  if (result.status === 0) return result.stdout;
  if (result.status === 1 && /^head: .*(?:No such file or directory|Not a directory)\n$/u.test(result.output))
    return '';
  throw new Error(result.status === 124 ? `${path} does not answer` : failureOf(result));
}
