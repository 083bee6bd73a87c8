/** Tests the import of the Rust journal's data directory, whole and damaged. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { JournalState } from '@pact-journal/journal-state';
import { afterAll, expect, test } from 'vitest';
import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import { failureLine, runCli, runHere, type CliResult } from '../../support/server/run-cli.ts';
import { item, person, writeSite, type RustDirectory } from './rust-directory.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-rust-'));
let directories = 0;

afterAll(() => rmSync(home, { recursive: true }));

const newPath = (name: string): string => join(home, `${name}-${String((directories += 1))}`);
const newSite = (count?: number): RustDirectory => writeSite(newPath('rust'), count);

/** Returns all files of a directory with their sizes and times. */
const picture = (path: string): readonly string[] =>
  readdirSync(path, { recursive: true, encoding: 'utf8' }).map((name) => {
    const { mtimeMs, size } = statSync(join(path, name));
    return `${name} ${String(size)} ${String(mtimeMs)}`;
  });

interface Imported {
  readonly result: CliResult;
  readonly json: { readonly lost: readonly string[]; readonly digest: string; readonly entries: number };
  readonly state: JournalState;
}

/** Imports a directory, checks that it did not change, and reads the result. */
async function imported(site: RustDirectory, ...flags: readonly string[]): Promise<Imported> {
  const before = picture(site.path);
  const to = newPath('new');
  const result = await runHere(['import', site.path, '--data-dir', to, '--json', ...flags]);
  expect(result.code, result.stderr).toBe(0);
  expect(picture(site.path)).toEqual(before);
  const { findings, state } = await verifyDataDirectory(to);
  expect(findings).toEqual([]);
  if (state === undefined) throw new Error('no state');
  return { result, json: JSON.parse(result.stdout) as Imported['json'], state };
}

/** Compares what a journal shows with what the Rust journal has shown, up to the entry `end`. */
function expectSameEntries(state: JournalState, site: RustDirectory, end = site.entries.length): void {
  const shown = site.entries
    .slice(0, end)
    .map(({ author, entry_type, parent, policy_ref, scope, sequence, timestamp }) => ({
      ...{ author, entry_type, parent, policy_ref, scope, sequence },
      timestamp: timestamp.replace('456789Z', 'Z'),
    }));
  expect([...state.entries()].slice(0, end)).toMatchObject(shown);
}

test('entries keep their order, sequences, times, authors and messages', async () => {
  const site = newSite();
  const { json, state } = await imported(site);
  expect(json).toMatchObject({
    entries: site.entries.length,
    added_entries: 2,
    lost: [],
    uncommitted_log_entries: 0,
  });
  expectSameEntries(state, site);
});

test('snapshots and the log after them lead to the same configuration as the whole log', async () => {
  const changes = (site: RustDirectory): void => {
    site.commit({ Node: 'n1' }, { kernel: [item('vm.swappiness', '1')] });
    site.assign('n1', 'web');
    site.append({ entry_type: 'Rollback', parent: 20, state_delta: null });
    site.saveCommitted();
  };
  const [log, snapshots] = [newSite(), newSite()];
  for (let count = 0; count < 3; count += 1) snapshots.snapshot(count);
  changes(log);
  changes(snapshots);
  const [whole, short] = [await imported(log), await imported(snapshots)];
  expectSameEntries(short.state, snapshots);
  expect(short.state.headHash).toBe(whole.state.headHash);
  for (const scope of [{ VCluster: 'ml' }, { VCluster: 'web' }, { Node: 'n1' }, { Node: 'n6' }])
    expect(short.state.effectiveConfig(scope)).toEqual(whole.state.effectiveConfig(scope));
});

test('mounts, owners of files, policies, nodes, approvals and the audit log are imported', async () => {
  const { state } = await imported(newSite());
  expect(state.effectiveItem({ Node: 'n1' }, 'mounts', '/scratch')).toMatchObject({
    value: 'nas01:/export',
    spec: { fs_type: 'nfs4', options: 'rw,hard' },
  });
  expect(state.effectiveItem({ Node: 'n1' }, 'files', '/etc/motd')).toMatchObject({
    value: 'sha256:ab',
    spec: { owner: 'root:root' },
  });
  expect(state.policy('ml')).toMatchObject({
    policy_id: 'ml-3',
    emergency_window_seconds: 7200,
    exec_whitelist: ['uptime'],
  });
  expect([state.assignment('n1'), state.assignment('n4')]).toEqual(['ml', 'web']);
  expect(state.approvals('2026-02-01T00:00:00.000Z')).toMatchObject([
    { requester: person('bob'), expires_at: '2099-01-07T09:00:00.000Z', expired: false },
  ]);
  expect([...state.operations()]).toMatchObject([
    {
      operation_id: 'op-1',
      author: person('bob'),
      detail: 'uptime',
      occurred_at: '2026-01-06T08:00:00.500Z',
    },
  ]);
});

