/** The commands that restore, delete or give up a journal. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import { entrySeq } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { aCommit, aDelta, anIdentity, at } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { runHere } from '../../../../../packages/journal-cli/test/run-cli.ts';
import { SERVER_COMMANDS } from '../../../src/cli/registry.ts';
import { leaveRestoreNotes, restoredAccess } from '../../../src/server/data-protection/restored-access.ts';
import { aLeader, HOUR_MS, LEADER_ADDRESS, NEVER, SOON } from './leader.ts';
import { aConfig, addFile, log, scratchDirectory } from './scratch.ts';

const USAGE = 2;
const REFUSED = 4;
const DAMAGED = 5;

const run = (...args: string[]) => runHere(args, {}, SERVER_COMMANDS);
const exitCodeOf = async (...args: string[]): Promise<number | null> => (await run(...args)).code;

type Leader = Awaited<ReturnType<typeof aLeader>>;

/** Returns a backup with sequence 0, and with what `fill` adds. */
async function aBackup(fill: (leader: Leader) => unknown = () => undefined) {
  const store = scratchDirectory();
  const leader = await aLeader(store);
  await leader.isExported();
  await fill(leader);
  await leader.backup.stop(HOUR_MS);
  const dataDir = join(scratchDirectory(), 'data');
  const restore = (...flags: string[]) =>
    exitCodeOf('restore', '--from', store, '--data-dir', dataDir, ...flags);
  return { store, dataDir, restore };
}

describe('restore', () => {
  test('writes nothing in a dry run, for another cluster, or for a member that joins', async () => {
    const { dataDir, restore } = await aBackup();
    expect(await restore('--dry-run')).toBe(0);
    expect(await restore('--from-cluster', 'other')).toBe(REFUSED);
    expect(await restore('--join', LEADER_ADDRESS)).toBe(USAGE);
    expect(existsSync(dataDir)).toBe(false);
  });

  test('only names damage that it does not need, and keeps the name and the former members', async () => {
    const { store, dataDir } = await aBackup();
    const unused = `chunks/${'0'.repeat(64)}`;
    addFile(join(store, unused), 'damaged');
    rmSync(join(store, 'backup.json'));
    for (const command of [['backup', 'verify'], ['verify']]) {
      const verified = await run(...command, store);
      expect([verified.code, verified.stdout]).toEqual([
        0,
        expect.stringMatching(/backup\.json[^]*outcome +harmless/u),
      ]);
    }
    const listed = await run('backup', 'list', store);
    expect(listed).toMatchObject({ code: 0, stderr: 'warning: backup.json: is missing\n' });
    expect(listed.stdout).toContain('cluster site: you can restore any point');
    const args = ['restore', '--from', store, '--data-dir', dataDir];
    expect((await run(...args, '--only-needed', '--dry-run')).stderr).not.toContain(unused);
    expect((await run(...args)).stderr).toContain(unused);
    expect(await verifyDataDirectory(dataDir)).toMatchObject({ findings: [], clusterId: 'site' });
    expect(readFileSync(join(dataDir, 'raft/former-members'), 'utf8')).toContain(LEADER_ADDRESS);
  });

  test('refuses a lost end, and names a command that restores the last good entry', async () => {
    const { store, dataDir } = await aBackup(async ({ commit }) => commit(1));
    truncateSync(join(store, 'log', readdirSync(join(store, 'log')).sort().at(-1) ?? ''));
    const verified = await run('backup', 'verify', store);
    expect(verified.code).toBe(DAMAGED);
    expect(verified.stdout).toMatch(/outcome +damaged: you cannot restore the end, but --to-sequence 0\n/u);
    const args = ['restore', '--from', store, '--data-dir', dataDir];
    for (const target of [[], ['--to-sequence=1'], ['--to-time', at(60)]]) {
      const refused = await run(...args, ...target);
      expect(refused.code).toBe(DAMAGED);
      expect(refused.stderr).toContain(`"pact-journal ${args.join(' ')} --to-sequence 0"`);
    }
    expect(await exitCodeOf(...args, '--to-sequence', '0')).toBe(0);
  });

  test('and verify notice that the whole log is gone', async () => {
    const { store, restore } = await aBackup(async ({ backup, commit }) => {
      await commit(1);
      await backup.create(NEVER);
      await commit(2);
    });
    rmSync(join(store, 'log'), { recursive: true });
    expect([await exitCodeOf('backup', 'verify', store), await restore()]).toEqual([DAMAGED, DAMAGED]);
    expect(await restore('--to-sequence', '1')).toBe(0);
  });

  test('and the checks all report a backup without a restore point', async () => {
    const { store, restore } = await aBackup();
    rmSync(join(store, 'snapshots'), { recursive: true });
    expect(await restore()).toBe(DAMAGED);
    for (const command of [['backup', 'verify'], ['backup', 'list'], ['verify']]) {
      const { code, stdout } = await run(...command, store);
      expect([code, stdout]).toEqual([DAMAGED, expect.stringContaining('nothing can be restored')]);
    }
  });

  test('to an earlier point pauses the rollouts, and does not split a change', async () => {
    const author = anIdentity();
    const { dataDir, restore } = await aBackup(async ({ submit }) => {
      const values = [{ scope: 'Global', state_delta: aDelta({ kernel: { 'vm.b': 1 } }) }];
      const rollout = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };
      await submit({ type: 'CommitChange', author, change: parseChange({ values }), rollout });
      const policies = [{ vcluster_id: 'lab', fields: { two_person_approval: true } }];
      await submit({ type: 'CommitChange', author, change: parseChange({ policies }) });
    });
    expect(await restore('--to-sequence', '2')).toBe(REFUSED);
    expect(await restore('--to-sequence', '1')).toBe(0);
    const { state } = await verifyDataDirectory(dataDir);
    expect(state?.rollouts.status(entrySeq(1))).toMatchObject({ state: 'paused' });
  });
});

