/** Files, links, and paths that must not exist. */
import type { Stats } from 'node:fs';
import { ABSENT, FILE, LINK, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { cached, type Scene } from '../../scene.ts';
import {
  bestEffort,
  changeAttributes,
  createFile,
  hasContent,
  makeLink,
  removeFile,
  statOf,
  targetOf,
} from '../../system/files.ts';
import { checkCandidate, withCommands } from '../commands/declared.ts';
import { NotApplied, unless, type Circumstances, type ItemKind, type Sight } from '../kind.ts';
import { subjectOf } from '../mounts/covers.ts';
import { leftByArchives } from './archives.ts';
import { formerDirectory, movePath } from './aside.ts';
import { ATTRIBUTE_FIELDS, CHANGED, pathObserver, type OwnedPath, type PathFacts } from './attributes.ts';
import { hasSelinux, labelTouched } from './labels.ts';
import {
  copyOriginals,
  foreseeRestoredPath,
  keepManualVersion,
  keepPath,
  restorePath,
  type PathOriginal,
} from './originals.ts';
import { setAttributes, unknownOwner } from './owners.ts';
import {
  circumstancesOf,
  prepareFolder,
  removeEmptyFolders,
  removeTemporary,
  replacePath,
} from './places.ts';
import { isSecret, PATH_RULES } from './rules.ts';

const IS_DIRECTORY = 'the path is a directory';

interface Place {
  readonly path: string;
}

interface Found {
  readonly stat: Stats | undefined;
}

export const PATH_METHODS = {
  ...PATH_RULES,
  circumstances: ({
    item,
    declared: { path },
    observed: { stat },
    scene,
  }: Sight<Place, Found>): Circumstances<PathOriginal> =>
    circumstancesOf(
      scene,
      path,
      subjectOf(item),
      stat?.isDirectory() === false ? { isUnknown: false } : null,
    ),
  keep: keepPath,
  keepTogether: copyOriginals,
  accept: ({ declared, scene }: Sight<Place, Found>): void => removeTemporary(scene, declared.path),
  restore: restorePath,
  foreseeRestore: foreseeRestoredPath,
};

/** What this run has written need not be read again, unless something else has written to it since. */
const written = cached<Scene['state'], Map<string, Pick<Stats, 'ino' | 'mtimeMs'>>>(() => new Map());

/** Its hooks serve all kinds of paths. */
export const fileKind: ItemKind<
  OwnedPath & { readonly content: Buffer | undefined },
  PathFacts & { readonly isEqual: boolean },
  PathOriginal,
  ItemOf<typeof FILE>
> = {
  ...PATH_METHODS,
  format: FILE,
  staysIfLeftOut: (item) => !isSecret(item),
  derive: withCommands,
  leftOver: leftByArchives,
  afterEndings: removeEmptyFolders,
  afterSteps: labelTouched,
  declare: ({ path, sha256, mode, owner }, { bundle }) => ({
    path,
    content: bundle.contents.get(sha256),
    mode,
    owner,
  }),
  async observer(scene, all) {
    const observe = await pathObserver(scene, all);
    const own = written(scene.state);
    return (file, item) => {
      const { path, content } = file;
      const { stat, ids, isMislabeled } = observe(file);
      const ours = own.size === 0 ? undefined : own.get(item.line);
      const isEqual =
        stat?.isFile() === true &&
        stat.size === content?.length &&
        ((ours?.ino === stat.ino && ours.mtimeMs === stat.mtimeMs) ||
          hasContent(scene.host.root + path, content));
      return { stat, ids, isMislabeled, isEqual };
    };
  },
  fields: {
    path: (_, { stat }) => unless(stat?.isDirectory() !== true, IS_DIRECTORY),
    content: (_, { isEqual }) => unless(isEqual, CHANGED),
    ...ATTRIBUTE_FIELDS,
  },
  isAsSeen({ declared: { path, owner }, observed: { stat }, scene: { host } }) {
    // Other files decide about the ID of a name, and about a label.
    const now =
      /^\d+:\d+$/u.test(owner) && !hasSelinux(host) ? bestEffort(() => statOf(host.root + path)) : undefined;
    return (
      now !== undefined && now.ino === stat?.ino && now.size === stat.size && now.ctimeMs === stat.ctimeMs
    );
  },
  foreseePut: ({ declared: { path, content, mode }, observed: { ids } }) => [
    { path, access: { mode, uid: 0, gid: 0, ...ids }, after: (before) => content ?? before },
  ],
  async put(sight) {
    const {
      declared: { path, content, mode, owner },
      observed: { stat, ids, isEqual },
      scene,
    } = sight;
    if (content === undefined) throw new Error('the bundle lacks its content');
    // An unknown owner must not cause a restart at each attempt.
    if (ids === undefined && isEqual) throw new NotApplied(unknownOwner(owner));
    if (stat !== undefined) keepManualVersion(sight);
    await replacePath(scene, path, async (temporary) => {
      createFile(temporary, (calls, descriptor) => {
        calls.write(descriptor, content);
        const { ino, mtimeMs, uid, gid } = calls.fstat(descriptor);
        setAttributes(calls, descriptor, mode, ids?.uid === uid && ids.gid === gid ? 'same' : ids);
        // A job can write within the same tick of the clock.
        if (sight.item.jobs.length === 0) written(scene.state).set(sight.item.line, { ino, mtimeMs });
        // A boot can need a file that the image has. It repairs a new one by itself.
        if (stat !== undefined) calls.fsync(descriptor);
      });
      await checkCandidate(scene, sight.item, temporary);
    });
    if (ids === undefined) throw new NotApplied(unknownOwner(owner), true);
  },
};

export const linkKind: ItemKind<
  Place & { readonly target: string },
  Found & { readonly target: string | undefined },
  PathOriginal,
  ItemOf<typeof LINK>
> = {
  ...PATH_METHODS,
  format: LINK,
  redirects: ['put', 'restore'],
  declare: ({ path, target }) => ({ path, target }),
  observer:
    ({ host: { root } }) =>
    ({ path }) => ({ stat: statOf(root + path), target: targetOf(root + path) }),
  fields: {
    path: (_, { stat }) => unless(stat?.isDirectory() !== true, IS_DIRECTORY),
    target: (target, present) => unless(target === present.target, CHANGED),
  },
  foreseePut: ({ declared: { path, target } }) => [{ path, after: () => ({ target }) }],
  async put(sight) {
    const {
      declared: { path, target },
      scene,
    } = sight;
    keepManualVersion(sight);
    await replacePath(scene, path, async (temporary) => {
      const file = scene.host.root + path;
      if (statOf(file)?.isDirectory() === true) await movePath(scene, file, formerDirectory(file));
      makeLink(target, temporary);
      const made = statOf(temporary);
      // A folder can pass its group on.
      if (made?.uid === 0 && made.gid !== 0 && made.isSymbolicLink())
        changeAttributes(temporary, made, { uid: 0, gid: 0 });
    });
  },
};

/** A file that has appeared since the removal is not ours. */
const hasAppeared = ({ item, observed, scene }: Sight<Place, Found>): boolean =>
  observed.stat !== undefined && scene.state.records.get(item.id)?.replaces !== undefined;

export const absentKind: ItemKind<Place, Found, PathOriginal> = {
  ...PATH_METHODS,
  format: ABSENT,
  owns: 'absence',
  declare: ({ key: path }) => ({ path }),
  observer:
    ({ host: { root } }) =>
    ({ path }) => ({ stat: statOf(root + path) }),
  fields: { path: (_, { stat }) => unless(stat === undefined, CHANGED) },
  circumstances: (sight) => ({ ...PATH_METHODS.circumstances(sight), newFolders: [] }),
  put(sight) {
    const {
      declared: { path },
      observed: { stat },
      scene,
    } = sight;
    if (stat?.isDirectory() === true) throw new Error(IS_DIRECTORY);
    keepManualVersion(sight);
    prepareFolder(scene, path);
    removeFile(scene.host.root + path);
  },
  async restore(sight, originals) {
    if (!hasAppeared(sight)) await restorePath(sight, originals);
  },
  foreseePut: ({ declared: { path } }) => [{ path, after: () => undefined }],
  foreseeRestore: (sight, originals) => (hasAppeared(sight) ? [] : foreseeRestoredPath(sight, originals)),
};
