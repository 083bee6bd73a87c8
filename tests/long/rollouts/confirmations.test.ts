/** The journal says only what nodes have confirmed. */
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { runHere, startCli } from '../../support/server/run-cli.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';

const PATIENCE = { timeout: 90_000, interval: 200 };
const DEAD = 'services munge.service: failed: the unit does not run';
const OLD = 'files /var/spool: failed: the path is a directory';

vi.setConfig({ testTimeout: 300_000 });

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3 });
});

afterAll(() => cluster.stop());

const member = (id: number): string => cluster.node(id).place.grpc;
const attempt = (line: string, id = 1) => runHere(['--endpoint', member(id), ...line.split(' ')]);

async function pact(line: string, id = 1): Promise<string> {
  const { code, stdout, stderr } = await attempt(line, id);
  expect(code, stderr).toBe(0);
  return stdout;
}

const commit = async (line: string) =>
  (JSON.parse(await pact(`${line} --json`)) as { sequence: number }).sequence;
const status = async () => JSON.parse(await pact('rollout status --json')) as RolloutStatus;
const shows = (line: string, text: string) =>
  expect.poll(async () => (await attempt(line)).stdout, PATIENCE).toContain(text);

const expectOthers = (...lines: readonly string[]) =>
  expect
    .poll(
      async () => (await status()).undo?.others.map(({ names, reason }) => `${names}: ${reason}`),
      PATIENCE,
    )
    .toEqual(lines);

async function expectAlarms(count: number): Promise<void> {
  for (const node of cluster.running)
    await expect
      .poll(
        async () =>
          /^pact_alarms_raised\{code="undoUnconfirmed"\} (\d+)/mu.exec(
            await (await node.http('/metrics')).text(),
          )?.[1],
        PATIENCE,
      )
      .toBe(count === 0 ? undefined : String(count));
}

/** The first letter of the name is the virtual cluster. */
async function following(name: string, id: number): Promise<ScriptedNode> {
  await pact(`node assign ${name} ${name.charAt(0)} --create`);
  const node = new ScriptedNode(name, member(id));
  await node.fetch();
  node.poll();
  return node;
}

/** Gives a change to all nodes, and returns the entry that undoes it. */
async function aborted(vcluster: string, silence = '10m'): Promise<number> {
  await pact(
    `set files /etc/conf --content bad --restart munge --vcluster ${vcluster} --rollout 100% --silent-after ${silence}`,
  );
  await expect.poll(async () => (await status()).wave, PATIENCE).toBe(1);
  await attempt('rollout abort');
  return (await status()).ended_by ?? -1;
}

async function applies(node: ScriptedNode, entry: number, problem?: string, fields = {}): Promise<void> {
  await node.fetch(entry);
  await node.report(entry, ...(problem?.split(': ', 1) ?? []));
  node.poll({ ...fields, 'pact-problems': problem === undefined ? '' : `${String(entry)} ${problem}` });
}

it('names the nodes that have not confirmed an undo, also with another leader and after a restart', async () => {
  const [good, broken] = [await following('a1', 1), await following('a2', 2), await following('a3', 3)];
  const end = await aborted('a', '5s');
  expect((await status()).undo).toMatchObject({ confirmed: 0, total: 3 });
  await applies(good, end);
  await applies(broken, end, DEAD);
  await shows('rollout status', DEAD);
  for (const node of [good, broken]) node.switchOff();
  await pact('member transfer');
  await shows(
    'rollout status',
    `  reverted on 1 of 3\n    a2: ${DEAD}\n    a3: not connected\n  waits for these nodes since 20`,
  );
  await expectAlarms(1);

  await cluster.stopAll('SIGKILL');
  await cluster.startAll();
  await expectOthers(
    'a2: services munge.service: differs, and the node is not connected',
    'a3: not connected',
  );
  await expectAlarms(1);
  await applies(broken, end);
  await expectOthers('a3: not connected');
  await pact('node remove a3');
  await shows('rollout status', 'reverted on 2 of 2');
  await expectAlarms(0);
});

it('--wait ends with the confirmation of the undo', async () => {
  const node = await following('b1', 2);
  const end = await aborted('b');
  const waiting = attempt('rollout status --wait');
  await applies(node, end);
  expect(await waiting).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('reverted on 1 of 1') as string,
  });
});

it.each([
  ['c1', OLD, 'applied on 1 of 1'],
  ['c2', 'services munge.service: left out: masked', 'c2: services munge.service: left out'],
])(
  '--wait counts a problem from the boot of %s only if the change names its item',
  async (name, problem, text) => {
    const node = await following(name, 3);
    const { stamp } = node.header;
    const waiting = attempt(
      `set files /etc/conf --content 1 --restart munge --node ${name} --wait-timeout 1m`,
    );
    await vi.waitUntil(() => node.fetch().then(() => node.header['stamp'] !== stamp), PATIENCE);
    const { sequence = '' } = node.header;
    await applies(node, Number(sequence), problem, { 'pact-booted': sequence });
    expect((await waiting).stdout).toContain(text);
  },
);