test.each([
  ['to a time pauses the rollouts, and records the access that it gives back', ['--to-time', at(30)], true],
  ['of the newest state lets the rollouts continue, and gives no access back', [], false],
])('a restore %s', async (_, flags, isEarlier) => {
  const author = anIdentity();
  const { store, dataDir } = await aBackup(async ({ submit }) => {
    const declareGuest = async (fields: object, time: string): Promise<void> => {
      const content = JSON.stringify({ ...fields, uid: 2001 });
      const files = { '/etc/pact/users/guest': `sha256:${hash('sha256', content)}` };
      await submit({ type: 'StoreContent', author, data: btoa(content) }, time);
      await submit({ type: 'AppendEntry', entry: aCommit('Global', { files }) }, time);
    };
    const values = [{ scope: 'Global', state_delta: aDelta({ kernel: { 'vm.b': 1 } }) }];
    const rollout = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };
    await submit({ type: 'CommitChange', author, change: parseChange({ values }), rollout });
    await declareGuest({}, at(0));
    await declareGuest({ locked: true }, at(60));
  });
  const args = ['restore', '--from', store, '--data-dir', dataDir, ...flags];
  const { stderr } = await runHere(args, {}, SERVER_COMMANDS);
  const { state } = await verifyDataDirectory(dataDir);
  expect(state?.rollouts.status(entrySeq(1))).toMatchObject({ state: isEarlier ? 'paused' : 'running' });
  expect(stderr).toContain(isEarlier ? 'It is paused' : 'It continues as before');
  expect(stderr.includes('gives access back: the login of guest')).toBe(isEarlier);
  expect(existsSync(join(dataDir, 'restored-access.json'))).toBe(isEarlier);
});

test('a restore names the erasure that it repeats, and the key that the backup lacks', async () => {
  const author = anIdentity();
  const erased = `sha256:${hash('sha256', 'password')}`;
  const key_id = '0123456789abcdef';
  const { store, dataDir } = await aBackup(async ({ submit, commit }) => {
    await submit({ type: 'StoreContent', author, data: btoa('password'), secret: true });
    await submit({ type: 'SetSecretKey', author, key_id });
    await commit(1);
    await commit(2);
    await submit({ type: 'EraseContent', author, hash: erased });
  });
  const args = ['restore', '--from', store, '--data-dir', dataDir, '--to-sequence', '1'];
  const { stdout, stderr } = await runHere(args, {}, SERVER_COMMANDS);
  expect(stdout).toMatch(/repeats +the erasure of an unused content/u);
  expect((await verifyDataDirectory(dataDir)).state?.contentAccess(erased)).toBeUndefined();
  expect(stderr).toContain(`does not contain the key ${key_id}`);
});

test('the leader records once which access a restore has given back', async () => {
  const { machine, submit } = await aLeader('');
  const config = await aConfig();
  const { dataDir } = config.node;
  mkdirSync(dataDir);
  const note = { ...aCommit('Global', { kernel: { 'vm.b': 1 } }), policy_ref: 'restored access' };
  const restored = { entryCount: machine.state.entryCount };
  const member = { config, log, journal: () => machine.state, writer: { submitOwn: submit } };
  // Each restored member has the notes, and can become the leader.
  for (let leaders = 0; leaders < 2; leaders += 1) {
    await leaveRestoreNotes(dataDir, restored as never, [note]);
    restoredAccess(member as never).jobs?.[0]?.start();
    await expect.poll(() => readdirSync(dataDir), SOON).toEqual([]);
    expect(machine.state.entryCount).toBe(restored.entryCount + 1);
  }
});

test('start-over refuses a directory with a journal', async () => {
  const { dataDir, restore } = await aBackup();
  await restore();
  expect(await exitCodeOf('start-over', '--data-dir', dataDir)).toBe(REFUSED);
  expect(readdirSync(dataDir)).toEqual(['raft']);
});

test('prune deletes a restore point only beyond both limits, and none in a dry run', async () => {
  const { store } = await aBackup(async ({ commit, backup }) => {
    await commit(1);
    await backup.create(NEVER);
  });
  const pointsAfter = async (flags: string): Promise<number> => {
    expect(await exitCodeOf('backup', 'prune', store, ...flags.split(' '))).toBe(0);
    return readdirSync(join(store, 'snapshots')).length;
  };
  for (const flags of ['--keep-age 0s', '--keep-count 1', '--keep-count 1 --keep-age 0s --dry-run'])
    expect(await pointsAfter(flags)).toBe(2);
  expect(await pointsAfter('--keep-count 1 --keep-age 0s')).toBe(1);
});
