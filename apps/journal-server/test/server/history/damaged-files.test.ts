import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../cli/run-cli.ts';
import { operationChunks, recordSegments } from '../../support/history.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/test-cluster.ts';

const WAIT = { timeout: 30_000, interval: 100 };

function flip(path: string): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100);
  writeFileSync(path, bytes);
}

test('a member with a damaged snapshot and without its log fills a new member, and starts again', async () => {
  const cluster = await TestCluster.start();
  const [one] = cluster.places as [NodePlace];
  const client = new JournalClient({ endpoints: [one.grpc] });
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  await recordSegments(client, 1);
  expect((await runHere(['--endpoint', one.grpc, 'snapshot'])).code).toBe(0);
  expect(operationChunks(one.dataDir)).toHaveLength(1);
  const { applied_index: applied } = await client.status();

  const filesIn = (folder: string): readonly string[] => {
    const directory = join(one.dataDir, 'raft', folder);
    return readdirSync(directory).flatMap((name) => (name.endsWith('.json') ? join(directory, name) : []));
  };
  filesIn('snapshots').forEach(flip);
  for (const path of filesIn('wal')) rmSync(path);
  const second = new TestNode(await cluster.newPlace(2), ['--join', one.grpc]);
  onTestFinished(() => second.kill('SIGKILL'));
  await expect.poll(async () => (await second.health())?.applied_index, WAIT).toBeGreaterThan(applied);
  expect((await client.status()).alarms).toContainEqual(expect.objectContaining({ code: 'historyDamaged' }));

  await cluster.stopAll('SIGTERM');
  await cluster.startNode(1).ready();
  await expect
    .poll(async () => (await cluster.node(1).health())?.applied_index, WAIT)
    .toBeGreaterThan(applied);
});
