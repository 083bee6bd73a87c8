/**
 * Keeps a declared owner or mode from exposing a path that a user has renamed into place.
 *
 * A user who can rename a readable file or an empty directory could as well replace it with a copy. So only private contents and the
 * setuid and setgid bits need protection. The rule needs no memory of the path, so it also holds in the first run.
 */
import type { Stats } from 'node:fs';
import { DIRECTORY, EDIT, parseItem } from '@pact-journal/boot-files/internal/protocol';
import { CAN_PIN, PIN_DIRECTORY } from '../../system/access/calls.ts';
import { atEntry, isMoveAccepted } from '../../system/access/lookup.ts';
import { opened, verifyOpened } from '../../system/access/open-file.ts';
import type { ResolvedDirectory, ResolvedEntry } from '../../system/access/resolver.ts';
import { canRegularUsersRename } from '../../system/access/trust.ts';
import type { Sight } from '../kind.ts';
import { findOwners } from './owners.ts';

type Permissions = Partial<Pick<Stats, 'mode' | 'uid' | 'gid'>>;
type ExposedSight = Sight<{ readonly path: string }, unknown>;

function exposes(stat: Stats, { mode = stat.mode, uid = stat.uid, gid = stat.gid }: Permissions): boolean {
  const added = mode & ~stat.mode;
  if (stat.isFile() && (added & 0o6000) !== 0) return true;
  const readable = stat.isDirectory() ? 0o005 : 0o004;
  if ((stat.mode & readable) === readable) return false;
  const hasNewGroup = gid !== stat.gid && gid !== 0 && (mode & 0o070) !== 0;
  return (uid !== stat.uid && uid !== 0) || hasNewGroup || (added & 0o077) !== 0;
}

/** A rename stays within one file system, and can also have moved a directory above the path. */
const canBeMovedIn = (directory: ResolvedDirectory | undefined, stat: Stats): boolean =>
  directory !== undefined &&
  ((directory.isShared && canRegularUsersRename(directory.stat, stat.uid)) ||
    (directory.parent?.stat.dev === directory.stat.dev && canBeMovedIn(directory.parent, stat)));

const isEmptyOrMountPoint = (entry: ResolvedEntry, stat: Stats): boolean =>
  stat.isDirectory() &&
  (stat.dev !== entry.directory.stat.dev ||
    opened(entry, PIN_DIRECTORY, (calls, descriptor) => {
      verifyOpened(entry, descriptor, stat);
      return calls.list(`${CAN_PIN ? calls.pathOf(descriptor) : entry.handle}/`, 1).length === 0;
    }));

/** Returns true if this item or its previous version has asked for the present permissions. A rollback must be able to revert them. */
async function hasDeclaredPermissions({ item, scene }: ExposedSight, stat: Stats): Promise<boolean> {
  for (const version of [item, parseItem(scene.state.records.get(item.id)?.replaces ?? '')]) {
    const { mode, owner = '' } = EDIT.read(version) ?? DIRECTORY.read(version) ?? {};
    const [user = '', group = ''] = owner.split(':');
    if (mode === undefined ? user + group === '' : mode !== (stat.mode & 0o7777)) continue;
    const ids = (await findOwners(scene.host, [owner])).get(owner);
    if ((user === '' || ids?.uid === stat.uid) && (group === '' || ids?.gid === stat.gid)) return true;
  }
  return false;
}

/** Throws if the permissions would expose a path that a user other than its owner can have put there. */
export async function refuseExposure(sight: ExposedSight, stat: Stats, wanted: Permissions): Promise<void> {
  const [{ path }, { host }] = [sight.declared, sight.scene];
  if (!host.isRoot || !exposes(stat, wanted) || isMoveAccepted(path)) return;
  const isSuspect = atEntry(
    host.root + path,
    (entry) => canBeMovedIn(entry.directory, stat) && !isEmptyOrMountPoint(entry, stat),
  );
  if (isSuspect && !(await hasDeclaredPermissions(sight, stat)))
    throw new Error(
      `a user could have moved another owner's path here to gain access: move it away, or grant that access with --accept-loss item:${path}`,
    );
}