test('log entries after the last committed one are imported only on request', async () => {
  const site = newSite();
  const committed = site.entries.length;
  site.commit({ VCluster: 'ml' }, { kernel: [item('vm.swappiness', '1')] });
  const without = await imported(site);
  expect(without.json).toMatchObject({ entries: committed, uncommitted_log_entries: 1, lost: [] });
  const all = await imported(site, '--uncommitted');
  expect(all.json).toMatchObject({ entries: committed + 1, lost: [] });
  // An interrupted write at the end of the log was never acknowledged.
  truncateSync(site.file(site.index), 100);
  expect((await imported(site)).json).toMatchObject({ entries: committed, lost: [] });
});

test('a damaged entry costs only itself, and later entries keep their sequences', async () => {
  const site = newSite();
  const index = 20 + 2 + 30;
  truncateSync(site.file(index), 120);
  const refused = await runHere(['import', site.path, '--data-dir', newPath('new')]);
  expect(refused.code).toBe(5);
  expect(refused.stderr).toContain(`lost: entry 30: ${site.file(index)} is damaged`);
  expect(refused.stderr).toContain('import the rest with --incomplete');
  const { json, state } = await imported(site, '--incomplete');
  expect(json.lost).toHaveLength(1);
  const [entry] = state.entries({ scope: 'Global' });
  expect(entry).toMatchObject({ sequence: 30, message: expect.stringContaining('is lost') as string });
  expect([...state.entries()][31]).toMatchObject({ policy_ref: 'change 31' });
});

test('without some log entries, all others are imported, and the gaps are reported', async () => {
  const site = newSite();
  const index = 20 + 2 + 30;
  rmSync(site.file(index));
  // A crash can leave a file of zeros.
  writeFileSync(site.file(index + 10), Buffer.alloc(300));
  writeFileSync(site.file(index + 11), '');
  const { json, state } = await imported(site, '--incomplete');
  expect(json.lost).toEqual([
    expect.stringContaining(`before entry 31: ${site.file(index)} is missing`),
    expect.stringContaining(`before entry 41: ${site.file(index + 10)} is damaged`),
  ]);
  expectSameEntries(state, site, 30);
  const shown = [...state.entries()].map(({ message, policy_ref }) => policy_ref ?? message);
  expect(shown.slice(30, 42)).toEqual([
    expect.stringContaining('possibly missing here'),
    ...Array.from({ length: 9 }, (_, at) => `change ${String(31 + at)}`),
    expect.stringContaining('possibly missing here'),
    'change 42',
  ]);
  expect(json.entries).toBe(site.entries.length - 1);
});

test('a damaged snapshot is replaced by an older one and the log, or used as far as it goes', async () => {
  const site = newSite();
  site.snapshot();
  site.commit({ VCluster: 'ml' }, { kernel: [item('vm.swappiness', '1')] });
  const newest = site.snapshot(5);
  site.commit({ VCluster: 'ml' }, { kernel: [item('vm.swappiness', '2')] });
  site.saveCommitted();
  const whole = await imported(site);
  const text = readFileSync(newest, 'utf8');

  writeFileSync(newest, text.slice(0, text.indexOf('"change 50"')));
  const replaced = await imported(site);
  expect(replaced.json.lost).toEqual([]);
  expect(replaced.json.digest).toBe(whole.json.digest);

  // Only this snapshot contains the entries before the log.
  for (const name of readdirSync(join(site.path, 'snapshots')))
    if (join(site.path, 'snapshots', name) !== newest) rmSync(join(site.path, 'snapshots', name));
  const cut = await imported(site, '--incomplete');
  expectSameEntries(cut.state, site, 50);
  expect(cut.json.lost.at(-1)).toContain(`before entry 51: ${newest} is damaged`);
  // The log still contains the two last changes, also the one that was in the snapshot.
  const last = site.entries.slice(-2).map(({ policy_ref }) => ({ policy_ref }));
  expect([...cut.state.entries()].slice(51, 53)).toMatchObject(last);
  expect(cut.json.entries).toBe(53);

  // All entries are there, so the log can follow.
  writeFileSync(newest, text.slice(0, text.indexOf('"pending_approvals"')));
  const late = await imported(site, '--incomplete');
  expect(late.json.entries).toBe(site.entries.length);
  expect(late.json.lost).toEqual(
    ['pending_approvals', 'enrollments', 'hw_index'].map(
      (table) => `${newest} ends before the end of ${table}`,
    ),
  );
});

