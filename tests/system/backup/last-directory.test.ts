/** Tests a restore from the last remaining data directory of a cluster, even if it is damaged. */
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeCommand } from '@pact-journal/journal-state';
import { aCommit, anEnvelope, vcluster } from '@pact-journal/journal-state/testing';
import { NO_NODE, toLogIndex, toNodeId, toTerm, type SnapshotMeta } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import { JournalMachine } from '@pact-journal/journal/internal/member';
import { failureLine, runHere } from '../../support/server/run-cli.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-last-'));
const survivor = join(home, 'survivor');
let restores = 0;

afterAll(() => rmSync(home, { recursive: true }));

/** The entries 2 to 11 are commits. The saved commit index is 10, and there are snapshots of 1, 4 and 7. */
beforeAll(async () => {
  const [term, vote] = [toTerm(1), toNodeId(3)];
  const storage = openWalStorage({
    dataDir: survivor,
    clusterId: 'site',
    nodeId: 3,
    payload: 'json',
    entriesPerFile: 1,
  });
  await storage.log.open();
  await storage.snapshots.open();
  const machine = new JournalMachine();
  const save = async (index: number): Promise<void> => {
    const confState = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    const voters = [1, 2, 3].map((id) => toNodeId(id));
    const meta: SnapshotMeta = {
      index: toLogIndex(index),
      term,
      confState: { ...confState, voters },
      members: [],
    };
    await storage.snapshots.save(meta, machine.snapshot());
  };
  await save(1);
  await storage.log.reset(toLogIndex(1), term, { term, vote: NO_NODE, commit: toLogIndex(1) });
  for (let index = 2; index <= 11; index += 1) {
    const change = aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': String(index) } });
    const data = encodeCommand(anEnvelope({ type: 'AppendEntry', entry: change }));
    const entry = { index: toLogIndex(index), term, type: 'normal', data } as const;
    const commit = toLogIndex(Math.min(index - 1, 10));
    await storage.log.append({ entries: [entry], hardState: { term, vote, commit }, mustSync: true });
    machine.apply([entry]);
    if (index === 4 || index === 7) await save(index);
  }
  await storage.log.idle();
  await storage.snapshots.close();
  await storage.log.close();
});

interface Outcome {
  readonly code: number | null;
  readonly failure: string;
  readonly entries: number;
  readonly warnings: readonly string[];
}

const fileIn = (dataDir: string, name: string): string => join(dataDir, 'raft', name);

/** Returns all files of a directory with their modification times. */
function picture(dataDir: string): readonly string[] {
  const names = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
  return ['.', ...names].map((name) => {
    const { mtimeMs, size } = statSync(join(dataDir, name));
    return `${name} ${String(size)} ${String(mtimeMs)}`;
  });
}

/** Damages a copy of the directory, restores from it, and checks that the restore does not change the copy. */
async function restoreAfter(
  happen: (dataDir: string) => void,
  flags: readonly string[] = [],
): Promise<Outcome> {
  restores += 1;
  const [from, to] = ['from', 'to'].map((name) => join(home, `${name}-${String(restores)}`)) as [
    string,
    string,
  ];
  cpSync(survivor, from, { recursive: true });
  happen(from);
  const before = picture(from);
  const result = await runHere(['restore', '--from', from, '--data-dir', to, '--json', ...flags]);
  expect(picture(from)).toEqual(before);
  if (result.code !== 0) return { code: result.code, failure: failureLine(result), entries: 0, warnings: [] };
  const said = JSON.parse(result.stdout) as Outcome;
  const verified = await runHere(['verify', to, '--json']);
  expect(verified.code, verified.stderr).toBe(0);
  expect(JSON.parse(verified.stdout)).toMatchObject({ ok: true, entries: said.entries });
  return { code: 0, failure: '', entries: said.entries, warnings: said.warnings };
}

const WHOLE = { code: 0, entries: 10, warnings: [] };
const remove = (name: string) => (dataDir: string) => rmSync(fileIn(dataDir, name), { recursive: true });

function damage(name: string): (dataDir: string) => void {
  return (dataDir) => {
    const bytes = readFileSync(fileIn(dataDir, name));
    const at = Math.min(60, bytes.length - 2);
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    writeFileSync(fileIn(dataDir, name), bytes);
  };
}

test('the uncommitted end of the log is restored too', async () => {
  expect(await restoreAfter(() => undefined)).toMatchObject(WHOLE);
});

