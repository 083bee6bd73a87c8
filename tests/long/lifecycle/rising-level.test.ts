import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster, type NodePlace } from '../../support/server/test-cluster.ts';

const PATIENCE = { timeout: 60_000 };

/** This command needs the newest level. */
const resetTime = ({ grpc }: NodePlace): ReturnType<typeof runHere> =>
  runHere(['--endpoint', grpc, 'reset-time']);

test('a command fails at a held level, but waits while the last member connects, on the leader and on a follower', async () => {
  const cluster = await TestCluster.prepare({ nodes: 3, flags: ['--log-level', 'debug'] });
  onTestFinished(() => cluster.stop());
  for (const id of [1, 2]) cluster.startNode(id);
  cluster.startNode(3, { flags: ['--hold-feature-level'] });
  const leader = await cluster.leader(PATIENCE.timeout);
  expect((await resetTime(leader.place)).stderr).toContain(
    'but has level 17: turn off cluster.hold_feature_level on member 3',
  );

  await cluster.stopAll('SIGKILL');
  const last = cluster.startNode(3);
  await expect.poll(() => last.health(), PATIENCE).toBeDefined();
  process.kill(last.pid, 'SIGSTOP');
  const members = [1, 2].map((id) => cluster.startNode(id));
  await Promise.all(members.map((member) => member.ready()));
  const commands = members.map(({ place }) => resetTime(place));
  await expect
    .poll(() => members.map(({ log }) => log).join(), PATIENCE)
    .toContain('waits for a higher feature level');
  process.kill(last.pid, 'SIGCONT');
  expect(await Promise.all(commands)).toMatchObject([{ code: 0 }, { code: 0 }]);
});
