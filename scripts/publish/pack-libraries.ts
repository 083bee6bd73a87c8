/**
 * `pack-libraries.ts FOLDER`: writes the npm tarball of each library into FOLDER, and into FOLDER/NAME with those that it needs.
 * The workspace must be built.
 */
import { linkSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { command, fail } from '../lib/workspace.mjs';
import { PUBLISHED, stagePackages } from './stage.mjs';

const folder = resolve(process.argv[2] ?? fail('usage: pack-libraries.ts FOLDER', 2));
const staged = mkdtempSync(join(tmpdir(), 'pact-journal-pack-'));
process.on('exit', () => rmSync(staged, { recursive: true, force: true }));

stagePackages(staged, { raisesVersion: false });
// pnpm would replace these ranges in a random order. Lockfiles need the same bytes from every build.
// All packages have the same version.
for (const path of PUBLISHED) {
  const file = join(staged, path, 'package.json');
  const text = readFileSync(file, 'utf8');
  const { version } = JSON.parse(text) as { readonly version: string };
  writeFileSync(file, text.replaceAll('"workspace:*"', `"${version}"`));
}
rmSync(folder, { recursive: true, force: true });
command('pnpm', ['--filter=./packages/*', 'pack', '--pack-destination', folder], { cwd: staged });

for (const path of PUBLISHED.filter((each) => each.startsWith('packages/'))) {
  // The examples in its README can import other libraries.
  const imported =
    readFileSync(join(staged, path, 'README.md'), 'utf8').match(/(?<=from '@pact-journal\/)[\w-]+/gu) ?? [];
  const needed = new Set([basename(path), ...imported]);
  mkdirSync(join(folder, basename(path)));
  for (const name of needed) {
    const manifest = JSON.parse(readFileSync(join(staged, 'packages', name, 'package.json'), 'utf8')) as {
      readonly version: string;
      readonly dependencies?: object;
    };
    for (const other of Object.keys(manifest.dependencies ?? {}))
      if (other.startsWith('@pact-journal/')) needed.add(basename(other));
    const file = `pact-journal-${name}-${manifest.version}.tgz`;
    linkSync(join(folder, file), join(folder, basename(path), file));
  }
}
