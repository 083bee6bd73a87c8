/** One member in memory for all tests of a file, with the command line. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { memoryJournal } from '../../../../tests/support/memory-journal.ts';

export async function sharedJournal() {
  const folder = mkdtempSync(join(tmpdir(), 'pact-outcomes-'));
  const journal = await memoryJournal();
  afterAll(async () => {
    rmSync(folder, { recursive: true });
    await journal.stop();
  });

  /** Returns both outputs. */
  async function pact(line: string, status = 0): Promise<string> {
    const { code, stdout, stderr } = await journal.run(line);
    expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
    return stdout + stderr;
  }

  return { folder, journal, pact };
}
