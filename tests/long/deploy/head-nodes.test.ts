/** Runs the guides for one and for two head nodes as printed, including the loss of a machine. */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { printedCommands, Site } from '../../support/server/site/site.ts';

const WAIT = { timeout: 120_000, interval: 300 };
const TWO_VOTERS = 'has two voters';

interface Member {
  readonly id: number;
  readonly role: string;
  readonly lag_entries: number | null;
}

vi.setConfig({ testTimeout: 300_000 });

let site: Site;

beforeEach(() => {
  site = new Site({});
  site.env = { XDG_CONFIG_HOME: join(site.own, '.config') };
});

afterEach(() => {
  site.remove();
});

const guide = (section: string): readonly string[] =>
  printedCommands('getting-started/secured-cluster.md', section);
const runbook = (section: string): readonly string[] => printedCommands('operations/runbooks.md', section);
const [SET_UP_BACKUP = ''] = printedCommands('operations/backups.md', 'Backups');

const cli = (...args: readonly string[]): Promise<CliResult> => runHere(args, { env: site.env });

/** Repeats a command until it succeeds. */
const eventually = (...args: readonly string[]): Promise<CliResult> =>
  vi.waitFor(async () => {
    const result = await cli(...args);
    expect(result).toMatchObject({ code: 0 });
    return result;
  }, WAIT);

const commit = (value: string): Promise<CliResult> =>
  eventually('set', 'kernel', 'vm.swappiness', value, '--vcluster', 'ml');

/** Waits until the compute node boots with this value. */
async function bootsWith(value: string): Promise<void> {
  const folder = join(site.own, 'certs/node-node-0001');
  const own = ['--cert', join(folder, 'client.pem'), '--key', join(folder, 'client.key')];
  await vi.waitFor(async () => {
    expect((await cli('boot', 'node-0001', ...own)).stdout).toContain(`vm.swappiness = ${value}`);
  }, WAIT);
}

/** Waits until the cluster has exactly these members, and none lags behind. */
async function hasMembers(voters: readonly number[], learners: readonly number[] = []): Promise<void> {
  await vi.waitFor(async () => {
    const { members } = JSON.parse((await cli('status', '--json')).stdout) as {
      readonly members: readonly Member[];
    };
    expect(members.filter(({ role }) => role !== 'learner').map(({ id }) => id)).toEqual(voters);
    expect(members.filter(({ role }) => role === 'learner').map(({ id }) => id)).toEqual(learners);
    expect(members.map(({ lag_entries }) => lag_entries)).toEqual(members.map(() => 0));
  }, WAIT);
}

/** Runs the first commands of a guide. The last one is `status`, which fails until there is a leader. */
async function setUp(section: string): Promise<void> {
  const commands = guide(section).join('').replaceAll('\\\n', '').trim().split('\n');
  expect(await site.run(...commands.slice(0, -1))).not.toContain(TWO_VOTERS);
  expect(await vi.waitFor(() => site.run(...commands.slice(-1)), WAIT)).not.toContain(TWO_VOTERS);
  expect(await site.run(...guide('The first boot'))).toContain('vm.swappiness = 10');
}

/** Destroys a machine with its disk. */
function lose(machine: number): void {
  site.kill(machine);
  rmSync(site.path(machine, ''), { recursive: true, maxRetries: 5 });
}

test('one head node survives a crash, and is restored from its backup after its loss', async () => {
  await setUp('On one head node');
  await site.runOn(1, SET_UP_BACKUP);
  await site.run(...guide('Encrypt secrets'));
  await commit('30');
  site.kill(1);
  await site.runOn(1, 'systemctl start pact-journal');
  await bootsWith('30');
  await commit('40');
  await vi.waitFor(async () => {
    const { stdout } = await cli('backup', 'status', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ exporting: true, lag_entries: 0 });
  }, WAIT);

  lose(1);
  await site.run(...guide('If the head node is lost'));
  const [, restore = '', finish = ''] = printedCommands('operations/backups.md', 'Only a backup is left');
  await site.runOn(1, SET_UP_BACKUP.replace(/^.* restart .*$/mu, ''), restore);
  await site.run(finish);
  await bootsWith('40');
  await commit('50');
});

