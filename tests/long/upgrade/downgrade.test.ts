/** Holds the feature level of a real release, goes back to that release, and is refused once the level has risen. */
import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { MEMBERS, MixedCluster, PATIENCE } from '../../system/upgrade/support/mixed-cluster.ts';
import { loadRelease, present } from '../../system/upgrade/support/programs.ts';
import { Traffic } from '../../system/upgrade/support/traffic.ts';

const release = await loadRelease();
const HOLD = { flags: ['--hold-feature-level'] };

/** Commands that the release can read. */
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
  for (const leader of [last, first]) {
    await mixed.lead(leader);
    await mixed.done(present, several, leader);
  }
  expect((await mixed.run(present, ['reset-time'], first)).stderr).toContain(
    `but has level ${String(release.level)}: upgrade member ${String(last)} (version ${earlier})`,
  );
  expect(await mixed.done(present, ['status'])).toContain(
    `feature level  ${String(release.level)}; waits for member ${String(last)}, since 20`,
  );
  await mixed.expectEqualDigests();

  await mixed.restart(last, present);
  await expect.poll(async () => (await mixed.status()).feature_level, PATIENCE).toBe(present.level);
  await mixed.done(present, several);
  await mixed.done(present, ['reset-time']);
  // The command line of the release still works at the higher level.
  for (const command of ['log', 'verify']) await mixed.done(release, [command]);
  await mixed.expectEqualDigests();
  await mixed.cluster.node(last).kill('SIGTERM');
  const refused = mixed.launch(last, release);
  expect((await refused.exited).code).not.toBe(0);
  // The release names both versions of the rules if it meets the level in the log, and not in a snapshot.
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
