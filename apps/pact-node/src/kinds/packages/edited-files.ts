/** Follows the configuration files that dpkg and rpm move aside. Paths are without the root of an image. */
import { bestEffort, statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';

/** A path that cannot be read does not count as missing. */
export const isMissing = ({ root }: Host, path: string): boolean =>
  bestEffort(() => statOf(root + path) === undefined) === true;

/** Recognizes a file after a move. Returns undefined if it is missing. */
export function identityOf({ root }: Host, path: string): string | undefined {
  const stat = bestEffort(() => statOf(root + path));
  return stat && `${String(stat.ino)} ${String(stat.mtimeMs)}`;
}
