/** Each release has one archive in `releases`, with `data`, `backup`, `spool` and `contents.json`. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

const FOLDER = join(import.meta.dirname, 'releases');
const ENDING = '.tar.gz';

const archiveOf = (release: string): string => join(FOLDER, `${release}${ENDING}`);

export const storedReleases = (): readonly string[] =>
  readdirSync(FOLDER).map((name) => basename(name, ENDING));

/** Writes all files of a release into `target`, which it creates. */
export function unpackRelease(release: string, target: string): void {
  mkdirSync(target, { recursive: true });
  execFileSync('tar', ['-xzf', archiveOf(release), '-C', target]);
}

/** Writes the contents of one folder of a release into `target`, which it creates. */
export function unpackFolder(release: string, folder: 'data' | 'backup', target: string): void {
  mkdirSync(target, { recursive: true });
  execFileSync('tar', ['-xzf', archiveOf(release), '-C', target, '--strip-components=1', folder]);
}

/** Stores the files in `source` as a release. The same files give the same archive. */
export function packRelease(release: string, source: string): void {
  const reproducible = [
    '--sort=name',
    '--mtime=2026-01-01T00:00Z',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
  ];
  const names = readdirSync(source).sort();
  execFileSync('tar', ['-czf', archiveOf(release), ...reproducible, '-C', source, ...names]);
}
