/** Tests the `wal` commands on the data directory of a server. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { logFiles } from '../../support/server/log-files.ts';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere } from '../../support/server/run-cli.ts';

let journal: RunningJournal;
let dataDir: string;
let empty: string;

beforeAll(async () => {
  empty = mkdtempSync(join(tmpdir(), 'pact-cli-wal-'));
  journal = await startJournal();
  dataDir = join(journal.dataDir, 'node-1');
  for (const value of ['1', '2', '3']) await commit(value);
});

async function commit(value: string): Promise<void> {
  const stdin = JSON.stringify({ kernel: [{ action: 'Add', key: 'vm.wal', value }] });
  const result = await runHere(['commit', '--vcluster', 'wal', '-f', '-'], { env: journal.env, stdin });
  expect(result).toMatchObject({ code: 0, stderr: '' });
}

afterAll(async () => {
  await journal.stop();
  rmSync(empty, { recursive: true });
});

test('inspect works while the server is running, but verify does not', async () => {
  const inspected = await runHere(['wal', 'inspect', dataDir, '--json']);
  expect(inspected).toMatchObject({ code: 0, stderr: '' });
  const found = JSON.parse(inspected.stdout) as Record<string, unknown>;
  expect(found).toMatchObject({ node_id: 1, path: join(dataDir, 'raft') });
  expect(found['log_files']).toBeGreaterThan(0);
  const verified = await runHere(['wal', 'verify', dataDir]);
  expect(verified).toMatchObject({ code: 4, stdout: '' });
  expect(failureLine(verified)).toContain(dataDir);
});

test('verify explains that the copy of a running member can be incomplete', async () => {
  const copy = join(empty, 'of-running');
  const hint = join('raft', 'committed.json');
  const before = readFileSync(join(dataDir, hint), 'utf8');
  execFileSync('cp', ['-a', dataDir, copy]);
  await commit('while the directory is copied');
  await expect.poll(() => readFileSync(join(dataDir, hint), 'utf8')).not.toBe(before);
  cpSync(join(dataDir, hint), join(copy, hint));
  const { code, stdout } = await runHere(['wal', 'verify', copy]);
  expect(code).toBe(5);
  expect(stdout).toMatch(/^damage committedBeyondLog: /mu);
  expect(stdout).toMatch(/copy that was made while the member was running/u);
});

test('a folder that is not a data directory is a usage error', async () => {
  for (const verb of ['inspect', 'verify']) {
    const result = await runHere(['wal', verb, empty]);
    expect(failureLine(result)).toContain(`${empty}: is not the data directory`);
    expect(result).toMatchObject({ code: 2, stdout: '' });
  }
});

/** Makes a directory read-only. Returns a function that undoes it, or undefined if root cannot mount. */
function makeReadOnly(path: string): (() => void) | undefined {
  if (process.getuid?.() !== 0) {
    execFileSync('chmod', ['-R', 'a-w', path]);
    return () => execFileSync('chmod', ['-R', 'u+w', path]);
  }
  try {
    execFileSync('mount', ['--bind', path, path], { stdio: 'ignore' });
    execFileSync('mount', ['-o', 'remount,ro,bind', path]);
    return () => execFileSync('umount', [path]);
  } catch {
    return undefined;
  }
}

test('commands that change nothing work on a read-only directory', async (context) => {
  await journal.pause();
  // Some copy programs omit empty directories.
  rmSync(join(dataDir, 'raft', 'snapshots', 'partial'), { recursive: true });
  const [view, copy] = [join(empty, 'read-only'), join(empty, 'copy')];
  for (const path of [view, copy]) cpSync(dataDir, path, { recursive: true });
  const undo = makeReadOnly(view);
  if (undo === undefined) return context.skip('root cannot mount a read-only directory here');
  try {
    expect(() => writeFileSync(join(view, 'new'), '')).toThrow(/EROFS|EACCES/u);
    const { stderr } = await runHere(['config', 'check', '--backup-url', view]);
    expect(stderr).toMatch(/add it to ReadWritePaths=|permission denied \(EACCES\)/u);
    for (const command of [
      ['wal', 'inspect', view],
      ['wal', 'verify', view],
      ['verify', view],
      ['wal', 'repair', copy, '--dry-run', '--from', view],
    ])
      expect(await runHere(command), command.join(' ')).toMatchObject({ code: 0, stderr: '' });
  } finally {
    undo();
  }
});

test('verify accepts the directory of a stopped server, and finds a changed byte', async () => {
  const whole = await runHere(['wal', 'verify', dataDir, '--json']);
  expect(whole).toMatchObject({ code: 0, stderr: '' });
  const found = JSON.parse(whole.stdout) as { ok: boolean; entries: number };
  expect(found).toMatchObject({ ok: true, missing: [] });
  expect(found.entries).toBeGreaterThanOrEqual(3);

  const { folder, names } = logFiles(dataDir);
  const [first = ''] = names;
  const path = join(folder, first);
  const bytes = readFileSync(path);
  bytes[200] = (bytes[200] ?? 0) ^ 1;
  writeFileSync(path, bytes);
  const damaged = await runHere(['wal', 'verify', dataDir]);
  expect(damaged.code).toBe(5);
  expect(failureLine(damaged)).toContain(first);
  expect(damaged.stdout).toMatch(/^damage /mu);
});
