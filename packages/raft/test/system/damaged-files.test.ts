import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SharedReads } from '../../src/calls/shared-reads.ts';
import type { Coordination } from '../../src/index.ts';
import { LocalGroup } from '../local-group.ts';

const WAIT = { timeout: 60_000 };
/** These tests damage the files of the leader, so a slow write must not make it hand over. */
const nodeOptions = { tickIntervalMs: 50, diskStallMs: 0, logRetentionEntries: 2 };

const DAMAGE = {
  flipped: (path: string): void => {
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100);
    writeFileSync(path, bytes, { flag: 'r+' });
  },
  truncated: (path: string): void => truncateSync(path, 100),
  deleted: (path: string): void => rmSync(path),
};

/** Returns a leader whose snapshot a stopped follower needs. */
async function withFollowerBehind(): Promise<{ group: LocalGroup; leader: Coordination; behind: number }> {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  const members = await group.startThree({ nodeOptions });
  await members[0].map('m').set('first', 0);
  const { leaderId } = members[0].member.node.status();
  const [leader, behind] = [members[leaderId - 1] as Coordination, (leaderId % 3) + 1];
  await members[behind - 1]?.stop();
  for (let value = 0; value < 10; value++) await leader.map('m').set('k', value);
  await leader.member.node.snapshot();
  return { group, leader, behind };
}

function filesOf(group: LocalGroup, { member }: Coordination, folder: string): readonly string[] {
  const directory = join(group.directoryOf(member.node.id), 'raft', folder);
  return readdirSync(directory).flatMap((name) => (name.endsWith('.json') ? join(directory, name) : []));
}

async function expectRestart(group: LocalGroup, shared: Coordination, value: number): Promise<void> {
  await shared.stop();
  const restarted = await group.start(shared.member.node.id, { nodeOptions });
  expect(await restarted.map('m').get('k')).toBe(value);
}

it.for([
  ['flipped', 'idle'],
  ['truncated', 'busy'],
  ['deleted', 'busy'],
] as const)(
  'a follower catches up although the snapshots of the leader are %s, in a group that is %s',
  async ([kind, load]) => {
    const { group, leader, behind } = await withFollowerBehind();
    if (load === 'busy') await leader.map('m').set('later', 1);
    filesOf(group, leader, 'snapshots').forEach(DAMAGE[kind]);
    const follower = await group.start(behind, { nodeOptions });
    await expect.poll(() => follower.map('m').peek('k').value, WAIT).toBe(9);
    expect(group.warnings).toContainEqual(
      expect.stringMatching(/snap-.* is missing or damaged\. This member/u),
    );
    await expectRestart(group, leader, 9);
  },
);

it.for(['flipped', 'truncated', 'deleted'] as const)(
  'a member whose log is %s continues, and starts again',
  async (kind) => {
    const { group, leader } = await withFollowerBehind();
    filesOf(group, leader, 'wal').forEach(DAMAGE[kind]);
    await leader.map('m').set('k', 10);
    await leader.member.node.snapshot();
    await expectRestart(group, leader, 10);
    expect(group.warnings).toContainEqual(expect.stringMatching(/wal.*This member writes the data again/u));
  },
);

it('a member that stops replaces the damaged files that nothing has read', async () => {
  const { group, leader } = await withFollowerBehind();
  for (const folder of ['snapshots', 'wal'])
    rmSync(join(group.directoryOf(leader.member.node.id), 'raft', folder), { recursive: true });
  writeFileSync(join(group.directoryOf(leader.member.node.id), 'raft/vote.json'), 'damaged');
  await expectRestart(group, leader, 9);
});

it('a follower catches up although the leader cannot read the entries that it lacks', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  const patient = { nodeOptions: { tickIntervalMs: 200, diskStallMs: 0 } };
  const members = await group.startThree(patient);
  await members[0].map('m').set('k', 0);
  const { leaderId } = members[0].member.node.status();
  const [leader, behind] = [members[leaderId - 1] as Coordination, (leaderId % 3) + 1];
  await members[behind - 1]?.stop();
  // The cache of the log has 16 MiB.
  for (let count = 0; count < 18; count++) await leader.map('m').set('large', 'x'.repeat(2 ** 20));
  await leader.map('m').set('k', 1);
  filesOf(group, leader, 'wal').forEach(DAMAGE.truncated);
  const follower = await group.start(behind, patient);
  await expect.poll(() => follower.map('m').peek('k').value, WAIT).toBe(1);
  expect(leader.member.node.status().lifecycle).toBe('running');
  await expectRestart(group, leader, 1);
});

it('a member that cannot copy a snapshot reports it, and its reads do not blame the majority', async () => {
  const { group, behind } = await withFollowerBehind();
  const { member } = await group.start(behind, { nodeOptions: { ...nodeOptions, readTimeoutMs: 500 } });
  const partial = join(group.directoryOf(behind), 'raft/snapshots/partial');
  rmSync(partial, { recursive: true });
  writeFileSync(partial, '');
  const reads = new SharedReads(() => member.node.linearizableRead(), String, 0);
  await expect
    .poll(() => reads.catchUp().catch(String), WAIT)
    .toContain('a majority answers, but the member');
  await expect
    .poll(() => group.warnings.join(), WAIT)
    .toContain(`member ${behind} is behind, and cannot copy`);
});
