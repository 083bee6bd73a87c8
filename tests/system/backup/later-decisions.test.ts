/** Tests what a restore does about keys, and about protective decisions after its point. */
import { existsSync, mkdtempSync, readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { usePlaces } from './exporting-cluster.ts';
import { LocalCluster } from './local-cluster.ts';

const places = usePlaces();
const newPlace = (): string => mkdtempSync(join(places.directory, 'place-'));

/** Returns the output of the last command. */
async function done(cluster: LocalCluster, ...commands: string[]): Promise<string> {
  let output = '';
  for (const command of commands) {
    const { code, stdout, stderr } = await runHere([...command.split(' '), '--endpoint', cluster.address(1)]);
    expect(code, `${command}: ${stderr}`).toBe(0);
    output = stdout;
  }
  return output;
}

async function restore(from: string, dataDir: string, ...flags: string[]): Promise<readonly string[]> {
  const { code, stdout, stderr } = await runHere([
    'restore',
    '--from',
    from,
    '--data-dir',
    dataDir,
    '--json',
    ...flags,
  ]);
  expect(code, stderr).toBe(0);
  return (JSON.parse(stdout) as { warnings: string[] }).warnings;
}

async function markPoint(cluster: LocalCluster): Promise<readonly string[]> {
  const { sequence } = JSON.parse(await done(cluster, 'set kernel vm.point 1 --node n1 --json')) as {
    sequence: number;
  };
  return ['--to-sequence', String(sequence)];
}

test('a restore from a directory copies the keys, so nodes with secrets boot at once', async () => {
  const [old, restored, tried] = [newPlace(), newPlace(), join(newPlace(), 'none')];
  const cluster = await LocalCluster.start(1, '', { 'data-dir': old });
  await done(
    cluster,
    'node assign n1 v --create',
    `secret encrypt ${old}.key`,
    'set files /etc/a --content riverstone --secret --vcluster v',
  );
  const point = await markPoint(cluster);
  await done(cluster, 'certs revoke bob --force');
  await cluster.stop();
  expect(await restore(old, tried, '--dry-run', '--exact', ...point)).toEqual([
    expect.stringContaining('certs revoke bob --force'),
  ]);
  expect(existsSync(tried)).toBe(false);
  expect(await restore(old, restored)).toEqual([]);
  const keys = join(restored, 'secret-keys');
  expect(readdirSync(keys).map((name) => statSync(join(keys, name)).mode & 0o777)).toEqual([0o600]);
  const outside = newPlace();
  expect(await restore(old, newPlace(), '--secret-key-dir', outside)).toEqual([]);
  expect(readdirSync(outside)).toEqual(readdirSync(keys));
  await cluster.startMember(1, { 'data-dir': restored });
  expect(await (await fetch(`http://${cluster.address(1)}/boot/n1.tar`)).text()).toContain('riverstone');
});

test('verify reports a damaged key, also an earlier one, until add-key replaces it', async () => {
  const dataDir = newPlace();
  const cluster = await LocalCluster.start(1, '', { 'data-dir': dataDir });
  await done(cluster, `secret encrypt ${dataDir}.first`, `secret encrypt ${dataDir}.second`);
  await cluster.stop();
  const keys = join(dataDir, 'secret-keys');
  const paths = readdirSync(keys).map((name) => join(keys, name));
  expect(paths).toHaveLength(2);
  for (const path of paths) truncateSync(path, 20);
  const { code, stdout } = await runHere(['verify', dataDir]);
  expect(code).toBe(5);
  for (const path of paths) expect(stdout).toContain(`${path} does not contain the key`);
  await cluster.startMember(1, { 'data-dir': dataDir });
  await done(cluster, `secret add-key ${dataDir}.second`, `secret add-key ${dataDir}.first`);
  await cluster.stop();
  expect((await runHere(['verify', dataDir])).code).toBe(0);
});

test('a restore repeats the decisions that only remove access, and lists the others with their commands', async () => {
  const [url, restored] = [newPlace(), newPlace()];
  const cluster = await LocalCluster.start(1, url, { 'backup-interval': '10ms' });
  await cluster.exported();
  const hash = /(?<="value":")sha256:\w+/u.exec(
    await done(
      cluster,
      'node assign n[1-4] v --create',
      'set files /etc/leak --content quietmeadow --vcluster v',
      'history files /etc/leak --json',
    ),
  )?.[0];
  await done(
    cluster,
    'set files /etc/open --content greenfield --vcluster v',
    'set files /etc/password --content first --secret --vcluster v',
    'node register n3 --mac aa:bb:cc:dd:ee:01',
    'node assign r1 staged --create',
    'node assign p1 guarded --create',
    'policy set guarded --set two_person_approval=true',
    'set kernel vm.a 1 --vcluster guarded',
    'set kernel vm.b 1 --vcluster staged --rollout 1',
    'emergency start --node n2 -m repair',
  );
  const point = await markPoint(cluster);
  const [approval] = await cluster.journal.approvals();
  const repeatable = [
    `secret erase ${String(hash)}`,
    'certs revoke bob --force',
    'emergency end --node n2',
    'node decommission n2 --force',
    'node decommission n3 --force',
    'node register n3 --mac aa:bb:cc:dd:ee:02',
    'node remove n4',
    `policy deny ${String(approval?.approval_id)}`,
    `rollout abort ${String(/rollout-\d+/u.exec(await done(cluster, 'rollout status'))?.[0])}`,
    'policy set v --set emergency_allowed=false',
  ];
  await done(
    cluster,
    'unset files /etc/leak --vcluster v',
    ...repeatable.map((command) => command.replace('erase', 'erase --yes')),
  );
  await done(
    cluster,
    'set files /etc/open --content greenfield --secret --vcluster v',
    'set files /etc/password --content second --secret --vcluster v',
    `secret encrypt ${url}.key`,
  );
  const encrypted = await done(cluster, 'set kernel vm.point 2 --node n1').then(() => markPoint(cluster));
  await done(cluster, `secret encrypt ${url}.next`);
  await cluster.stop();

  const warnings = (await restore(url, newPlace(), '--dry-run', '--exact', ...point)).join('\n');
  for (const command of [...repeatable, 'secret encrypt KEY-FILE'])
    expect(warnings).toContain(`pact-journal ${command}`);
  expect(warnings).toMatch(/erasure of .*\/etc\/leak/u);
  expect(warnings).toMatch(/secrecy of .*\/etc\/open/u);
  expect(warnings).toMatch(/replacement of .*\/etc\/password/u);
  const later = await restore(url, newPlace(), '--dry-run', ...encrypted);
  expect(later.filter((line) => line.includes('takes back'))).toEqual([expect.stringContaining('rotation')]);
  const left = (await restore(url, restored, ...point)).join('\n');
  const toDo = repeatable.filter((command) => left.includes(`pact-journal ${command}`));
  expect(toDo.map((command) => command.split(' ', 2).join(' '))).toEqual([
    'secret erase',
    'node register',
    'rollout abort',
    'policy set',
  ]);
  await cluster.startMember(1, { 'data-dir': restored, 'backup-url': '' });
  expect((await fetch(`http://${cluster.address(1)}/boot/n4.tar`)).status).toBe(404);
  expect(await cluster.journal.approvals()).toEqual([]);
  await done(
    cluster,
    'unset files /etc/leak --vcluster v',
    ...toDo.map((command) => command.replace('erase', 'erase --yes')),
  );

  // Without its first line, the last log object could hold any entries.
  truncateSync(join(url, 'log', readdirSync(join(url, 'log')).sort().at(-1) ?? ''));
  expect(await restore(url, newPlace(), '--only-needed', ...point)).toContainEqual(
    expect.stringContaining('cannot list'),
  );
});

test('a restore names a lock that it takes back, and status lists it until it is repeated', async () => {
  const old = newPlace();
  const restored = newPlace();
  const lock = 'set users guest --locked --vcluster v';
  const cluster = await LocalCluster.start(1, '', { 'data-dir': old });
  await done(cluster, 'node assign n1 v --create', 'set users guest --uid 2001 --vcluster v');
  const point = await markPoint(cluster);
  await done(cluster, lock);
  await cluster.stop();
  for (const flags of [['--dry-run'], []])
    expect(await restore(old, restored, ...point, ...flags)).toEqual([
      expect.stringContaining('gives access back: the login of guest (vcluster v)'),
    ]);
  const listed = async () => (await cluster.journal.changes.rollouts.overview()).changes;
  await cluster.startMember(1, { 'data-dir': restored });
  await expect.poll(listed).toMatchObject([{ trouble: 'reverted', restores_access: ['the login of guest'] }]);
  await cluster.stop();
  await cluster.startMember(1, { 'data-dir': restored });
  expect(await listed()).toHaveLength(1);
  await done(cluster, lock);
  expect(await listed()).toEqual([]);
});
