import { expect, it } from 'vitest';
import { SeededRandom } from '../../../src/core/index.ts';
import type { RaftNode } from '../../../src/index.ts';
import { Cluster } from '../../runtime/cluster.ts';

it('in 1,000 handovers, no job sees a stale state, is skipped, or outlasts its leadership', async () => {
  const seen = { handovers: 0, staleAtRoleChange: 0, staleJobs: 0 };
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = new SeededRandom(seed);
    const faults = { latencyMsMin: 1, latencyMsMax: 20, dropProbability: 0.02, reorderProbability: 0.1 };
    const cluster = await Cluster.start({ seed, faults, voters: seed % 5 === 0 ? 5 : 3 });
    const { clock, network } = cluster;
    const runs: { readonly node: RaftNode<number>; readonly term: number; readonly signal: AbortSignal }[] =
      [];
    let acknowledged = 0;
    const watch = (node: RaftNode<number>): void => {
      const { stateMachine } = cluster.site(node.id);
      const isStale = (): boolean => stateMachine.records.length < acknowledged;
      node.on('roleChange', ({ role }) => (seen.staleAtRoleChange += Number(role === 'leader' && isStale())));
      node.whileLeading((leadership) => {
        seen.staleJobs += Number(isStale());
        runs.push({ node, ...leadership });
      });
    };
    /** Times out unless exactly the leader of a later term runs its job. */
    const successor = async (after: number): Promise<RaftNode<number>> => {
      const leads = (node: RaftNode<number>): boolean =>
        node.status().role === 'leader' && node.status().term > after;
      await clock.until(() => cluster.nodes.some(leads), 60_000, 100);
      const leader = cluster.nodes.find(leads) ?? expect.unreachable();
      const { term } = leader.status();
      const running = (): string =>
        runs.flatMap((run) => (run.signal.aborted ? [] : [run.node.id, run.term])).join();
      await clock.until(() => running() === `${leader.id},${term}`);
      return leader;
    };
    cluster.nodes.forEach(watch);
    let leader = await successor(0);
    for (let round = 0; round < 50; round += 1) {
      const [old, { term }] = [leader, leader.status()];
      acknowledged = (await clock.resolve(old.propose('x'))).result;
      const kind = (['transfer', 'stop', 'crash', 'isolate'] as const)[random.nextUint32() % 4];
      if (kind === 'transfer') await clock.resolve(old.transferLeadership(undefined, 30_000));
      else if (kind === 'stop') await clock.resolve(old.stop());
      else if (kind === 'crash') await cluster.crash(old.id);
      else network.isolate(old.id);
      leader = await successor(term);
      network.heal();
      if (kind === 'stop' || kind === 'crash') {
        await clock.resolve(old.stop());
        watch(await cluster.startNode(old.id));
      }
      await cluster.converge(leader);
      seen.handovers += 1;
    }
    expect(new Set(runs.map(({ term }) => term)).size).toBe(runs.length);
    await cluster.stopAll();
  }
  expect(seen).toMatchObject({ handovers: 1_000, staleJobs: 0 });
  // The same handovers would break a job that starts with the role.
  expect(seen.staleAtRoleChange).toBeGreaterThan(100);
});
