import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { toNodeId } from '../../src/core/ids.ts';
import type { NodeId } from '../../src/core/types.ts';
import { bytes, Cluster } from './cluster.ts';

const [ONE, TWO, THREE] = [toNodeId(1), toNodeId(2), toNodeId(3)];

let cluster: Cluster;
afterEach(() => cluster.stopAll());

const texts = (id: NodeId): readonly string[] => cluster.site(id).stateMachine.texts;
const restart = (id: NodeId): Promise<unknown> => cluster.startNode(id, { bootstrap: cluster.founding });

async function commit(text: string): Promise<void> {
  await cluster.clock.resolve((await cluster.leader()).propose(bytes(text)));
}

it('uses no lost index or term again, and keeps entries whose commit the survivor has missed', async () => {
  cluster = await Cluster.start();
  await commit('old');
  const leader = await cluster.leader();
  const [survivor = ONE, other = ONE] = [ONE, TWO, THREE].filter((id) => id !== leader.id);
  await cluster.crash(other);
  await commit('last');
  await cluster.crash(survivor);
  await restart(other);
  for (let turn = 0; turn < 5; turn += 1) {
    await cluster.crash(leader.id);
    await restart(leader.id);
    await cluster.clock.advance(10_000);
    await commit('lost');
  }
  const before = (await cluster.leader()).status();
  for (const id of [leader.id, other]) await cluster.crash(id);
  for (const id of [leader.id, other]) cluster.sites.delete(id);
  for (const id of [ONE, TWO, THREE]) await restart(id);
  cluster.node(survivor).acceptDataLoss();
  await commit('new');
  await cluster.converge();
  for (const node of cluster.nodes) {
    expect(texts(node.id)).toEqual(['old', 'last', 'new']);
    expect(node.status().term).toBeGreaterThan(before.term);
    expect(node.status().lastIndex).toBeGreaterThan(before.lastIndex);
  }
});

it('skips nothing if a loss is accepted although enough members have their data', async () => {
  cluster = await Cluster.start();
  await commit('old');
  await cluster.converge();
  for (const id of [ONE, TWO, THREE]) await cluster.crash(id);
  cluster.sites.delete(ONE);
  for (const id of [ONE, TWO, THREE]) await restart(id);
  for (const node of cluster.nodes) node.acceptDataLoss();
  await commit('new');
  expect((await cluster.leader()).status().lastIndex).toBeLessThan(100);
});

it('follows the time of day after each loss, so that a later recovery gets above all numbers', async () => {
  onTestFinished(() => void vi.useRealTimers());
  cluster = await Cluster.start();
  for (const seconds of [100_000, 100_060]) {
    vi.setSystemTime(Date.UTC(2025, 0) + 1_000 * seconds);
    await commit('old');
    await cluster.converge();
    for (const id of [ONE, TWO, THREE]) await cluster.crash(id);
    for (const id of [TWO, THREE]) cluster.sites.delete(id);
    for (const id of [ONE, TWO, THREE]) await restart(id);
    cluster.node(ONE).acceptDataLoss();
    await commit('new');
    const { lastIndex, term } = (await cluster.leader()).status();
    expect([Math.floor(lastIndex / 1_000_000), Math.floor(term / 10)]).toEqual([seconds, seconds]);
  }
});
