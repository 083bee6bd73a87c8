/** Tests a member without free file descriptors. */
import { execFileSync } from 'node:child_process';
import type { ServiceError } from '@grpc/grpc-js';
import { OUTCOME_KEY } from '@pact-journal/journal-proto';
import { afterAll, expect, test } from 'vitest';
import { append, call, commitOf, endOf, stubs, type Stubs } from '../../support/server/calls.ts';
import { needs } from '../../support/programs.ts';
import { TestCluster, type TestNode } from '../../support/server/test-cluster.ts';

const cleanups: (() => unknown)[] = [];
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

/** With this option, each commit opens a file. */
const FLAGS = ['--entries-per-file', '1'];

async function start(nodes: number, env = {}): Promise<{ readonly node: TestNode; readonly client: Stubs }> {
  const cluster = await TestCluster.start({ nodes, flags: FLAGS, env: () => env });
  cleanups.push(() => cluster.stop());
  const node = await cluster.leader();
  const client = stubs(node.place.grpc);
  cleanups.push(() => {
    client.close();
  });
  return { node, client };
}

function limitFiles({ pid }: TestNode, count: number): void {
  execFileSync('prlimit', ['--pid', String(pid), `--nofile=${String(count)}:`]);
}

const commit = (client: Stubs, value: string): Promise<number> =>
  append(client, commitOf('k', value, { VCluster: 'ml' }));

/** Sends a commit, and expects a response with an unknown outcome. */
async function expectUnknownOutcome(client: Stubs, reason: RegExp): Promise<void> {
  const error = await commit(client, 'waits').then(String, (failure: unknown) => failure as ServiceError);
  expect(error).toMatchObject({ code: 14, details: expect.stringMatching(reason) as unknown });
  expect((error as ServiceError).metadata.get(OUTCOME_KEY)).toEqual(['unknown']);
}

async function alarmsOf({ cluster }: Stubs): Promise<readonly string[]> {
  return (await call(cluster, cluster.getStatus.bind(cluster), {})).alarms.map(({ code }) => code);
}

test('without file descriptors, commits are refused with this reason, and boots still work', async (context) => {
  needs(context, 'prlimit');
  const { node, client } = await start(1);
  const boot = (): Promise<number> =>
    endOf(client.boot.streamBootConfig({ nodeId: 'n1', vclusterId: 'ml', lastKnownVersion: undefined }));
  await commit(client, 'first');
  expect(await boot()).toBe(0);

  limitFiles(node, 10);
  const reason = /no file descriptor is left on member 1/u;
  await expectUnknownOutcome(client, reason);
  await expect(commit(client, 'refused')).rejects.toMatchObject({
    code: 8,
    details: expect.stringMatching(reason) as unknown,
  });
  expect(await alarmsOf(client)).toEqual(['tooManyFiles']);
  expect(await boot()).toBe(0);

  limitFiles(node, 1_000);
  await expect.poll(() => commit(client, 'second').catch(() => 0), { timeout: 60_000 }).toBeGreaterThan(0);
  expect(await alarmsOf(client)).toEqual([]);
});

test('a leader without file descriptors responds to its commits, and another member becomes leader', async (context) => {
  needs(context, 'prlimit');
  const { node, client } = await start(3);
  await commit(client, 'first');
  limitFiles(node, 10);
  await expectUnknownOutcome(client, /no file descriptor is left on member/u);
  await expect.poll(() => commit(client, 'second').catch(() => 0), { timeout: 60_000 }).toBeGreaterThan(0);
  expect(await alarmsOf(client)).toContain('tooManyFiles');
});

test('a member without file descriptors survives full garbage collections', async (context) => {
  needs(context, 'prlimit');
  const collect = "process.on('SIGWINCH', () => { gc(); setTimeout(console.error, 100, 'collected'); })";
  const NODE_OPTIONS = `--expose-gc --import=data:text/javascript,${encodeURIComponent(collect)}`;
  const { node, client } = await start(1, { NODE_OPTIONS });
  await commit(client, 'first');
  limitFiles(node, 10);
  process.kill(node.pid, 'SIGWINCH');
  await expect.poll(() => node.log).toContain('collected');
  limitFiles(node, 1_000);
  await expect.poll(() => commit(client, 'second').catch(() => 0)).toBeGreaterThan(0);
});
