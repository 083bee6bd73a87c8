/** The directory of a stopped member can be the last copy of a journal. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { anOperation } from '@pact-journal/journal-state/testing';
import { NO_NODE, toLogIndex, toTerm, type Member } from '@pact-journal/raft-core';
import { openRemains, openWalStorage } from '@pact-journal/wal-storage';
import { describe, expect, test } from 'vitest';
import {
  directorySource,
  inspectSource,
  isUnused,
  verifyDataDirectory,
  type Target,
} from '../src/internal/backup.ts';
import { aMember, CLUSTER, ModelMember } from './member.ts';
import { scratchDirectory } from './scratch.ts';

interface Contents {
  /** The log indexes of the snapshots. */
  readonly snapshotsAt?: readonly number[];
  readonly commit?: number;
  readonly members?: Member[];
}

async function directoryOf(member: ModelMember, contents: Contents = {}): Promise<string> {
  const { snapshotsAt = [1], commit = member.appliedIndex(), members } = contents;
  const dataDir = scratchDirectory();
  const { log, snapshots } = openWalStorage({
    dataDir,
    clusterId: CLUSTER,
    nodeId: 1,
    payload: 'json',
    fileSizeBytes: 4_096,
  });
  await log.open();
  await snapshots.open();
  const hardState = { term: toTerm(member.term), vote: NO_NODE, commit: toLogIndex(commit) };
  await log.append({ entries: member.log, hardState, mustSync: true });
  for (const index of snapshotsAt) await member.copy(index).saveIn(snapshots, members);
  await snapshots.close();
  await log.close();
  return dataDir;
}

/** Returns the number of journal entries that a restore from the directory yields. */
async function entriesIn(dataDir: string, target: Target = { kind: 'end' }): Promise<number> {
  const remains = await openRemains(dataDir);
  const source = directorySource(dataDir, remains, target);
  return inspectSource(source, ({ state }) => state.entryCount).finally(() => remains.close());
}

/** Changes a text in the files of a folder. */
function damage(dataDir: string, folder: string, text: string): void {
  for (const name of readdirSync(join(dataDir, folder)).filter((each) => each.endsWith('.json'))) {
    const path = join(dataDir, folder, name);
    writeFileSync(path, readFileSync(path, 'latin1').replace(text, '#'.repeat(text.length)), 'latin1');
  }
}

describe('a restore from a directory', () => {
  test('includes the end of the log that is not known to be committed, unlike verify', async () => {
    const dataDir = await directoryOf(new ModelMember().commit(1, 2, 3), { commit: 3 });
    expect(await entriesIn(dataDir)).toBe(3);
    expect(await verifyDataDirectory(dataDir)).toMatchObject({ findings: [], index: 3, uncommitted: 2 });
  });

  test('can stop before the newest snapshot, and refuses a sequence after the end', async () => {
    const dataDir = await directoryOf(new ModelMember().commit(1, 2, 3), { snapshotsAt: [3, 5] });
    expect(await entriesIn(dataDir, { kind: 'sequence', sequence: 1 })).toBe(2);
    await expect(entriesIn(dataDir, { kind: 'sequence', sequence: 3 })).rejects.toMatchObject({
      code: 'noSuchPoint',
    });
  });

  test('replaces a damaged snapshot with an older one and the log, and verify reports the damage', async () => {
    const dataDir = await directoryOf(new ModelMember().commit(1, 2, 3), { snapshotsAt: [3, 5] });
    damage(dataDir, 'raft/snapshots', '"index":5');
    expect(await entriesIn(dataDir)).toBe(3);
    expect((await verifyDataDirectory(dataDir)).findings).not.toEqual([]);
  });

  test('ends before a damaged log entry, and verify reports the damage', async () => {
    const dataDir = await directoryOf(new ModelMember().commit(1, 77, 3));
    damage(dataDir, 'raft/wal', '"77"');
    expect(await entriesIn(dataDir)).toBe(1);
    expect((await verifyDataDirectory(dataDir)).findings).not.toEqual([]);
  });
});

describe('a directory counts as unused', () => {
  test('if its only member has never had an entry', async () => {
    expect(await isUnused(await directoryOf(new ModelMember()))).toBe(true);
  });

  test('not with an entry, even if that is uncommitted or damaged', async () => {
    const member = new ModelMember().commit(77);
    expect(await isUnused(await directoryOf(member, { commit: 2 }))).toBe(false);
    const dataDir = await directoryOf(member);
    damage(dataDir, 'raft/wal', '"77"');
    expect(await isUnused(dataDir)).toBe(false);
  });

  test('not with an audit record', async () => {
    const member = new ModelMember();
    member.submit({ type: 'RecordOperation', operation: anOperation('a') });
    expect(await isUnused(await directoryOf(member))).toBe(false);
  });

  test('not if it had other members', async () => {
    expect(await isUnused(await directoryOf(new ModelMember(), { members: [aMember(1), aMember(2)] }))).toBe(
      false,
    );
    const member = new ModelMember();
    member.apply({ index: toLogIndex(3), term: toTerm(1), type: 'confChangeV2', data: new Uint8Array() });
    expect(await isUnused(await directoryOf(member))).toBe(false);
  });
});
