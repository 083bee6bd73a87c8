/**
 * Resolves paths one component at a time, so that the kernel never follows a link for us or enters a remote mount unnoticed.
 *
 * The invariant is that no user can change which directory a `handle` leads to. While only root can change the way to a directory,
 * its handle is its real path. Below a directory that a user can write to, each directory is pinned: it is opened without following
 * a link, judged by the open descriptor, and then addressed as /proc/PID/fd/N. That is the equivalent of openat(2), which Node lacks.
 *
 * The last component of a path can still be replaced at any time, so callers must not follow it.
 */
import { constants, lstatSync, type Stats } from 'node:fs';
import { CAN_PIN, LOCAL_CALLS, PIN_DIRECTORY, type SystemCalls } from './calls.ts';
import { AccessError, bestEffort, ignoring, replacedError } from './errors.ts';
import { isWithin, remoteMounts, type MountEntry } from './mounts.ts';
import type { MoveGuard } from './moves.ts';
import { RemoteSession } from './remote.ts';
import {
  canEnter,
  canRegularUsersRename,
  combined,
  controllerOf,
  isClosedToOwnerOf,
  isShared,
  isTrusted,
  type Controller,
} from './trust.ts';

interface Place {
  /** The path without links. It is empty for the root directory. */
  readonly real: string;
  /** The path for system calls and other programs. It is valid until the resolver is closed. */
  readonly handle: string;
  readonly calls: SystemCalls;
  readonly remote: MountEntry | undefined;
}

export interface ResolvedDirectory extends Place {
  readonly stat: Stats;
  readonly parent: ResolvedDirectory | undefined;
  /** A user can add and replace its entries. */
  readonly isShared: boolean;
  /** The users that could have redirected the way here. */
  readonly controller: Controller;
  /** The link of a user that has led here. Behind it, only that user's own directories can be used. */
  readonly userLink: { readonly path: string; readonly user: number } | undefined;
}

/** A name in a directory. It need not exist. */
export interface ResolvedEntry extends Place {
  readonly directory: ResolvedDirectory;
}

export interface ResolvedTarget extends ResolvedEntry {
  readonly stat: Stats;
}

/** The component at which a path ends early, because it is missing or is not a directory. */
export interface DeadEnd {
  readonly code: 'ENOENT' | 'ENOTDIR';
  readonly at: ResolvedEntry;
}

export interface ResolverSettings {
  /** The root of an image. The administrator has chosen it, so the way there is trusted. */
  readonly root: string;
  readonly isDeclaredDirectory: (real: string) => boolean;
  readonly moves?: MoveGuard | undefined;
  /** Follows the links of users too. Nothing may be changed or disclosed through such a resolver. */
  readonly followsAllLinks?: boolean;
}

export const STORE_NAME = '.pact-state';
export const STAGING_PREFIX = '.pact-stage-';
const STORE_PARTS = ['records.json', 'records.json.new', 'originals', 'edits', 'purged'];
const LINKS_MAX = 40;
const PINS_MAX = 200;

function lastSlashOf(path: string): number {
  if (!path.startsWith('/'))
    throw new AccessError('ENOENT', `${JSON.stringify(path)} is not an absolute path`);
  return path.lastIndexOf('/');
}

function isPrivateName(path: string): boolean {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name === STORE_NAME || name.startsWith(STAGING_PREFIX);
}

/** A file server can map root to another user, and some file systems have fixed modes. A new file shows how ours look there. */
function isOnlyOurs({ calls, handle, stat }: ResolvedDirectory): boolean {
  if (!isShared(stat)) return true;
  const probe = `${handle}/.pact-probe-${Math.random().toString(36).slice(2)}`;
  const descriptor = ignoring(['EACCES', 'EPERM', 'EROFS'], () =>
    calls.open(probe, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, 0o600),
  );
  if (descriptor === undefined) return false;
  try {
    const ours = calls.fstat(descriptor);
    return ours.uid === stat.uid && (stat.mode & 0o022 & ~ours.mode) === 0;
  } finally {
    calls.close(descriptor);
    calls.unlink(probe);
  }
}

/** A user can fill a directory, let a declaration give it to root, and then rename it to the name of a store. */
const hasPlantedParts = ({ calls, handle, stat }: ResolvedDirectory): boolean =>
  STORE_PARTS.some((name) => {
    const part = calls.lstat(`${handle}/${name}`) ?? stat;
    return part.isSymbolicLink() || (part.uid !== stat.uid && !isTrusted(part));
  });

export class Resolver {
  readonly #settings: ResolverSettings;
  readonly #mounts = remoteMounts();
  readonly #session = new RemoteSession();
  readonly #top: ResolvedDirectory;
  readonly #known = new Map<string, ResolvedDirectory | DeadEnd>();
  /** The real paths of the directories and links on which `#known` depends. */
  readonly #walked = new Set<string>();
  readonly #pins: { descriptor: number; handle: string; entry: ResolvedEntry }[] = [];
  #linksLeft = LINKS_MAX;
  #lastAbove = '';
  /** The path whose last component is being resolved. */
  #requested = '';

