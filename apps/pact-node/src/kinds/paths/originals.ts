/** Keeps and restores what a file, a link or an absent file has replaced. */
import { basename, dirname } from 'node:path';
import {
  digestOf,
  FILE,
  INITIAL,
  parseItem,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { messageOf, say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { copyPath } from '../../state/records.ts';
import {
  createFile,
  makePrivateFolder,
  readPieces,
  removeFile,
  rename,
  setTimes,
  statOf,
  syncPath,
  targetOf,
} from '../../system/files.ts';
import { stateFolderIn, type Host } from '../../system/host.ts';
import { inBatches } from '../../system/programs.ts';
import { copy, isPlainPath, removeTree } from '../../system/trees.ts';
import { hasMasked } from '../../units/memory.ts';
import { formerRecords } from '../accounts/removed.ts';
import { NotApplied, type Sight } from '../kind.ts';
import { subjectOf } from '../mounts/covers.ts';
import { committedPaths, isDelivered, isGenerated, isSecretOfArchive } from './archives.ts';
import { formerDirectory } from './aside.ts';
import { stateFrom, type PathChange } from '../../system/outlook.ts';
import { fingerprintOf, prepareFolder, removeEmptyFolders, removeTemporary, replacePath } from './places.ts';
import { declaredFingerprint, isSecret } from './rules.ts';

/** Null if there was nothing. Otherwise there is a copy. If `isUnknown`, that copy came from the journal too. */
export type PathOriginal = { readonly isUnknown: boolean } | null;

type PathSight = Sight<{ readonly path: string }, unknown>;

export function syncFile(file: string): void {
  if (statOf(file)?.isFile() === true) syncPath(file);
}

/** Copies the subjects that are paths. The copies are durable when this returns. Returns the error for each one that it could not copy. */
export async function copyOriginals(
  host: Host,
  subjects: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const failures = new Map<string, string>();
  const folder = `${host.state}/originals/new`;
  for (const batch of inBatches(subjects.filter((subject) => subject.startsWith('/')))) {
    removeTree(folder);
    makePrivateFolder(folder);
    // One process copies all that have different names, and need no protection from users or a file server.
    const files = batch
      .map((path) => host.root + path)
      .filter((file) => [file, folder].every((each) => isPlainPath(each)));
    const together = new Map(files.map((file) => [basename(file), file]));
    if (
      files.length > 0 &&
      (await host.programs.run('cp', ['-a', '--', ...together.values(), folder])).status !== 0
    )
      together.clear();
    for (const path of batch) {
      const kept = copyPath(host, path);
      try {
        removeTree(kept);
        if (together.get(basename(path)) === host.root + path) rename(`${folder}/${basename(path)}`, kept);
        else if ((await copy(host, host.root + path, kept)).isDirectory())
          throw new Error('the path is a directory');
        syncFile(kept);
      } catch (error) {
        failures.set(path, messageOf(error));
      }
    }
    syncPath(dirname(folder));
  }
  return failures;
}

/** A file in a folder such as sudoers.d is an addition, unless a package has it. Any other file can have replaced one. */
async function isAddition({ root, programs }: Host, path: string): Promise<boolean> {
  return (
    dirname(path).endsWith('.d') &&
    (await programs.run('dpkg-query', [`--admindir=${root}/var/lib/dpkg`, '--search', path])).status !== 0 &&
    (await programs.run('rpm', [`--root=${root}/`, '--query', '--file', path])).status !== 0
  );
}

function isOwnMask({ host, state }: Scene, path: string): boolean {
  if (dirname(path) !== '/etc/systemd/system' || targetOf(host.root + path) !== '/dev/null') return false;
  return hasMasked(state.records.get(`unit-${digestOf(basename(path))}`));
}

/** What an archive has brought, or an administrator has committed on the node, is no original. */
export async function keepPath(
  { item, declared: { path }, scene }: PathSight,
  present: PathOriginal,
  isAsDeclared: boolean,
): Promise<PathOriginal> {
  if (
    present === null ||
    isGenerated(scene, path) ||
    isOwnMask(scene, path) ||
    isSecretOfArchive(scene, path)
  )
    return null;
  if (!isDelivered(scene, path) && !(isAsDeclared && committedPaths(scene).has(path))) return present;
  return isSecret(item) || (await isAddition(scene.host, path)) ? null : { isUnknown: true };
}

/** Returns the item of one of these types that the path had when the run began. */
export function formerItem({ state }: Scene, path: string, ...types: readonly string[]): BundleItem {
  const record = types.map((type) => formerRecords(state).get(`${type}-${digestOf(path)}`)).find(Boolean);
  return parseItem(record?.replaces ?? record?.line ?? '');
}

/**
 * Keeps the last manual version of a declared file, unless it is a secret. Users work on the paths of a store, so it keeps each
 * version, and also a file that has taken the place of a link or of nothing.
 */
export function keepManualVersion({ item, declared: { path }, scene }: PathSight): void {
  const { host, state } = scene;
  const replaces = state.records.get(item.id)?.replaces;
  const applied = replaces === undefined ? formerItem(scene, path, INITIAL.type) : parseItem(replaces);
  const [file, isStore] = [host.root + path, host.state !== stateFolderIn(host.root)];
  const isKept = isStore
    ? ![applied, item].some(isSecret)
    : (FILE.read(applied) ?? INITIAL.read(applied))?.isSecret === false;
  if (!isKept || statOf(file)?.isFile() !== true) return;
  const others = isStore ? Array.from(state.records.values(), ({ line }) => parseItem(line)) : [];
  const versions = [applied, item, ...others.filter(({ key }) => key === path)].map(declaredFingerprint);
  const present = fingerprintOf(file);
  if ([...versions, fingerprintOf(copyPath(host, subjectOf(item)))].includes(present)) return;
  const kept = `${host.state}/manual/${item.id}${isStore ? `-${String(present).slice(0, 12)}` : ''}`;
  makePrivateFolder(dirname(kept));
  removeFile(kept);
  createFile(kept, (calls, descriptor) => readPieces(file, (piece) => calls.write(descriptor, piece)));
  if (isStore) for (const each of [kept, dirname(kept)]) syncPath(each);
  say(`${path} was changed by hand: that version is now ${kept}`);
}

export function foreseeRestoredPath(
  { item, declared: { path }, scene: { host } }: PathSight,
  [original]: readonly PathOriginal[],
): readonly PathChange[] {
  if (original === undefined || (original?.isUnknown === true && !isSecret(item))) return [];
  if (original?.isUnknown === true) return [{ path, after: () => undefined }];
  const source = original === null ? formerDirectory(host.root + path) : copyPath(host, subjectOf(item));
  return [{ path, after: () => stateFrom(host.root, source) }];
}

export async function restorePath(sight: PathSight, [original]: readonly PathOriginal[]): Promise<void> {
  const {
    item,
    declared: { path },
    scene,
  } = sight;
  const [file, kept] = [scene.host.root + path, copyPath(scene.host, subjectOf(item))];
  removeTemporary(scene, path);
  // The file can have become a secret after its original was kept.
  if (original?.isUnknown === true && !isSecret(item)) {
    const present = fingerprintOf(file);
    if (present === undefined || ![fingerprintOf(kept), declaredFingerprint(item)].includes(present)) return;
    throw new NotApplied({
      code: 'ended',
      detail: ', and its former version is unknown: replace or delete it',
    });
  }
  keepManualVersion(sight);
  if (original?.isUnknown === false) {
    if (statOf(file)?.isDirectory() === true) removeEmptyFolders(scene, path);
    await replacePath(scene, path, async (temporary) => {
      await copy(scene.host, kept, temporary);
      setTimes(temporary, scene.host.clock.nowMs());
      syncFile(temporary);
    });
  } else if (original !== undefined && statOf(file)?.isDirectory() === false) {
    prepareFolder(scene, path);
    removeFile(file);
  }
  if (original === null && statOf(file) === undefined && statOf(formerDirectory(file)) !== undefined)
    rename(formerDirectory(file), file);
  // The copy goes next, so a power cut must not take this back.
  if (original !== undefined && statOf(dirname(file)) !== undefined) syncPath(dirname(file));
}
