/** Runs the procedures of the documentation exactly as printed, on one cluster. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { plantDivergence } from '../../support/server/divergence.ts';
import { largeOperation, operationChunks, OPERATIONS_PER_SEGMENT } from '../../support/server/history.ts';
import { OpenIdProvider } from '../../support/server/openid-provider.ts';
import { needs } from '../../support/programs.ts';
import { printedCommands, Site } from '../../support/server/site/site.ts';

const PAGE = 'operations/runbooks.md';
const SET_UP = 'getting-started/secured-cluster.md';
const DATA = 'var/lib/pact/journal';
const WAIT = { timeout: 120_000, interval: 300 };

interface Status {
  readonly alarms: readonly { readonly code: string; readonly node_id: number; readonly message: string }[];
  readonly members: readonly { readonly id: number; readonly role: string; readonly reachable: boolean }[];
}

vi.setConfig({ testTimeout: 300_000 });

const followed = new Set<string>();
let provider: OpenIdProvider;
let site: Site;

/** Returns the commands of a section in order. */
function follow(section: string): readonly string[] {
  followed.add(section);
  return printedCommands(PAGE, section);
}

const cli = (...args: readonly string[]): Promise<CliResult> => runHere(args, { env: site.env });

const asBob = (): Promise<CliResult> =>
  cli(
    'log',
    '--cert',
    join(site.own, 'certs/user-bob/client.pem'),
    '--key',
    join(site.own, 'certs/user-bob/client.key'),
  );

async function status(): Promise<Status> {
  return JSON.parse((await cli('status', '--json')).stdout) as Status;
}

/** Waits for an alarm on a member, and returns its message. */
const alarm = (code: string, member: number): Promise<string> =>
  vi.waitFor(async () => {
    const { alarms } = await status();
    const found = alarms.find((one) => one.code === code && one.node_id === member);
    if (found === undefined) throw new Error(`no ${code} on ${String(member)}: ${JSON.stringify(alarms)}`);
    return found.message;
  }, WAIT);

/** Waits until exactly these members have a vote and respond, and there is no alarm. */
async function healthy(...ids: readonly number[]): Promise<void> {
  await vi.waitFor(async () => {
    const { alarms, members } = await status();
    expect(alarms).toEqual([]);
    const voters = members.filter(({ role, reachable }) => role !== 'learner' && reachable);
    expect(voters.map(({ id }) => id)).toEqual(ids);
    expect(members).toHaveLength(ids.length);
  }, WAIT);
}

async function commit(message: string): Promise<void> {
  const args = ['commit', '--vcluster', 'ml', '--file', join(site.own, 'change.json'), '--message', message];
  await vi.waitFor(async () => expect(await cli(...args)).toMatchObject({ code: 0 }), WAIT);
}

async function messages(): Promise<readonly string[]> {
  const { stdout } = await cli('log', '--vcluster', 'ml', '--json');
  return stdout
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as { readonly message: string }).message);
}

/** Boots the compute node with its certificate from the setup. */
async function boots(): Promise<void> {
  const [cert = '', key = ''] = ['pem', 'key'].map((end) =>
    join(site.own, `certs/node-node-0001/client.${end}`),
  );
  const env = { ...site.env, PACT_CERT: cert, PACT_KEY: key };
  await vi.waitFor(
    async () => expect(await runHere(['boot', 'node-0001'], { env })).toMatchObject({ code: 0 }),
    WAIT,
  );
}

beforeAll(async () => {
  provider = await OpenIdProvider.start();
  site = new Site({ 'https://sso.example.org': provider.issuer });
  site.env = { XDG_CONFIG_HOME: join(site.own, '.config') };
  mkdirSync(join(site.folder, 'mnt/backup/journal'), { recursive: true });
  writeFileSync(
    join(site.own, 'change.json'),
    '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"10"}]}',
  );
});

afterAll(async () => {
  site.remove();
  await provider.stop();
});

test('three empty machines become a secured cluster with six commands', async () => {
  const [setUp = ''] = printedCommands(SET_UP, 'Set it up');
  const commands = setUp.replaceAll('\\\n', '').trim().split('\n');
  expect(commands).toHaveLength(6);
  expect(setUp).not.toMatch(/[;&|]/u);
  const backup = "echo 'PACT_JOURNAL_BACKUP_URL=/mnt/backup/journal' >/etc/pact/journal.env";
  for (const id of [1, 2, 3]) await site.runOn(id, backup);
  // Create certificates that expire soon.
  await site.run(
    ...commands.slice(0, -1).map((line) => line.replace('certs bundle', 'certs bundle --days 20')),
  );
  await alarm('certificateEnds', 1);
  expect(await vi.waitFor(() => site.run(...commands.slice(-1)), WAIT)).toContain('leader');
  const firstBoot = printedCommands(SET_UP, 'The first boot');
  expect(await vi.waitFor(() => site.run(...firstBoot), WAIT)).toContain('vm.swappiness = 10');
  await boots();
  for (const id of [1, 2, 3])
    expect(readFileSync(site.path(id, 'log'), 'utf8')).not.toContain('roleInsufficient');
});

