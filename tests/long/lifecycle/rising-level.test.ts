import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster, type NodePlace } from '../../support/server/test-cluster.ts';

const PATIENCE = { timeout: 60_000 };

/** Runs a plan, a commit, a check and an upload that need level 5 or 6, all at once. */
function runCommands({ id, grpc, dataDir }: NodePlace): ReturnType<typeof runHere>[] {
  const [site, large] = [`${dataDir}.toml`, join(dataDir, '..', `large-${String(id)}`)];
  writeFileSync(site, `nodes.a${String(id)}.kernel.a = 1\nnodes.b${String(id)}.files."/l".link = "/x"\n`);
  writeFileSync(large, `${String(id)}\n`.repeat(600_000));
  const link = ['set', 'files', `/link${String(id)}`, '--link', '/x', '--global'];
  return [
    ['apply', site, '--create'],
    link,
    [...link, '--dry-run'],
    ['set', 'files', `/large${String(id)}`, '--from', large, '--global'],
  ].map((args) => runHere(['--endpoint', grpc, ...args]));
}

test('commands fail at a held level, but wait while the last member connects, on the leader and on a follower', async () => {
  const cluster = await TestCluster.prepare({ nodes: 3, flags: ['--log-level', 'debug'] });
  onTestFinished(() => cluster.stop());
  for (const id of [1, 2]) cluster.startNode(id);
  cluster.startNode(3, { flags: ['--hold-feature-level'] });
  const leader = await cluster.leader(PATIENCE.timeout);
  for (const { stderr } of await Promise.all(runCommands(leader.place)))
    expect(stderr).toContain('but has level 3: turn off cluster.hold_feature_level on member 3');

  await cluster.stopAll('SIGKILL');
  const last = cluster.startNode(3);
  await expect.poll(() => last.health(), PATIENCE).toBeDefined();
  process.kill(last.pid, 'SIGSTOP');
  const members = [1, 2].map((id) => cluster.startNode(id));
  await Promise.all(members.map((member) => member.ready()));
  const commands = members.flatMap(({ place }) => runCommands(place));
  for (const member of members)
    await expect.poll(() => member.log, PATIENCE).toContain('waits for a higher feature level');
  process.kill(last.pid, 'SIGCONT');
  const results = await Promise.all(commands);
  expect(results.filter(({ code }) => code !== 0)).toEqual([]);
  // A plan for the former level has two entries.
  const entries = results.map(({ stdout }) => stdout.match(/^committed/gmu)?.length ?? 0);
  expect(entries).toEqual([1, 1, 0, 1, 1, 1, 0, 1]);
});
