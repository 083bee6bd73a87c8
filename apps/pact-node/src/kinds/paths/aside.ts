/** Moves paths out of the way, and back. Nothing is deleted. */
import { mkdirSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { statOf, syncPath } from '../../system/files.ts';
import { stateFolderIn } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import { isWithin, readFileSystems } from '../storage/file-systems.ts';

/** Returns where a directory stays while a link takes its place. That is on the same file system. */
export const formerDirectory = (file: string): string =>
  join(dirname(file), `.pact-former-${basename(file).slice(0, 200)}`);

/** `to` appears whole or not at all. If it exists, the path gets another name next to it. */
export async function movePath(scene: Scene, from: string, to: string): Promise<void> {
  const real = join(realpathSync.native(dirname(from)), basename(from));
  const fixed = [
    ...readFileSystems(scene.host).map(({ point }) => point),
    stateFolderIn(scene.host.root),
    scene.host.state,
  ];
  if (fixed.some((point) => isWithin(point, real)))
    throw new Error(`${from} contains a mount point or the state of pact-node`);
  const target = statOf(to) === undefined ? to : `${formerDirectory(to)}-${String(scene.host.clock.nowMs())}`;
  mkdirSync(dirname(target), { recursive: true });
  try {
    renameSync(from, target);
  } catch (error) {
    // An overlay file system cannot rename the directories of its image either.
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
    const copy = join(dirname(target), '.pact-moving');
    rmSync(copy, { recursive: true, force: true });
    await mustRun(
      scene.host,
      'sh',
      ['-c', 'cp -a "$1" "$2" && sync -f "${2%/*}/" || { rm -rf "$2"; exit 1; }', 'sh', from, copy],
      { timeoutMs: Infinity },
    );
    renameSync(copy, target);
    syncPath(dirname(target));
    rmSync(from, { recursive: true });
  }
  say(`moved ${from} to ${target}`);
}