test.each(['identity.json', 'vote.json', 'bounds.json', 'committed.json'])(
  'all entries are restored if %s is missing or damaged',
  async (name) => {
    expect(await restoreAfter(remove(name))).toMatchObject(WHOLE);
    expect(await restoreAfter(damage(name))).toMatchObject(WHOLE);
  },
);

test('damaged snapshots are ignored if the log has the entries after an older one', async () => {
  const all = ['snapshots/snap-1-7.json', 'snapshots/snap-1-4.json', 'snapshots/snap-1-1.json'];
  const gone: string[] = [];
  for (const name of all) {
    gone.push(name);
    const happen = (dataDir: string): void => gone.forEach((each) => damage(each)(dataDir));
    expect(await restoreAfter(happen)).toMatchObject(WHOLE);
  }
  expect(await restoreAfter(remove('snapshots'))).toMatchObject(WHOLE);
});

test('an interrupted append is ignored without a warning', async () => {
  const cut = (dataDir: string): void => truncateSync(fileIn(dataDir, 'wal/11.json'), 100);
  expect(await restoreAfter(cut)).toMatchObject({ ...WHOLE, entries: 9 });
});

test('all entries before a damaged one are restored, and the loss is reported', async () => {
  for (const happen of [damage('wal/9.json'), remove('wal/9.json')]) {
    const { warnings, ...rest } = await restoreAfter(happen);
    expect(rest).toMatchObject({ code: 0, entries: 7 });
    expect(warnings).toEqual([
      expect.stringMatching(/^log entries 9 to 11 are lost \(.*\/wal\/(9|10)\.json/u),
    ]);
  }
  // The newest snapshot includes the result of the damaged entry.
  expect(await restoreAfter(damage('wal/5.json'))).toMatchObject(WHOLE);
  expect(await restoreAfter(remove('wal'))).toMatchObject({ code: 0, entries: 6 });
});

test('a directory without usable data is refused with the reason', async () => {
  const nothing = (dataDir: string): void => {
    remove('snapshots')(dataDir);
    damage('wal/2.json')(dataDir);
  };
  const { code, failure } = await restoreAfter(nothing);
  expect(code).toBe(5);
  expect(failure).toMatch(/contains no state that can be restored: .*\/raft\//u);
});

test('a restore from a directory supports the same options as a restore from a backup', async () => {
  const as = (...flags: string[]): Promise<Outcome> => restoreAfter(() => undefined, flags);
  for (const sequence of [1, 2, 5, 9])
    expect(await as('--to-sequence', String(sequence))).toMatchObject({ code: 0, entries: sequence + 1 });
  expect(await as('--to-sequence', '10')).toMatchObject({
    code: 4,
    failure: expect.stringContaining('the last one is 9') as string,
  });
  expect(await as('--from-cluster', 'other')).toMatchObject({ code: 4 });
  const tried = await runHere([
    'restore',
    '--from',
    survivor,
    '--data-dir',
    join(home, 'tried'),
    '--dry-run',
  ]);
  expect(tried.stdout).toContain('up to index 10; the 1 log entry after it is restored too');
  expect(readdirSync(home)).not.toContain('tried');
});

test('a restored cluster with a new name still accepts the certificates of compute nodes', async () => {
  const [renamed, again] = ['renamed', 'renamed-again'].map((name) => join(home, name)) as [string, string];
  const rename = (from: string, dataDir: string, old: string, name: string) =>
    runHere(['restore', '--from', from, '--data-dir', dataDir, '--from-cluster', old, '--cluster-id', name]);
  const first = await rename(survivor, renamed, 'site', 'new');
  expect(first.stderr).toContain('create new peer certificates for 1 before you start them');
  const second = await rename(renamed, again, 'new', 'newer');
  expect([first.code, second.code]).toEqual([0, 0]);
  expect((await verifyDataDirectory(again)).state?.formerClusters).toEqual(['site', 'new']);
  const kept = await runHere(['restore', '--from', again, '--data-dir', join(home, 'kept'), '--json']);
  expect(JSON.parse(kept.stdout)).toMatchObject({ cluster_id: 'newer', warnings: [] });
});

test('the directory of a running member is refused', async () => {
  const { log } = openWalStorage({ dataDir: survivor, clusterId: 'site', nodeId: 3, payload: 'json' });
  await log.open();
  const result = await runHere(['restore', '--from', survivor, '--data-dir', join(home, 'running')]);
  await log.close();
  expect(result.code).toBe(4);
  expect(failureLine(result)).toContain('stop that process');
});
