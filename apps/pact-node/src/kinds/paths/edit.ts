/** Changes a part of a path that the image owns: its mode, its owner, some lines or a block. */
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';
import { runInNewContext } from 'node:vm';
import { EDIT, type BundleItem, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { replacedError } from '../../system/access/errors.ts';
import type { FileWork } from '../../system/access/open-file.ts';
import {
  changeAttributes,
  createFile,
  ignoring,
  makePrivateFolder,
  readBytes,
  readJson,
  refillFile,
  removeFile,
  statOf,
  syncPath,
  writeDurably,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import { canUsersReplace, copy } from '../../system/trees.ts';
import { checkCandidate } from '../commands/declared.ts';
import { formerFields, NotApplied, presentFields, unless, type ItemKind, type Sight } from '../kind.ts';
import { subjectOf } from '../mounts/covers.ts';
import { NOT_OUR_STORE } from '../storage/store.ts';
import { CHANGED } from './attributes.ts';
import { refuseExposure } from './exposure.ts';
import { edited, unedited, type EditedText } from './lines.ts';
import type { PathChange } from '../../system/outlook.ts';
import { findOwners, setAttributes, unknownOwner } from './owners.ts';
import { circumstancesOf, prepareFolder, removeTemporary, replacePath } from './places.ts';
import { isSecret, PATH_RULES } from './rules.ts';

type Attributes = Partial<Pick<Stats, 'mode' | 'uid' | 'gid'>>;

interface DeclaredEdit {
  readonly path: string;
  readonly mode: number | undefined;
  readonly owner: string;
  /** Undefined if only attributes are declared. */
  readonly edit: ((text: string) => string) | undefined;
}

interface EditFacts {
  readonly stat: Stats | undefined;
  /** Undefined if the owner is unknown. */
  readonly wanted: Attributes | undefined;
  readonly text: string;
  /** The last edit, and the one before it in case the last one was interrupted. */
  readonly edits: readonly StoredEdit[];
  readonly version: string;
}

type StoredEdit = EditedText & { readonly version: string; readonly isNew: boolean };
type EditSight = Sight<DeclaredEdit, EditFacts, ItemOf<typeof EDIT>>;

const FILE_BYTES_MAX = 16 * 1024 ** 2;
const MATCH_TIMEOUT_MS = 5_000;

export const editsPath = ({ state }: Host, { id }: BundleItem): string => `${state}/edits/${id}`;
const storeOf = ({ scene, item }: Pick<EditSight, 'scene' | 'item'>): string => editsPath(scene.host, item);
const attributesOf = ({ mode, uid, gid }: Stats): Required<Attributes> => ({ mode: mode & 0o7777, uid, gid });

function obstacleOf({ edit, mode }: DeclaredEdit, stat: Stats | undefined): string | undefined {
  if (stat === undefined)
    return unless(edit !== undefined && mode !== undefined, 'the node has no such path');
  if (stat.isSymbolicLink()) return 'the path is a link: declare its target';
  return unless(
    edit === undefined || (stat.isFile() && stat.size <= FILE_BYTES_MAX),
    'the path is no file of up to 16 MiB',
  );
}

/** Returns true if a user's program would then run with the permissions of another user or group. */
function gainsSetId(stat: Stats, wanted: Attributes): boolean {
  const { mode, uid, gid } = { ...attributesOf(stat), ...wanted };
  const changed = (uid === stat.uid ? 0 : 0o4000) | (gid === stat.gid ? 0 : 0o2000);
  return stat.isFile() && stat.uid !== 0 && (mode & changed) !== 0;
}

/** Changes only the owner and the mode. */
async function setOn(host: Host, file: string, stat: Stats, wanted: Attributes): Promise<void> {
  const { mode, uid, gid } = { ...attributesOf(stat), ...wanted };
  // The undo of a refused change must not be refused too.
  if (uid === stat.uid && gid === stat.gid && mode === (stat.mode & 0o7777)) return;
  // A change of the owner removes the capabilities of a program. A user who can replace the program must not get them.
  const keepsCapabilities = stat.isFile() && host.programs.has('getcap') && !canUsersReplace(file);
  const printed = keepsCapabilities ? (await host.programs.run('getcap', [file])).stdout : '';
  changeAttributes(file, stat, uid === stat.uid && gid === stat.gid ? undefined : { uid, gid }, mode);
  if (printed.startsWith(file)) await mustRun(host, 'setcap', [printed.slice(file.length).trim(), file]);
}

async function write(
  sight: EditSight,
  text: string,
  wanted: Attributes,
  beforeRename?: (candidate: string) => Promise<void>,
): Promise<void> {
  const {
    declared: { path },
    observed: { stat, text: present },
    scene,
  } = sight;
  const [{ host }, file] = [scene, scene.host.root + path];
  prepareFolder(scene, path);
  if (stat !== undefined && host.isRoot && gainsSetId(stat, wanted) && canUsersReplace(file))
    throw new Error('a user controls this file, so it cannot become setuid or setgid for another owner');
  if (stat !== undefined) await refuseExposure(sight, stat, wanted);
  if (stat !== undefined && text === present) return setOn(host, file, stat, wanted);
  const fill: FileWork<void> = (calls, descriptor) => {
    const made = calls.fstat(descriptor);
    const { mode, uid, gid } = { ...attributesOf(stat ?? made), ...wanted };
    calls.write(descriptor, Buffer.from(text, 'latin1'));
    setAttributes(
      calls,
      descriptor,
      mode,
      !host.isRoot || (uid === made.uid && gid === made.gid) ? 'same' : { uid, gid },
    );
    calls.fsync(descriptor);
  };
  await replacePath(scene, path, async (temporary) => {
    if (stat === undefined) createFile(temporary, fill);
    else {
      // The copy brings the extended attributes.
      const copied = await copy(host, file, temporary);
      if (!copied.isFile() || (host.isRoot && copied.uid !== stat.uid)) throw replacedError(path);
      if (!host.isRoot) changeAttributes(temporary, copied, undefined, 0o600);
      refillFile(temporary, copied, fill);
    }
    await beforeRename?.(temporary);
  });
  syncPath(dirname(file));
}

/** `edit` gets the text without the earlier edits, and returns undefined to remove the file. */
function foresee(
  { declared, observed }: EditSight,
  edit: (base: string) => string | undefined,
): readonly PathChange[] {
  const after: PathChange['after'] = (before) => {
    if (before !== undefined && !Buffer.isBuffer(before)) return before;
    if (before === undefined && declared.mode === undefined) return undefined;
    const text = edit(before === undefined ? '' : unedited(before.toString('latin1'), observed.edits));
    return text === undefined ? undefined : Buffer.from(text, 'latin1');
  };
  return [{ path: declared.path, after }];
}

export const editKind: ItemKind<DeclaredEdit, EditFacts, Attributes | null, ItemOf<typeof EDIT>> = {
  ...PATH_RULES,
  format: EDIT,
  owns: 'part',
  staysIfLeftOut: (item) => !isSecret(item),
  declare({ path, sha256, mode, owner, rules }, { bundle }) {
    const content = bundle.contents.get(sha256)?.toString('latin1') ?? '';
    // A regular expression can take years.
    const edit = (text: string): string =>
      runInNewContext(
        'edit()',
        { edit: () => edited(text, content, rules) },
        { timeout: MATCH_TIMEOUT_MS },
      ) as string;
    return {
      path,
      mode,
      owner,
      edit: rules.edit === 'attributes' && rules.parts === undefined ? undefined : edit,
    };
  },
  async observer(scene, all) {
    const owners = await findOwners(
      scene.host,
      all.map(({ owner }) => owner),
    );
    return ({ path, mode, owner, edit }, item) => {
      const [file, ids, [user, group]] = [scene.host.root + path, owners.get(owner), owner.split(':')];
      const [stat, edits] = [
        statOf(file),
        (ignoring(NOT_OUR_STORE, () => readJson(storeOf({ scene, item }))) ?? []) as StoredEdit[],
      ];
      const wanted = ids && {
        ...formerFields<Attributes>(scene, item),
        ...(mode !== undefined && { mode }),
        ...(user && { uid: ids.uid }),
        ...(group && { gid: ids.gid }),
      };
      const isRead =
        (edit ?? edits[0]) !== undefined && stat?.isFile() === true && stat.size <= FILE_BYTES_MAX;
      return {
        stat,
        wanted,
        edits,
        text: isRead ? readBytes(file, stat, FILE_BYTES_MAX).toString('latin1') : '',
        version: [item.sha256, JSON.stringify(item.rules)].join(),
      };
    };
  },
  fields: {
    path: (_, { stat }) => unless(stat?.isSymbolicLink() === false, CHANGED),
    owner: (owner, { stat, wanted }) =>
      wanted === undefined
        ? unknownOwner(owner)
        : unless((wanted.uid ?? stat?.uid) === stat?.uid && (wanted.gid ?? stat?.gid) === stat?.gid, CHANGED),
    mode: (_, { stat, wanted }) =>
      unless(wanted?.mode === undefined || wanted.mode === ((stat?.mode ?? 0) & 0o7777), CHANGED),
    edit(edit, { text, edits, version }) {
      try {
        return unless(
          edits.every((each) => each.version === version) && (edit?.(text) ?? text) === text,
          CHANGED,
        );
      } catch {
        // `put` reports the cause. As an obstacle, it would also keep the declaration from ending.
        return CHANGED;
      }
    },
  },
  circumstances({ item, declared: { path }, observed: { stat, wanted = {} }, scene }) {
    const subject = `edit ${subjectOf(item)}`;
    const found = circumstancesOf(scene, path, subject, null);
    if (found.present === undefined || stat?.isSymbolicLink() !== false) return found;
    return { present: [...found.present, ...presentFields(subject, wanted, attributesOf(stat))] };
  },
  async put(sight) {
    const {
      item,
      declared,
      observed: { stat, wanted, text, edits, version },
      scene,
    } = sight;
    const obstacle = obstacleOf(declared, stat);
    if (obstacle !== undefined) throw new Error(obstacle);
    if (wanted === undefined) throw new NotApplied(unknownOwner(declared.owner));
    const base = stat === undefined ? '' : unedited(text, edits);
    const next = {
      base,
      result: declared.edit?.(base) ?? base,
      version,
      isNew: edits[0]?.isNew ?? stat === undefined,
    };
    makePrivateFolder(dirname(storeOf(sight)));
    await write(sight, next.result, wanted, async (candidate) => {
      await checkCandidate(scene, item, candidate);
      writeDurably(
        storeOf(sight),
        JSON.stringify([next, { ...next, result: text, version: edits[0]?.version ?? version }]),
      );
    });
    if ((declared.edit ?? edits[0]) !== undefined) writeDurably(storeOf(sight), JSON.stringify([next]));
  },
  foreseePut(sight) {
    const { stat, wanted = {} } = sight.observed;
    const access = { mode: 0, uid: 0, gid: 0, ...(stat && attributesOf(stat)), ...wanted };
    return foresee(sight, (base) => sight.declared.edit?.(base) ?? base).map((change) =>
      Object.keys(wanted).length === 0 ? change : { ...change, access },
    );
  },
  foreseeRestore: (sight) =>
    sight.observed.stat === undefined
      ? []
      : foresee(sight, (base) => (base === '' && sight.observed.edits[0]?.isNew === true ? undefined : base)),
  accept: ({ declared, scene }) => removeTemporary(scene, declared.path),
  async restore(sight) {
    const {
      item,
      declared: { path },
      observed: { stat, text, edits },
      scene,
    } = sight;
    removeTemporary(scene, path);
    if (stat?.isSymbolicLink() === false) {
      const isRead = stat.isFile() && text.length === stat.size;
      const base = isRead ? unedited(text, edits) : text;
      if (isRead && base === '' && edits[0]?.isNew === true) removeFile(scene.host.root + path);
      else await write(sight, base, formerFields<Attributes>(scene, item));
    }
    for (const ending of ['.new', '']) removeFile(storeOf(sight) + ending);
  },
};
