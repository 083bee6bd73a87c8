/** A backup file is whole, or it is refused. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import { expect, it, onTestFinished } from 'vitest';
import { readBackup, writeBackup } from '../src/backup-file.ts';

const POSITION = { index: toLogIndex(7), term: toTerm(2) };
const SECTIONS = { first: ['a', 'b\nc'], empty: [], last: ['d'] };

async function aBackup(): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-raft-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'backup');
  const sections = Object.entries(SECTIONS).map(([key, texts]) => ({
    key,
    records: Readable.from(texts.map((text) => Buffer.from(text))),
  }));
  await writeBackup(file, POSITION, Readable.from(sections), undefined);
  return file;
}

it('returns the position and all records, and only its owner can read it', async () => {
  const file = await aBackup();
  const backup = await readBackup(file);
  const sections = backup.sections.map((section) => [section.key, Array.from(section.records(), String)]);
  backup.release();
  expect(backup).toMatchObject(POSITION);
  expect(sections).toEqual(Object.entries(SECTIONS));
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

it('is refused if any byte is changed, or if its end is missing', async () => {
  const file = await aBackup();
  const whole = readFileSync(file);
  for (const [at, byte] of whole.entries())
    for (const bytes of [whole.subarray(0, at), whole.with(at, byte ^ 1)]) {
      writeFileSync(file, bytes);
      await expect(readBackup(file)).rejects.toMatchObject({ code: 'invalidArgument' });
    }
});

it('stays as it is if the next backup fails', async () => {
  const file = await aBackup();
  const before = readFileSync(file);
  const failing = new Readable({
    objectMode: true,
    read: () => void failing.destroy(new Error('cannot read')),
  });
  await expect(writeBackup(file, POSITION, failing, undefined)).rejects.toMatchObject({
    code: 'storageFailed',
  });
  expect([readFileSync(file), readdirSync(dirname(file))]).toEqual([before, ['backup']]);
});
