import { renameSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../cli/run-cli.ts';
import { TestCluster, TestNode } from '../../support/test-cluster.ts';

const PATIENT = { timeout: 60_000 };
const on = ({ place }: TestNode, ...args: string[]) => runHere(['--endpoint', place.grpc, ...args]);
const readiness = async (node: TestNode) => (await node.http('/ready')).status;
const statusOf = async (node: TestNode) => (await on(node, 'status', '--json')).stdout;

test('an emptied founder stops serving when its cluster returns, until it is repaired', async () => {
  const cluster = await TestCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  await cluster.startNode(1).ready();
  const { place } = cluster.node(1);
  const join = async (at: typeof place, to = place) => {
    const node = new TestNode(at, ['--join', to.grpc]);
    await node.ready();
    return node;
  };
  const [two, three] = await Promise.all([cluster.newPlace(2).then(join), cluster.newPlace(3).then(join)]);
  for (const id of ['2', '3'])
    expect(await on(cluster.node(1), 'member', 'promote', id, '--wait', '60s')).toMatchObject({ code: 0 });
  for (const node of [two, three]) await expect.poll(() => readiness(node), PATIENT).toBe(200);
  expect(cluster.node(1).log).toContain('could found a second cluster');
  await Promise.all([cluster.node(1), two, three].map((node) => node.kill('SIGTERM')));
  rmSync(place.dataDir, { recursive: true });
  await cluster.startNode(1).ready();

  const others = await Promise.all([join(two.place), join(three.place)]);
  await expect.poll(() => statusOf(cluster.node(1)), PATIENT).toContain('has stopped serving');
  expect(await readiness(cluster.node(1))).toBe(503);
  for (const node of others) {
    await expect.poll(() => readiness(node), PATIENT).toBe(200);
    await expect.poll(() => statusOf(node), PATIENT).toContain('otherJournal');
  }

  await cluster.node(1).kill('SIGTERM');
  const restarted = cluster.startNode(1);
  await restarted.ready();
  expect(await readiness(restarted)).toBe(503);
  const session = connect(`http://${place.grpc}`);
  const boot = await text(session.request({ ':path': '/boot/n1.tar' })).finally(() => session.close());
  expect(boot).toContain('a different journal');

  await restarted.kill('SIGTERM');
  renameSync(place.dataDir, `${place.dataDir}.old`);
  const repaired = await join(place, two.place);
  await expect.poll(() => readiness(repaired), PATIENT).toBe(200);
  for (const node of others) await expect.poll(() => statusOf(node), PATIENT).not.toContain('otherJournal');
}, 300_000);
