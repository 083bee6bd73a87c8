/** A member reports a removal as finished only when no older copy is left on its disk. */
import { expect, test } from 'vitest';
import { DiskPurge } from '../../../src/server/secrets/disk-purge.ts';
import { aLeader } from './leader.ts';
import { addFile, scratchDirectory } from './scratch.ts';

/** Returns a member with one snapshot, and a commit after it. */
async function aMember(exported: (index: number) => unknown = () => undefined) {
  const { group, commit, fileSystem } = await aLeader('');
  const older = await group.node.snapshot();
  await commit(1);
  const dataDir = scratchDirectory();
  const newPurge = () =>
    new DiskPurge({ dataDir, group, exported: async (index) => void (await exported(index)) });
  const filesIn = async (folder: string) =>
    (await fileSystem.list(`/data/raft/${folder}`)).filter(({ kind }) => kind === 'file');
  return { group, older, dataDir, newPurge, filesIn };
}

test('a purge leaves only the newest snapshot, and a restart remembers it', async () => {
  const { newPurge, filesIn } = await aMember();
  expect(await newPurge().run(1)).toBe(true);
  expect(await filesIn('snapshots')).toHaveLength(1);
  expect(await newPurge().finished()).toBe(1);
});

test('a purge is not finished while a reader holds an older snapshot', async () => {
  const { group, older, newPurge } = await aMember();
  const held = group.snapshots.hold(older);
  const purge = newPurge();
  expect([await purge.run(1), await purge.finished()]).toEqual([false, 0]);
  held.release();
  expect([await purge.run(1), await purge.finished()]).toEqual([true, 1]);
});

test('a purge deletes nothing before the export of the log has ended', async () => {
  const { newPurge, filesIn } = await aMember(() => Promise.reject(new Error('the server is stopping')));
  await expect(newPurge().run(1)).rejects.toThrow('stopping');
  expect((await filesIn('snapshots')).length).toBeGreaterThan(1);
});

test('a purge of another journal in the same directory does not count', async () => {
  const { dataDir, newPurge } = await aMember();
  addFile(`${dataDir}/purged`, 'other 5\n');
  expect(await newPurge().finished()).toBe(0);
});
