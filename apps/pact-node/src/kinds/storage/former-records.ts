/** Moves an original from the node's state folder to the store of its path. Versions up to 0.11 have kept all originals on the node. */
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  ABSENT,
  digestOf,
  DIRECTORY,
  EDIT,
  FILE,
  parseItem,
  PURGE,
} from '@pact-journal/boot-files/internal/protocol';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { copyPath, type ItemRecord } from '../../state/records.ts';
import { isWithin } from '../../system/access/mounts.ts';
import {
  listFolder,
  makePrivateFolder,
  readBytes,
  removeFile,
  removeIfEmpty,
  rename,
  statOf,
  syncPath,
  writeDurably,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { copy, removeTree } from '../../system/trees.ts';
import { formerFields } from '../kind.ts';
import { subjectOf, withoutCover } from '../mounts/covers.ts';
import { movePath } from '../paths/aside.ts';
import type { DirectoryOriginal } from '../paths/directory.ts';
import { editsPath } from '../paths/edit.ts';
import { syncFile } from '../paths/originals.ts';
import { findOwners } from '../paths/owners.ts';
import { fingerprintOf } from '../paths/places.ts';
import { purgedPath } from '../paths/purge.ts';
import { declaredFingerprint } from '../paths/rules.ts';
import { lookAgain, type StoredPath } from './shared-steps.ts';
import { isReadOnly, withStoreLock } from './store-lock.ts';
import { saveHeld } from './store.ts';

function summaryOf(file: string): readonly unknown[] {
  const stat = statOf(file);
  return [fingerprintOf(file), stat?.mode, stat?.uid, stat?.gid];
}

/** Returns true if the node has found the path as it is declared. Another node can have changed it, and even restored it since. */
async function wasAsDeclared(scene: Scene, { line, progress }: ItemRecord): Promise<boolean> {
  if (progress !== 'done') return false;
  const item = parseItem(line);
  const subject = subjectOf(item);
  const kept = scene.state.originals.get(subject) ? copyPath(scene.host, subject) : undefined;
  async function has(
    found: Partial<DirectoryOriginal> | undefined,
    { mode, owner }: { readonly mode: number | undefined; readonly owner: string },
  ): Promise<boolean> {
    const [ids, [user, group]] = [(await findOwners(scene.host, [owner])).get(owner), owner.split(':')];
    return (
      (mode === undefined || ((found?.mode ?? -1) & 0o7777) === mode) &&
      (!user || found?.uid === ids?.uid) &&
      (!group || found?.gid === ids?.gid)
    );
  }
  const [edit, directory, file] = [EDIT.read(item), DIRECTORY.read(item), FILE.read(item)];
  if (item.type === ABSENT.type) return kept === undefined;
  if (edit) return has(formerFields(scene, item), edit);
  if (directory)
    return has(scene.state.originals.get(`directory ${subject}`) as DirectoryOriginal, directory);
  if (kept === undefined || fingerprintOf(kept) !== (declaredFingerprint(item) ?? '')) return false;
  return file === undefined || has(statOf(kept), file);
}

/** The copy is durable when this returns. */
async function copyInto(host: Host, from: string, to: string): Promise<void> {
  const temporary = `${host.state}/originals/new`;
  for (const file of [temporary, to]) makePrivateFolder(dirname(file));
  removeTree(temporary);
  await copy(host, from, temporary);
  syncFile(temporary);
  rename(temporary, to);
  syncPath(dirname(to));
}

/**
 * Decides between nodes that have begun with the same commit. Only the first one has seen the original: no file, or the older
 * one. That is a guess, so the store keeps the other copy too. `own`: the node's copy, if it has found a file.
 */
async function winsTie(
  { host, state }: Scene,
  { item, declared }: StoredPath,
  own?: string,
): Promise<boolean> {
  const other = state.originals.get(declared.path) ? copyPath(host, declared.path) : undefined;
  const [ownTime = 0, otherTime = 0] = [own, other].map((file) =>
    file === undefined ? -Infinity : statOf(file)?.mtimeMs,
  );
  const [winner, loser] = ownTime < otherTime ? [own, other] : [other, own];
  if (loser !== undefined && (winner === undefined || fingerprintOf(winner) !== fingerprintOf(loser))) {
    const kept = `${host.state}/manual/${item.id}-${digestOf(String(fingerprintOf(loser)))}`;
    await copyInto(host, loser, kept);
    say(`nodes have different originals of ${declared.path}: the newer one is now ${kept}`);
  }
  return ownTime < otherTime;
}

/**
 * Each node has its own idea of the original. One that has come later, or has rebooted, took a declared state for it. So a node
 * offers only what differs from the present and the declared state, and the oldest offer wins.
 */
export async function moveToStore(stored: StoredPath, record: ItemRecord): Promise<void> {
  const { kind, item, store, scene: own } = stored;
  const [shared, path] = [withoutCover(item), item.key];
  const subjects = record.subjects.filter((subject) => own.state.originals.has(subject));
  const inStore = (subject: string): string => subject.replace(subjectOf(item), () => path);
  const [kept, purged] = [copyPath(own.host, subjectOf(item)), purgedPath(own.host, path)];
  const hasCopy = subjects.includes(subjectOf(item)) && own.state.originals.get(subjectOf(item)) !== null;
  const hasEdits = statOf(editsPath(own.host, item)) !== undefined;
  const folders = item.type === PURGE.type ? listFolder(purged) : [];
  const { present = [] } = kind.circumstances?.(await lookAgain(stored, false)) ?? {};
  const differs =
    (hasCopy && !isDeepStrictEqual(summaryOf(kept), summaryOf(own.host.root + path))) ||
    present.some(([subject, now]) =>
      subjects.some(
        (each) => inStore(each) === subject && !isDeepStrictEqual(own.state.originals.get(each), now),
      ),
    );
  if (!hasEdits && folders.length === 0 && (!differs || (await wasAsDeclared(own, record)))) return;

  async function work(): Promise<void> {
    const { scene } = await lookAgain(stored, true);
    const { host, state } = scene;
    const known = state.records.get(shared.id);
    const isTie = record.began === known?.began && subjects.includes(subjectOf(item));
    const isOldest = isTie
      ? await winsTie(scene, stored, hasCopy ? kept : undefined)
      : record.began < (known?.began ?? Infinity);
    if (isOldest) {
      if (hasCopy) await copyInto(host, kept, copyPath(host, path));
      if (hasEdits) {
        makePrivateFolder(`${host.state}/edits`);
        writeDurably(editsPath(host, shared), readBytes(editsPath(own.host, item)));
      }
      for (const subject of subjects) state.originals.set(inStore(subject), own.state.originals.get(subject));
      const { origin, began, progress, replaces } = record;
      const all = [...new Set([...subjects.map(inStore), ...(known?.subjects ?? [])])];
      state.records.set(shared.id, {
        line: shared.line,
        origin,
        progress,
        replaces,
        ...known,
        began,
        subjects: all,
      });
    }
    for (const folder of own.state.folders) if (isWithin(path, folder)) state.folders.add(folder);
    saveHeld(scene, shared);
    for (const folder of folders) {
      for (const name of listFolder(`${purged}/${folder}`).filter((each) => each !== '.pact-moving'))
        await movePath(own, `${purged}/${folder}/${name}`, `${purgedPath(host, path)}/${folder}/${name}`);
      removeIfEmpty(`${purged}/${folder}`);
    }
    removeIfEmpty(purged);
    removeFile(editsPath(own.host, item));
  }
  await withStoreLock(own, store, { isNeeded: () => true, work }).catch((error: unknown) => {
    // A node that can only read there has changed nothing.
    if (!isReadOnly(error)) throw error;
  });
}
