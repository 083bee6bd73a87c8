/** Finds the store that keeps the original of a path. */
import { dirname, join } from 'node:path';
import type { Scene } from '../../scene.ts';
import type { MountEntry } from '../../system/access/mounts.ts';
import { STORE_NAME } from '../../system/access/resolver.ts';
import { bestEffort, ignoring, isWritable, realDirectory, statOf } from '../../system/files.ts';
import { folderAt } from '../paths/places.ts';
import { fileSystemAt, lastingAmong, readFileSystems } from './file-systems.ts';

export interface PathStorage {
  /** The mount point on the node. */
  readonly point: string;
  /** The folder of the store, which need not exist. Undefined if the state folder keeps the original. */
  readonly store: string | undefined;
  /** The node's state folder lasts as long as the path, but other nodes can use the path too. */
  readonly isOwn: boolean;
}

/** A user can make a folder with this name too. */
export function isOwnStore(store: string): boolean {
  const stat = ignoring(['EACCES'], () => statOf(store));
  return stat?.isDirectory() === true && stat.uid === process.getuid?.();
}

/** Returns a real folder and those above it, up to the mount point. */
const foldersUpTo = (point: string, folder: string): readonly string[] =>
  folder.length <= point.length ? [point] : [folder, ...foldersUpTo(point, dirname(folder))];

/** A file server has no mount for the folder that it exports, so it uses the store that its clients have made. */
function storeFor(folder: string, point: string, isLasting: boolean): string | undefined {
  const folders = foldersUpTo(point, folder);
  const found = folders.map((each) => join(each, STORE_NAME)).findLast(isOwnStore);
  return (
    found ?? (isLasting ? join(folders.findLast((each) => isWritable(each)) ?? point, STORE_NAME) : undefined)
  );
}

/** Returns the storage of each of these paths, and of other paths whose folders are mounted already. */
export function locator(scene: Scene, paths: readonly string[]): (path: string) => PathStorage {
  const { host } = scene;
  // A look into a folder can mount it.
  for (const folder of new Set(paths.map(dirname))) bestEffort(() => folderAt(scene, folder));
  let all = readFileSystems(host);
  let lasting = new Set<MountEntry | undefined>(lastingAmong(host, all));
  const points = new Set(all.map(({ point }) => point));
  const aboveMounts = new Set(all.map(({ point }) => dirname(point)));
  const known = new Map<string, readonly [PathStorage, MountEntry | undefined]>();
  const within = (folder: string): readonly [PathStorage, MountEntry | undefined] => {
    const mount = fileSystemAt(all, folder);
    const point =
      mount !== undefined && mount.point.length > host.root.length ? mount.point : host.root || '/';
    const store = storeFor(folder, point, lasting.has(mount));
    return [{ point: point.slice(host.root.length) || '/', store, isOwn: !lasting.has(mount) }, mount];
  };
  return (path) => {
    const folder = dirname(path);
    const { real, missing, isOutside } = folderAt(scene, folder);
    if (isOutside) return { point: '/', store: undefined, isOwn: true };
    const above = known.get(real) ?? within(real);
    known.set(real, above);
    if (missing.length > 0 || !(aboveMounts.has(real) || above[1]?.type === 'autofs')) return above[0];
    const own = join(real, path.slice(folder.length));
    const canBeMounted = points.has(own) || above[1]?.type === 'autofs';
    if (!canBeMounted || statOf(own)?.isSymbolicLink() === true) return above[0];
    // The path itself is a mount point, unless it is a file.
    if (realDirectory(own) === undefined) return above[0];
    all = readFileSystems(host);
    lasting = new Set(lastingAmong(host, all));
    return within(own)[0];
  };
}