test.each([
  ['a huge sequence', '"1": {', '"1000000000000": {', 'the sequence 1000000000000 of an entry is damaged'],
  ['an object for a text', '"entry_type": "Commit"', '"entry_type": {"toString": 0}', ''],
  ['nested arrays', '"operation_type": "Exec"', `"operation_type": ${'['.repeat(1e5)}${']'.repeat(1e5)}`, ''],
])('a snapshot with %s is imported, and later entries keep their sequences', async (_, from, to, lost) => {
  const site = newSite(4);
  const snapshot = site.snapshot();
  writeFileSync(snapshot, readFileSync(snapshot, 'utf8').replace(from, to));
  const { json, state } = await imported(site, '--incomplete');
  expect(json.lost.join()).toContain(lost);
  expect([...state.entries()][3]?.policy_ref).toBe('change 3');
});

test('a log file with null is a gap', async () => {
  const site = newSite(4);
  writeFileSync(site.file(23), 'null');
  expect((await imported(site, '--incomplete')).json.lost.join()).toContain('23.json is damaged');
});

test('a log without its snapshot is refused at first, and the message tells where it can be', async () => {
  const site = newSite();
  rmSync(site.snapshot());
  site.commit({ VCluster: 'ml' }, { kernel: [item('vm.swappiness', '1')] });
  site.saveCommitted();
  const { code, stderr } = await runHere(['import', site.path, '--data-dir', newPath('new')]);
  expect(code).toBe(5);
  expect(stderr).toContain(`--snapshot-dir, copy its files to ${site.path}/snapshots`);
  expect(stderr).toContain('nothing was imported');
  const { state } = await imported(site, '--incomplete');
  expect([...state.entries()][1]).toMatchObject({ policy_ref: site.entries.at(-1)?.['policy_ref'] });
});

test('registered nodes keep their hardware and certificates, and can enroll again', async () => {
  const site = newSite();
  site.register('n1', 'AA:00:00:00:00:01');
  site.snapshot();
  site.register('n2', 'AA:00:00:00:00:02');
  site.register('n3', 'aa:00:00:00:00:01', false);
  site.send({
    ActivateNode: { node_id: 'n1', cert_serial: '07', cert_expires_at: '2026-01-08T08:00:00+00:00' },
  });
  site.send({ RevokeNode: { node_id: 'n2' } });
  site.send({ AssignNodeToVCluster: { node_id: 'n1', vcluster_id: 'web' } });
  site.send({ AssignNodeToVCluster: { node_id: 'n5', vcluster_id: 'web' } });
  site.saveCommitted();
  const { state } = await imported(site);
  expect([...state.registry.all()]).toMatchObject([
    {
      ...{ node_id: 'n1', state: 'Inactive', registered_by: 'bob@example.org' },
      ...{ registered_at: '2026-01-04T08:00:00.123Z', hardware: { mac_address: 'AA:00:00:00:00:01' } },
      certificates: [{ serial: '07', expires_at: '2026-01-08T08:00:00.000Z' }],
    },
    { node_id: 'n2', state: 'Revoked' },
  ]);
  expect(state.registry.toEnroll({ mac_address: 'aa:00:00:00:00:01', bmc_serial: 'x' })).toBe('n1');
  expect([state.assignment('n1'), state.assignment('n5')]).toEqual(['web', 'ml']);
});

test('a dry run writes nothing', async () => {
  const site = newSite();
  const to = newPath('new');
  const { code, stdout } = await runHere(['import', site.path, '--data-dir', to, '--dry-run']);
  expect(code).toBe(0);
  expect(stdout).toMatch(/would import +200 entries/u);
  expect(readdirSync(home)).not.toContain(to);
});

const writeFiles =
  (...names: readonly string[]) =>
  (path: string): void => {
    for (const name of names) {
      mkdirSync(dirname(join(path, name)), { recursive: true });
      writeFileSync(join(path, name), 'data');
    }
  };

test.each([
  ['the Rust journal', (path: string) => void writeSite(path, 3), 'pact-journal import'],
  ['etcd', writeFiles('member/wal/0.wal', 'member/snap/db'), 'use another data directory'],
  ['Consul, Nomad or Vault', writeFiles('raft/raft.db', 'raft/peers.json'), 'use another data directory'],
])('the commands do not touch the data of %s', async (program, write, remedy) => {
  const path = newPath('foreign');
  write(path);
  const before = picture(path);
  for (const command of [
    ['serve', '--insecure', '--data-dir'],
    ['wal', 'inspect'],
  ]) {
    const result = await (command[0] === 'serve' ? runCli : runHere)([...command, path]);
    expect(result.code, result.stderr).toBe(4);
    expect(failureLine(result)).toContain(`the data of ${program} and was not changed`);
    expect(failureLine(result)).toContain(remedy);
  }
  expect(picture(path)).toEqual(before);
});
