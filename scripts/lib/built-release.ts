/** Builds an earlier release from the git history, once per commit. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { withFileLock } from './file-lock.ts';
import { capture, command, fail, workspaceEnv } from './workspace.mjs';

export const BUILT_RELEASES =
  process.env['PACT_BUILT_RELEASES'] ??
  join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'pact-journal', 'releases');

/** Returns the full hash of this commit or tag. Ends the process if the history lacks it. */
export function commitOf(name: string): string {
  const found = capture('git', ['rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`]);
  if (found.code !== 0)
    fail(`${name} is no commit of this repository: name a release, or run git fetch --unshallow`);
  return found.stdout.trim();
}

/** Returns the directory of a built checkout of this commit or tag. Ends the process if it cannot be built. */
export function builtRelease(name: string): string {
  const commit = commitOf(name);
  const directory = join(BUILT_RELEASES, commit);
  const stamp = join(directory, '.built');
  if (existsSync(stamp)) return directory;
  withFileLock(`${directory}.lock`, () => {
    // Another process may have built it while this one waited.
    if (existsSync(stamp)) return;
    process.stderr.write(`building ${name} in ${directory} (once, takes about a minute) ...\n`);
    build(commit, directory);
    writeFileSync(stamp, '');
  });
  return directory;
}

function build(commit: string, directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const archive = join(directory, 'sources.tar');
  command('git', ['archive', `--output=${archive}`, commit]);
  const there = { cwd: directory, env: workspaceEnv({ CI: 'true' }) };
  command('tar', ['-xf', archive], there);
  // The release also runs on the zstd in Node, which saves compiling one.
  command('pnpm', ['install', '--frozen-lockfile', '--ignore-scripts'], there);
  command('pnpm', ['run', 'build:without-types'], there);
}
