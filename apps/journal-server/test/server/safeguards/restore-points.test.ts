/** Tests that a restore to an earlier point brings back what the operator expects, and no more. */
import { hash } from 'node:crypto';
import { existsSync, readdirSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import { SYSTEM_IDENTITY } from '@pact-journal/journal-state';
import { aCommit, anIdentity, at, seq } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { runHere } from '../../../../../packages/journal-cli/test/run-cli.ts';
import { SERVER_COMMANDS } from '../../../src/cli/registry.ts';
import { aLeader, HOUR_MS } from './leader.ts';
import { scratchDirectory } from './scratch.ts';

const REFUSED = 4;
const DAY = 86_400;
const author = anIdentity();

type Leader = Awaited<ReturnType<typeof aLeader>>;

const commitAt = ({ submit }: Leader, time: string) =>
  submit({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.time': time } }) }, time);

/** Returns a function that restores a backup with sequence 0, and with what `fill` adds. */
async function aBackup(fill: (leader: Leader) => Promise<unknown>, store = scratchDirectory()) {
  const leader = await aLeader(store);
  await leader.isExported();
  await fill(leader);
  await leader.backup.stop(HOUR_MS);
  return async (...flags: string[]) => {
    const dataDir = join(scratchDirectory(), 'data');
    const result = await runHere(
      ['restore', '--from', store, '--data-dir', dataDir, ...flags],
      {},
      SERVER_COMMANDS,
    );
    const restored = existsSync(dataDir) ? await verifyDataDirectory(dataDir) : undefined;
    expect(restored?.findings ?? []).toEqual([]);
    return { ...result, state: restored?.state, index: restored?.index };
  };
}

test('a restore says how many entries it discards, also in a dry run', async () => {
  const restore = await aBackup(async (leader) => {
    for (const seconds of [10, 20, 30]) await commitAt(leader, at(seconds));
  });
  for (const flags of [[], ['--dry-run']])
    expect((await restore('--to-time', at(15), ...flags)).stdout).toContain(
      `2 later entries, up to ${at(30)}`,
    );
  expect(JSON.parse((await restore('--to-sequence', '0', '--json')).stdout)).toMatchObject({
    discarded_entries: 3,
  });
});

test('the backup of another cluster needs its name', async () => {
  const restore = await aBackup(() => Promise.resolve());
  const refused = await restore('--cluster-id', 'lab');
  expect(refused).toMatchObject({ code: REFUSED, state: undefined });
  expect(refused.stderr).toContain('--from-cluster site');
  expect((await restore('--cluster-id', 'lab', '--from-cluster', 'site')).code).toBe(0);
});

test('revoked users and nodes stay locked out, unless the restore is exact', async () => {
  const data = btoa('password');
  const content = `sha256:${hash('sha256', 'password')}`;
  const restore = await aBackup(async ({ submit }) => {
    await submit({ type: 'StoreContent', author, data });
    await submit({ type: 'AssignNodes', author, node_ids: ['gone', 'kept', 'old'], vcluster_id: 'ml' });
    await submit({ type: 'AssignNode', author, node_id: 'new', vcluster_id: 'ml' });
    await submit({ type: 'RevokeUser', author, name: 'bob' });
    for (const node_id of ['new', 'old']) await submit({ type: 'RevokeNode', author, node_id });
    await submit({ type: 'AssignNode', author, node_id: 'gone', vcluster_id: null, remove: true });
    await submit({ type: 'StoreContent', author, data, secret: true });
  });
  const accessIn = ({ state }: Awaited<ReturnType<typeof restore>>) => ({
    bob: state?.registry.isRevokedUser('cert:bob'),
    nodes: ['kept', 'new', 'old'].filter((name) => state?.registry.get(name)?.state === 'Revoked'),
    listed: [...(state?.nodes() ?? [])].map(({ node_id }) => node_id),
    content: state?.contentAccess(content),
  });
  const usual = await restore('--to-sequence', '1');
  expect(accessIn(usual)).toEqual({
    bob: true,
    nodes: ['new', 'old'],
    listed: ['kept', 'old'],
    content: 'secret',
  });
  expect(usual.stderr).not.toContain('warning');
  const exact = await restore('--to-sequence', '1', '--exact');
  expect(accessIn(exact)).toEqual({
    bob: false,
    nodes: [],
    listed: ['gone', 'kept', 'old'],
    content: 'public',
  });
  // Members with different indexes do not start a cluster together.
  expect(usual.index).toBe((exact.index ?? 0) + 5);
});

describe('--to-time after a wrong clock', () => {
  const wrongCommits = async (leader: Leader): Promise<void> => {
    await commitAt(leader, at(10));
    await commitAt(leader, at(30 * DAY + 20));
  };
  const expectRefusal = ({
    code,
    stderr,
    state,
  }: {
    code: unknown;
    stderr: string;
    state: unknown;
  }): void => {
    expect({ code, state }).toEqual({ code: REFUSED, state: undefined });
    expect(stderr).toContain('pass --to-sequence');
  };

  test('means real time before the mistake and after the correction, and is refused between them', async () => {
    const restore = await aBackup(async (leader) => {
      await wrongCommits(leader);
      const by_ms = (30 * DAY + 10) * 1_000;
      await leader.submit({ type: 'SetClockBack', author: SYSTEM_IDENTITY, by_ms, first: seq(2) }, at(100));
      for (const seconds of [110, 130]) await commitAt(leader, at(seconds));
    });
    expect((await restore('--to-time', at(5))).state?.entryCount).toBe(1);
    expectRefusal(await restore('--to-time', at(50)));
    expect((await restore('--to-time', at(120))).state?.entryCount).toBe(5);
  });

  test('finds a point after the correction if all restore points have a wrong time', async () => {
    const restore = await aBackup(async (leader) => {
      await leader.submit({ type: 'SetClockBack', author, by_ms: 30 * DAY * 1_000 }, at(-30 * DAY));
      for (const seconds of [10, 30]) await commitAt(leader, at(seconds - 30 * DAY));
    });
    expect((await restore('--to-time', at(20 - 30 * DAY))).state?.entryCount).toBe(3);
  });

  test('is refused if the store has received the last entry long after that time', async () => {
    const store = scratchDirectory();
    const restore = await aBackup((leader) => commitAt(leader, at(10)), store);
    expect((await restore('--to-time', at(20))).state?.entryCount).toBe(2);
    const [oldest = ''] = readdirSync(join(store, 'log')).sort();
    utimesSync(join(store, 'log', oldest), new Date(at(0)), new Date(at(0)));
    expectRefusal(await restore('--to-time', at(20)));
  });

  test('is refused near an entry from a clock that was only a little ahead', async () => {
    const restore = await aBackup(async (leader) => {
      await commitAt(leader, at(7_300));
      await leader.submit({ type: 'SetClockBack', author, by_ms: 7_200_000 }, at(8_000));
    });
    expectRefusal(await restore('--to-time', at(1_800)));
    expect((await restore('--to-time', at(50))).state?.entryCount).toBe(1);
  });

  test('is refused while the journal is ahead', async () => {
    const restore = await aBackup(async (leader) => {
      await wrongCommits(leader);
      const note = { type: 'NoteClock', author: SYSTEM_IDENTITY, ahead_ms: 30 * DAY * 1_000 } as const;
      await leader.submit(note, at(30 * DAY + 100));
      await commitAt(leader, at(30 * DAY + 130));
    });
    for (const time of [at(120), at(30 * DAY + 120)]) expectRefusal(await restore('--to-time', time));
  });

  test.each([
    ['the next entry lies in the future', 0],
    ['the store had the next entry before that time', 600],
  ])('is refused without a record of the mistake if %s', async (_, seconds) => {
    const fromNow = (offset: number): string => new Date(Date.now() + offset * 1_000).toISOString();
    const restore = await aBackup((leader) => commitAt(leader, fromNow(3_600)));
    expectRefusal(await restore('--to-time', fromNow(seconds)));
  });
});
