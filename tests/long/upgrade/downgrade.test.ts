/** Holds the feature level of a real release, goes back to that release, and is refused once the level has risen. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MEMBERS, MixedCluster, PATIENCE } from '../../system/upgrade/support/mixed-cluster.ts';
import { loadRelease, present } from '../../system/upgrade/support/programs.ts';
import { Traffic } from '../../system/upgrade/support/traffic.ts';

const release = await loadRelease();
const HOLD = { flags: ['--hold-feature-level'] };

/** Commands that need no later feature than the first release has. Many of them have a newer form in the log. */
const CHANGES = [
  'set mounts /home nas:/home --type nfs4 --options hard --vcluster ml',
  'set mounts /home --options soft --vcluster ml',
  'set services sshd enabled --vcluster ml --ttl 1h',
  'node assign n9 ml --create',
  'emergency start --node n9 -m cooling',
  'set kernel vm.swappiness 1 --node n9',
  'emergency end --node n9',
  'rollback --to 0 --node n9',
  'op record --node n9 --detail uptime',
  'policy set ml --set drift_sensitivity=3',
  'backup create',
];

test('a cluster that holds its level goes back to the release with all data, and the release finds no damage', async () => {
  const mixed = await MixedCluster.start(release);
  onTestFinished(() => mixed.stop());
  const traffic = new Traffic(mixed, [release, present]);
  onTestFinished(() => traffic.stop());
  await traffic.goesOn();
  for (const id of await mixed.leaderLast()) await mixed.restart(id, present, HOLD);
  const leader = await mixed.leader();
  for (const change of CHANGES) await mixed.done(present, change.split(' '), leader);
  for (const id of MEMBERS) await mixed.done(present, ['snapshot'], id);
  expect(await mixed.done(present, ['status'])).toContain(
    `feature level  ${String(release.level)}; held by member 1, member 2, member 3${release.level < present.level ? ', since 20' : '\n'}`,
  );
  for (const id of await mixed.leaderLast()) {
    await traffic.goesOn();
    await mixed.cluster.node(id).kill('SIGTERM');
    await mixed.done(release, ['verify', mixed.cluster.node(id).place.dataDir]);
    await mixed.start(id, release);
    await traffic.expectCurrent(id);
  }
  await traffic.expectWhole();
  await mixed.done(release, ['verify']);
  await mixed.cluster.stopAll('SIGTERM');
  await mixed.done(release, ['verify', mixed.backupUrl]);
});

// The last release can have today's level.
if (release.level < present.level)
  test('the level waits for the last member, and then the release is refused with both versions', async () => {
    await raisesLevel();
  });

async function raisesLevel(): Promise<void> {
  const mixed = await MixedCluster.start(release);
  onTestFinished(() => mixed.stop());
  const [first = 0, second = 0, last = 0] = await mixed.leaderLast();
  const earlier = (await mixed.status()).version;
  const several = ['set', 'kernel', 'a', '1', '--node', 'n[1-2]', '--create'];
  for (const id of [first, second]) await mixed.restart(id, present);
  // The first release has no command for several nodes, and any later one has.
  const refusals = new Map([
    [last, `the versions differ: ${mixed.cluster.node(last).place.grpc} runs the first release`],
    [first, `but has level 0: upgrade member ${String(last)} (version ${earlier})`],
  ]);
  for (const [leader, refusal] of refusals) {
    await mixed.lead(leader);
    const refused = { code: 4, stderr: expect.stringContaining(refusal) as string };
    expect(await mixed.run(present, several, leader)).toMatchObject(
      release.level === 0 ? refused : { code: 0 },
    );
  }
  const inGroup = ['set', 'kernel', 'a', '2', '--group', 'gpu', '--create'];
  const large = ['node', 'assign', 'm[00001-20001]', 'many', '--create'];
  if (release.level < 6)
    expect((await mixed.run(present, large, first)).stderr).toContain(
      `needs feature level 6 to change more than 20000 nodes at once, but has level ${String(release.level)}: upgrade member ${String(last)}`,
    );
  if (release.level < 5) {
    expect((await mixed.run(present, inGroup, first)).stderr).toContain(
      `needs feature level 5 to commit a change of several scopes, or of a group, but has level ${String(release.level)}: upgrade member ${String(last)}`,
    );
    // Below this level a site takes several entries. None is committed if a later one would be refused.
    const site = join(mixed.cluster.node(first).place.dataDir, '..', 'link.toml');
    writeFileSync(site, 'vclusters.c.kernel."vm.a" = 5\nnodes.n3.files."/etc/l".link = "/x"\n');
    expect(await mixed.run(present, ['apply', site, '--create'], first)).toMatchObject({
      code: 4,
      stdout: expect.not.stringContaining('committed') as string,
      stderr: expect.stringContaining('needs feature level 5') as string,
    });
  }
  expect(await mixed.done(present, ['status'])).toContain(
    `feature level  ${String(release.level)}; waits for member ${String(last)}, since 20`,
  );
  await mixed.expectEqualDigests();

  await mixed.restart(last, present);
  await expect.poll(async () => (await mixed.status()).feature_level, PATIENCE).toBe(present.level);
  await mixed.done(present, several);
  await mixed.done(present, inGroup);
  await mixed.done(present, large);
  // The command line of the release can still list and verify such an entry.
  if (release.level > 0) for (const command of ['log', 'verify']) await mixed.done(release, [command]);
  await mixed.expectEqualDigests();
  await mixed.cluster.node(last).kill('SIGTERM');
  const refused = mixed.launch(last, release);
  expect((await refused.exited).code).not.toBe(0);
  // Newer releases name both versions of the rules if they meet the level in the log, and not in a snapshot.
  const inLog = `has version ${present.level}, but this package knows versions up to ${release.level}: stop here, and upgrade`;
  expect(refused.log).toMatch(
    new RegExp(`start (?:the version that wrote it, or a newer one|a newer version)|${inLog}`, 'u'),
  );

  rmSync(refused.place.dataDir, { recursive: true });
  mixed.launch(last, release);
  const { version } = await mixed.client(present, first).status();
  const alarms = async (): Promise<unknown> =>
    (await mixed.status()).alarms.filter(({ code, node_id }) => code === 'peerRefused' && node_id === first);
  const words = `runs version ${earlier} with feature level ${String(release.level)}, but member ${String(first)} runs version ${version}`;
  await expect.poll(alarms, PATIENCE).toMatchObject([{ message: expect.stringContaining(words) as string }]);
  await mixed.done(present, several, first);
  expect(await mixed.client(present, last).digest()).toMatchObject({ entries: 0 });
}
