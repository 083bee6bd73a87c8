/** After a power cut, all nodes report at the same time. */
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { append, call, stubs, type Stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const NODES = Array.from({ length: 2_000 }, (_, at) => `n${String(at + 1).padStart(4, '0')}`);

let cluster: TestCluster;
let client: Stubs;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3 });
  client = stubs((await cluster.leader()).place.grpc);
  await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '10' } }));
  const { nodes } = client;
  const request = { nodeIds: NODES, vclusterId: 'gpu', author: undefined };
  await call(nodes, nodes.assignNodes.bind(nodes), request);
});

afterAll(async () => {
  client.close();
  await cluster.stop();
});

/** Sends one report per node to all members in turn, and returns the number of responses by HTTP status. */
async function reportAll(textOf: (at: number) => string): Promise<Readonly<Record<string, number>>> {
  const sessions = cluster.places.map(({ grpc }) => connect(`http://${grpc}`));
  const report = async (name: string, at: number): Promise<unknown> => {
    const request = sessions[at % sessions.length]?.request({
      ':method': 'POST',
      ':path': `/boot/${name}/report`,
    });
    request?.end(textOf(at));
    const [headers] = (await once(request ?? expect.fail(), 'response')) as [IncomingHttpHeaders];
    return headers[':status'];
  };
  const statuses = await Promise.all(NODES.map(report));
  for (const session of sessions) session.close();
  const counts: Record<string, number> = {};
  for (const status of statuses) counts[String(status)] = (counts[String(status)] ?? 0) + 1;
  return counts;
}

/** Returns the number of entries in the journal and in the log of Raft. */
async function written(): Promise<{ readonly entries: number; readonly index: number }> {
  const { cluster: service } = client;
  const status = await call(service, service.getStatus.bind(service), {});
  return { entries: status.entries, index: status.commitIndex };
}

async function inState(state: string): Promise<number> {
  const endpoint = (await cluster.leader()).place.grpc;
  const { stdout } = await runHere(['--endpoint', endpoint, '--json', 'node', 'list', '--state', state]);
  return stdout.split('\n').filter(Boolean).length;
}

it('2,000 reports are a few writes, and none if nothing has changed', async () => {
  const before = await written();
  // Every fourth node differs in the same file.
  const report = (at: number): string => (at % 4 === 0 ? 'version 1\nfiles /etc/motd' : 'version 1');
  expect(await reportAll(report)).toEqual({ 204: NODES.length });
  const after = await written();
  expect(await inState('Drifted')).toBe(NODES.length / 4);
  expect(after.entries - before.entries).toBeLessThan(200);
  expect(after.index - before.index).toBeLessThan(400);

  expect(await reportAll(report)).toEqual({ 204: NODES.length });
  expect((await written()).index).toBe(after.index);

  expect(await reportAll(() => 'version 1')).toEqual({ 204: NODES.length });
  expect((await written()).entries).toBe(after.entries);
  expect(await inState('Drifted')).toBe(0);
});

it('status shows drifted and outdated nodes', async () => {
  await reportAll((at) => (at < 11 ? 'version 1\nfiles /etc/motd\nkernel vm.swappiness' : 'version 1'));
  await append(client, aCommit({ Node: 'n0042' }, { kernel: { 'vm.swappiness': '20' } }));
  const endpoint = (await cluster.leader()).place.grpc;
  const { stdout } = await runHere(['--endpoint', endpoint, 'status']);
  expect(stdout).toMatch(
    /DRIFTED NODE +APPLIED +SINCE +DIFFERS\nn0001 +1 +20[\d-]+ [\d:]{8} +files \/etc\/motd\n +kernel vm.swappiness\n/,
  );
  expect(stdout).toContain('drifted nodes: 11, see pact-journal node list --state Drifted\n');
  expect(stdout).toContain('outdated nodes: 1, see pact-journal node list --outdated\n');
  const log = await runHere(['--endpoint', endpoint, 'log', '--type', 'DriftDetected', '--node', 'n0001']);
  expect(log.stdout).toMatch(/reported by the nodes?: files \/etc\/motd/u);
  await runHere(['--endpoint', endpoint, 'policy', 'set', 'quiet', '--create', '--set', 'regulated=true']);
  expect((await runHere(['--endpoint', endpoint, 'log', '--type', 'PolicyUpdate'])).stdout).toContain(
    'sets the policy',
  );
  const shown = await runHere(['--endpoint', endpoint, 'node', 'show', 'n0042']);
  expect(shown.stdout).toMatch(/^own values +1\napplied entry +1, outdated$/mu);
  const json = JSON.parse((await runHere(['--endpoint', endpoint, '--json', 'status'])).stdout) as object;
  expect(json).toMatchObject({ nodes: { drifted: 11, outdated: 1 } });
});
