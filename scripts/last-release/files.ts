/** Reads the last release from the git history. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commitOf } from '../lib/built-release.ts';
import { NEWEST_RELEASE } from '../lib/release-setup.ts';
import { command, root } from '../lib/workspace.mjs';

/** Returns a temporary directory with these paths of the last release. Ends the process if the history lacks that commit. */
export function lastReleaseWith(...paths: readonly string[]): string {
  const commit = commitOf(NEWEST_RELEASE);
  const directory = mkdtempSync(join(tmpdir(), 'pact-last-release-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const archive = join(directory, 'files.tar');
  command('git', ['archive', `--output=${archive}`, commit, ...paths]);
  command('tar', ['-xf', archive], { cwd: directory });
  return directory;
}

/** Returns the sections of the changelog or of the upgrade notes that are newer than the release in this directory. */
export function sectionsAfter(release: string, page: string): string {
  const manifest = readFileSync(join(release, 'apps/journal-server/package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { readonly version: string };
  const sections = readFileSync(join(root, page), 'utf8').split(/^## /mu).slice(1);
  const isNewer = (section: string): boolean =>
    section.slice(0, section.indexOf('\n')).localeCompare(version, 'en', { numeric: true }) > 0;
  return sections.filter(isNewer).join('');
}