test('the administrator encrypts secrets, adds and revokes a user, and adds a provider', async () => {
  expect(await site.run(...printedCommands(SET_UP, 'Encrypt secrets'))).toContain(
    'all secrets are encrypted',
  );
  await site.run(...printedCommands(SET_UP, 'Add a user'));
  expect(await asBob()).toMatchObject({ code: 0 });
  await site.run(...printedCommands(SET_UP, 'Revoke a user'));
  const [onMember = '', login = ''] = printedCommands('operations/identity.md', 'Add an OpenID provider');
  for (const id of [1, 2, 3]) await site.runOn(id, onMember);
  // Another test has the browser for the login.
  await site.run(login.replace(/^pact-journal (?:login|context use).*$/gmu, ''));
  const token = await provider.token({ pact_role: ['pact-viewer-ml'] });
  expect(await cli('log', '--context', 'room-sso', '--token', token)).toMatchObject({ code: 0 });
  expect((await asBob()).stderr).toContain('cert:bob were revoked');
});

test('A certificate has expired', async () => {
  await alarm('certificateEnds', 1);
  await site.run(...follow('A certificate has expired'));
  await healthy(1, 2, 3);
});

test('A member was reinstalled', async () => {
  for (const id of [2, 3]) site.kill(id);
  rmSync(site.path(3, DATA), { recursive: true });
  const started = site.runOn(3, ...follow('A member was reinstalled'));
  expect(await alarm('dataLost', 3)).toContain('member 2');
  expect(await alarm('membersLostData', 1)).toContain('member 3');
  await Promise.all([started, site.runOn(2, 'systemctl start pact-journal')]);
  await healthy(1, 2, 3);
  await commit('second');
});

test('A replica differs', async () => {
  await site.runOn(3, 'pact-journal snapshot', 'systemctl stop pact-journal');
  await plantDivergence(site.path(3, DATA), 'room');
  await site.runOn(3, 'systemctl start pact-journal');
  await alarm('replicaDiffers', 1);
  await alarm('digestMismatch', 3);
  expect(await site.run(...follow('A replica differs'))).toContain('member 3 has restarted');
  await healthy(1, 2, 3);
});

test('The history is damaged', async () => {
  for (let at = 0; at <= OPERATIONS_PER_SEGMENT; at += 1)
    expect(
      await cli('op', 'record', '--vcluster', 'ml', '--detail', largeOperation(at).detail),
    ).toMatchObject({ code: 0 });
  const chunk = await vi.waitFor(async () => {
    await Promise.all([1, 2, 3].map((id) => site.runOn(id, 'pact-journal snapshot')));
    const [first] = operationChunks(site.path(3, DATA));
    if (first === undefined) throw new Error('member 3 has no full segment yet');
    return first;
  }, WAIT);
  writeFileSync(chunk, 'damaged');
  await site.runOn(3, 'pact-journal op list >/dev/null || true');
  expect(await alarm('historyDamaged', 3)).toContain('was replaced with the copy of member');
  await site.runOn(3, 'pact-journal op list >/dev/null');
  expect(await site.run(...follow('The history is damaged'))).toContain('member 3 has restarted');
  await site.runOn(3, 'systemctl stop pact-journal', 'systemctl start pact-journal');
  await healthy(1, 2, 3);
});

test('A clock is wrong', async (context) => {
  const commands = follow('A clock is wrong');
  needs(context, 'faketime');
  writeFileSync(site.path(2, 'clock'), '+10m');
  await site.runOn(2, 'systemctl restart pact-journal');
  expect(await alarm('clockDiffers', 2)).toMatch(/ 60\d s ahead/u);
  await site.runOn(2, ...commands);
  await healthy(1, 2, 3);
});

