/**
 * Loaded into a server. Simulates a full disk while `$ROOT/large.log` exists, because only root can mount a small disk.
 */
import { existsSync, promises } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { env } from 'node:process';

const { statfs } = promises;
promises.statfs = async (path, options) => {
  const found = await statfs(path, options);
  if (existsSync(join(env['ROOT'] ?? '', 'large.log'))) found.bavail = 0;
  return found;
};
syncBuiltinESMExports();
