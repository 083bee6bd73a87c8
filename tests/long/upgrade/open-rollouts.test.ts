/** Upgrades three members of a real release one at a time, under writes, while its `pact-node` waits for jobs in several ordinary rollouts. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Image, PACT_NODE } from '../../system/node/image.ts';
import { needs } from '../../support/programs.ts';
import { MixedCluster, PATIENCE } from '../../system/upgrade/support/mixed-cluster.ts';
import { loadRelease, present, type Program } from '../../system/upgrade/support/programs.ts';
import { Traffic } from '../../system/upgrade/support/traffic.ts';

const release = await loadRelease();
const RELEASED_NODE = join(
  process.env['PACT_RELEASE_DIRECTORY'] ?? '',
  'apps/journal-server/deploy/pact-node/pact-node',
);
/** Each node belongs to the virtual cluster that its name begins with. */
const NODES = ['late1', 'late2', 'bad1', 'paused1', 'replaced1'] as const;
type Name = (typeof NODES)[number];

const JOB = '/etc/pact/hooks/job';
const DRAINED = '/etc/pact/hooks/drained';
/** A scheduler with one job per node. */
const HOOKS = {
  jobs: 'if [ -e job ]; then echo unknown; fi',
  idle: 'touch drained; while [ -e job ]; do sleep 0.2; done',
  resume: 'rm -f drained',
  health: '! grep bad ../../motd',
};

test(
  'the open rollouts of a release reach their outcomes after a rolling upgrade',
  { timeout: 600_000 },
  async (context) => {
    needs(context, 'curl', 'openssl', 'systemctl');
    const mixed = await MixedCluster.start(release, [], NODES);
    onTestFinished(() => mixed.stop());
    const pact = (program: Program, command: string) => mixed.done(program, command.split(' '));
    const nodes = Object.fromEntries(NODES.map((name) => [name, new Image(mixed, name)])) as Record<
      Name,
      Image
    >;
    const all = Object.values(nodes);
    const read = (path: string) => all.map((node) => node.read(path));
    const everywhere = (value: unknown) => NODES.map(() => value);

    for (const [name, node] of Object.entries(nodes)) {
      await pact(release, `node assign ${name} ${name.slice(0, -1)} --create`);
      for (const [hook, script] of Object.entries(HOOKS))
        node.put(`/etc/pact/hooks/${hook}`, `#!/bin/sh\ncd "\${0%/*}"\n${script}\n`, 0o755);
      if (name !== 'late1') node.put(JOB, '');
      node.watch(RELEASED_NODE);
    }
    await pact(release, 'set files /etc/motd --content old --global --wait');
    await expect.poll(() => read('/etc/motd'), PATIENCE).toEqual(everywhere('old'));

    const rollOut = async (program: Program, vcluster: string, words: string): Promise<string> => {
      const output = await pact(program, `set files /etc/motd --vcluster ${vcluster} --content ${words}`);
      return /rollout-\d+/u.exec(output)?.[0] ?? expect.unreachable(output);
    };
    for (const vcluster of ['late', 'bad', 'paused', 'replaced'])
      await pact(release, `policy set ${vcluster} --set rollout=1,100% --set healthy_seconds=0`);
    const rollouts = {
      late: await rollOut(release, 'late', 'good --drain'),
      bad: await rollOut(release, 'bad', 'bad --drain'),
      queued: await rollOut(release, 'bad', 'corrected --drain --queue'),
      paused: await rollOut(release, 'paused', 'good --drain'),
      replaced: await rollOut(release, 'replaced', 'first --drain'),
    };
    await pact(release, `rollout pause ${rollouts.paused}`);
    const before = ['good', 'old', 'old', 'old', 'old'];
    const drains = () => all.map((node) => existsSync(node.at(DRAINED)));
    await expect.poll(() => read('/etc/motd'), PATIENCE).toEqual(before);
    await expect.poll(drains, PATIENCE).toEqual([false, true, true, false, true]);
    await expect.poll(() => pact(release, 'file get /etc/motd --vcluster late'), PATIENCE).toContain('good');

    await pact(release, 'node assign n1 ml --create');
    const traffic = new Traffic(mixed, [release, present]);
    onTestFinished(() => traffic.stop());
    await traffic.goesOn();
    for (const id of await mixed.leaderLast()) {
      await mixed.restart(id, present);
      await traffic.goesOn();
      await pact(present, `set files /etc/issue --content ${String(id)} --global --now`);
      await expect.poll(() => read('/etc/issue'), PATIENCE).toEqual(everywhere(String(id)));
      expect(read('/etc/motd')).toEqual(before);
    }
    await expect.poll(async () => (await mixed.status()).feature_level, PATIENCE).toBe(present.level);
    await traffic.goesOn();
    await traffic.stop();

    const states = async (): Promise<Record<string, string | undefined>> => {
      const lines = (await pact(present, 'log --changes'))
        .split('\n')
        .map((line) => line.trim().split(/ +/u));
      const stateOf = (name: string) => lines.find(([change]) => `rollout-${String(change)}` === name)?.[3];
      return Object.fromEntries(Object.entries(rollouts).map(([title, name]) => [title, stateOf(name)]));
    };
    expect(await states()).toEqual({
      late: 'catching-up',
      bad: 'running',
      queued: 'queued',
      paused: 'paused',
      replaced: 'running',
    });

    // One node is upgraded in the middle of its drain.
    await nodes.late2.stop();
    nodes.late2.watch(PACT_NODE);
    await rollOut(present, 'replaced', 'second --drain');
    await pact(present, `rollout resume ${rollouts.paused}`);
    await pact(present, 'set files /etc/issue --content last --global --now');
    await expect.poll(() => read('/etc/issue'), PATIENCE).toEqual(everywhere('last'));
    expect(read('/etc/motd')).toEqual(before);

    for (const node of all) rmSync(node.at(JOB), { force: true });
    await expect.poll(states, PATIENCE).toEqual({
      late: 'committed',
      bad: 'reverted',
      queued: 'committed',
      paused: 'committed',
      replaced: 'replaced',
    });
    await expect
      .poll(() => read('/etc/motd'), PATIENCE)
      .toEqual(['good', 'good', 'corrected', 'good', 'second']);
    await expect.poll(drains, PATIENCE).toEqual(everywhere(false));
    await expect.poll(async () => (await mixed.status()).alarms, PATIENCE).toEqual([]);
    await mixed.done(present, ['verify']);
    await traffic.expectWhole();
  },
);
