/** Changes paths of the node safely. Paths are absolute, without the root of an image. */
import { createHash } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import { DIRECTORY, PURGE, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { cached, type Scene } from '../../scene.ts';
import {
  bestEffort,
  createFile,
  makeOpenFolder,
  readBytes,
  readLines,
  readPieces,
  realDirectory,
  realPath,
  removeFile,
  removeIfEmpty,
  rename,
  statOf,
  syncPath,
  targetOf,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { moveAside } from '../../system/reserved-names.ts';
import { removeStaging } from '../../system/trees.ts';
import type { Circumstances } from '../kind.ts';
import { unmountedPoints } from '../mounts/mount-table.ts';
import { labelAs, touch } from './labels.ts';
import { setAttributes, type OwnerIds } from './owners.ts';

export const NOT_MOUNTED: Reason = { code: 'awaitsMount' };

/** Returns the SHA-256 of a file or the target of a link, and undefined for anything else. */
export function fingerprintOf(file: string): string | undefined {
  if (statOf(file)?.isFile() !== true) return targetOf(file);
  const sum = createHash('sha256');
  readPieces(file, (piece) => sum.update(piece));
  return sum.digest('hex');
}

interface Folder {
  /** Itself and its parents, if they are no folders yet. */
  readonly missing: readonly string[];
  /** A link in an image leads to this machine. */
  readonly isOutside: boolean;
  /** Itself or its nearest parent that exists, without links, and with the root of an image. */
  readonly real: string;
}

const knownFolders = cached<Scene, Map<string, Folder>>(() => new Map());
const noFolders = () => cached<Scene, Set<string>>(() => new Set());
let readyFolders = noFolders();

function readFolder(root: string, path: string): Folder {
  if (path === '/') return { missing: [], isOutside: false, real: root || '/' };
  const leaves = (real: string): boolean => !`${real}/`.startsWith(`${root}/`);
  const real = realDirectory(root + path);
  if (real !== undefined) return { missing: [], isOutside: leaves(real), real };
  const above = readFolder(root, dirname(path));
  const target = targetOf(root + path);
  return {
    missing: [path, ...above.missing],
    real: above.real,
    isOutside: above.isOutside || (target !== undefined && leaves(resolve(dirname(root + path), target))),
  };
}

export function folderAt(scene: Scene, path: string): Folder {
  const known = knownFolders(scene);
  return known.get(path) ?? (known.set(path, readFolder(scene.host.root, path)).get(path) as Folder);
}

/** A path on a file system that is not mounted must wait, because the mount would hide it. */
export function circumstancesOf<Original>(
  scene: Scene,
  path: string,
  subject: string,
  present: Original,
): Circumstances<Original> {
  if (scene.host.isOffline && /^\/(?:run|dev|proc|sys)\//u.test(path)) return { obstacle: NOT_MOUNTED };
  const isHidden = unmountedPoints(scene).some(({ point }) => `${path}/`.startsWith(`${point}/`));
  if (isHidden) return { obstacle: NOT_MOUNTED };
  const { missing, isOutside } = folderAt(scene, dirname(path));
  return isOutside ? {} : { present: [[subject, present]], newFolders: missing };
}

/** Programs that read whole folders skip names with a dot. Several nodes can share a folder. */
const temporaryName = cached(
  ({ header }: Bundle) => `.pact-new-${header.node.replaceAll(/[^A-Za-z\d]/gu, '-').slice(0, 200)}`,
);

const temporaryFor = (scene: Scene, path: string): string =>
  `${scene.host.root}${dirname(path)}/${temporaryName(scene.bundle)}`;

/** Deletes what a killed run has left next to a path. */
export function removeTemporary(scene: Scene, path: string): void {
  const temporary = temporaryFor(scene, path);
  if (folderAt(scene, dirname(path)).isOutside) return;
  const stat = statOf(temporary);
  if (stat?.isDirectory() === true) moveAside(temporary, stat);
  else if (stat !== undefined) removeFile(temporary);
  removeStaging(temporary);
}

/** Returns the owner of a real folder, if it is in that user's home directory. */
function homeAround({ root }: Host, real: string): OwnerIds | undefined {
  const uid = statOf(real)?.uid ?? 0;
  for (const [, , id, gid, , home = ''] of readLines(`${root}/etc/passwd`).map((line) => line.split(':'))) {
    const isOwner = uid > 0 && id === String(uid);
    if (isOwner && `${real}/`.startsWith(`${bestEffort(() => realDirectory(root + home)) ?? 'none'}/`))
      return { uid, gid: Number(gid) };
  }
  return undefined;
}

/** Creates the missing folders above a path. In a home directory, they belong to its user. */
export function prepareFolder(scene: Scene, path: string): void {
  const [{ host }, folder] = [scene, dirname(path)];
  if (readyFolders(scene).has(folder)) return;
  const { missing, isOutside, real } = readFolder(host.root, folder);
  if (isOutside) throw new Error('a link leads out of the root');
  for (const each of missing) touch(host, each);
  makeOpenFolder(host.root + folder, missing.length > 0 && host.isRoot ? homeAround(host, real) : undefined);
  removeTemporary(scene, path);
  readyFolders(scene).add(folder);
}

const CAUSES: Readonly<Partial<Record<string, string>>> = {
  EISDIR: 'the path is a directory',
  EBUSY:
    'the path is a bind mount, so it cannot be replaced: unmount it, or declare the file that is mounted there',
};

/** No program ever reads half of a file: `create` makes the new version under another name. */
export async function replacePath(
  scene: Scene,
  path: string,
  create: (temporary: string) => Promise<void> | void,
): Promise<void> {
  const { host } = scene;
  prepareFolder(scene, path);
  const temporary = temporaryFor(scene, path);
  try {
    await create(temporary);
    touch(host, path);
    await labelAs(host, temporary, path);
    rename(temporary, host.root + path);
  } catch (error) {
    bestEffort(() => removeTemporary(scene, path));
    const cause = CAUSES[(error as NodeJS.ErrnoException).code ?? ''];
    throw cause === undefined ? error : new Error(cause);
  }
}

/** Gives a file of the system a new text in Latin-1, with the same owner and mode. If the path is a link, its target changes. */
export async function rewriteSystemFile(scene: Scene, path: string, text: string): Promise<void> {
  const { root } = scene.host;
  const real = realPath(root + path) ?? root + path;
  if (!real.startsWith(`${root}/`)) throw new Error(`${path} is a link that leaves the image`);
  const stat = statOf(real);
  if (stat?.isFile() !== true) throw new Error(`${path} is not a regular file`);
  await replacePath(scene, real.slice(root.length), (temporary) =>
    createFile(temporary, (calls, descriptor) => {
      calls.write(descriptor, Buffer.from(text, 'latin1'));
      setAttributes(calls, descriptor, stat.mode, stat);
      calls.fsync(descriptor);
    }),
  );
  syncPath(dirname(real));
}

/** Returns the text for `rewriteSystemFile`, or undefined if the file is missing. */
export function readSystemFile({ root }: Host, path: string): string | undefined {
  const real = realPath(root + path);
  return real && readBytes(real, statOf(real)).toString('latin1');
}

/** A folder that this program has created goes with the last item in it. */
export function removeEmptyFolders(scene: Scene, below = ''): void {
  const { host, bundle, state } = scene;
  const declared = new Set(
    bundle.items.flatMap(({ type, key }) => (type === DIRECTORY.type || type === PURGE.type ? key : [])),
  );
  for (const folder of [...state.folders].sort().reverse())
    if (
      folder.startsWith(below) &&
      !declared.has(folder) &&
      bestEffort(() => readFolder(host.root, folder))?.isOutside === false
    )
      removeIfEmpty(host.root + folder);
  // Each observation has its own scene, and the steps that are still to come use these.
  readyFolders = noFolders();
}
