/** Fails if docs/api has lost a name or a member since the last release, unless a changeset names it. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removedNames } from './last-release/api-names.ts';
import { lastReleaseWith, sectionsAfter } from './last-release/files.ts';
import { root } from './lib/workspace.mjs';

const read = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');

const release = lastReleaseWith('docs/api', 'apps/journal-server/package.json');
// Raising the version moves the changesets to the changelog.
const announced = [
  ...globSync('.changeset/*.md', { cwd: root }).map((file) => read(join(root, file))),
  sectionsAfter(release, 'CHANGELOG.md'),
].join('\n');

for (const page of globSync('docs/api/*.md', { cwd: release }))
  for (const name of removedNames(read(join(release, page)), read(join(root, page)))) {
    if (announced.includes(`\`${name}\``)) continue;
    console.error(`${page}: the last release has \`${name}\`: keep it, or name it in a changeset`);
    process.exitCode = 1;
  }