test('A disk is full', async () => {
  for (const id of [1, 2]) writeFileSync(site.path(id, 'large.log'), '');
  const refused = await vi.waitFor(async () => {
    const result = await cli('commit', '--vcluster', 'ml', '--file', join(site.own, 'change.json'));
    expect(result.code).toBe(3);
    return result.stderr;
  }, WAIT);
  expect(refused).toContain('the cluster refuses commits: the disk of member 1');
  await boots();
  for (const id of [1, 2]) await site.runOn(id, ...follow('A disk is full'));
  await healthy(1, 2, 3);
  await commit('third');
});

test('A member is cut off', async () => {
  const check = follow('A member is cut off');
  for (const id of [1, 2]) site.kill(id);
  expect(await alarm('noLeader', 3)).toContain('"A member is cut off"');
  await expect(site.runOn(3, ...check)).rejects.toThrow(`does not respond at ${site.address(1)}:9444`);
  await Promise.all([1, 2].map((machine) => site.runOn(machine, 'systemctl start pact-journal')));
  await healthy(1, 2, 3);
});

test('A member is dead', async () => {
  site.kill(3);
  await site.run(...follow('A member is dead'));
  await healthy(1, 2, 4);
  await site.runOn(3, 'systemctl start pact-journal');
  expect(
    await site.runOn(3, 'until pact-journal status | grep "alarm removed"; do sleep 0.3; done'),
  ).toContain('on member 3');
});

test('Only a backup is left', async () => {
  await vi.waitFor(async () => {
    const exported = await cli('backup', 'status', '--json');
    expect(JSON.parse(exported.stdout)).toMatchObject({ exporting: true, lag_entries: 0 });
  }, WAIT);
  const before = await messages();
  for (const id of [1, 2, 3, 4]) site.kill(id);
  cpSync(site.path(1, DATA), site.path(1, 'old'), { recursive: true });
  // The first block prepares new machines, and these still have their certificates.
  const [, restore = '', addKey = ''] = printedCommands('operations/backups.md', 'Only a backup is left');
  const restored = await Promise.all([1, 2, 3].map((id) => site.runOn(id, restore)));
  expect(new Set(restored.map((said) => /^digest .*$/mu.exec(said)?.[0])).size).toBe(1);
  await vi.waitFor(() => site.run(addKey), WAIT);
  await healthy(1, 2, 3);
  await commit('after the restore');
  await boots();
  expect(await messages()).toEqual([...before, 'after the restore']);
  expect((await asBob()).stderr).toContain('cert:bob were revoked');
});

test('A member has another journal', async () => {
  site.kill(1);
  rmSync(site.path(1, DATA), { recursive: true });
  cpSync(site.path(1, 'old'), site.path(1, DATA), { recursive: true });
  const started = site.runOn(1, 'systemctl start pact-journal').catch(() => undefined);
  await alarm('otherJournal', 2);
  await site.runOn(1, ...follow('A member has another journal'));
  await started;
  await healthy(1, 2, 3);
});

test('A member has a new address', async () => {
  site.kill(2);
  site.move(2, 5);
  const [certificate = '', ...move] = follow('A member has a new address');
  await site.run(certificate);
  await site.runOn(5, ...move);
  await healthy(1, 2, 3);
  expect((await cli('member', 'list')).stdout).toContain(`${site.address(5)}:9443`);
});

test('Most members are lost', async () => {
  for (const id of [1, 2]) site.kill(id);
  expect(await alarm('noLeader', 3)).toMatch(/members 1 and 2 do not respond.*"Most members are lost"/u);
  expect(await cli('status')).toMatchObject({ code: 3 });
  expect(await site.runOn(3, ...follow('Most members are lost'))).toMatch(/^possibly missing /mu);
  await commit('alone');
  await boots();
  expect((await messages()).slice(-2)).toEqual(['after the restore', 'alone']);
  // The old members return. Together, they would be a majority of the old cluster.
  const started = [1, 2].map((id) => site.runOn(id, 'systemctl start pact-journal').catch(() => undefined));
  for (const id of [1, 2]) {
    const seen = async (): Promise<void> =>
      expect(await site.runOn(id, 'pact-journal status || true')).toMatch(/member 3 has a restored copy/u);
    await vi.waitFor(seen, WAIT);
  }
  for (const id of [1, 2]) site.kill(id);
  await Promise.all(started);
});

test('every procedure of the page was followed', () => {
  const text = readFileSync(new URL(`../../../docs/${PAGE}`, import.meta.url), 'utf8');
  const [, page = ''] = text.split('\n## Repairing a cluster\n');
  const [sections = ''] = page.split(/^## /mu);
  expect([...sections.matchAll(/^### (.*)$/gmu)].map(([, name]) => name).sort()).toEqual(
    [...followed].sort(),
  );
});
