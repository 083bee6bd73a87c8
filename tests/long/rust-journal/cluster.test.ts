/** Runs a cluster on imported data, and compares its answers with what the Rust journal has shown. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { item, person, writeSite, type RustDirectory } from '../../system/rust-journal/rust-directory.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-rust-cluster-'));
let site: RustDirectory;
let cluster: TestCluster;

beforeAll(async () => {
  site = writeSite(join(home, 'old'));
  site.commit({ Node: 'n1' }, { kernel: [item('vm.swappiness', '1')] }, { policy_ref: 'less swapping' });
  site.snapshot(10);
  site.saveCommitted();
  cluster = await TestCluster.prepare({ nodes: 3, flags: ['--insecure'] });
  const members = cluster.places.flatMap(({ id, raft, grpc, metrics }) => [
    '--member',
    `${String(id)}=${raft},${grpc},${metrics}`,
  ]);
  for (const { dataDir, id } of cluster.places) {
    const flags = ['--data-dir', dataDir, '--node-id', String(id), ...members];
    const { code, stderr } = await runHere(['import', site.path, ...flags]);
    expect(code, stderr).toBe(0);
  }
  await cluster.startAll();
});

afterAll(async () => {
  await cluster.stop();
  rmSync(home, { recursive: true });
});

async function ask(...args: readonly string[]): Promise<readonly unknown[]> {
  const endpoint = cluster.places.map(({ grpc }) => grpc).join(',');
  const { code, stdout, stderr } = await runHere([...args, '--json', '--endpoint', endpoint]);
  expect(code, stderr).toBe(0);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
}

test('log, show and history have the old sequences, times and authors', async () => {
  const sequence = site.entries.length - 1;
  const newest = {
    sequence,
    author: person('alice'),
    policy_ref: 'less swapping',
    timestamp: site.entries[sequence]?.timestamp.replace('456789Z', 'Z'),
  };
  expect(await ask('log', '--node', 'n1', '-n', '1')).toMatchObject([newest]);
  expect(await ask('show', String(sequence))).toMatchObject([newest]);
  expect(await ask('history', 'kernel', 'vm.swappiness')).toMatchObject([{ sequence }]);
});

test('nodes boot with their configuration, and keep their virtual clusters and policies', async () => {
  const [boot] = (await ask('boot', 'n1')) as readonly [{ readonly config: Record<string, object> }];
  expect(boot).toMatchObject({
    vcluster_id: 'ml',
    config: { mounts: { '/scratch': {} }, kernel: { 'vm.swappiness': {} } },
  });
  expect(await ask('node', 'list', '--vcluster', 'web')).toHaveLength(5);
  expect(await ask('policy', 'get', 'ml')).toMatchObject([
    { policy_id: 'ml-3', emergency_window_seconds: 7200 },
  ]);
  expect(await ask('policy', 'approvals', 'ml')).toMatchObject([{ requester: 'bob@example.org' }]);
});

test('a rollback to an old sequence restores that configuration', async () => {
  const old = site.entries.find(({ scope }) => JSON.stringify(scope) === '{"VCluster":"ml"}')?.sequence ?? -1;
  await ask('rollback', '--to', String(old));
  await cluster.caughtUp();
  const [boot] = (await ask('boot', 'n2')) as readonly [{ readonly config: { readonly kernel: object } }];
  expect(boot.config.kernel).toEqual({});
});
