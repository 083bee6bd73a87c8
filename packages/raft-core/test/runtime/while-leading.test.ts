import { expect, it } from 'vitest';
import type { RaftNode } from '../../src/index.ts';
import { Cluster } from './cluster.ts';

function signalsOf(node: RaftNode<number>): readonly AbortSignal[] {
  const signals: AbortSignal[] = [];
  node.whileLeading(({ signal }) => signals.push(signal));
  return signals;
}

it('starts a job on a restarted member that already leads, and ends it on request', async () => {
  const cluster = await Cluster.start({ voters: 1 });
  const { id } = await cluster.leader();
  await cluster.clock.resolve(cluster.node(id).propose('x'));
  await cluster.stopAll();
  await cluster.startNode(id);
  const node = await cluster.leader();
  const events: unknown[] = [];
  node.whileLeading(() => events.push('ended before its start'))();
  const end = node.whileLeading(({ signal }) => {
    events.push(cluster.site(id).stateMachine.records.length);
    signal.addEventListener('abort', () => events.push('aborted'));
  });
  await cluster.clock.advance(3_000);
  expect(events).toEqual([1]);
  end();
  await cluster.clock.advance(3_000);
  expect(events).toEqual([1, 'aborted']);
});

it('starts a job although the first reads time out', async () => {
  const cluster = await Cluster.start({ options: { readTimeoutMs: 100 } });
  const leader = await cluster.leader();
  cluster.network.setFilter(({ type }) => type !== 'MsgHeartbeatResp');
  const signals = signalsOf(leader);
  await cluster.clock.advance(500);
  expect(signals).toEqual([]);
  cluster.network.setFilter(undefined);
  await cluster.clock.advance(500);
  expect(signals).toHaveLength(1);
});

it('starts no job on an isolated leader', async () => {
  const cluster = await Cluster.start();
  const leader = await cluster.leader();
  await cluster.converge();
  cluster.network.isolate(leader.id);
  const signals = signalsOf(leader);
  await cluster.clock.advance(5_000);
  cluster.network.heal();
  await cluster.clock.advance(5_000);
  expect(signals).toEqual([]);
});

it('aborts a job before the handover of a stop, and when the node fails', async () => {
  const cluster = await Cluster.start();
  const signals = cluster.nodes.map(signalsOf);
  const first = await cluster.leader();
  await cluster.clock.advance(100);
  const stopped = first.stop();
  expect(signals.flat().map(({ aborted }) => aborted)).toEqual([true]);
  await cluster.clock.resolve(stopped);
  const second = await cluster.leader();
  await cluster.clock.advance(100);
  cluster.site(second.id).stateMachine.apply = () => [];
  await cluster.failure(second.propose('x'));
  expect(signals.flat().map(({ aborted }) => aborted)).toEqual([true, true]);
});

it('retries a failed job, and lists its error until it succeeds', async () => {
  const cluster = await Cluster.start({ voters: 1 });
  const node = await cluster.leader();
  const [warnings, signals]: [string[], AbortSignal[]] = [[], []];
  node.on('warning', ({ message }) => warnings.push(message));
  node.whileLeading(({ signal }) => {
    if (signals.push(signal) < 3) throw new Error('the printer is off');
  });
  await cluster.clock.advance(500);
  expect(await cluster.clock.resolve(node.health())).toMatchObject({
    isReady: true,
    problems: [warnings[0]],
  });
  await cluster.clock.advance(5_000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, false]);
  expect(warnings).toEqual([expect.stringContaining('the printer is off')]);
  expect((await cluster.clock.resolve(node.health())).problems).toEqual([]);
});

it('warns of an error after the abort, unless the abort is its cause', async () => {
  const cluster = await Cluster.start({ voters: 1 });
  const node = await cluster.leader();
  const warnings: string[] = [];
  node.on('warning', ({ message }) => warnings.push(message));
  for (const last of [
    (signal: AbortSignal) => Promise.reject(signal.reason as Error),
    () => node.propose('x'),
    () => Promise.reject(new Error('a bug')),
  ])
    node.whileLeading(async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      await last(signal);
    });
  await cluster.clock.advance(100);
  await cluster.stopAll();
  expect(warnings).toEqual([expect.stringContaining('a bug')]);
});
