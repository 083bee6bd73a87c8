import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

const TIMEOUT_MS = 60 * 60 * 1000;

/**
 * Waits for an exclusive lock on `file`, runs `work`, and releases the lock. Node has no `flock`, so this uses SQLite's
 * file lock, which the kernel releases if the process is killed.
 */
export function withFileLock<T>(file: string, work: () => T): T {
  mkdirSync(dirname(file), { recursive: true });
  const database = new DatabaseSync(file, { timeout: TIMEOUT_MS });
  try {
    database.exec('BEGIN EXCLUSIVE');
    return work();
  } finally {
    database.close();
  }
}