it('a subscriber has a change only after a boot, and cannot take part in a rollout', async () => {
  await pact('node assign d1 d --create');
  await pact('set kernel vm.swappiness 1 --vcluster d');
  const agent = startCli(['--endpoint', member(2), 'watch', '--node', 'd1']);
  onTestFinished(() => void agent.kill());
  await shows('node show d1', 'no boot since the members started');
  await pact('boot d1', 3);
  await shows('node show d1', 'current');
  expect((await attempt('set kernel vm.swappiness 2 --vcluster d --wait')).stdout).toContain(
    'd1: needs reboot',
  );
  await shows('node show d1', 'changed since its boot, since 20');
  await shows('node status d1', '(changed since its boot), since 20');
  const mount = 'set mounts /a tmpfs --type tmpfs --vcluster d --plan --options';
  await shows(`${mount} nosuid`, 'd1: the Rust agent cannot use options such as nosuid');
  expect(await pact(`${mount} nofail`)).not.toContain('Rust agent');

  const rollout = 'set kernel vm.swappiness 3 --vcluster d --rollout 1 --silent-after 10m';
  expect((await attempt(`${rollout} --wait`)).stderr).toContain('no node can try the change');
  const node = await following('d2', 1);
  expect((await attempt(rollout)).stderr).toContain('d1: cannot take part');
  await vi.waitUntil(() => node.fetch().then(() => 'rollout' in node.header), PATIENCE);
  node.poll({ 'pact-rollout': `${String((await status()).sequence)} passed` });
  expect(await pact('rollout status --wait')).toContain(
    'd1: off: cannot take part without pact-node: needs reboot',
  );
});

it('names an older pact-node in the plan of a reboot, and changes no node', async () => {
  (await following('r1', 2)).poll({ 'pact-level': '' });
  const set = 'set kernel vm.k 1 --vcluster r --rollout 1 --reboot';
  const refusal = 'r1: needs a newer pact-node to take part in a rollout';
  await expect.poll(async () => (await attempt(`${set} --plan`)).stderr, PATIENCE).toContain(refusal);
  expect(await attempt(`${set} --wait`)).toMatchObject({ code: 4, stderr: expect.stringContaining(refusal) });
});

it('names the change after which Slurm has drained nodes, on every member', async () => {
  await pact('node assign slurm[1-4] batch --create');
  await pact('policy set batch --set observers=["slurm1"]');
  const set = (path: string, content: string): string =>
    `set files ${path} --content ${content} --vcluster batch`;
  expect((await attempt(set('/etc/pact/slurm', 'prefx=/opt'))).stderr).toContain('unknown setting');
  await pact(set('/etc/pact/slurm', 'affects_jobs=/opt/mpi/'));
  await pact(set('/etc/slurm/slurm.conf', 'Epilog=/opt/clean'));
  const bad = await commit(set('/opt/clean', 'false'));
  const [observer, other] = [new ScriptedNode('slurm1', member(2)), new ScriptedNode('slurm2', member(2))];
  const newest = await commit(set('/etc/motd', 'harmless'));
  await observer.fetch(newest);
  expect(observer.header['slurm']).toBe('watch');
  const plan = (path: string, flags = ''): Promise<string> =>
    pact(`${set(path, 'new')} --rollout 1,100% --max-failed 1 --plan${flags}`);
  expect(await plan('/etc/motd')).toContain('no item is known to affect jobs');
  expect(await plan('/opt/mpi/env')).toContain('widens only after a test job');
  expect(await plan('/opt/clean', ' --accept-loss observer:job')).toContain('observer:job is turned off');

  expect(await other.reportDrained(['slurm3'])).toBe(403);
  await observer.reportDrained(['slurm3', 'slurm4']);
  await shows('node status slurm3', 'Slurm: drained: Epilog error');
  await shows('status', `the earlier entry ${String(bad)} can break jobs`);
  await shows('status', `nodes since entry ${String(newest)}:`);
  await observer.reportDrained(['slurm3', 'slurm4'], false, true);
  await shows('node status slurm2', 'Slurm: no current report');
  await expect
    .poll(async () => (await attempt('status')).stdout, PATIENCE)
    .not.toContain('Slurm has drained');
});

it('shows a drain by pact-node only if no rollout needs it', async () => {
  await pact('node assign held[1-2] h --create');
  await pact('set files /etc/pact/slurm --content account=test --node held1');
  const observer = await following('held1', 1);
  await following('held2', 1);
  await pact('set files /etc/conf --content new --node held2 --rollout 100%');
  await expect.poll(async () => (await status()).wave, PATIENCE).toBe(1);
  await pact('policy set h --set observers=["held1"]');
  expect(await observer.reportDrained(['held2'], false, false, true)).toBe(200);
  expect(await pact('node status held2')).not.toContain('Slurm: drained');
  await attempt('rollout abort');
  await observer.reportDrained(['held2'], false, false, true);
  await shows('node status held2', 'Slurm: drained');
  await shows('rollout status', 'out of service: held2');
});
