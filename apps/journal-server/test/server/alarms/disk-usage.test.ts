import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DiskUsage } from '../../../src/server/alarms/disk-usage.ts';

test('the free space is known even if the data directory cannot be read', async () => {
  const notADirectory = import.meta.filename;
  const facts = await new DiskUsage(notADirectory).facts();
  expect(facts).toMatchObject({ usedBytes: 0 });
  expect(facts?.totalBytes).toBeGreaterThan(0);
});

test('a directory with many files is measured completely, in steps', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-disk-usage-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (let file = 0; file < 600; file += 1) writeFileSync(join(directory, String(file)), 'x');
  const fileBytes = statSync(join(directory, '0')).blocks * 512;
  const usage = new DiskUsage(directory);
  expect((await usage.facts())?.usedBytes).toBeGreaterThanOrEqual(500 * fileBytes);
  await expect.poll(async () => (await usage.facts())?.usedBytes).toBe(600 * fileBytes);
});
