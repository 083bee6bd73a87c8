/** A directory without undeclared files.   */
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';
import { digestOf, OMITTED, PURGE } from '@pact-journal/boot-files/internal/protocol';
import { foldersOf } from '@pact-journal/boot-files/internal/translation';
import { say } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import { copyPath, saveRecords } from '../../state/records.ts';
import { atEntry } from '../../system/access/lookup.ts';
import { listFolder, removeFile, removeIfEmpty, statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { LATER, unless, type ItemKind } from '../kind.ts';
import { locator } from '../storage/locate.ts';
import { movePath } from './aside.ts';
import { touch } from './labels.ts';
import type { PathOriginal } from './originals.ts';
import { stateFrom } from '../../system/outlook.ts';
import { circumstancesOf, folderAt, prepareFolder } from './places.ts';
import { PATH_RULES } from './rules.ts';

/** A file that is left out, such as a broken template, is still declared. */
const declaredIn = cached(({ bundle }: Scene) => {
  const paths = bundle.items.map(({ type, name, key }) =>
    type === OMITTED.type ? name.replace(/^files /u, '') : key,
  );
  return { paths: new Set(paths), folders: foldersOf(paths) };
});

/** A declared subdirectory keeps its files, unless it is purged too. */
function undeclaredIn(scene: Scene, folder: string): readonly string[] {
  const { paths, folders } = declaredIn(scene);
  if (statOf(scene.host.root + folder)?.isDirectory() !== true || folderAt(scene, folder).isOutside)
    return [];
  return listFolder(scene.host.root + folder)
    .filter((name) => !name.startsWith('.pact-') && !paths.has(`${folder}/${name}`))
    .flatMap((name) =>
      folders.has(`${folder}/${name}`) ? undeclaredIn(scene, `${folder}/${name}`) : `${folder}/${name}`,
    );
}

/** It has a folder for each directory from which something was moved. */
export const purgedPath = ({ state }: Host, folder: string): string => `${state}/purged/${digestOf(folder)}`;

/**
 * Returns true if an entry of the `purged` directory can move to this path. A user can have put another directory there, in order to
 * receive private files, or to get files into another owner's directory.
 */
const canMerge = (purged: Stats, path: string): boolean =>
  atEntry(path, ({ directory: { controller, stat } }) => {
    if (controller === undefined) return true;
    const isAsPrivate = stat.gid === purged.gid && (stat.mode & ~purged.mode & 0o077) === 0;
    return stat.uid === purged.uid && (controller === purged.uid || isAsPrivate);
  });

/** `purgedParent` is set if the directory above `kept` was purged as a whole. */
async function bringBack(scene: Scene, kept: string, path: string, purgedParent?: Stats): Promise<void> {
  const { host, state } = scene;
  if (purgedParent !== undefined && !canMerge(purgedParent, host.root + path)) return;
  if (
    declaredIn(scene).paths.has(path) &&
    state.originals.get(path) === null &&
    statOf(kept)?.isDirectory() === false
  ) {
    // The file returns when the declaration of its path ends.
    removeFile(copyPath(host, path));
    await movePath(scene, kept, copyPath(host, path));
    state.originals.set(path, { isUnknown: false } satisfies PathOriginal);
    saveRecords(host, state);
  } else if (statOf(host.root + path) === undefined) {
    prepareFolder(scene, path);
    touch(host, path);
    await movePath(scene, kept, host.root + path);
  } else if ([kept, host.root + path].every((each) => statOf(each)?.isDirectory())) {
    await bringBackEntries(scene, kept, path, statOf(kept));
  }
}

async function bringBackEntries(scene: Scene, kept: string, path: string, purged?: Stats): Promise<void> {
  for (const name of listFolder(kept))
    if (!name.startsWith('.pact-')) await bringBack(scene, `${kept}/${name}`, `${path}/${name}`, purged);
  removeIfEmpty(kept);
}

export const purgeKind: ItemKind<{ readonly path: string }, readonly string[] | undefined, null> = {
  ...PATH_RULES,
  format: PURGE,
  owns: 'folder',
  declare: ({ key: path }) => ({ path }),
  observer:
    (scene) =>
    ({ path }) =>
      statOf(scene.host.root + path)?.isDirectory() === true ? undeclaredIn(scene, path) : undefined,
  fields: {
    path: (path, found) =>
      found === undefined
        ? 'the path is not a directory'
        : unless(
            found.length === 0,
            `has undeclared files: ${found
              .slice(0, 5)
              .map((each) => JSON.stringify(each.slice(path.length + 1)))
              .join(', ')}`,
          ),
  },
  // A partial bundle lacks the secrets in the folder.
  circumstances: ({ declared: { path }, scene }) =>
    scene.bundle.header.isPartial
      ? { obstacle: LATER }
      : circumstancesOf(scene, `${path}/file`, `purge ${path}`, null),
  async put({ declared: { path: folder }, scene }) {
    prepareFolder(scene, `${folder}/file`);
    const paths = undeclaredIn(scene, folder);
    const locate = locator(scene, paths);
    // The files of a mount below the directory would leave their file system.
    const { point } = locate(`${folder}/file`);
    const other = paths.map(locate).find((storage) => !storage.isOwn && storage.point !== point);
    if (other !== undefined)
      throw new Error(
        `${other.point} is another file system: declare it as a directory, with or without purge`,
      );
    for (const path of paths) {
      const [above, name] = [dirname(path).slice(folder.length), path.slice(dirname(path).length)];
      await movePath(
        scene,
        scene.host.root + path,
        `${purgedPath(scene.host, folder)}/in${encodeURIComponent(above)}${name}`,
      );
    }
  },
  foreseePut: ({ declared, scene }) =>
    undeclaredIn(scene, declared.path).map((path) => ({
      path,
      // A directory goes with all that is in it, so its path then leads nowhere.
      after: () =>
        statOf(scene.host.root + path)?.isDirectory() === true ? { target: '/dev/null' } : undefined,
    })),
  foreseeRestore({ declared: { path: folder }, scene: { host } }) {
    const store = purgedPath(host, folder);
    return listFolder(store).flatMap((above) =>
      listFolder(`${store}/${above}`)
        .map((name) => ({ name, path: `${folder}${decodeURIComponent(above.slice('in'.length))}/${name}` }))
        .filter(({ path }) => statOf(host.root + path) === undefined)
        .map(({ name, path }) => ({ path, after: () => stateFrom(host.root, `${store}/${above}/${name}`) })),
    );
  },
  async restore({ declared: { path: folder }, scene }) {
    const store = purgedPath(scene.host, folder);
    for (const above of listFolder(store)) {
      const path = folder + decodeURIComponent(above.slice('in'.length));
      prepareFolder(scene, `${path}/file`);
      if (statOf(scene.host.root + path)?.isDirectory() === true)
        await bringBackEntries(scene, `${store}/${above}`, path);
    }
    removeIfEmpty(store);
    if (statOf(store) !== undefined)
      say(`some names in ${folder} are taken, so their former files stay in ${store}`);
  },
};
