/**
 * `pnpm test:long undo`: makes random changes on nodes with real systemd, ends them, and compares each node with its first
 * record. It shares no code with pact-node. This part builds the image, and then starts run.ts in separate namespaces.
 */
import { join } from 'node:path';
import { precompileServer } from '../cluster/members.ts';
import { writeNodeDeb } from '../cluster/node-deb.ts';
import { createSandbox, runInSandbox } from '../cluster/sandbox.ts';
import { builtRelease } from '../../scripts/lib/built-release.ts';
import { command, pinnedNode, scriptArgs, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { writeDeb } from '../../scripts/packaging/deb.ts';
import { stageNode } from '../../scripts/packaging/node-package.ts';
import { buildImage } from './image.ts';
import { readOptions } from './options.ts';
import { buildPlanted } from './plants.ts';

const options = readOptions(scriptArgs());
const directory = createSandbox('pact-undo-');
command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', join(directory, 'pact-journal.mjs')));
precompileServer([join(directory, 'pact-journal.mjs')]);
buildImage(join(directory, 'image'), options.deb ?? buildPackage());
// The sandbox has no network.
if (options.upgradeNumbers.length > 0) builtRelease(options.release);
process.exitCode = await runInSandbox('tests/undo/run.ts', directory);

function buildPackage(): string {
  if (options.plant === undefined) return writeNodeDeb(directory);
  const contents = stageNode(join(directory, 'package'), '0.0.0');
  buildPlanted(options.plant, join(directory, 'planted'), join(contents.files, 'usr/lib/pact-node'));
  return writeDeb(contents, directory);
}
