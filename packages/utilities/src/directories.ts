/** Creates directories, and names the paths of an installed member. */
import { mkdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { reasonOf, systemCode } from './reason.ts';

/** The data directory of an installed service. */
export const DEFAULT_DATA_DIR = '/var/lib/pact/journal';

/**
 * Creates a directory and its missing parents. Unlike the recursive `mkdir` of Node, it does not loop in file systems
 * such as /proc, where a parent exists but every new entry fails with ENOENT. Errors name the directory and the reason.
 */
export async function makeDirectory(path: string): Promise<void> {
  const missing: string[] = [];
  for (let level = resolve(path); !(await exists(level)); level = dirname(level)) {
    missing.push(level);
    if (level === dirname(level)) break;
  }
  for (const level of missing.reverse()) await makeLevel(level);
  if (missing.length === 0 && !(await isDirectory(path)))
    throw new Error(`${resolve(path)} exists and is not a directory`);
}

/** Returns the path of the local socket for root. Unix limits such paths to 107 bytes. */
export function localSocketPath(dataDir: string): string {
  return join(resolve(dataDir), 'local', 'socket');
}

async function makeLevel(path: string): Promise<void> {
  try {
    await mkdir(path);
  } catch (error) {
    // Another process has created it in the meantime.
    if (systemCode(error) === 'EEXIST' && (await isDirectory(path))) return;
    throw failure(path, error);
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return false;
    throw failure(path, error);
  }
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path)).isDirectory();
}

function failure(path: string, error: unknown): Error {
  return new Error(`cannot create the directory ${path} (${reasonOf(error)})`, { cause: error });
}
