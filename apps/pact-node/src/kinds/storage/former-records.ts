/** Moves an original from the node's state folder to the store of its path. Versions up to 0.11 have kept all originals on the node. */
import { mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { listFolder } from '@pact-journal/host-capture/internal/readers';
import { copyPath, type ItemRecord } from '../../state/records.ts';
import { statOf, syncPath, writeDurably } from '../../system/files.ts';
import { subjectOf, withoutCover } from '../mounts/covers.ts';
import { movePath } from '../paths/aside.ts';
import { editsPath } from '../paths/edit.ts';
import { copy, syncFile } from '../paths/originals.ts';
import { fingerprintOf, removeIfEmpty } from '../paths/places.ts';
import { purgedPath } from '../paths/purge.ts';
import { isWithin } from './file-systems.ts';
import { lookAgain, type StoredPath } from './shared-steps.ts';
import { isReadOnly, withStoreLock } from './store-lock.ts';
import { saveHeld } from './store.ts';

function summaryOf(file: string): readonly unknown[] {
  const stat = statOf(file);
  return [fingerprintOf(file), stat?.mode, stat?.uid, stat?.gid];
}

/**
 * Each node has its own idea of the original. One that has come later, or has rebooted, took a declared state for it. So a node
 * offers only what differs from the present state, and the oldest offer wins.
 */
export async function moveToStore(stored: StoredPath, record: ItemRecord): Promise<void> {
  const { kind, item, store, scene: own } = stored;
  const [shared, [path = '']] = [withoutCover(item), item.args];
  const subjects = record.subjects.filter((subject) => own.state.originals.has(subject));
  const inStore = (subject: string): string => subject.replace(subjectOf(item), () => path);
  const [kept, purged] = [copyPath(own.host, subjectOf(item)), purgedPath(own.host, path)];
  const hasCopy = subjects.includes(subjectOf(item)) && own.state.originals.get(subjectOf(item)) !== null;
  const hasEdits = statOf(editsPath(own.host, item)) !== undefined;
  const folders = item.type === 'purge' ? listFolder(purged) : [];
  const { present = [] } = kind.circumstances?.(await lookAgain(stored, false)) ?? {};
  const isNews =
    hasEdits ||
    folders.length > 0 ||
    (hasCopy && !isDeepStrictEqual(summaryOf(kept), summaryOf(own.host.root + path))) ||
    present.some(([subject, now]) =>
      subjects.some(
        (each) => inStore(each) === subject && !isDeepStrictEqual(own.state.originals.get(each), now),
      ),
    );
  if (!isNews) return;

  async function work(): Promise<void> {
    const { scene } = await lookAgain(stored, true);
    const { host, state } = scene;
    const known = state.records.get(shared.id);
    if (known === undefined || record.began < known.began) {
      if (hasCopy) {
        const [target, temporary] = [copyPath(host, path), `${host.state}/originals/new`];
        mkdirSync(`${host.state}/originals`, { recursive: true });
        rmSync(temporary, { recursive: true, force: true });
        await copy(kept, temporary);
        syncFile(temporary);
        renameSync(temporary, target);
        syncPath(`${host.state}/originals`);
      }
      if (hasEdits) {
        mkdirSync(`${host.state}/edits`, { recursive: true });
        writeDurably(editsPath(host, shared), readFileSync(editsPath(own.host, item)));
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
    rmSync(editsPath(own.host, item), { force: true });
  }
  await withStoreLock(store, own.bundle.header.node, { isNeeded: () => true, work }).catch(
    (error: unknown) => {
      // A node that can only read there has changed nothing.
      if (!isReadOnly(error)) throw error;
    },
  );
}
