/**
 * Decides whether a directory that the node sees for the first time belongs at its path.
 *
 * A directory is foreign if a user can rename it, but cannot write to it. That user cannot forge its contents either, so they serve as
 * evidence: the directory belongs here if it has no files, or if a declared path in it is already as declared. This needs no memory, so
 * it also works after a diskless boot. Earlier declarations count too, even from other nodes.
 */
import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import {
  DIRECTORY,
  EDIT,
  FILE,
  INITIAL,
  isPath,
  parseItem,
  PURGE,
  withContent,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { foldersOf } from '@pact-journal/boot-files/internal/translation';
import { peekRecords, type NodeRecords } from '../../state/records.ts';
import { resolving } from '../../system/access/lookup.ts';
import { isWithin } from '../../system/access/mounts.ts';
import type { DirectoryJudge, FoundDirectory } from '../../system/access/moves.ts';
import { readEntry } from '../../system/access/open-file.ts';
import { STORE_NAME, type ResolvedDirectory, type ResolvedTarget } from '../../system/access/resolver.ts';
import { canOthersWrite, canRegularUsersRename, isSameFile, isTrusted } from '../../system/access/trust.ts';
import { AccountLookup } from '../../system/accounts.ts';
import { ignoring, statOfTarget } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { isDisklessBoot } from '../storage/file-systems.ts';
import { declaredFingerprint } from './rules.ts';

const HASHED_BYTES_MAX = 64 * 1024 ** 2;
const UNREADABLE = ['EACCES', 'ENOENT', 'ELOOP', 'EFBIG', 'FOREIGN'];

/** A declared path that exists in the directory. */
interface PresentPath extends ResolvedTarget {
  readonly item: BundleItem;
}

function isForeign(accounts: AccountLookup, parent: Stats, { uid, gid, mode }: Stats): boolean {
  // A user can own a directory with root's group, and make it writable for that group, without being a member.
  const isOpenToGroup =
    gid !== 0 && gid === parent.gid && (mode & 0o1030) === 0o030 && (parent.mode & 0o022) === 0o020;
  if (isOpenToGroup || (mode & 0o1003) === 0o003 || !canRegularUsersRename(parent, uid)) return false;
  const hasNoMembers =
    accounts.isService('group', parent.gid) ||
    [parent.uid, uid].some((user) => accounts.isPrivateGroup(user, parent.gid));
  return canRegularUsersRename(
    {
      uid: accounts.isService('passwd', parent.uid) ? 0 : parent.uid,
      gid: hasNoMembers ? 0 : parent.gid,
      mode: parent.mode,
    },
    uid,
  );
}

/** Returns the items that this node has applied, or that any node has recorded in a store on the way. */
function appliedItems(state: NodeRecords, { entry }: FoundDirectory): readonly BundleItem[] {
  const stored = [entry.real, ...foldersOf([entry.real])].flatMap(
    (folder) => ignoring(UNREADABLE, () => peekRecords(`${folder}/${STORE_NAME}`)) ?? [],
  );
  return [...state.records.values(), ...stored]
    .filter(({ subjects }) => subjects.length > 0)
    .flatMap(({ line, replaces }) => (replaces === undefined ? [line] : [line, replaces]))
    .map((line) => parseItem(line));
}

/** Returns true if `directory` is within `top`, and no other user can have put anything there. */
function isSealedIn(top: Stats, directory: ResolvedDirectory | undefined): boolean {
  if (directory === undefined) return false;
  const { stat, parent } = directory;
  if (isSameFile(stat, top)) return true;
  return (isTrusted(stat) || stat.uid === top.uid) && !canOthersWrite(stat) && isSealedIn(top, parent);
}

function hasDeclaredContent(path: PresentPath): boolean {
  const { item, stat, calls, handle } = path;
  const expected = declaredFingerprint(item);
  if (stat.isSymbolicLink()) return calls.readlink(handle).toString() === expected;
  if (!stat.isFile() || expected === undefined) return false;
  const content = readEntry(path, HASHED_BYTES_MAX);
  return createHash('sha256').update(content).digest('hex') === expected;
}

/** Only the owner of a file counts, because that user can have changed its mode. */
function hasDeclaredAttributes(accounts: AccountLookup, { item, stat }: PresentPath): boolean {
  const declared = stat.isDirectory() ? (DIRECTORY.read(item) ?? EDIT.read(item)) : withContent(item);
  if (declared === undefined) return false;
  const [user = '', group = ''] = declared.owner.split(':');
  if (stat.isDirectory() && group !== '' && accounts.idOf('group', group) !== stat.gid) return false;
  if (stat.isDirectory() && (declared.mode ?? stat.mode & 0o7777) !== (stat.mode & 0o7777)) return false;
  return user === '' || item.type === INITIAL.type || accounts.idOf('passwd', user) === stat.uid;
}

/** Returns true if a directory contains nothing but these real paths, and the `folders` that lead to them. */
function containsOnly(
  { calls, handle, real }: Pick<ResolvedTarget, 'calls' | 'handle' | 'real'>,
  paths: ReadonlySet<string>,
  folders: ReadonlySet<string>,
): boolean {
  // With root_squash, the node has no privileges that a user could borrow.
  return (ignoring(['EACCES'], () => calls.list(`${handle}/`, Infinity)) ?? []).every((name) => {
    const child = { calls, handle: `${handle}/${name}`, real: `${real}/${name}` };
    if (name.startsWith('.pact-') || paths.has(child.real)) return true;
    const isFolder = folders.has(child.real) && calls.lstat(child.handle)?.isDirectory() === true;
    return isFolder && containsOnly(child, paths, folders);
  });
}

function isExplained(
  { root }: Host,
  accounts: AccountLookup,
  { entry, pinned, stat: top }: FoundDirectory,
  declared: readonly BundleItem[],
  applied: ReadonlySet<BundleItem>,
): boolean {
  return resolving('any', (resolver) => {
    const [reals, present] = [new Set<string>(), [] as PresentPath[]];
    for (const item of [...declared, ...applied]) {
      const found = ignoring(UNREADABLE, () => resolver.entry(root + item.key));
      if (found === undefined) continue;
      reals.add('code' in found ? found.at.real : found.real);
      if ('code' in found) continue;
      const stat = ignoring(UNREADABLE, () => found.calls.lstat(found.handle));
      if (stat === undefined || !(isSameFile(stat, top) || isSealedIn(top, found.directory))) continue;
      const path = { ...found, item, stat };
      if (ignoring(UNREADABLE, () => hasDeclaredContent(path)) === true) return true;
      present.push(path);
    }
    const folders = new Set([...reals, ...foldersOf([...reals])]);
    const matching = present.filter(
      (path) => (path.stat.isDirectory() || applied.has(path.item)) && hasDeclaredAttributes(accounts, path),
    );
    const files = new Set(matching.flatMap(({ stat, real }) => (stat.isDirectory() ? [] : real)));
    if (containsOnly({ ...entry, handle: pinned }, files, folders)) return true;
    // Other directories can have the same attributes, so those are not enough to purge files or to overwrite one of the owner.
    return (
      matching.some(({ item, stat }) => item.type !== FILE.type || stat.uid !== top.uid) &&
      present.every((path) => path.item.type !== PURGE.type || containsOnly(path, reals, folders))
    );
  });
}

export function directoryJudge(host: Host, items: readonly BundleItem[], state: NodeRecords): DirectoryJudge {
  const accounts = new AccountLookup(host);
  return (found) => {
    const { entry, stat, requested } = found;
    if (!host.isRoot || !isForeign(accounts, entry.directory.stat, stat)) return 'expected';
    // No user has logged in since the image was unpacked.
    if (isDisklessBoot(host) && stat.dev === statOfTarget(host.state)?.dev) return 'expected';
    const isBelow = (item: BundleItem): boolean => isPath(item) && isWithin(host.root + item.key, requested);
    const declared = items.filter(isBelow);
    // Another node can add the first file in the middle of an attempt.
    for (let attempt = 0; attempt < 2; attempt += 1) {
      const applied = new Set(appliedItems(state, found).filter(isBelow));
      if (declared.length + applied.size === 0) return 'undeclared';
      if (isExplained(host, accounts, found, declared, applied)) return 'expected';
    }
    return 'suspect';
  };
}
