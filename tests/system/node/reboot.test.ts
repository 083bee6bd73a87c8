/** Rollouts that reboot. With --root, pact-node never reboots, so the tests start it again with another boot ID. */
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { anInventory, postAs, SSL_FIX } from '../../support/server/inventories.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from './image.ts';

const PATIENCE = { timeout: 60_000, interval: 200 };
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

vi.setConfig({ testTimeout: 240_000 });

let cluster: SecuredCluster;
let boots = 0;

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    computeNodes: ['a1', 'a2', 'b1', 'c1', 'd1', 'e1', 'e2', 'f1', 'f2'],
  });
});

afterAll(() => cluster.stop());

const pact = (line: string) => admin(cluster, ...line.split(' '));
const attempt = (line: string) => runHere(['--endpoint', cluster.localSocket(1), ...line.split(' ')]);
const shows = (text: string) => expect.poll(() => pact('rollout status'), PATIENCE).toContain(text);
const change = (vcluster: string) =>
  `set files /etc/option --content new --vcluster ${vcluster} --rollout 100% --healthy-for 0s --silent-after 10m --reboot`;
const isDrained = (image: Image): boolean => image.read('/drained') !== undefined;

function hook(image: Image, name: string, script: string): void {
  image.put(`/etc/pact/hooks/${name}`, `#!/bin/sh -e\ncd '${image.root}'\n${script}\n`, 0o755);
}

async function boot(image: Image, { hasDisk = true } = {}): Promise<void> {
  await image.stop();
  for (const path of ['/run', ...(hasDisk ? [] : ['/etc/pact/state', '/etc/pact/version', '/etc/option'])])
    rmSync(image.at(path), { recursive: true, force: true });
  image.put(BOOT_ID, String((boots += 1)));
  await image.run('boot');
  image.watch();
}

async function started(name: string): Promise<Image> {
  await pact(`node assign ${name} ${name.charAt(0)} --create`);
  const image = new Image(cluster, name);
  hook(image, 'idle', 'touch drained; while [ -e job ]; do sleep 0.1; done');
  hook(image, 'resume', 'rm -f drained');
  hook(image, 'health', '[ ! -e sick ]');
  await boot(image);
  await pact(`set files /etc/motd --content up --node ${name} --wait-timeout 1m`);
  return image;
}

/** The node removes this file right before it reboots. */
const goesDown = (image: Image) =>
  expect
    .poll(
      () => image.read('/asked') !== undefined && image.read('/etc/pact/state/reboot') === undefined,
      PATIENCE,
    )
    .toBe(true);

it('reboots one node at a time, into a bad change and back, also across a restart of the leader', async () => {
  const [first, second] = [await started('a1'), await started('a2')];
  expect(await pact(`${change('a')} --plan`)).toContain('each node drains and reboots');
  await pact(change('a'));
  await shows('a1: checking: reboots');
  expect([first, second].map(isDrained)).toEqual([true, false]);
  await boot(first, { hasDisk: false });
  await shows('a2: checking: reboots');
  expect([first, second].map(isDrained)).toEqual([false, true]);

  for (const image of [first, second]) hook(image, 'idle', 'touch drained asked');
  second.put('/sick', '');
  await boot(second);
  await shows('a2: failed: the hook health');
  await goesDown(second);
  await cluster.restart(1);
  await boot(second);
  await shows('a2: reboot: failed: the hook health');
  await shows('a1: waits for its reboot');
  expect([first, second].map(isDrained)).toEqual([false, true]);
  expect(await pact(`${change('a')} --plan`)).toContain('will be a rollout');

  rmSync(second.at('/sick'));
  await boot(second);
  await goesDown(first);
  expect([first, second].map(isDrained)).toEqual([true, false]);
  await boot(first, { hasDisk: false });
  expect((await attempt('rollout status --wait')).stdout).toContain('reverted on 2 of 2');
  expect([isDrained(first), first.read('/etc/option'), second.read('/etc/option')]).toEqual([
    false,
    undefined,
    undefined,
  ]);
  expect(await pact('log --node a1')).toContain('reboot into the old configuration');
});

