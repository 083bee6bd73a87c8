/** Asks Git which version of a site this is, and whether it contains the version that an entry came from. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import type { Intent } from '@pact-journal/journal-state/internal/commands';

const HASH_LENGTH = 12;
const EDITS_MAX = 100;
const SQUASH_CANDIDATES_MAX = 50;

export type Version = Pick<Intent, 'checkout' | 'dirty' | 'edits' | 'git_commit'>;

export interface Checkout {
  readonly version: Version;
  /** Returns false if Git cannot tell, as in a shallow clone. */
  contains(other: Version): Promise<boolean>;
}

/** Returns undefined if Git fails or is not installed. */
const git = (cwd: string, ...args: readonly string[]): Promise<string | undefined> =>
  new Promise((resolve) => {
    execFile(
      'git',
      ['--no-optional-locks', '--literal-pathspecs', ...args],
      { cwd, maxBuffer: 2 ** 26 },
      (error, stdout) => resolve(error ? undefined : stdout),
    );
  });

function rootOf(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  return dirname(folder) === folder ? undefined : rootOf(dirname(folder));
}

/** Returns true if `head` has gained a commit in which every file that the branch has touched is the same as at its `tip`. */
async function hasSquashed(root: string, head: string, tip: string): Promise<boolean> {
  const touched = await git(
    root,
    'log',
    '--format=',
    '--name-only',
    '--no-renames',
    '-c',
    '-z',
    `${head}..${tip}`,
    '--',
  );
  const paths = new Set(touched?.split('\0').filter(Boolean));
  const commits = await git(root, 'rev-list', '--reverse', `${tip}..${head}`, '--', ...paths);
  for (const commit of commits?.split('\n').filter(Boolean).slice(0, SQUASH_CANDIDATES_MAX) ?? [])
    if ((await git(root, 'diff-tree', '-r', commit, tip, '--', ...paths)) === '') return true;
  return false;
}

/** `sources`: the files that the site has read. Other files do not make it dirty. A site file that Git does not track has no commit. */
export async function checkoutOf(
  siteFile: string,
  sources: Iterable<string>,
  warn: (text: string) => void,
): Promise<Checkout> {
  const file = realpathSync(siteFile);
  const checkout = createHash('sha256').update(`${hostname()}:${file}`).digest('hex').slice(0, HASH_LENGTH);
  const withoutGit = { version: { checkout }, contains: () => Promise.resolve(false) };
  const root = rootOf(dirname(file));
  if (root === undefined) return withoutGit;
  const [tracked, status] = await Promise.all([
    git(dirname(file), 'ls-files', '--', basename(file)),
    git(root, 'status', '--porcelain=v2', '--branch', '--no-renames', '--untracked-files=all', '-z'),
  ]);
  // On a machine without Git, the site counts as a plain folder. It then contains no commit, so conflicts are still reported.
  if (status === undefined && (await git(root, '--version')) !== undefined)
    warn(`"git status" has failed in ${root}, so the entry will not name a Git commit`);
  const git_commit = /^# branch\.oid ([\da-f]+)/u.exec(status ?? '')?.[1];
  if (!tracked || status === undefined || git_commit === undefined) return withoutGit;

  const read = new Set([file, ...sources].map((path) => relative(root, realpathSync(path))));
  const changed = status
    .split('\0')
    .flatMap((line) => /^(?:\? |1 (?:\S+ ){7}|u (?:\S+ ){9})(.*)/su.exec(line)?.[1] ?? []);
  // A deleted file can have been a part of a folder of the site.
  const hasDeleted = changed.some(
    (path) =>
      join(root, path).startsWith(`${dirname(file)}/`) &&
      !statSync(join(root, path), { throwIfNoEntry: false }),
  );
  const edited = changed.filter((path) => read.has(path));
  const hashes =
    edited.length > 0 && edited.length <= EDITS_MAX && !hasDeleted
      ? await git(root, 'hash-object', '--', ...edited)
      : undefined;
  const edits = hashes
    ?.trim()
    .split('\n')
    .map((hash) => hash.slice(0, HASH_LENGTH));
  return {
    version: {
      checkout,
      ...((hasDeleted || edited.length > 0) && { dirty: true }),
      ...(edits && { edits }),
      git_commit,
    },
    async contains(other) {
      if (other.git_commit === undefined) return false;
      // `git cherry` also recognizes commits that were rebased.
      const missing =
        other.git_commit === git_commit ? '' : await git(root, 'cherry', git_commit, other.git_commit);
      if (missing === undefined) return false;
      if (missing.includes('+') && !(await hasSquashed(root, git_commit, other.git_commit))) return false;
      if (other.dirty !== true || other.checkout === checkout) return true;
      // The other checkout can have committed its edits since.
      const log = await git(
        root,
        'log',
        '--raw',
        '--no-abbrev',
        '--format=',
        `${other.git_commit}..${git_commit}`,
        '--',
      );
      return other.edits?.every((hash) => log?.includes(` ${hash}`)) ?? false;
    },
  };
}
