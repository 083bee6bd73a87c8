import { expect, it } from 'vitest';
import { bytes, Cluster } from '../cluster.ts';

it('a leader that cannot read its snapshot for a follower transfers its leadership', async () => {
  const cluster = await Cluster.start({ options: { snapshotIntervalEntries: 5, logRetentionEntries: 1 } });
  const leader = await cluster.leader();
  await cluster.converge();
  const behind = cluster.follower(leader).id;
  await cluster.crash(behind);
  for (let count = 0; count < 20; count++) await cluster.clock.resolve(leader.propose(bytes('x')));
  cluster.site(leader.id).snapshotStore.read = () => Promise.reject(new Error('EIO: read'));
  const follower = await cluster.startNode(behind);
  await cluster.clock.advance(15_000);
  expect(leader.status().role).toBe('follower');
  expect(follower.status().appliedIndex).toBe(leader.status().appliedIndex);
  await cluster.stopAll();
});
