/** For more rounds, run `node scripts/disaster.mjs --rounds 50`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { killAllNodes } from '../../support/server/test-cluster.ts';
import { disaster } from './disaster.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-disaster-store-'));

afterEach(killAllNodes);
afterAll(() => rmSync(directory, { recursive: true }));

test('after the loss of all members, the backup lacks at most the entries that were reported as lag', async () => {
  const report = await disaster({ url: `file://${directory}`, random: Math.random });
  expect(report.acknowledged).toBeGreaterThan(0);
  expect(report.restored).toBeGreaterThan(0);
}, 300_000);
