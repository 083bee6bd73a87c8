import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

const DIRECTORY_MODE = 0o700;

/**
 * Creates a directory and its parents, if they do not exist. The option `recursive` of Node never ends in file systems
 * that refuse new directories with ENOENT, for example in `/proc`. Unlike the one in `utilities`, this is synchronous
 * for the directory lock, and keeps the codes of system errors.
 */
export function makeDirectory(path: string): void {
  if (existsSync(path)) return;
  makeDirectory(dirname(resolve(path)));
  try {
    mkdirSync(path, { mode: DIRECTORY_MODE });
  } catch (error) {
    // Another process can create it at the same time.
    if (!existsSync(path)) throw error;
  }
}
