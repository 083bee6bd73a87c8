/** Tests that every change of a backup is detected, and that a restore is exact or refuses. */
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Repository, openStore, verifyBackup } from '@pact-journal/journal-backup/internal/backup';
import { failureLine, runHere } from '../../support/server/run-cli.ts';
import { killAllNodes, TestCluster } from '../../support/server/test-cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-damage-'));
const sound = join(directory, 'sound');
let head = '';

/** Creates a backup with two snapshots, chunks, an overlay and several log objects. */
beforeAll(async () => {
  mkdirSync(sound);
  const cluster = await TestCluster.start({
    nodes: 1,
    flags: ['--backup-url', `file://${sound}`, '--backup-interval', '20ms'],
  });
  const journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  const settled = (): Promise<void> =>
    vi.waitFor(async () => expect(await journal.backupStatus()).toMatchObject({ lag_entries: 0 }), {
      timeout: 60_000,
    });
  try {
    await settled();
    for (let round = 0; round < 6; round += 1) {
      await journal.append(aCommit(vcluster('ml'), { kernel: { 'vm.swappiness': String(round) } }));
      await journal.overlayInfo('ml');
      await settled();
      if (round === 2) await journal.createBackup();
    }
    head = (await journal.digest()).head_hash;
  } finally {
    journal.close();
    await cluster.stop();
  }
});

afterAll(async () => {
  await killAllNodes();
  rmSync(directory, { recursive: true });
});

function objects(): readonly string[] {
  return readdirSync(sound, { recursive: true, withFileTypes: true })
    .filter((item) => item.isFile())
    .map((item) => relative(sound, join(item.parentPath, item.name)))
    .toSorted();
}

