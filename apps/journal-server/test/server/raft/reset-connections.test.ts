/** A reset connection is no crash. */
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/test-cluster.ts';

const RESETS = 500;
const PRELOAD = new URL('../../support/reset-connections.ts', import.meta.url);

test(`${RESETS} resets of all connections of a healthy leader cause no election`, async () => {
  const cluster = await TestCluster.prepare({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const env = {
    NODE_OPTIONS: `--import=${PRELOAD.href}`,
    RESET_PORTS: cluster.places.map(({ raft }) => raft.split(':')[1]).join(),
  };
  for (const { id } of cluster.places) cluster.startNode(id, { env });
  const leader = await cluster.leader();
  const client = new JournalClient({ endpoints: [leader.place.grpc] });
  onTestFinished(() => client.close());
  const commit = (value: number) => client.append(aCommit('Global', { kernel: { 'vm.a': String(value) } }));
  await commit(0);
  const before = await leader.health();

  for (let count = 1; count <= RESETS; count += 1) {
    process.kill(leader.pid, 'SIGWINCH');
    await expect.poll(() => leader.log.split('connections reset').length, { interval: 5 }).toBe(count + 1);
    await commit(count);
  }
  for (const member of cluster.running)
    expect(await member.health()).toMatchObject({ term: before?.term, leader_id: leader.place.id });
}, 600_000);
