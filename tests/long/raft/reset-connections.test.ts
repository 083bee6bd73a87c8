/**
 * A reset connection is no crash, so the followers must not replace their leader early. On a busy host, reconnecting can
 * outlast the election timeout. The leader was really cut off then, and an election is right.
 */
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/server/test-cluster.ts';

const RESETS = 500;
const HEARTBEAT_MS = 160;
const ELECTION_TIMEOUT_MS = 1600;
const PRELOAD = new URL('../../support/server/reset-connections.ts', import.meta.url);

test(`${RESETS} resets of all connections of a leader cause no election before the timeout`, async () => {
  const timers = [
    '--heartbeat-interval',
    `${HEARTBEAT_MS}ms`,
    '--election-timeout',
    `${ELECTION_TIMEOUT_MS}ms`,
  ];
  const cluster = await TestCluster.prepare({ nodes: 3, flags: timers });
  onTestFinished(() => cluster.stop());
  const env = {
    NODE_OPTIONS: `--import=${PRELOAD.href}`,
    RESET_PORTS: cluster.places.map(({ raft }) => raft.split(':')[1]).join(),
  };
  for (const { id } of cluster.places) cluster.startNode(id, { env });
  const client = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  onTestFinished(() => client.close());
  /** Resolves when both followers have heard from the leader. */
  const replicate = async (value: number) => {
    await client.append(aCommit('Global', { kernel: { 'vm.a': String(value) } }));
    await cluster.caughtUp();
  };

  let connectedMs = performance.now();
  await replicate(0);
  let leader = await cluster.leader();
  let term = (await leader.health())?.term;
  let survived = 0;
  for (let count = 1; count <= RESETS; count += 1) {
    const resets = () => leader.log.split('connections reset').length;
    const before = resets();
    process.kill(leader.pid, 'SIGWINCH');
    await expect.poll(resets, { interval: 5 }).toBe(before + 1);
    const reconnectingMs = performance.now();
    await replicate(count);

    leader = await cluster.leader();
    const previousTerm = term;
    term = (await leader.health())?.term;
    if (term === previousTerm) survived += 1;
    // The timer counts ticks, so it can expire one tick early.
    else expect(performance.now() - connectedMs).toBeGreaterThan(ELECTION_TIMEOUT_MS - HEARTBEAT_MS);
    connectedMs = reconnectingMs;
  }
  // Otherwise a member that never reconnects would pass.
  expect(survived).toBeGreaterThan(RESETS / 2);
}, 900_000);
