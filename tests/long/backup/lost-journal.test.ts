/** A member is reinstalled with its old certificates, while a real `pact-node` has the only copy of a key. */
import { renameSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from '../../system/node/image.ts';

const PATIENT = { interval: 50, timeout: 90_000 };
const KEY = '/etc/munge/munge.key';
const MAC = '02:00:00:00:00:01';
const ASSIGN = 'node assign n1 lab --create';

const run = (cluster: SecuredCluster, line: string, id = 1): Promise<CliResult> =>
  runHere(['--endpoint', cluster.localSocket(id), ...line.split(' ')]);
const statusOf = async (cluster: SecuredCluster): Promise<string> => (await run(cluster, 'status')).stdout;
const startOver = (cluster: SecuredCluster, id = 1): Promise<CliResult> =>
  runHere(['start-over', '--data-dir', cluster.dataDir(id)]);

async function declare(cluster: SecuredCluster, path: string, content: string): Promise<void> {
  await admin(cluster, ...`set files ${path} --content ${content} --secret --global --now`.split(' '));
}

async function configuredNode(members = 1) {
  const cluster = await SecuredCluster.start({ nodes: members, computeNodes: ['n1'], days: 365 });
  onTestFinished(() => cluster.stop());
  await admin(cluster, ...ASSIGN.split(' '));
  await declare(cluster, KEY, 'precious');
  const image = new Image(cluster, 'n1');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  return { cluster, image };
}

/** Restarts all members after `change`, which gets each data directory. */
async function restartAll(cluster: SecuredCluster, change?: (dataDir: string) => unknown): Promise<void> {
  const ids = cluster.nodes.map(({ id }) => id);
  await Promise.all(ids.map((id) => cluster.node(id).server.stop()));
  for (const id of ids) await change?.(cluster.dataDir(id));
  await Promise.all(ids.map((id) => cluster.restart(id)));
}

const reinstall = (cluster: SecuredCluster): Promise<void> =>
  restartAll(cluster, (dataDir) => renameSync(dataDir, `${dataDir}-lost`));

async function restore(cluster: SecuredCluster): Promise<void> {
  await restartAll(cluster, async (dataDir) => {
    renameSync(dataDir, `${dataDir}-wrong`);
    const { grpc, raft } = cluster.only;
    const own = `--data-dir ${dataDir} --cluster-id ${CLUSTER_ID} --listen-grpc ${grpc} --listen-raft ${raft}`;
    const restored = await runHere(`restore --from ${dataDir}-lost ${own}`.split(' '));
    expect(restored.code, restored.stderr).toBe(0);
  });
}

test('a running node keeps its key and stops the commits of three members, until start-over', async () => {
  const { cluster, image } = await configuredNode(3);
  image.watch();
  await reinstall(cluster);
  await expect.poll(() => statusOf(cluster), PATIENT).toMatch(/earlierJournal.*n1.*restore.*start-over/u);
  await restartAll(cluster);
  for (const id of [1, 2, 3]) expect(await run(cluster, ASSIGN, id)).toMatchObject({ code: 4 });
  expect(image.read(KEY)).toBe('precious');

  const { leader_id: leader } = JSON.parse((await run(cluster, 'status --json')).stdout) as {
    leader_id: number;
  };
  expect(await startOver(cluster, (leader % 3) + 1)).toMatchObject({ code: 0 });
  await admin(cluster, ...ASSIGN.split(' '));
  await expect.poll(() => image.read(KEY), PATIENT).toBeUndefined();
  expect(await statusOf(cluster)).not.toContain('alarm');
});

test('a node boots with its key next to a filled journal, and follows the restored one', async () => {
  const { cluster, image } = await configuredNode();
  await reinstall(cluster);
  await admin(cluster, ...ASSIGN.split(' '));
  await declare(cluster, '/etc/other', 'new');
  image.put('/etc/pact/node.conf', `${image.read('/etc/pact/node.conf')}\nFALLBACK_SECONDS=0\n`);
  const boot = await image.run('boot');
  expect([image.read(KEY), image.read('/etc/other')]).toEqual(['precious', undefined]);
  expect(boot).toMatchObject({ code: 0, output: expect.stringContaining('shares no history') as string });

  await restore(cluster);
  await declare(cluster, KEY, 'rotated');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  expect(image.read(KEY)).toBe('rotated');
  expect(await startOver(cluster)).toMatchObject({ code: 4 });
});

test('a node that enrolls again keeps its key, and returns to the restored journal', async () => {
  const { cluster, image } = await configuredNode();
  const register = `node register n1 --mac ${MAC}`.split(' ');
  await admin(cluster, ...register);
  image.put('/sys/class/net/eth0/address', `${MAC}\n`);
  image.put('/sys/class/net/eth0/device', '');
  rmSync(image.at('/etc/pact/node.pem'));
  expect((await image.run('apply')).output).toContain('enrolled as n1');
  image.put('/etc/pact/node.conf', `${image.read('/etc/pact/node.conf')}\nFALLBACK_SECONDS=0\n`);
  await reinstall(cluster);
  expect((await image.run('boot')).output).toContain('It keeps its configuration');
  await admin(cluster, ...ASSIGN.split(' '));
  await admin(cluster, ...register);
  expect((await image.run('boot')).output).toMatch(/enrolled as n1.*shares no history/su);
  expect(await statusOf(cluster)).toContain('earlierJournal');
  expect(image.read(KEY)).toBe('precious');

  await restore(cluster);
  await declare(cluster, KEY, 'rotated');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  expect(image.read(KEY)).toBe('rotated');
});

test('a node of a younger journal stops no commit, and moves when its stored bundle is deleted', async () => {
  const { cluster } = await configuredNode();
  await reinstall(cluster);
  await admin(cluster, ...ASSIGN.split(' '));
  for (const content of ['a', 'b', 'c']) await declare(cluster, '/etc/other', content);
  const image = new Image(cluster, 'n1');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  await restore(cluster);
  image.watch();
  await expect.poll(() => statusOf(cluster), PATIENT).toMatch(/foreignNodes.*n1/u);
  await declare(cluster, KEY, 'rotated');
  expect(image.read('/etc/other')).toBe('c');

  await image.stop();
  rmSync(image.at('/etc/pact/state/bundle'));
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  expect([image.read(KEY), image.read('/etc/other')]).toEqual(['rotated', undefined]);
  expect(await statusOf(cluster)).not.toContain('alarm');
});

test('a first member that lists only itself refuses commits while the members that have joined it are down', async () => {
  const { cluster, image } = await configuredNode();
  const second = await cluster.join(2, cluster.only);
  onTestFinished(() => second.server.stop());
  await expect.poll(async () => (await run(cluster, 'log', 2)).code, PATIENT).toBe(0);
  await second.server.stop();
  await reinstall(cluster);
  image.put('/etc/pact/node.conf', `MEMBERS="${cluster.only.grpc} ${second.grpc}"\n`);
  image.watch();
  await expect.poll(() => statusOf(cluster), PATIENT).toContain('earlierJournal');
  expect(await run(cluster, ASSIGN)).toMatchObject({ code: 4 });
  expect(image.read(KEY)).toBe('precious');
});