/** Changes one object of a copy while `use` runs. */
async function withChanged(
  key: string,
  change: (bytes: Buffer) => Buffer | undefined,
  use: (copy: string) => Promise<void>,
): Promise<void> {
  const copy = mkdtempSync(join(directory, 'copy-'));
  cpSync(sound, copy, { recursive: true });
  const changed = change(readFileSync(join(sound, key)));
  if (changed === undefined) unlinkSync(join(copy, key));
  else writeFileSync(join(copy, key), changed);
  try {
    await use(copy);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

async function findings(
  copy: string,
): Promise<readonly { readonly key: string; readonly message: string }[]> {
  const store = await openStore(copy);
  return (await verifyBackup(new Repository(store))).findings;
}

test('verify accepts an undamaged backup', async () => {
  expect(objects().length).toBeGreaterThan(10);
  const result = await runHere(['backup', 'verify', sound, '--expect', head, '--json']);
  expect(result).toMatchObject({ code: 0, stderr: '' });
  expect(JSON.parse(result.stdout)).toMatchObject({ ok: true, head_hash: head, entries: 6, expected_at: 5 });
});

test('the text, the JSON and the exit status match if no entry has the expected hash', async () => {
  const args = ['verify', sound, '--expect', `sha256:${'0'.repeat(64)}`];
  const inWords = await runHere(args);
  expect(inWords).toMatchObject({ code: 5 });
  expect(inWords.stdout).toContain('not the expected journal');
  expect(inWords.stdout).not.toContain('no damage');
  expect(failureLine(inWords)).toContain('no entry has the expected hash');
  const asJson = await runHere([...args, '--json']);
  expect(asJson).toMatchObject({ code: 5 });
  expect(JSON.parse(asJson.stdout)).toMatchObject({ ok: false, findings: [], expected_at: null });
});

test('verify and restore name a changed byte in each kind of object, and the restore is exact or refuses', async () => {
  let restored = 0;
  const change = async (key: string, at: number): Promise<void> => {
    const flip = (bytes: Buffer): Buffer => {
      const changed = Buffer.from(bytes);
      changed[at] = (changed[at] ?? 0) ^ 1;
      return changed;
    };
    await withChanged(key, flip, async (copy) => {
      expect((await findings(copy)).map((finding) => finding.key)).toContain(key);
      restored += 1;
      const target = join(directory, `restored-${String(restored)}`);
      const result = await runHere(['restore', '--from', copy, '--data-dir', target]);
      expect(result.stderr).toContain(key);
      if (result.code === 0) return expect(result.stdout).toContain(head);
      expect(key).toMatch(/^(?:log|chunks)\//u);
      expect(result).toMatchObject({ code: 5, stdout: '' });
      expect(readdirSync(directory)).not.toContain(`restored-${String(restored)}`);
    });
  };
  const lastOfKind = new Map(objects().map((key) => [key.split('/')[0], key]));
  const places = [...lastOfKind.values()].map((key) => ({ key, sizeBytes: statSync(join(sound, key)).size }));
  for (const { key, sizeBytes } of places) await change(key, Math.floor(sizeBytes / 2));
});

test('a restore with --only-needed does not read what it does not need', async () => {
  const [oldest] = objects().filter((key) => key.startsWith('writers/'));
  await withChanged(
    oldest ?? '',
    () => Buffer.from('{}\n'),
    async (copy) => {
      const target = join(directory, 'only-needed');
      const result = await runHere([
        'restore',
        '--from',
        copy,
        '--data-dir',
        target,
        '--only-needed',
        '--json',
      ]);
      expect(result).toMatchObject({ code: 0, stderr: '' });
      expect(JSON.parse(result.stdout)).toMatchObject({ restored: true, entries: 6, head_hash: head });
    },
  );
});

test('a refused restore prints the reason and leaves no files', async () => {
  const full = join(directory, 'full');
  mkdirSync(full);
  copyFileSync(join(sound, 'backup.json'), join(full, 'other-files'));
  const link = join(directory, 'link');
  symlinkSync(full, link);
  const attempt = (...args: string[]) => runHere(['restore', '--from', sound, ...args]);
  const target = join(directory, 'refused');
  const cases: readonly (readonly [readonly string[], number, string])[] = [
    [['--data-dir', full], 4, 'not empty'],
    [['--data-dir', join(full, 'other-files')], 4, 'it is not a directory'],
    [['--data-dir', join(full, 'other-files', 'below')], 4, 'not a directory (ENOTDIR)'],
    [['--data-dir', link], 4, 'it is a link'],
    [['--data-dir', '/proc'], 4, 'it is a mount point'],
    [['--data-dir', target, '--to-sequence', '6'], 4, 'the last one is 5'],
    [['--data-dir', target, '--to-time', '1999-01-01T00:00:00Z'], 4, 'before the first entry'],
    [['--data-dir', target, '--to-time', 'yesterday'], 2, 'is not a time'],
    [['--data-dir', target, '--to-time', '2026-02-30T00:00:00Z'], 2, 'is not a time'],
    [['--data-dir', target, '--to-time', '2026-11-24T08:00:00'], 2, 'with a time zone'],
    [['--data-dir', target, '--from-cluster', 'other'], 4, 'to the cluster pact, not to other'],
  ];
  for (const [args, code, words] of cases) {
    const result = await attempt(...args);
    expect(result.code, `${args.join(' ')}: ${result.stderr}`).toBe(code);
    if (code !== 0) expect(failureLine(result)).toContain(words);
    rmSync(target, { recursive: true, force: true });
  }
  const nowhere = await runHere(['restore', '--from', dirname(full), '--data-dir', target]);
  expect(nowhere.code).toBe(4);
  expect(readdirSync(directory).filter((name) => name.includes('restoring'))).toEqual([]);
});

test('a directory without write permission is refused before anything is downloaded', async () => {
  const closed = join(directory, 'closed');
  mkdirSync(closed, { mode: 0o500 });
  const { geteuid, seteuid } = process;
  const isRoot = geteuid?.() === 0;
  for (const dry of [[], ['--dry-run']]) {
    // Root can write everywhere, so the test changes to another user.
    if (isRoot) seteuid?.(65_534);
    const result = await runHere([
      'restore',
      '--from',
      sound,
      '--data-dir',
      join(closed, 'x'),
      ...dry,
    ]).finally(() => {
      if (isRoot) seteuid?.(0);
    });
    expect(result).toMatchObject({ code: 4, stdout: '' });
    expect(failureLine(result)).toContain('permission denied for this user (EACCES)');
  }
});

test('a time after the end of the backup is reported', async () => {
  const target = join(directory, 'later');
  const args = ['restore', '--from', sound, '--data-dir', target, '--to-time', '2999-01-01T00:00:00Z'];
  for (const dry of [['--dry-run'], []]) {
    const result = await runHere([...args, ...dry, '--json']);
    const { warnings } = JSON.parse(result.stdout) as { readonly warnings: readonly string[] };
    expect(result.code).toBe(0);
    expect(warnings).toEqual([expect.stringMatching(/ends before 2999-.*sequence 5 of 20/u)]);
    expect(result.stderr).toBe(`warning: ${String(warnings[0])}\n`);
  }
  // Only the owner can read the restored data.
  expect(statSync(target).mode & 0o777).toBe(0o700);
});

test('--dry-run reads all necessary data, prints the result of the restore, and leaves no files', async () => {
  const target = join(directory, 'dry');
  const args = ['restore', '--from', sound, '--data-dir', target, '--to-sequence', '4'];
  const result = await runHere([...args, '--dry-run', '--json']);
  expect(result).toMatchObject({ code: 0, stderr: '' });
  const { would_restore: promised, ...plan } = JSON.parse(result.stdout) as Record<string, unknown>;
  expect(plan).toMatchObject({
    restored: false,
    cluster_id: 'pact',
    source_cluster_id: 'pact',
    reach: { entries: 6, head_hash: head },
  });
  expect(plan['read_bytes']).toBeGreaterThan(Number(plan['size_bytes']));
  expect((await runHere([...args, '--dry-run'])).stdout).toContain('sequence 4');
  expect(readdirSync(directory).filter((name) => name.startsWith('dry'))).toEqual([]);
  const done = await runHere([...args, '--json']);
  expect(JSON.parse(done.stdout)).toMatchObject({ restored: true, ...(promised as object) });
});

test('--dry-run has the same errors as a restore', async () => {
  const both = async (copy: string, ...args: string[]): Promise<void> => {
    const target = join(directory, 'neither');
    const restore = ['restore', '--from', copy, '--data-dir', target, ...args];
    const [dry, real] = [await runHere([...restore, '--dry-run']), await runHere(restore)];
    expect(dry, args.join(' ')).toMatchObject({ code: 5, stdout: '' });
    expect(failureLine(dry).replace(' --dry-run', '')).toBe(failureLine(real));
    expect(readdirSync(directory).filter((name) => name.startsWith('neither'))).toEqual([]);
  };
  const flip = (bytes: Buffer): Buffer => {
    const changed = Buffer.from(bytes);
    const middle = Math.floor(bytes.length / 2);
    changed[middle] = (changed[middle] ?? 0) ^ 1;
    return changed;
  };
  const log = objects().filter((key) => key.startsWith('log/'));
  // The end needs this object, because it follows the newest restore point.
  const middle = log.at(-2) ?? '';
  const [oldest] = await new Repository(await openStore(sound)).snapshots();
  const { manifest } = await new Repository(await openStore(sound)).snapshot(oldest?.key ?? '');
  // This restore point needs the oldest snapshot and the whole log.
  const needed = ['--only-needed', '--to-sequence', '1'];
  await withChanged(middle, flip, (copy) => both(copy));
  await withChanged(
    middle,
    () => undefined,
    (copy) => both(copy),
  );
  await withChanged(`chunks/${manifest.sha256}`, flip, (copy) => both(copy, ...needed));
  await withChanged(log[1] ?? '', flip, (copy) => both(copy, ...needed));
  await withChanged(
    log[1] ?? '',
    () => undefined,
    (copy) => both(copy, ...needed),
  );
});

test('every sequence can be restored, and the cluster keeps its name', async () => {
  for (let sequence = 0; sequence < 6; sequence += 1) {
    const target = join(directory, `sequence-${String(sequence)}`);
    const args = [
      'restore',
      '--from',
      sound,
      '--data-dir',
      target,
      '--to-sequence',
      String(sequence),
      '--json',
    ];
    const result = await runHere(args);
    expect(result).toMatchObject({ code: 0, stderr: '' });
    const report = JSON.parse(result.stdout) as { readonly head_hash: string };
    expect(report).toMatchObject({
      entries: sequence + 1,
      cluster_id: 'pact',
      source_cluster_id: 'pact',
    });
    const verified = await runHere(['verify', target, '--expect', report.head_hash, '--json']);
    expect(JSON.parse(verified.stdout)).toMatchObject({
      ok: true,
      entries: sequence + 1,
      expected_at: sequence,
    });
    expect((await runHere(['verify', target, '--expect', `sha256:${'0'.repeat(64)}`])).code).toBe(5);
  }
});

test('a restore replaces the files of an interrupted one, but no other files', async () => {
  const target = join(directory, 'again');
  const staging = `${target}.restoring`;
  mkdirSync(join(staging, 'raft'), { recursive: true });
  const foreign = await runHere(['restore', '--from', sound, '--data-dir', target]);
  expect(foreign.code).toBe(4);
  expect(failureLine(foreign)).toContain(staging);
  expect(readdirSync(staging)).toEqual(['raft']);
  writeFileSync(join(staging, 'restoring.json'), '{}\n');
  const again = await runHere(['restore', '--from', sound, '--data-dir', target, '--json']);
  expect(again).toMatchObject({ code: 0, stderr: '' });
  expect(readdirSync(target)).toEqual(['raft']);
  expect(readdirSync(directory)).not.toContain('again.restoring');
});

test('progress is shown only on a terminal', async () => {
  const target = join(directory, 'watched');
  const args = ['restore', '--from', sound, '--data-dir', target].map((arg) => `'${arg}'`).join(' ');
  const main = join(import.meta.dirname, '../../../apps/journal-server/src/cli/main.ts');
  const command = `'${process.execPath}' --conditions=@pact-journal/source '${main}' ${args}`;
  const { stdout } = await promisify(execFile)('script', ['-qec', command, '/dev/null'], {
    env: { ...process.env, TERM: 'xterm' },
  });
  expect(stdout).toMatch(/restored [\d.]+ \w*B of [\d.]+ \w*B, .*\/s, .+ left/u);
  expect(stdout).toContain('head hash');
});
