/**
 * `node scripts/surface.ts` checks that today's code keeps the public surface of every release.
 * `node scripts/surface.ts record NAME [CHECKOUT]` records a release. CHECKOUT must be installed, and defaults to this one.
 */
import { globSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fail, root, scriptArgs } from './lib/workspace.mjs';
import { findProblems } from './surface/check.ts';
import { collectSurface } from './surface/collect.ts';
import { parseExceptions } from './surface/exceptions.ts';
import {
  findDeprecatedImports,
  findExposedMembers,
  findInternalBreaks,
  findInternalExports,
  parseInternalNames,
} from './surface/internal-names.ts';
import {
  readLineRecords,
  readReleases,
  withRelease,
  writeLineRecords,
  writeReleases,
  type Release,
  type Surface,
} from './surface/records.ts';
import { internalLines } from './surface/types/exports.ts';

const folder = join(root, 'surface');
const [action, name = '', checkout, ...surplus] = scriptArgs();
if (action !== undefined && (action !== 'record' || !/^\w[\w.+-]*$/u.test(name) || surplus.length > 0))
  fail('usage: node scripts/surface.ts [record NAME [CHECKOUT]]', 2);

const scratch = mkdtempSync(join(tmpdir(), 'pact-surface-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));

const releases = readReleases(folder);
const { sources, ...surface } = collectSurface(realpathSync(checkout ?? root), scratch);
const internal = parseInternalNames(readFileSync(join(folder, 'internal-names.txt'), 'utf8'));
const internalFolder = join(folder, 'internal');
const internalRecords = readLineRecords(internalFolder);
const internalToday = new Set(internalLines(sources, internal));
if (action === undefined) {
  check(releases, surface);
  console.log(`the public surface of ${releases.map((each) => each.name).join(', ')} is unbroken`);
} else {
  // A new record must not turn a break into a contradiction between releases.
  if (checkout === undefined)
    check(
      releases.filter((each) => each.name !== name),
      surface,
    );
  writeReleases(folder, withRelease(releases, { name, ...surface }));
  writeLineRecords(internalFolder, withRelease(internalRecords, { name, lines: internalToday }));
  console.log(`recorded ${name}: ${String(surface.lines.size)} lines and the proto files`);
}

function check(against: readonly Release[], today: Surface): void {
  const exceptions = parseExceptions(readFileSync(join(folder, 'exceptions.txt'), 'utf8'));
  const files = globSync('{apps,packages,scripts}/**/*.{ts,tsx,mjs,cjs}', {
    cwd: root,
    exclude: (path) => /(?:^|\/)(?:node_modules|dist)$/u.test(path),
  });
  const problems = [
    ...findProblems(against, today, exceptions),
    ...findInternalBreaks(
      internalRecords.filter((each) => each.name !== name),
      internalToday,
    ),
    ...findExposedMembers(internalRecords.at(-1)?.lines ?? new Set(), internalToday, today.lines),
    ...findInternalExports(sources, internal),
    ...files.flatMap((file) => findDeprecatedImports(file, readFileSync(join(root, file), 'utf8'), internal)),
  ];
  if (problems.length === 0) return;
  console.log(problems.join('\n'));
  fail(
    `${String(problems.length)} problems with the public surface: see "The public surface" in docs/internals/releasing.md`,
  );
}
