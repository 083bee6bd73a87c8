/**
 * Builds the pact-node package for the suites that install it. The program is built from the sources each time. Only the
 * compression, which takes most of the time, is skipped if the previous package has the same contents.
 */
import { hash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { command, fail, pinnedNode, root, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { writeDeb } from '../../scripts/packaging/deb.ts';
import { stageNode } from '../../scripts/packaging/node-package.ts';

const CACHE = join(root, 'node_modules', '.cache', 'node-deb');
const LIST_CONTENTS = String.raw`find "$@" -printf '%p %y %m %l\n' -type f -exec sha1sum {} + | sort`;

/** Writes the package to `directory`, and returns its path. Suites that run at the same time take turns. */
export function writeNodeDeb(directory: string): string {
  mkdirSync(CACHE, { recursive: true });
  return command('flock', [
    CACHE,
    pinnedNode(),
    ...sourceArgs('tests/cluster/node-deb.ts', directory),
  ]).trim();
}

function buildOrReuse(directory: string): string {
  const [scratch, newest] = [join(CACHE, 'scratch'), join(CACHE, 'newest')];
  rmSync(scratch, { recursive: true, force: true });
  const contents = stageNode(join(scratch, 'files'), '0.0.0');
  const listing = command('sh', ['-c', LIST_CONTENTS, 'sh', contents.files, 'scripts/packaging']);
  const cached = join(newest, hash('sha256', JSON.stringify([contents, listing])));
  if (!existsSync(cached)) {
    const output = join(scratch, 'output');
    rmSync(newest, { recursive: true, force: true });
    for (const each of [newest, output]) mkdirSync(each);
    writeDeb(contents, output);
    renameSync(output, cached);
  }
  rmSync(scratch, { recursive: true });
  const name = readdirSync(cached)[0] ?? fail(`${cached} is empty: delete it`);
  copyFileSync(join(cached, name), join(directory, name));
  return join(directory, name);
}

if (import.meta.main) console.log(buildOrReuse(process.argv[2] ?? fail('usage: node-deb.ts DIRECTORY', 2)));
