/** Follows the history of a journal of version 0.4.0: to the disk, through damage, to a learner and into the archive. */
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { encodeCommand } from '@pact-journal/journal-state';
import { toLogIndex } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { largeOperation, operationChunks, OPERATIONS_PER_SEGMENT } from '../../support/server/history.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';
import { unpackFolder } from '../stored/archives.ts';

const WAIT = { timeout: 60_000, interval: 50 };
const SEGMENTS = 4;
const LARGE = Array.from({ length: SEGMENTS * OPERATIONS_PER_SEGMENT + 1 }, (_, at) => largeOperation(at));

let cluster: TestCluster;
let one: NodePlace;
let two: NodePlace;
let learner: TestNode;
let client: JournalClient;
let backup: string;
/** The output of `op list --json` before anything is damaged or archived. */
let recorded: string;

const run = (command: string, { grpc }: NodePlace = one): Promise<CliResult> =>
  runHere(['--endpoint', grpc, ...command.split(' ')]);

async function done(command: string, place = one): Promise<string> {
  const { code, stdout, stderr } = await run(command, place);
  expect(code, `${command}: ${stderr}`).toBe(0);
  return stdout;
}

const json = async (command: string, place = one): Promise<Record<string, unknown>> =>
  JSON.parse(await done(`${command} --json`, place)) as Record<string, unknown>;

const parsed = (lines: string): unknown => JSON.parse(`[${lines.trim().replaceAll('\n', ',')}]`);

/** Adds audit records to the log of a stopped member, as version 0.4.0 writes them. */
async function appendSegments(dataDir: string): Promise<void> {
  const { log } = openWalStorage({ dataDir, clusterId: 'pact', nodeId: 1, payload: 'json' });
  const { hardState, lastIndex } = await log.open();
  const entries = LARGE.map((operation, at) => ({
    type: 'normal' as const,
    term: hardState.term,
    index: toLogIndex(lastIndex + 1 + at),
    data: encodeCommand({
      command: { type: 'RecordOperation', operation },
      rules: 6,
      time: new Date().toISOString(),
    }),
  }));
  await log.append({ entries, hardState: undefined, mustSync: true });
  await log.close();
}

beforeAll(async () => {
  cluster = await TestCluster.prepare();
  [one] = cluster.places as [NodePlace];
  two = await cluster.newPlace(2);
  backup = join(dirname(one.dataDir), 'backup');
  mkdirSync(backup);
  unpackFolder('182fc43f', 'data', one.dataDir);
  await appendSegments(one.dataDir);
  client = new JournalClient({ endpoints: [one.grpc] });
});

afterAll(async () => {
  client.close();
  await cluster.stop();
});

test('the history moves to the disk when the level rises, and keeps its hashes', async () => {
  expect(operationChunks(one.dataDir)).toEqual([]);
  const { head_hash } = await json(`verify ${one.dataDir}`);
  await cluster.startNode(1).ready();
  await expect.poll(() => operationChunks(one.dataDir), WAIT).toHaveLength(SEGMENTS);
  expect(await json(`verify --expect ${String(head_hash)}`)).toMatchObject({ ok: true });
  recorded = await done('op list --json');
  expect((parsed(recorded) as unknown[]).slice(-LARGE.length)).toMatchObject(LARGE);
});

test('a learner serves boots while a file of the history is missing, and joins when it has all', async () => {
  const [lost = ''] = operationChunks(one.dataDir);
  renameSync(lost, `${backup}.chunk`);
  learner = new TestNode(two, ['--join', one.grpc]);
  await learner.ready();
  await expect.poll(async () => (await run('boot n1 --full', two)).code, WAIT).toBe(0);
  expect(await done('boot n1 --full', two)).toContain('swappiness');
  expect(await learner.health()).toMatchObject({ applied_index: 0 });
  await expect
    .poll(async () => (await client.status()).alarms, WAIT)
    .toContainEqual(
      expect.objectContaining({ code: 'historyDamaged', message: expect.stringContaining(lost) as string }),
    );

  renameSync(`${backup}.chunk`, lost);
  await expect.poll(async () => (await learner.health())?.applied_index, WAIT).toBeGreaterThan(0);
});

test('a command that needs a damaged file has its result after the member has repaired the file', async () => {
  const [, damaged = ''] = operationChunks(two.dataDir);
  const intact = readFileSync(damaged);
  writeFileSync(damaged, Buffer.alloc(intact.length));
  // Each member must read the first record with this id to find that it is the same.
  const { index } = await client.recordOperation(largeOperation(20));
  await expect.poll(async () => (await learner.health())?.applied_index, WAIT).toBeGreaterThanOrEqual(index);
  expect(readFileSync(damaged)).toEqual(intact);
  await expect
    .poll(async () => (await run('status', two)).stdout, WAIT)
    .toContain('replaced with the copy of member 1');
  expect(await done('op list --json', two)).toBe(recorded);
});

test('old audit records move to the backup, where they can be searched', async () => {
  await cluster.stopAll('SIGTERM');
  await cluster
    .startNode(1, {
      flags: ['--backup-url', `file://${backup}`, '--backup-archive', '--backup-snapshot-interval', '1s'],
    })
    .ready();
  const vclusters = [];
  for await (const { name } of client.search.vclusters()) vclusters.push(name);
  expect(await done('op list --json')).toBe(recorded);
  for (const name of vclusters) await done(`policy set ${name} --set audit_retention_days=0 --author ann`);
  for (const { approval_id } of await client.approvals())
    await done(`policy approve ${approval_id} --author bob`);

  await expect
    .poll(async () => (await run('op list', two)).stderr, WAIT)
    .toContain(`backup audit file://${backup}`);
  expect(parsed((await done('backup audit --json')) + (await done('op list --json', two)))).toEqual(
    parsed(recorded),
  );
  expect((await done('backup audit --node n1 --grep RUN-21-end')).trim().split('\n')).toHaveLength(1);
  expect((await run('op list -n 1')).stderr).toBe('');
  expect(await json('verify')).toMatchObject({ ok: true, operations: recorded.trim().split('\n').length });
  await done('backup create');
  expect(operationChunks(one.dataDir)).toEqual([]);
});

test('pruning keeps the archive, a restore keeps the link to it, and verify finds damage in it', async () => {
  await learner.kill('SIGTERM');
  await cluster.stopAll('SIGTERM');
  await done(`backup prune file://${backup} --keep-count 1 --keep-age 0s`);
  expect(await done(`backup verify file://${backup}`)).toMatch(/archived +operations 0 to \d+, checked/u);
  expect(
    await run(`restore --from file://${backup} --data-dir ${backup}.restored --node-id 1`),
  ).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`archived audit records in file://${backup}`) as string,
  });
  expect(await done(`verify ${backup}.restored`)).toContain(`they are in file://${backup}`);

  const names = readdirSync(join(backup, 'archive')).sort();
  for (const [at, lost] of [names.slice(1, 2), names.slice(-1), names].entries()) {
    const copy = `${backup}.${String(at)}`;
    cpSync(backup, copy, { recursive: true });
    for (const name of lost) rmSync(join(copy, 'archive', name));
    for (const command of ['verify', 'audit']) {
      const { code, stderr } = await run(`backup ${command} file://${copy}`);
      expect([code, stderr]).toEqual([5, expect.stringMatching(/audit records \d+ to \d+ are missing/u)]);
    }
  }
  rmSync(join(backup, 'chunks'), { recursive: true });
  expect(await run(`backup audit file://${backup}`)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/run-21-end/iu) as string,
    stderr: expect.stringContaining('cannot check that the archive is complete') as string,
  });
});