it('needs no reboot for an abort during the drain, and a crash does not count as the reboot', async () => {
  const image = await started('b1');
  image.put('/job', '');
  await pact(change('b'));
  await shows('b1: checking: waits until it is idle');
  await pact('rollout abort');
  expect((await attempt('rollout status --wait')).stdout).toContain('reverted on 1 of 1');
  expect(isDrained(image)).toBe(false);

  await pact(change('b'));
  await shows('b1: checking: waits until it is idle');
  await boot(image);
  rmSync(image.at('/job'));
  await shows('b1: checking: reboots');
  await boot(image);
  expect(await pact('rollout status --wait')).toContain('b1: passed');
  expect([isDrained(image), image.read('/etc/option')]).toEqual([false, 'new']);
});

it('names the nodes that cannot reboot', async () => {
  const image = await started('c1');
  rmSync(image.at('/etc/pact/hooks/idle'));
  expect((await attempt(`${change('c')} --wait`)).stdout).toContain(
    'c1: failed: cannot reboot: the node has no hook idle',
  );
  rmSync(image.at(BOOT_ID));
  await pact('set files /etc/motd --content without-boot-id --node c1 --wait');
  expect((await attempt(change('c'))).stderr).toMatch(/c1: cannot reboot$/mu);
  expect((await attempt('set kernel vm.k 1 --node c1 --reboot')).stderr).toContain('--reboot needs waves');
  expect((await attempt(`${change('c')} --max-down 10001`)).stderr).toContain('--max-down: ');
});

it('stops to wait for a dead node after a second abort', async () => {
  const image = await started('d1');
  const name = /rollout-\d+/u.exec(await pact(change('d')))?.[0] ?? '';
  await shows('d1: checking: reboots');
  await image.stop();
  await pact('rollout abort');
  await shows('reboots its nodes again');
  await pact(`rollout abort ${name}`);
  await shows('d1: was not rebooted');
  expect((await attempt(`rollout abort ${name}`)).stderr).toContain('has ended');
});

it('an adoption and its undo reboot only the node that needs it', async () => {
  const [spared, rebooted] = [await started('e1'), await started('e2')];
  for (const node of ['e1', 'e2'])
    await postAs(
      cluster,
      node,
      anInventory({ system: 'other', pending: [{ ...SSL_FIX, needsReboot: node === 'e2' }] }),
    );
  await pact('updates adopt --vcluster e --healthy-for 0s --silent-after 10m --max-down 2 --rollout 100%');
  await shows('e1: passed');
  await shows('e2: checking: reboots');
  await rebooted.stop();
  hook(rebooted, 'idle', 'touch drained asked');
  await pact('rollout abort');
  await boot(rebooted);
  await goesDown(rebooted);
  await boot(rebooted);
  expect((await attempt('rollout status --wait')).stdout).toContain('reverted on 2 of 2');
  expect(spared.read('/etc/pact/updates')).toBeUndefined();
  await expect.poll(() => [spared, rebooted].map(isDrained), PATIENCE).toEqual([false, false]);
});

it('a revert has the waves, drains and reboots of its adoption, and so has a later reboot', async () => {
  const [spared, rebooted] = [await started('f1'), await started('f2')];
  const report = (node: string, fields = {}) =>
    postAs(cluster, node, anInventory({ system: 'other', ...fields }));
  const rebootsOnlySecond = async (line: string): Promise<string> => {
    await pact(line);
    await shows('f2: checking: reboots');
    await boot(rebooted);
    const status = await pact('rollout status --wait');
    expect(status).toContain('f[1-2]: passed');
    await expect.poll(() => [spared, rebooted].map(isDrained), PATIENCE).toEqual([false, false]);
    return /committed as entry (\d+)/u.exec(status)?.[1] ?? status;
  };
  const waves = '--vcluster f --healthy-for 0s --silent-after 10m --max-down 2 --rollout 100%';
  await report('f1', { pending: [SSL_FIX] });
  await report('f2', { pending: [{ ...SSL_FIX, needsReboot: true }] });
  const revert = `rollback --change ${await rebootsOnlySecond(`updates adopt ${waves}`)}`;
  expect(await pact(`${revert} --plan`)).toMatch(/f2: each node drains and reboots/u);
  expect(await pact(`${revert} --plan --now`)).not.toContain('reboots');
  await rebootsOnlySecond(revert);
  expect(spared.read('/etc/pact/updates')).toBeUndefined();

  await report('f1');
  await report('f2', { awaitsReboot: ['microcode'] });
  hook(spared, 'idle', 'touch asked');
  await rebootsOnlySecond(`updates reboot ${waves}`);
  expect(spared.read('/asked')).toBeUndefined();
});
