/** The records of pact-node, from their request to the commands that find them. */
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { append, call, stubs, type Stubs } from '../../support/server/calls.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const NODES = Array.from({ length: 1_000 }, (_, at) => `n${String(at + 1).padStart(4, '0')}`);

let cluster: TestCluster;
let client: Stubs;
let loki: LokiReceiver;

beforeAll(async () => {
  loki = await LokiReceiver.start();
  cluster = await TestCluster.start({ nodes: 3, flags: ['--loki-url', loki.url] });
  client = stubs((await cluster.leader()).place.grpc);
  await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '10' } }));
  const { nodes } = client;
  await call(nodes, nodes.assignNodes.bind(nodes), { nodeIds: NODES, vclusterId: 'gpu', author: undefined });
  await vi.waitFor(async () => expect(await send(NODES.slice(0, 3), 0, () => [])).toEqual([204]), 60_000);
});

afterAll(async () => {
  client.close();
  await cluster.stop();
  await loki.close();
});

/** Sends one batch per node to all members in turn, and returns the HTTP statuses that occur. */
async function send(
  names: readonly string[],
  first: number,
  recordsOf: (at: number) => readonly object[],
): Promise<unknown> {
  const sessions = cluster.places.map(({ grpc }) => connect(`http://${grpc}`));
  const time = new Date().toISOString();
  const statuses = await Promise.all(
    names.map(async (name, at) => {
      const request =
        sessions[at % 3]?.request({ ':method': 'POST', ':path': `/boot/${name}/records` }) ?? expect.fail();
      const records = recordsOf(at).map((record) => ({ at: time, ...record }));
      request
        .resume()
        .end(JSON.stringify({ stream: name.slice(1).padStart(16, '0'), first, records, node_id: 'other' }));
      return ((await once(request, 'response')) as [IncomingHttpHeaders])[0][':status'];
    }),
  );
  for (const session of sessions) session.close();
  return [...new Set(statuses)];
}

async function lines(command: string): Promise<readonly string[]> {
  const { stdout, stderr } = await runHere([
    '--endpoint',
    (await cluster.leader()).place.grpc,
    ...command.split(' '),
  ]);
  expect(stderr).not.toContain('pact-journal:');
  return stdout.split('\n').filter(Boolean);
}

it('shows one command on 1,000 nodes as one line, also if every batch arrives twice', async () => {
  const login = (at: number): readonly object[] => [
    { type: 'login', person: 'alice', session: 's', detail: 'logged in as root' },
    { type: 'command', person: 'alice', session: 's/7', detail: 'uptime' },
    { type: 'exit', person: 'alice', session: 's/7', detail: 'ended', exit_code: Number(at === 999) },
    { type: 'logout', person: 'alice', session: 's', detail: 'logged out' },
  ];
  expect(await send(NODES, 1, login)).toEqual([204]);
  expect(await send(NODES.toReversed(), 1, login)).toEqual([204]);
  expect(await lines('op list')).toHaveLength(4_000);
  for (const command of ['timeline -n 1', 'timeline --vcluster gpu --author alice', 'log --type ExecLog'])
    expect(await lines(command)).toEqual([
      expect.stringMatching(
        /ExecLog +n\[0001-1000\] +alice \(by node\) +uptime +\(exit 0 on n\[0001-0999\], exit 1 on n1000\)$/u,
      ),
    ]);
});

it('stores the restart of a unit on many nodes as a few records', async () => {
  expect(await send(NODES, 5, () => [{ type: 'unit', detail: 'restart slurmd' }])).toEqual([204]);
  expect((await lines('op list --grep slurmd')).length).toBeLessThan(200);
  expect(await lines('log --type ServiceLifecycle')).toEqual([expect.stringContaining(' n[0001-1000] ')]);
  expect((await lines('timeline n0500')).join('\n')).toMatch(
    /assigned to gpu.*\n.*uptime.*\n.* n0500 .*restart slurmd/u,
  );
});

it('finds the commands of a node, however they were recorded', async () => {
  await append(client, {
    ...aCommit({ Node: 'n0001' }, {}),
    entry_type: 'ExecLog',
    state_delta: null,
    policy_ref: 'exec:uname-a',
  });
  await lines('op record --node n0001 --detail uname-b');
  await send(['n0001'], 6, () => [{ type: 'sudo', person: 'cert:ann', detail: 'uname-c\n\u001B[2J' }]);
  for (const command of [
    'timeline n0001',
    'timeline --vcluster gpu',
    'timeline --node n[0001-0002]',
    'op list --node n0001',
    'log --grep uname',
    'log --type ExecLog',
  ]) {
    const text = (await lines(command)).join('\n');
    expect(text.match(/uname-./gu)?.sort(), command).toEqual(['uname-a', 'uname-b', 'uname-c']);
    expect(text).toMatch(/"cert:ann" \(by \w+\) +uname-c\\n\\u001b\[2J/u);
  }
  expect(await lines('timeline n0002 --grep uname')).toEqual([]);
  for (const path of ['operations', 'timeline']) {
    const answer = await fetch(`http://${(await cluster.leader()).place.metrics}/api/${path}?node=n0001`);
    expect((await answer.text()).match(/uname-./gu)).toHaveLength(3);
  }
});

it('refuses a malformed batch, and stores the batches of other nodes', async () => {
  expect(
    await send(NODES.slice(0, 6), 9, (at) => [{ type: at === 0 ? 'party' : 'boot', detail: 'booted' }]),
  ).toEqual([400, 204]);
  expect(await lines('timeline --type Boot')).toEqual([expect.stringContaining(' n[0002-0006] ')]);
  await lines('verify');
});

it('sends each record to Loki once, also after a change of the leader', async () => {
  await (await cluster.leader()).kill('SIGKILL');
  await lines('op record --node n0001 --detail last');
  const { length } = await lines('--json op list');
  await expect
    .poll(() => loki.lines().filter(({ stream }) => stream.includes('log="audit"')).length, {
      timeout: 40_000,
    })
    .toBe(length);
  expect(loki.streams().join()).toContain('entry_type="ServiceLifecycle"');
  expect(loki.violations).toEqual([]);
});
