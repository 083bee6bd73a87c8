/** Tests members that join, are removed, and catch up. */
import { status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { failureLine, runCli, type CliResult } from '../../support/server/run-cli.ts';
import { append, call, commitOf, endOf, listing, stubs, type Stubs } from '../../support/server/calls.ts';
import { TestCluster, TestNode } from '../../support/server/test-cluster.ts';

/** Compacts the log often, so that a restarted member needs a snapshot. */
const FLAGS = ['--snapshot-interval-entries', '100', '--retained-entries', '0'];

let cluster: TestCluster;
let founder: Stubs;
let endpoint = '';

beforeAll(async () => {
  cluster = await TestCluster.start({ flags: FLAGS });
  endpoint = cluster.places[0]?.grpc ?? '';
  founder = stubs(endpoint);
});

afterAll(async () => {
  founder.close();
  await cluster.stop();
});

const run = (...args: string[]): Promise<CliResult> =>
  runCli([...args, '--json'], { env: { PACT_ENDPOINT: endpoint } });

async function roles(): Promise<string[]> {
  const { members } = JSON.parse((await run('status')).stdout) as { members: { id: number; role: string }[] };
  return members.map(({ id, role }) => `${String(id)} ${role}`);
}

async function digestOf({ cluster: service }: Stubs): Promise<string> {
  const { digest, appliedIndex } = await call(service, service.getDigest.bind(service), {});
  return `${String(appliedIndex)} ${digest}`;
}

async function appendMany(count: number, name: string): Promise<void> {
  await Promise.all(
    Array.from({ length: count }, (_, index) =>
      append(
        founder,
        commitOf(`${name}.${String(index % 7)}`, String(index), { Node: `n${String(index % 5)}` }),
      ),
    ),
  );
}

/** Returns the final status of a boot. */
function bootAt({ boot }: Stubs): Promise<status> {
  return endOf(boot.streamBootConfig({ nodeId: 'n1', vclusterId: 'ml' }));
}

describe('membership', () => {
  test('a new member can join with a snapshot, be promoted, restart, and be removed', async () => {
    await appendMany(250, 'before');
    await expect
      .poll(
        async () =>
          (await call(founder.cluster, founder.cluster.getStatus.bind(founder.cluster), {})).snapshotIndex,
        { timeout: 60_000 },
      )
      .toBeGreaterThan(0);

    const place = await cluster.newPlace(2);
    const joined = new TestNode(place, ['--join', endpoint, ...FLAGS]);
    await joined.ready();
    const newcomer = stubs(place.grpc);
    await expect.poll(async () => (await listing(newcomer)).length, { timeout: 60_000 }).toBe(250);
    await expect.poll(() => digestOf(newcomer), { timeout: 60_000 }).toBe(await digestOf(founder));
    expect(await roles()).toEqual(['1 leader', '2 learner']);

    await joined.kill('SIGKILL');
    await appendMany(250, 'while-away');
    const back = new TestNode(place, ['--join', endpoint, ...FLAGS]);
    await back.ready();
    const again = stubs(place.grpc);
    await expect
      .poll(() => digestOf(again).catch(() => ''), { timeout: 60_000 })
      .toBe(await digestOf(founder));

    // A learner is not a second voter.
    expect(await run('status')).toMatchObject({ code: 0, stderr: '' });
    const warned = {
      code: 0,
      stderr: expect.stringMatching(/^warning: the cluster has two voters.*\n$/u) as string,
    };
    expect(await run('member', 'promote', '2')).toMatchObject(warned);
    expect(await run('status')).toMatchObject(warned);
    const asJson = await run('status', '--json');
    expect(asJson).toMatchObject(warned);
    expect(JSON.parse(asJson.stdout)).toMatchObject({ leader_id: 1 });
    expect(await roles()).toEqual(['1 leader', '2 follower']);
    await append(again, commitOf('vm.x', '2', { VCluster: 'ml' }));
    const subscribed = again.boot.subscribeConfigUpdates({ nodeId: 'n1', vclusterId: 'ml', fromSequence: 0 });
    const ended = endOf(subscribed);
    await new Promise((resolve) => subscribed.once('data', resolve));
    expect(await run('member', 'remove', '2')).toMatchObject({ code: 0, stderr: '' });
    expect(await ended).toBe(status.UNAVAILABLE);
    expect(await roles()).toEqual(['1 leader']);
    const { alarms } = await call(again.cluster, again.cluster.getStatus.bind(again.cluster), {});
    expect(alarms).toMatchObject([{ code: 'removed', nodeId: 2 }]);
    await back.kill('SIGTERM');
    const once = new TestNode(place, FLAGS);
    await once.ready();
    await expect
      .poll(async () => (await call(again.cluster, again.cluster.getStatus.bind(again.cluster), {})).alarms, {
        timeout: 60_000,
      })
      .toMatchObject([{ code: 'removed', nodeId: 2 }]);
    expect(await bootAt(again)).toBe(status.UNAVAILABLE);
    await expect(listing(again)).rejects.toThrow('member 2 was removed');
    await once.kill('SIGTERM');
    await append(founder, commitOf('vm.x', '3'));
    expect((await listing(founder)).length).toBe(502);
    newcomer.close();
    again.close();
  });

  test('a member that was removed while it was down learns it from another one, and serves no boots', async () => {
    const place = await cluster.newPlace(3);
    const joined = new TestNode(place, ['--join', endpoint, ...FLAGS]);
    await joined.ready();
    const removed = stubs(place.grpc);
    await expect.poll(() => bootAt(removed), { timeout: 60_000 }).toBe(status.OK);
    await joined.kill('SIGKILL');
    expect((await run('member', 'remove', '3')).code).toBe(0);
    const back = new TestNode(place, FLAGS);
    await back.ready();
    await expect.poll(() => bootAt(removed), { timeout: 60_000 }).toBe(status.UNAVAILABLE);
    const { stdout, stderr } = await runCli(['--endpoint', place.grpc, 'status']);
    expect(stdout).not.toMatch(/noLeader|firewall/u);
    expect(stderr).toContain('member 3 was removed');
    await back.kill('SIGTERM');
    removed.close();
  });

  test('invalid changes, and changes that would lose the quorum, are refused with the reason', async () => {
    const absent = await cluster.newPlace(7);
    const unreachable = ['--raft', absent.raft, '--grpc', absent.grpc];
    expect((await run('member', 'add-learner', '7', ...unreachable)).code).toBe(0);
    const promoted = await run('member', 'promote', '7');
    expect(promoted.code).toBe(4);
    expect(failureLine(promoted)).toMatch(/does not respond/);
    const twice = await run('member', 'add-learner', '7', ...unreachable);
    expect(twice.code).toBe(4);
    expect(failureLine(twice)).toMatch(/node 7 is a member already/);
    expect((await run('member', 'remove', '7')).code).toBe(0);
    await expect(
      call(founder.cluster, founder.cluster.removeMember.bind(founder.cluster), { id: 1 }),
    ).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
  });

  test('a new member with an existing ID is refused with the reason', async () => {
    const elsewhere = { ...(await cluster.newPlace(1)) };
    const result = await runCli([
      'serve',
      '--node-id',
      '1',
      '--data-dir',
      `${elsewhere.dataDir}-impostor`,
      '--listen-grpc',
      elsewhere.grpc,
      '--listen-raft',
      elsewhere.raft,
      '--listen-metrics',
      elsewhere.metrics,
      '--join',
      endpoint,
    ]);
    expect(result.code).toBe(4);
    expect(result.stderr).toMatch(/the cluster already has a member 1 at .*--node-id/);
  });

  test('a member that waits to join a cluster can be stopped', async () => {
    const place = await cluster.newPlace(8);
    const nobody = await cluster.newPlace(9);
    const node = new TestNode(place, ['--join', nobody.grpc]);
    await expect.poll(() => node.log, { timeout: 60_000 }).toContain('no response yet');
    await node.kill('SIGTERM');
    expect((await node.exited).code).toBe(0);
  });
});
