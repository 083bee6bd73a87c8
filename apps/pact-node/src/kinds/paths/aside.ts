/** Moves paths out of the way, and back. Nothing is deleted. */
import { basename, dirname, join } from 'node:path';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { isWithin } from '../../system/access/mounts.ts';
import { makePrivateFolder, realDirectory, rename, statOf, syncPath } from '../../system/files.ts';
import { stateFolderIn } from '../../system/host.ts';
import { copy, removeTree } from '../../system/trees.ts';
import { readFileSystems } from '../storage/file-systems.ts';

/** Returns where a directory stays while a link takes its place. That is on the same file system. */
export const formerDirectory = (file: string): string =>
  join(dirname(file), `.pact-former-${basename(file).slice(0, 200)}`);

/** `to` appears whole or not at all. If it exists, the path gets another name next to it. */
export async function movePath(scene: Scene, from: string, to: string): Promise<void> {
  const real = join(realDirectory(dirname(from)) ?? dirname(from), basename(from));
  const fixed = [
    ...readFileSystems(scene.host).map(({ point }) => point),
    stateFolderIn(scene.host.root),
    scene.host.state,
  ];
  if (fixed.some((point) => isWithin(point, real)))
    throw new Error(`${from} contains a mount point or the state of pact-node`);
  const target = statOf(to) === undefined ? to : `${formerDirectory(to)}-${String(scene.host.clock.nowMs())}`;
  makePrivateFolder(dirname(target));
  try {
    rename(from, target);
  } catch (error) {
    // An overlay file system cannot rename the directories of its image either.
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
    const moving = join(dirname(target), '.pact-moving');
    removeTree(moving);
    if ((await copy(scene.host, from, moving)).isFile()) syncPath(moving);
    rename(moving, target);
    syncPath(dirname(target));
    removeTree(from);
  }
  say(`moved ${from} to ${target}`);
}