  constructor(settings: ResolverSettings) {
    this.#settings = settings;
    this.#top = {
      real: '',
      handle: '',
      calls: LOCAL_CALLS,
      remote: undefined,
      stat: lstatSync('/'),
      parent: undefined,
      isShared: false,
      controller: undefined,
      userLink: undefined,
    };
  }

  get isExhausted(): boolean {
    return this.#pins.length > PINS_MAX || this.#session.isBroken;
  }

  hasWalked(real: string): boolean {
    return this.#walked.has(real);
  }

  /** Resolves an absolute path, including a link at its end. */
  directory(path: string): ResolvedDirectory | DeadEnd {
    if (path === '') return this.#top;
    const known = this.#known.get(path);
    if (known !== undefined && !('code' in known && known.at.calls.lstat(known.at.handle) !== undefined))
      return known;
    const slash = lastSlashOf(path);
    const above = this.directory(path.slice(0, slash));
    this.#linksLeft = LINKS_MAX;
    this.#requested = path;
    const found = 'code' in above ? above : this.#step(above, path.slice(slash + 1));
    this.#confine('code' in found ? found.at.directory : found);
    this.#known.set(path, found);
    return found;
  }

  /** Resolves an absolute path, except for its last component. */
  entry(path: string): ResolvedEntry | DeadEnd {
    // Consecutive paths usually share their directory, and a string that was looked up before is found faster.
    const { length } = this.#lastAbove;
    if (path[length] !== '/' || path.includes('/', length + 1) || !path.startsWith(this.#lastAbove))
      this.#lastAbove = path.slice(0, lastSlashOf(path));
    const above = this.#lastAbove;
    const directory = this.directory(above);
    if ('code' in directory) return directory;
    // Most paths are their own handle. Reusing the string saves building it again for each call.
    if (directory.handle === above && !(this.#mounts.size > 0 && this.#mountAt(directory, path)))
      return { directory, real: path, handle: path, remote: directory.remote, calls: directory.calls };
    return this.#entryIn(directory, path.slice(above.length + 1));
  }

  /** Like `entry`, but continues as long as the entry is a link. A missing entry is a dead end. */
  target(path: string): ResolvedTarget | DeadEnd {
    let found = this.entry(path);
    this.#requested = path;
    for (this.#linksLeft = LINKS_MAX; !('code' in found);) {
      const stat = found.calls.lstat(found.handle);
      if (stat === undefined) return { code: 'ENOENT', at: found };
      if (!stat.isSymbolicLink()) return { ...found, stat };
      const [start, names] = this.#readLink(found, stat);
      const last = names.at(-1) === '..' ? '' : (names.pop() ?? '');
      const directory = this.#walk(start, names);
      this.#confine('code' in directory ? directory.at.directory : directory);
      found = 'code' in directory ? directory : this.#entryIn(directory, last);
    }
    return found;
  }

  /** Replaces the handles in the message of an error with real paths. */
  explain(error: unknown): unknown {
    if (error instanceof Error)
      error.message = error.message.replaceAll(
        /\/proc\/\d+\/fd\/\d+/gu,
        (handle) => this.#pins.find((pin) => pin.handle === handle)?.entry.real ?? handle,
      );
    return error;
  }

  close(): void {
    for (const { descriptor, entry } of this.#pins) bestEffort(() => entry.calls.close(descriptor));
    this.#session.close();
  }

  #entryIn(directory: ResolvedDirectory, name: string): ResolvedEntry {
    const real = `${directory.real}/${name}`;
    const handle = directory.handle === directory.real ? real : `${directory.handle}/${name}`;
    const mount = this.#mounts.size === 0 ? undefined : this.#mountAt(directory, real);
    return mount === undefined
      ? { directory, real, handle, remote: directory.remote, calls: directory.calls }
      : { directory, real, handle, remote: mount, calls: this.#session.callsOn(mount) };
  }

  /** Returns the remote mount that begins at this path. Each name in an automounted directory can become one. */
  #mountAt({ remote }: ResolvedDirectory, real: string): MountEntry | undefined {
    if (isWithin(this.#settings.root, real)) return undefined;
    return (
      this.#mounts.get(real) ?? (remote?.type === 'autofs' ? { ...remote, type: '', point: real } : undefined)
    );
  }

  #walk(start: ResolvedDirectory, names: readonly string[]): ResolvedDirectory | DeadEnd {
    return names.reduce<ResolvedDirectory | DeadEnd>(
      (at, name) => ('code' in at ? at : this.#step(at, name)),
      start,
    );
  }

  #step(from: ResolvedDirectory, name: string): ResolvedDirectory | DeadEnd {
    const { controller, userLink, parent = from } = from;
    if (name === '' || name === '.') return from;
    if (
      userLink !== undefined &&
      !isWithin(this.#settings.root, from.real) &&
      !canEnter(userLink.user, from.stat)
    )
      throw this.#refusal(userLink.path);
    if (name === '..') return { ...parent, controller, userLink };
    const entry = this.#entryIn(from, name);
    const stat = entry.calls.lstat(entry.handle);
    if (stat === undefined) return { code: 'ENOENT', at: entry };
    this.#walked.add(entry.real);
    if (stat.isDirectory()) return this.#enter(entry, stat);
    return stat.isSymbolicLink()
      ? this.#walk(...this.#readLink(entry, stat))
      : { code: 'ENOTDIR', at: entry };
  }

  #enter(entry: ResolvedEntry, seen: Stats): ResolvedDirectory {
    const { directory: parent, real, calls, remote } = entry;
    const { root, isDeclaredDirectory, followsAllLinks = false } = this.#settings;
    const { handle, stat } = this.#pin(entry, seen);
    const directory: ResolvedDirectory = {
      real,
      handle,
      calls,
      remote,
      stat,
      parent,
      isShared: isShared(stat) && !isWithin(root, real),
      controller: combined(parent.controller, parent.isShared ? controllerOf(parent.stat, stat) : undefined),
      userLink: parent.userLink,
    };
    if (isPrivateName(real)) {
      if (!isOnlyOurs(directory) || (parent.isShared && hasPlantedParts(directory)))
        throw new AccessError('FOREIGN', `${real} belongs to another user`);
      return { ...directory, isShared: false, userLink: undefined };
    }
    if (
      !followsAllLinks &&
      parent.isShared &&
      isClosedToOwnerOf(parent.stat, stat) &&
      !isDeclaredDirectory(real)
    )
      throw new AccessError(
        'UNSAFE',
        `${real} is private, and the owner of ${parent.real} could have moved it there: declare it as a directory`,
      );
    // An image that is being built has no users yet, but storage that is mounted into it can have them.
    if (
      !CAN_PIN &&
      !followsAllLinks &&
      canRegularUsersRename(stat, 0) &&
      stat.dev !== lstatSync(`${root}/`).dev
    )
      throw new AccessError(
        'UNSAFE',
        `users can change ${real}, and safe access to it needs /proc: mount it`,
      );
    if (!followsAllLinks)
      this.#settings.moves?.check({ entry, pinned: handle, stat, requested: this.#requested });
    return directory;
  }

  /** Opens a directory if a user could replace it. A remote one is opened too, because that triggers the automounter. */
  #pin(entry: ResolvedEntry, seen: Stats): Pick<ResolvedDirectory, 'handle' | 'stat'> {
    const { directory: parent, calls } = entry;
    const canMove = parent.isShared || parent.handle !== parent.real;
    if (!CAN_PIN || !(canMove || entry.remote !== undefined)) return { handle: entry.handle, stat: seen };
    const descriptor = ignoring(['ENOTDIR', 'ELOOP'], () => calls.open(entry.handle, PIN_DIRECTORY));
    if (descriptor === undefined) throw replacedError(entry.real);
    const handle = canMove ? calls.pathOf(descriptor) : entry.handle;
    this.#pins.push({ descriptor, handle, entry });
    return { handle, stat: calls.fstat(descriptor) };
  }

  /** Returns where the link's target starts, and its components. */
  #readLink({ directory, real, handle, calls }: ResolvedEntry, stat: Stats): [ResolvedDirectory, string[]] {
    if ((this.#linksLeft -= 1) < 0) throw new AccessError('ELOOP', `${real} is a loop of symbolic links`);
    if (isPrivateName(real)) throw new AccessError('FOREIGN', `${real} is not a directory`);
    const target = calls.readlink(handle).toString();
    const after = directory.isShared ? calls.lstat(handle) : stat;
    if (after?.ino !== stat.ino || after.ctimeMs !== stat.ctimeMs) throw replacedError(real);
    const names = target.split('/').filter((name) => name !== '' && name !== '.');
    const start = target.startsWith('/') ? this.#top : directory;
    const controller = combined(
      directory.controller,
      directory.isShared ? controllerOf(directory.stat, stat) : undefined,
    );
    // A user can rename a link of root, but gains nothing from one that stays below its own directory.
    const isHarmless = isTrusted(stat) && !target.startsWith('/') && !names.includes('..');
    if (controller !== undefined && names.some(isPrivateName)) throw this.#refusal(real);
    if (controller === undefined || isHarmless || this.#settings.followsAllLinks === true)
      return [{ ...start, controller }, names];
    if (controller === 'several') throw this.#refusal(real);
    return [
      { ...start, controller, userLink: directory.userLink ?? { path: real, user: controller } },
      names,
    ];
  }

  #confine({ userLink, stat }: ResolvedDirectory): void {
    if (userLink !== undefined && stat.uid !== userLink.user) throw this.#refusal(userLink.path);
  }

  #refusal(link: string): AccessError {
    const { root } = this.#settings;
    const shown = isWithin(link, root) ? link.slice(root.length) : link;
    return new AccessError(
      'UNSAFE',
      `${shown} is a symbolic link that a user controls: remove it, or declare the real path`,
    );
  }
}
