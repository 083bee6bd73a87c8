/** Tests that a member with a different state is detected, does not serve boots, and can be rebuilt. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterEach, expect, test, vi } from 'vitest';
import { initCerts } from '@pact-journal/journal-auth';
import { failureLine, runCli, runHere } from '../../support/server/run-cli.ts';
import { plantDivergence } from '../../support/server/divergence.ts';
import { OpenIdProvider } from '../../support/server/openid-provider.ts';
import { protection, SecuredCluster } from '../../support/server/secured-cluster.ts';
import { killAllNodes, TestCluster } from '../../support/server/test-cluster.ts';

afterEach(killAllNodes);

const client = (endpoint: string): JournalClient =>
  new JournalClient({ endpoints: [endpoint], deadlineMs: 60_000 });

async function alarmsOf(endpoint: string): Promise<readonly string[]> {
  const journal = client(endpoint);
  try {
    return (await journal.status()).alarms.map(({ code }) => code);
  } finally {
    journal.close();
  }
}

async function metric(url: string, name: string): Promise<number> {
  const text = await (await fetch(`http://${url}/metrics`)).text();
  return Number(new RegExp(`^${name} (.+)$`, 'mu').exec(text)?.[1]);
}

test('a member with a different state causes an alarm, boots no node, does not lead, and can be rebuilt', async () => {
  const cluster = await TestCluster.start({ nodes: 3, flags: ['--digest-interval', '200ms'] });
  const everywhere = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  try {
    for (let round = 0; round < 5; round += 1)
      await everywhere.append(aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': String(round) } }));
    const leader = await cluster.leader();
    const victim = cluster.running.find((node) => node !== leader);
    if (victim === undefined) throw new Error('expected a follower');
    const { place } = victim;
    const others = cluster.places.filter(({ id }) => id !== place.id);
    // At first, all members have the same state.
    await vi.waitFor(
      async () =>
        expect(await metric(place.metrics, 'pact_replica_digest_compared_index')).toBeGreaterThan(5),
      { timeout: 60_000 },
    );
    await runHere(['--endpoint', place.grpc, 'snapshot']);
    await victim.kill('SIGKILL');
    // The check is incomplete while a member is down.
    const partly = ['--endpoint', leader.place.grpc, 'verify'];
    const silent = `member ${String(place.id)} does not respond`;
    const inWords = await runHere(partly);
    expect(inWords).toMatchObject({ code: 3 });
    expect(inWords.stdout).toContain('incomplete');
    expect(failureLine(inWords)).toContain(silent);
    const asJson = await runHere([...partly, '--json']);
    expect(asJson).toMatchObject({ code: 3 });
    expect(JSON.parse(asJson.stdout)).toMatchObject({
      ok: false,
      findings: [],
      unchecked: [expect.stringContaining(silent)],
    });
    await plantDivergence(place.dataDir);
    cluster.startNode(place.id);

    await vi.waitFor(async () => expect(await alarmsOf(place.grpc)).toContain('digestMismatch'), {
      timeout: 60_000,
    });
    expect(await metric(place.metrics, 'pact_replica_digest_mismatch')).toBe(1);
    for (const other of others) {
      await vi.waitFor(async () => expect(await alarmsOf(other.grpc)).toContain('replicaDiffers'), {
        timeout: 60_000,
      });
      expect(await metric(other.metrics, 'pact_replica_digest_mismatch')).toBe(0);
    }
    const boot = await runHere(['--endpoint', place.grpc, 'boot', 'n1', '--vcluster', 'ml']);
    expect(boot).toMatchObject({ code: 3, stdout: '' });
    expect((await fetch(`http://${place.metrics}/ready`)).status).toBe(503);
    const elsewhere = cluster.places.flatMap(({ grpc }) => ['--endpoint', grpc]);
    expect((await runHere([...elsewhere, 'boot', 'n1', '--vcluster', 'ml'])).code).toBe(0);
    const verified = await runHere(['--endpoint', place.grpc, 'verify', '--json']);
    expect(verified.code).toBe(5);

    // It does not become leader after a crash of the leader.
    await leader.kill('SIGKILL');
    const third = others.find(({ id }) => id !== leader.place.id)?.id;
    await vi.waitFor(async () => expect((await everywhere.status()).leader_id).toBe(third), {
      timeout: 60_000,
    });
    expect(await metric(place.metrics, 'pact_raft_elections_total')).toBe(0);
    cluster.startNode(leader.place.id);
    await cluster.leader();

    // If it gets the leadership, it transfers it at once.
    await runHere([...elsewhere, 'member', 'transfer', String(place.id)]);
    await vi.waitFor(
      async () => {
        const { leader_id: id } = await everywhere.status();
        expect(others.map((other) => other.id)).toContain(id);
      },
      { timeout: 60_000 },
    );

    const rebuilt = await runCli([
      '--endpoint',
      others[0]?.grpc ?? '',
      'member',
      'rebuild',
      String(place.id),
      '--json',
    ]);
    expect(rebuilt, rebuilt.stderr).toMatchObject({ code: 0 });
    expect(JSON.parse(rebuilt.stdout)).toMatchObject({ node_id: place.id, equal: true });
    await vi.waitFor(async () => expect(await alarmsOf(place.grpc)).toEqual([]), { timeout: 60_000 });
    for (const other of others)
      await vi.waitFor(async () => expect(await alarmsOf(other.grpc)).toEqual([]), { timeout: 60_000 });
    await everywhere.append(aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': 'last' } }));
    expect((await runHere(['--endpoint', place.grpc, 'boot', 'n1', '--vcluster', 'ml'])).code).toBe(0);
    expect(JSON.parse((await runHere(['--endpoint', place.grpc, 'verify', '--json'])).stdout)).toMatchObject({
      ok: true,
    });
    // It keeps its ID, and starts with the copied data.
    await cluster.node(place.id).kill('SIGTERM');
    expect(cluster.node(place.id).announcements).toBe(1);
    cluster.startNode(place.id);
    await vi.waitFor(async () => expect(await alarmsOf(place.grpc)).toEqual([]), { timeout: 60_000 });
  } finally {
    everywhere.close();
    await cluster.stop();
  }
});

test('the same command rebuilds a member of a secured cluster', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-rebuild-'));
  const folder = join(directory, 'certs');
  await initCerts({ folder, clusterId: 'pact', members: [1, 2, 3], hosts: [], nodes: [], days: 2 });
  const provider = await OpenIdProvider.start();
  const variables = (id: number): Readonly<Record<string, string>> =>
    Object.fromEntries(
      Object.entries(protection(folder, id)).map(([flag, path]) => [
        `PACT_JOURNAL_${flag.toUpperCase().replaceAll('-', '_')}`,
        path,
      ]),
    );
  const cluster = await TestCluster.start({
    nodes: 3,
    flags: ['--digest-interval', '200ms', '--auth-issuer', provider.issuer],
    env: variables,
  });
  try {
    const token = await provider.token({ pact_role: ['pact-platform-admin'] }, { subject: 'admin' });
    const cli = (endpoint: string, ...args: string[]): ReturnType<typeof runCli> =>
      runCli(['--endpoint', endpoint, '--ca', join(folder, 'server-ca.pem'), '--token', token, ...args]);
    const leader = await cluster.leader();
    const victim = cluster.running.find((node) => node !== leader);
    if (victim === undefined) throw new Error('expected a follower');
    const { place } = victim;
    expect(await cli(place.grpc, 'snapshot')).toMatchObject({ code: 0 });
    await victim.kill('SIGKILL');
    await plantDivergence(place.dataDir);
    cluster.startNode(place.id);
    const mismatch = async (expected: number): Promise<void> => {
      const gone = async (): Promise<void> =>
        expect(await metric(place.metrics, 'pact_replica_digest_mismatch')).toBe(expected);
      await vi.waitFor(gone, { timeout: 60_000 });
    };
    await mismatch(1);
    const rebuilt = await cli(leader.place.grpc, 'member', 'rebuild', String(place.id), '--json');
    expect(rebuilt, rebuilt.stderr).toMatchObject({ code: 0 });
    expect(JSON.parse(rebuilt.stdout)).toMatchObject({ node_id: place.id, equal: true });
    await mismatch(0);
  } finally {
    await cluster.stop();
    await provider.stop();
    rmSync(directory, { recursive: true });
  }
});

test('members of a secured cluster compare their digests', async () => {
  const cluster = await SecuredCluster.start({ nodes: 3, flags: { 'digest-interval': '200ms' } });
  try {
    for (const { metrics } of cluster.nodes) {
      await vi.waitFor(
        async () => expect(await metric(metrics, 'pact_replica_digest_compared_index')).toBeGreaterThan(0),
        { timeout: 60_000 },
      );
    }
  } finally {
    await cluster.stop();
  }
});
