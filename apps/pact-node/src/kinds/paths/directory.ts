/** Directories. */
import { DIRECTORY, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { changeAttributes, makeDirectory, realDirectory, statOf } from '../../system/files.ts';
import { canUsersReplace } from '../../system/trees.ts';
import { NotApplied, unless, type ItemKind } from '../kind.ts';
import { subjectOf } from '../mounts/covers.ts';
import { ATTRIBUTE_FIELDS, CHANGED, pathObserver, type OwnedPath, type PathFacts } from './attributes.ts';
import { refuseExposure } from './exposure.ts';
import { touch } from './labels.ts';
import { modeFor, unknownOwner, type OwnerIds } from './owners.ts';
import { circumstancesOf, prepareFolder } from './places.ts';
import { PATH_RULES } from './rules.ts';

/** Null if there was no directory. The new one then goes with the other new folders, unless programs have filled it. */
export type DirectoryOriginal = (OwnerIds & { readonly mode: number }) | null;

export const directoryKind: ItemKind<OwnedPath, PathFacts, DirectoryOriginal, ItemOf<typeof DIRECTORY>> = {
  ...PATH_RULES,
  format: DIRECTORY,
  owns: 'folder',
  comesFirst: true,
  declare: ({ path, mode, owner }) => ({ path, mode, owner }),
  observer: pathObserver,
  fields: { path: (_, { stat }) => unless(stat?.isDirectory() === true, CHANGED), ...ATTRIBUTE_FIELDS },
  circumstances({ item, declared: { path }, observed: { stat }, scene }) {
    // Entering the directory makes the node remember it, or refuse one that a user has moved here.
    if (stat?.isDirectory() === true && canUsersReplace(scene.host.root + path))
      realDirectory(scene.host.root + path);
    const present =
      stat?.isDirectory() === true ? { mode: stat.mode & 0o7777, uid: stat.uid, gid: stat.gid } : null;
    const found = circumstancesOf(scene, path, `directory ${subjectOf(item)}`, present);
    return present === null && found.newFolders !== undefined
      ? { ...found, newFolders: [path, ...found.newFolders] }
      : found;
  },
  async put(sight) {
    const {
      declared: { path, mode, owner },
      observed: { ids },
      scene,
    } = sight;
    const folder = scene.host.root + path;
    prepareFolder(scene, path);
    touch(scene.host, path);
    if (statOf(folder) === undefined) makeDirectory(folder);
    const stat = statOf(folder);
    if (stat?.isDirectory() !== true) throw new Error('the path is not a directory');
    await refuseExposure(sight, stat, { ...ids, mode: modeFor(mode, ids) });
    changeAttributes(folder, stat, ids, modeFor(mode, ids));
    if (ids === undefined) throw new NotApplied(unknownOwner(owner));
  },
  async restore(sight, [original]) {
    const {
      declared: { path },
      scene,
    } = sight;
    const stat = statOf(scene.host.root + path);
    if (!original || stat?.isDirectory() !== true) return;
    prepareFolder(scene, path);
    await refuseExposure(sight, stat, original);
    changeAttributes(scene.host.root + path, stat, original, original.mode);
  },
};
