import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the log files of a member, sorted by index. */
export function logFiles(dataDir: string): { readonly folder: string; readonly names: readonly string[] } {
  const folder = join(dataDir, 'raft', 'wal');
  const names = readdirSync(folder).filter((name) => /^\d+\.json$/.test(name));
  return { folder, names: names.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10)) };
}
