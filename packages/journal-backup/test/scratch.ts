import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Returns an empty directory, which lasts until the end of the test. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'pact-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}