test('two head nodes and a third machine survive the loss of a head node', async () => {
  await setUp('Set it up');
  await eventually('member', 'transfer', '1');
  lose(1);
  await vi.waitFor(async () => expect((await eventually('status')).stdout).toContain('silent'), WAIT);
  expect(await site.run(...guide('If one of the three machines fails'))).toContain('silent');
  await bootsWith('20');

  // The runbook's example replaces member 3, and lets the new one join members 1 and 2.
  const [replace = ''] = runbook('A member is dead');
  await site.run(replace.replace('--join 10.0.0.1', '--join 10.0.0.3').replace('replace 3', 'replace 1'));
  await hasMembers([2, 3, 4]);

  site.kill(3);
  await commit('30');
  site.kill(4);
  await bootsWith('30');
});

test('a learner on the second head node boots nodes, and takes over after the loss of the first', async () => {
  await setUp('On one head node');
  const [add = '', onFirst = '', onSecond = ''] = guide('Without a third machine');
  expect(await site.run(add)).not.toContain(TWO_VOTERS);
  await site.runOn(1, onFirst);
  await hasMembers([1], [2]);
  site.kill(2);
  await commit('20');
  site.kill(1);
  await site.runOn(1, 'systemctl start pact-journal');
  await commit('30');
  await site.runOn(2, 'systemctl start pact-journal');
  await hasMembers([1], [2]);
  expect((await cli('status')).stderr).toBe('');

  site.kill(1);
  await bootsWith('30');
  await site.runOn(2, ...runbook('Most members are lost'));
  await commit('40');
  await bootsWith('40');

  // The first head node returns with its disk, twice. It is the first endpoint of the command line.
  for (const value of ['50', '60']) {
    await site.runOn(1, 'systemctl start pact-journal');
    const status = () => site.runOn(1, 'pact-journal status 2>&1 || true');
    await expect.poll(status, WAIT).toContain('has a restored copy of this journal');
    await bootsWith(String(Number(value) - 10));
    await commit(value);
    site.kill(1);
    await bootsWith(value);
  }

  await site.runOn(1, ...runbook('A member has another journal'));
  await hasMembers([2], [1]);

  // Until it has its `join` again, only the running learner keeps it from starting a second cluster without its data.
  const [data, aside] = [site.path(2, 'var/lib/pact/journal'), site.path(2, 'aside')];
  site.kill(2);
  renameSync(data, aside);
  const started = site.runOn(2, 'systemctl start pact-journal').catch(() => undefined);
  await expect
    .poll(() => site.runOn(2, 'pact-journal status 2>&1 || true'), WAIT)
    .toContain('member 2 has not joined a cluster');
  site.kill(2);
  await started;
  rmSync(data, { recursive: true, maxRetries: 5 });
  renameSync(aside, data);

  await site.runOn(2, onSecond);
  expect(readFileSync(site.path(2, 'etc/pact/journal.toml'), 'utf8')).toMatch(/^join = /mu);
  await commit('70');
  await hasMembers([2], [1]);
  site.kill(2);
  await bootsWith('70');

  // The first head node still has the directory with its earlier journal.
  await site.runOn(1, ...runbook('Most members are lost'));
  await hasMembers([1]);
  await bootsWith('70');
  await commit('80');
});

test('one member grows to three, and the first one can then lose its disk', async () => {
  await setUp('On one head node');
  const [add = '', onFirst = ''] = guide('Growing to three members');
  expect((await site.run(add)).split(TWO_VOTERS)).toHaveLength(2);
  await site.runOn(1, onFirst);
  await hasMembers([1, 2, 3]);

  site.kill(1);
  await commit('30');
  rmSync(site.path(1, 'var/lib/pact/journal'), { recursive: true });
  await site.runOn(1, ...runbook('A member was reinstalled'));
  await hasMembers([1, 2, 3]);
  expect(readFileSync(site.path(1, 'etc/pact/journal.toml'), 'utf8')).not.toContain('cluster.members');
  await bootsWith('30');
});
