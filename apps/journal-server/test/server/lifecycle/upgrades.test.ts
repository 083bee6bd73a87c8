/** Tests rolling upgrades under load, and incompatible versions. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere } from '../../cli/run-cli.ts';
import { expectWhole, Load } from '../../support/load.ts';
import { TestCluster, type TestNode } from '../../support/test-cluster.ts';

const SERVE_AS = fileURLToPath(new URL('../../support/serve-as.ts', import.meta.url));

interface Status {
  readonly version: string;
  readonly members: readonly { readonly id: number; readonly version: string }[];
  readonly alarms: readonly { readonly code: string; readonly node_id: number; readonly message: string }[];
}

/** `identity.json` of members 1 to 3 in format 1. */
const FORMAT_1 = ['057f6833', '3198c0aa', '223a58dd'].map(
  (crc32c, at) => `{"crc32c":"${crc32c}","format":1,"cluster_id":"pact","node_id":${String(at + 1)}}\n`,
);

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await TestCluster.prepare({ nodes: 3 });
  // In format 1, each log file contains one append.
  await cluster.startAll(['--entries-per-file', '1']);
});

afterAll(async () => {
  await cluster.stop();
});

async function status(): Promise<Status> {
  const env = { PACT_ENDPOINT: cluster.running.map(({ place }) => place.grpc).join(',') };
  const { code, stdout, stderr } = await runHere(['status', '--json'], { env });
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return JSON.parse(stdout) as Status;
}

const startAs = (id: number, version: string): TestNode =>
  cluster.startNode(id, { program: SERVE_AS, env: { TEST_VERSION: version } });

async function isReady(node: TestNode): Promise<void> {
  await expect
    .poll(async () => (await node.http('/ready').catch(() => undefined))?.status, { timeout: 20_000 })
    .toBe(200);
}

test('a rolling upgrade from the old format causes no errors for clients that retry', async () => {
  const load = new Load(cluster.places.map(({ grpc }) => grpc));
  await load.goesOn();
  const { version: before } = await status();
  const leader = (await cluster.leader()).place.id;
  for (const id of [...[1, 2, 3].filter((other) => other !== leader), leader]) {
    await cluster.node(id).kill('SIGTERM');
    const identity = join(cluster.node(id).place.dataDir, 'raft', 'identity.json');
    writeFileSync(identity, FORMAT_1[id - 1] ?? '');
    await isReady(startAs(id, '0.2.0'));
    expect(readFileSync(identity, 'utf8')).toContain('"format":2');
    await load.goesOn();
    const versions = (await status()).members.map((member) => member.version);
    expect(versions[id - 1]).toBe('0.2.0');
    if (id !== leader) expect(versions[leader - 1]).toBe(before);
  }
  const report = await load.stop();
  expect(report.failures).toEqual([]);
  await expectWhole(report, cluster.places[0]?.grpc ?? '');
});

test('an incompatible version is refused with a reason, an alarm and a metric', async () => {
  const load = new Load(cluster.places.map(({ grpc }) => grpc));
  const leader = await cluster.leader();
  const stale = leader.place.id === 1 ? 2 : 1;
  await cluster.node(stale).kill('SIGTERM');
  const node = startAs(stale, '0.0.9');
  const words = /runs version 0\.2\.0, which is compatible with 0\.1\.0 and later; node \d runs 0\.0\.9/u;
  await expect
    .poll(async () => (await status()).alarms.filter(({ code }) => code === 'peerRefused'), {
      timeout: 15_000,
    })
    .toEqual(
      expect.arrayContaining(
        [1, 2, 3].map(
          (id) =>
            expect.objectContaining({
              node_id: id,
              message: expect.stringMatching(words) as string,
            }) as object,
        ),
      ),
    );
  expect(node.log).toMatch(words);
  const metrics = await (await leader.http('/metrics')).text();
  expect(metrics).toMatch(/^pact_raft_callers_refused_total\{reason="version"\} [1-9]/mu);
  await load.goesOn();
  await node.kill('SIGTERM');
  await isReady(startAs(stale, '0.2.0'));
  await expect.poll(async () => (await status()).alarms, { timeout: 15_000 }).toEqual([]);
  expect((await load.stop()).failures).toEqual([]);
});

test('several nodes can be changed with one entry only after all members are upgraded', async () => {
  const env = { PACT_ENDPOINT: cluster.places.map(({ grpc }) => grpc).join(',') };
  const change = (): ReturnType<typeof runHere> =>
    runHere(['set', 'kernel', 'vm.x', '1', '--node', 'n[1-2]'], { env });
  const leader = await cluster.leader();
  const old = leader.place.id === 1 ? 2 : 1;
  await cluster.node(old).kill('SIGTERM');
  const node = startAs(old, '0.1.0');
  await isReady(node);
  const words = `member ${String(old)} runs version 0.1.0, which cannot change several nodes at once`;
  await expect.poll(async () => (await change()).stderr, { timeout: 15_000 }).toContain(words);
  await node.kill('SIGTERM');
  await isReady(startAs(old, '0.2.0'));
  await expect.poll(async () => (await change()).code, { timeout: 15_000 }).toBe(0);
});
