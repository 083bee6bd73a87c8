/** With the policy `rollout`, each command that changes a running node starts a rollout. The tests take the leader's steps. */
import { JournalClient } from '@pact-journal/journal-client';
import { entrySeq, parseStateDelta, RULES_NEWEST } from '@pact-journal/journal-state';
import { sizeLimits } from '@pact-journal/journal-state/internal/commands';
import { anEntry, anIdentity, restoreFrom } from '@pact-journal/journal-state/testing';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { WaveFiles } from '@pact-journal/fleet/internal/server';
import { memoryJournal, type MemoryJournal } from '../../../../../tests/support/memory-journal.ts';

let journal: MemoryJournal;
const folder = mkdtempSync(join(tmpdir(), 'pact-every-'));
afterAll(() => rmSync(folder, { recursive: true }));

beforeEach(async () => {
  journal = await memoryJournal(['n1', 'n2']);
  onTestFinished(journal.stop);
  await pact('node assign n[1-3] a --create');
  await pact(`${SET} 1 --vcluster a`);
  await pact('policy set a --set rollout=1,100%');
});

const SET = 'set kernel vm.swappiness';
const HOSTS = 'set files /etc/hosts --global --template --content {{nodes|map:"name"|join}}';

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

async function pact(line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await journal.run(line);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

async function commit(line: string): Promise<string> {
  await pact(`${line} --now`);
  return String(journal.state.entryCount - 1);
}

/** Starts a rollout, and gives its change to n1. */
async function canary(line: string): Promise<number> {
  const id = journal.state.entryCount;
  expect(await pact(line)).toContain(`started rollout-${String(id)}`);
  await journal.step(id, 'wave', ['n1']);
  const END = '2999-01-01T00:00:00.000Z';
  expect(restoreFrom(journal.state.snapshot()).dueExpirations(END)).toEqual(
    journal.state.dueExpirations(END),
  );
  return id;
}

/** Returns the swappiness of n1 and n2. */
const values = (): string =>
  ['n1', 'n2']
    .map((Node) => {
      const { config, rollouts } = journal.state;
      return (rollouts.momentOf(Node) ?? config.at()).config({ Node }).item('kernel', 'vm.swappiness')?.value;
    })
    .join();

test.each(['--vcluster a', '--node n[1-2]'])(
  'a TTL counts from the start of its rollout, with %s',
  async (scope) => {
    const id = await canary(`${SET} 2 ${scope} --ttl 1h`);
    expect(values()).toBe('2,1');
    await journal.pass(50);
    await journal.step(id, 'complete');
    await journal.pass(9);
    expect(values()).toBe('2,2');
    await journal.pass(1);
    expect(values()).toBe('1,1');
  },
);

test('a TTL that ends before the commit undoes the rollout, even a paused one', async () => {
  const id = await canary(`${SET} 2 --vcluster a --ttl 1h`);
  await pact('rollout pause');
  await journal.pass(60);
  expect(values()).toBe('1,1');
  expect(await pact(`rollout status rollout-${String(id)}`)).toMatch(/reverted.*its TTL has ended/u);
});

test('a node that keeps an undone change for its job loses it with the TTL', async () => {
  const id = journal.state.entryCount;
  await pact(`${SET} 2 --vcluster a --ttl 1h --drain`);
  for (const step of ['enlist', 'invite', 'wave', 'pass'] as const) await journal.step(id, step, ['n1']);
  await pact('rollout abort');
  expect(values()).toBe('2,1');
  await journal.pass(60);
  expect(values()).toBe('1,1');
});

test('a temporary change that needs a drain must accept that its end has none', async () => {
  await commit('set mounts /home nas:/a --type nfs --vcluster a');
  const line = 'set mounts /home --options ro --vcluster a --ttl 1h';
  expect(await pact(line, 4)).toContain('add --drain');
  await canary(`${line} --drain`);
});

test.each([
  ['--ttl 1h', ''],
  ['', '--ttl 1h'],
])('the rollout with "%s" does not contain the change with "%s"', async (first, second) => {
  const name = `rollout-${String(await canary(`${SET} 2 --vcluster a ${first}`))}`;
  expect(await pact(`${SET} 2 --vcluster a ${second} --plan`)).toContain(`of ${name} by`);
  expect(await pact(`${SET} 2 --vcluster a ${second} --queue`)).toContain(
    `queued; waits for the end of ${name}`,
  );
});

test.each(['--to', '--change'])('rollback %s never makes a temporary value permanent', async (flag) => {
  const back = async (): Promise<string> => {
    const [to, change] = [
      await commit(`${SET} 2 --vcluster a --ttl 1h`),
      await commit(`${SET} 3 --vcluster a`),
    ];
    return `rollback ${flag} ${flag === '--to' ? to : change}`;
  };
  await journal.step(await canary(await back()), 'complete');
  expect(values()).toBe('2,2');
  await journal.pass(60);
  expect(values()).toBe('3,3');

  const line = await back();
  await canary(line);
  expect(values()).toBe('2,3');
  await journal.pass(60);
  expect(values()).toBe('3,3');
  expect(await pact(line, 4)).toContain('had a TTL that has ended');
});

test('a rollback keeps inherited values until a wider scope changes them', async () => {
  await commit(HOSTS);
  await commit('node assign m1 b --create');
  await commit('set network eth0 mtu=9000 --vcluster a');
  const to = await commit('set network eth0 ip=10.0.0.1/24 --node n1');
  for (const line of [`${SET} 2`, 'set files /etc/new --content x', 'set network eth0 mtu=1500'])
    await commit(`${line} --vcluster a`);
  await commit(`${HOSTS},nas1`);
  const expectKept = async (): Promise<void> => {
    expect(values()).toBe('1,2');
    const moment = journal.state.rollouts.momentOf('n1') ?? journal.state.config.at();
    // The node must not delete a file of its image, as it would after a `Remove`.
    expect(moment.layer({ Node: 'n1' }).get('files', '/etc/new')).toBeNull();
    expect(moment.layer({ Node: 'n1' }).hasGlobalFile('/etc/hosts')).toBe(true);
    expect(await pact('get network eth0 --node n1')).toContain('mtu=9000');
  };
  const id = await canary(`rollback --node n1 --to ${to} --reboot`);
  await expectKept();
  await journal.step(id, 'pass', ['n1']);
  await journal.step(id, 'complete');
  await expectKept();
  await journal.step(
    await canary(`rollback --change ${await commit('set files /etc/new --content y --node n1')}`),
    'complete',
  );
  await expectKept();
  await commit(`${SET} 3 --vcluster a`);
  await commit('set network eth0 mtu=4000 --vcluster a');
  expect(values()).toBe('3,3');
  expect(await pact('get network eth0 --node n1')).toContain('mtu=4000');
});

test('a parent, a boot configuration and an import are rolled out', async () => {
  await journal.step(await canary(`${SET} 2 --vcluster a --parent 1`), 'complete');
  expect(journal.state.entry(entrySeq(journal.state.entryCount - 1))?.parent).toBe(1);
  const delta = written('delta.json', '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"3"}]}');
  await canary(`commit -f ${delta} --vcluster a --boot-config`);
  expect(values()).toBe('3,2');
  await canary(`node import ${written('hosts.ini', '[a]\nn1 rack=7\nn2 rack=8\n')} --yes`);
});

test('node remove waits for a rollout only if it changes other nodes', async () => {
  expect(await pact('node remove n2')).toBe('removed n2\n');
  await commit(HOSTS);
  for (const step of ['undo', 'complete'] as const) {
    expect(await pact('node list')).toContain('n3');
    const removal = pact('node remove n3', step === 'undo' ? 1 : 0);
    const { id } = await vi.waitUntil(() => journal.state.rollouts.active[0], 30_000);
    await journal.step(id, step);
    await removal;
  }
  expect(await pact('node list')).not.toContain('n3');
});

test('without the policy, node remove warns if it changes other nodes', async () => {
  await pact('policy set a --set rollout=');
  expect(await pact('node remove n2')).toBe('removed n2\n');
  await commit(HOSTS);
  expect(await pact('node remove n3')).toContain('nothing will be reverted');
});

test('a change of another field can be queued if it also names the field of the rollout', async () => {
  await commit('set users bob --uid 2000 --groups wheel --vcluster a');
  await canary('set users bob --groups users --vcluster a');
  const line = 'set users bob --shell /bin/zsh --vcluster a --queue';
  expect(await pact(line, 4)).toContain('to queue this change, pass groups too');
  expect(await pact(`${line} --groups users`)).toContain('queued; waits for');
});

test('a registered node that leaves its virtual cluster loses its values in a rollout', async () => {
  const hardware = { mac_address: '02:00:00:00:00:01', bmc_serial: 's1' };
  await journal.submit({ type: 'RegisterNode', node_id: 'n1', hardware, author: anIdentity() });
  await journal.step(await canary('node assign n1 --none'), 'undo');
  expect(await pact('node remove n1')).toBe('removed n1\n');
});

test('AppendEntry commits at once, unless the policy requires a rollout', async () => {
  const client = new JournalClient({ endpoints: [journal.endpoint] });
  onTestFinished(() => client.close());
  const state_delta = parseStateDelta({ kernel: [{ action: 'Add', key: 'vm.swappiness', value: '2' }] });
  const entry = anEntry({ scope: { VCluster: 'a' }, state_delta });
  await client.append(entry);
  expect(values()).toBe('2,2');
  await pact('policy set a --set required_rollout=1,100%');
  for (const fields of [{}, { ttl_seconds: 900 }, { entry_type: 'BootConfig' }, { scope: 'Global' }] as const)
    await expect(client.append({ ...entry, ...fields })).rejects.toThrow('requires a rollout');
  const change = {
    groups: [],
    moves: [],
    restores: entrySeq(0),
    values: [{ scope: entry.scope, state_delta }],
  };
  await expect(client.submit({ change, author: entry.author })).rejects.toThrow('only the journal sets');
});

test('a whole rollback that waits shows a key that a rollout has staged', async () => {
  const to = await commit(`${SET} 2 --node n1`);
  await commit(`${SET} 3 --node n1`);
  await pact('policy set a --set two_person_approval=true');
  const request = await commit(`rollback --to ${to}`);
  await pact(`${SET} 4 --node n1`);
  await pact(`policy approve ${String(journal.state.entryCount - 1)} --author dee`);
  await journal.step(journal.state.entryCount - 1, 'wave', ['n1']);
  expect(await pact(`show ${request}`)).toMatch(
    /vm.swappiness = 2 \(was 4\).*replaces kernel vm.swappiness/su,
  );
  expect(await pact(`rollback --to ${to} --queue --plan`)).toContain('vm.swappiness = 2 (was 3)');
});

test.each(['node assign n[1-2] b', 'group set g n[1-3]'])(
  'the plan of "%s" starts from what the canary has',
  async (line) => {
    await commit(`${SET} 7 --vcluster b --create`);
    await commit('group set g n3');
    await commit(`${SET} 7 --group g`);
    await canary(`${SET} 5 --vcluster a`);
    const plan = await pact(`${line} --plan`);
    expect(plan).toMatch(/node n1:[^~]*~ vm\.swappiness = 7 \(was 5\)/u);
    expect(plan).toMatch(/node n2:[^~]*~ vm\.swappiness = 7 \(was 1\)/u);
  },
);

test('status names a list that it could not read, and still succeeds', async () => {
  const failing = vi.spyOn(JournalClient.prototype, 'emergencies').mockRejectedValue(new Error('denied'));
  onTestFinished(() => failing.mockRestore());
  expect(await pact('status')).toMatch(/^emergencies could not be checked: .*denied/mu);
  expect(JSON.parse(await pact('status --json'))).toHaveProperty('unchecked.emergencies');
});

test.each([
  ['--vcluster a', [3]],
  ['--node n[1-2]', [3, 4]],
])('a node that waits to drain loses a replaced temporary value on time, with %s', async (scope, later) => {
  await commit(`${SET} 2 ${scope} --ttl 1h`);
  for (const value of later) {
    const id = journal.state.entryCount;
    await pact(`${SET} ${String(value)} ${scope} --drain`);
    for (const step of ['enlist', 'invite'] as const) await journal.step(id, step, ['n1', 'n2']);
    for (const step of ['wave', 'pass'] as const) await journal.step(id, step, ['n1']);
    await journal.step(id, 'complete');
  }
  const newest = String(later.at(-1));
  const files = new WaveFiles({ journal: () => journal.state, rendererFor: () => undefined });
  const stamp = files.of('n2').stamp('n2');
  expect(values()).toBe(`${newest},2`);
  await journal.pass(60);
  expect(values()).toBe(`${newest},${newest}`);
  expect(files.of('n2').stamp('n2')).not.toBe(stamp);
  expect(await pact('get kernel vm.swappiness --node n2')).toContain(`${newest}\nfrom`);
  const { entryCount, rollouts } = journal.state;
  expect(rollouts.effect(entryCount - 1, 'n2', 'a')?.kernel).toMatchObject([
    { previous: '2', value: newest },
  ]);
  // The node must still drain and be checked.
  expect(rollouts.catchingUp.some((each) => rollouts.isReplaced(each))).toBe(false);
});

test('manage_packages needs --now if running nodes would install packages without a rollout', async () => {
  const [on, off] = ['policy set a --set manage_packages=true', 'policy set a --set manage_packages=false'];
  const site = (more: string): string =>
    `apply ${written('site.toml', `vclusters.a.policy.manage_packages = true\n${more}`)}`;
  await commit('set packages htop 3.3.0-1 --node n3');
  for (const line of [on, off]) await pact(line);
  await commit('set packages htop 3.3.0-1 --vcluster a');
  const refusal = /n\[1-2\] would install.*--now/u;
  expect(await pact(on, 4)).toMatch(refusal);
  for (const more of ['', 'vclusters.b.nodes = "m1"', 'nodes.n3.kernel.vm.swappiness = 9'])
    expect(await pact(site(more), 4)).toMatch(refusal);
  expect(journal.state.policy('a').manage_packages).toBeUndefined();
  const reverted = await canary(site('vclusters.a.packages.nhc = "*"'));
  await journal.step(reverted, 'undo');
  for (const line of [
    `${on} --now`,
    on,
    off,
    `${site('')} --now --repeat ${reverted}`,
    `${off} --set rollout=`,
    on,
  ])
    await pact(line);
  expect(journal.state.policy('a').manage_packages).toBe(true);
});

test('a change that is too large for one entry needs --now', async () => {
  const limit = vi.spyOn(sizeLimits(RULES_NEWEST), 'listedItems', 'get').mockReturnValue(3);
  onTestFinished(() => limit.mockRestore());
  const site = written(
    'large.toml',
    'nodes.n1.kernel.vm = { swappiness = 2, dirty_ratio = 9 }\nnodes.n3.kernel.vm = { swappiness = 3, dirty_ratio = 8 }',
  );
  expect(await pact(`apply ${site}`, 4)).toContain('too large for one rollout');
  expect(values()).toBe('1,1');
  await commit(`apply ${site}`);
  expect(values()).toBe('2,1');
});

test.each(['--node n1 --now', '--node n2 --queue', '--group g'])(
  'a new shell with %s does not bring back a group that a rollout revokes',
  async (way) => {
    await commit('group set g n1');
    await commit('set users bob --uid 2000 --groups wheel --vcluster a');
    const id = await canary('set users bob --groups users --vcluster a');
    await journal.step(id, 'pass', ['n1']);
    const line = `set users bob --shell /bin/zsh ${way}`;
    if (way.includes('--queue')) {
      expect(await pact(line, 4)).toContain(`overlaps rollout-${String(id)}`);
      await pact(`${line} --groups users`);
    } else await pact(line);
    for (const open of journal.state.rollouts.active) await journal.step(open.id, 'complete');
    const account = await pact(`get users bob --node ${way.includes('n2') ? 'n2' : 'n1'}`);
    expect(account).toContain('zsh');
    expect(account).not.toContain('wheel');
  },
);
