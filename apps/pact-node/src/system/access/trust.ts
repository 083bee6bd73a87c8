/** Decides from owners and modes which users can redirect a path. Root and the user that runs this program are trusted. */
import type { Stats } from 'node:fs';

/** The untrusted users that can change something: none, one with this UID, or several. */
export type Controller = undefined | number | 'several';

type Ownership = Pick<Stats, 'uid' | 'gid' | 'mode'>;

const [OWN_UID, OWN_GID] = [process.getuid?.() ?? 0, process.getgid?.() ?? 0];
const [STICKY, GROUP_WRITE, OTHERS_WRITE] = [0o1000, 0o020, 0o002];
const [FIRST_REGULAR_ID, USERS_GID] = [1_000, 100];
/** NFS shows these owners for a squashed root, and for names that it cannot map. */
const ANONYMOUS_UIDS = [99, 65_534, 2 ** 32 - 2];

export const isTrusted = ({ uid }: Stats): boolean => uid === 0 || uid === OWN_UID;

export const canBeSquashedRoot = ({ uid }: Ownership): boolean => ANONYMOUS_UIDS.includes(uid);

/** With the umask 002, most paths are writable for a group that has only their owner. That does not count. */
export const canOthersWrite = ({ mode, uid, gid }: Ownership): boolean =>
  (mode & OTHERS_WRITE) !== 0 || ((mode & GROUP_WRITE) !== 0 && gid !== uid && gid !== OWN_GID);

const ownerOf = (stat: Stats): Controller => (isTrusted(stat) ? undefined : stat.uid);

export const combined = (a: Controller, b: Controller): Controller =>
  a === undefined || a === b ? b : b === undefined ? a : 'several';

/** Returns true if a user can add entries to the directory. A POSIX ACL that allows this shows as the group's permission. */
export const isShared = (directory: Stats): boolean =>
  !isTrusted(directory) || (directory.mode & (GROUP_WRITE | OTHERS_WRITE)) !== 0;

/** Returns the users that could have put this entry into a shared directory. */
export function controllerOf(directory: Stats, entry: Stats): Controller {
  return canOthersWrite(directory) && (directory.mode & STICKY) === 0
    ? 'several'
    : combined(ownerOf(directory), ownerOf(entry));
}

/** Returns true if a user other than its owner can rename this entry. A mount point cannot be renamed. */
export const canOthersMove = (directory: Stats, entry: Stats): boolean =>
  entry.dev === directory.dev && (controllerOf(directory, entry) ?? entry.uid) !== entry.uid;

/** Returns true if a regular user other than `owner` can rename the entries. Packages give many directories to system accounts. */
export function canRegularUsersRename(directory: Ownership, owner: number): boolean {
  const { mode, uid, gid } = directory;
  if (uid >= FIRST_REGULAR_ID && uid !== owner && !canBeSquashedRoot(directory)) return true;
  const isForUsers = (mode & OTHERS_WRITE) !== 0 || gid >= FIRST_REGULAR_ID || gid === USERS_GID;
  return isForUsers && canOthersWrite(directory) && (mode & STICKY) === 0;
}

/** Returns true if the user can certainly pass through the directory. Groups are not looked up. */
export const canEnter = (user: Controller, directory: Stats): boolean =>
  directory.uid === user || (directory.mode & 0o011) === 0o011;

/** Returns true if the owner of `parent` cannot enter `directory`, but can rename it to a declared name. */
export const isClosedToOwnerOf = (parent: Stats, directory: Stats): boolean =>
  !isTrusted(parent) &&
  !canBeSquashedRoot(parent) &&
  directory.dev === parent.dev &&
  directory.uid !== parent.uid &&
  (directory.mode & 0o011) === 0;

/** Returns true if an entry of a shared directory can be a hard link to another user's file. */
export const isForeignHardLink = (directory: Stats, entry: Stats): boolean =>
  !entry.isDirectory() && entry.nlink > 1 && (isTrusted(entry) || entry.uid !== directory.uid);

/** The kernel reuses inode numbers, so this also compares the owner and the type. */
export const isSameFile = (a: Stats, b: Stats): boolean =>
  a.dev === b.dev && a.ino === b.ino && a.uid === b.uid && a.mode >> 12 === b.mode >> 12;
