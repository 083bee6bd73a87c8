import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { largeOperation } from '../../support/server/history.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';

const WAIT = { timeout: 60_000, interval: 100 };

function flip(path: string): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100);
  writeFileSync(path, bytes);
}

test('a member fills another one although its snapshot is damaged, and starts again without its log', async () => {
  const cluster = await TestCluster.start({ flags: ['--retained-entries=1'] });
  const [one] = cluster.places as [NodePlace];
  const two = await cluster.newPlace(2);
  const client = new JournalClient({ endpoints: [one.grpc] });
  let learner = new TestNode(two, ['--join', one.grpc]);
  onTestFinished(async () => {
    client.close();
    await learner.kill('SIGKILL');
    await cluster.stop();
  });
  await learner.ready();
  await expect.poll(async () => (await learner.health())?.applied_index, WAIT).toBeGreaterThan(0);
  await learner.kill('SIGKILL');
  // The leader keeps up to ten entries for a learner that still seems to catch up, so the learner must miss more.
  for (let at = 0; at < 12; at++) await client.recordOperation(largeOperation(at));
  expect((await runHere(['--endpoint', one.grpc, 'snapshot'])).code).toBe(0);
  const { applied_index: applied } = await client.status();
  const filesIn = (folder: string): readonly string[] => {
    const directory = join(one.dataDir, 'raft', folder);
    return readdirSync(directory).flatMap((name) => (name.endsWith('.json') ? join(directory, name) : []));
  };

  filesIn('snapshots').forEach(flip);
  learner = new TestNode(two, ['--join', one.grpc]);
  await learner.ready();
  await expect
    .poll(async () => (await learner.health())?.applied_index, WAIT)
    .toBeGreaterThanOrEqual(applied);
  expect((await client.status()).alarms).toContainEqual(expect.objectContaining({ code: 'historyDamaged' }));

  for (const path of filesIn('wal')) rmSync(path);
  const { index } = await client.recordOperation(largeOperation(12));
  await cluster.stopAll('SIGTERM');
  await cluster.startNode(1).ready();
  await expect
    .poll(async () => (await cluster.node(1).health())?.applied_index, WAIT)
    .toBeGreaterThanOrEqual(index);
});
