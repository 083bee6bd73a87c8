/** Copies and removes whole trees, and lets other programs work on paths. The rules of `files.ts` apply. */
import type { Stats } from 'node:fs';
import { basename, dirname } from 'node:path';
import { CAN_PIN, PIN, PIN_DIRECTORY, type SystemCalls } from './access/calls.ts';
import { AccessError, bestEffort, ignoring, replacedError } from './access/errors.ts';
import { atEntry, forgetPaths, reached, withResolver } from './access/lookup.ts';
import { verifyOpened } from './access/open-file.ts';
import { STAGING_PREFIX, type ResolvedEntry, type Resolver } from './access/resolver.ts';
import { isShared } from './access/trust.ts';
import { removeIfEmpty, statOf } from './files.ts';
import type { Host } from './host.ts';
import { mustRun } from './programs.ts';
import { reclaimName } from './reserved-names.ts';

const WATCH_SECONDS = 2;
/** Each level needs a descriptor and a stack frame, and a user can nest directories without end. */
const DEPTH_MAX = 256;

/** `name` is relative to the top of the tree, and empty for the top itself. It has one character per byte. */
type TreeVisitor = (handle: Buffer, stat: Stats, name: string) => void;

/** Visits each entry after its contents, and follows no link. */
function walk(calls: SystemCalls, handle: Buffer, visit: TreeVisitor, name = '', depth = 0): void {
  const stat = calls.lstat(handle);
  if (stat === undefined) return;
  if (depth > DEPTH_MAX)
    throw new AccessError('ELOOP', `a directory has more than ${String(DEPTH_MAX)} levels`);
  if (stat.isDirectory()) {
    const descriptor = CAN_PIN ? calls.open(handle, PIN_DIRECTORY) : undefined;
    try {
      const pinned = descriptor === undefined ? handle : Buffer.from(calls.pathOf(descriptor));
      for (const child of calls.listRaw(pinned))
        walk(
          calls,
          Buffer.concat([pinned, Buffer.from('/'), child]),
          visit,
          `${name}/${child.toString('latin1')}`,
          depth + 1,
        );
    } finally {
      if (descriptor !== undefined) calls.close(descriptor);
    }
  }
  visit(handle, stat, name);
}

function listingOf({ calls, handle }: ResolvedEntry): ReadonlyMap<string, Stats> {
  const listing = new Map<string, Stats>();
  walk(calls, Buffer.from(handle), (_, stat, name) => listing.set(name, stat));
  return listing;
}

function removeEntry({ calls, handle }: ResolvedEntry): void {
  walk(calls, Buffer.from(handle), (each, stat) =>
    ignoring(['ENOENT'], () => calls[stat.isDirectory() ? 'rmdir' : 'unlink'](each)),
  );
}

/** Returns a path and all paths below it. */
export const listTree = (path: string): readonly string[] =>
  Array.from(atEntry(path, listingOf).keys(), (name) => path + Buffer.from(name, 'latin1').toString());

/** Removes a path with its contents. A missing path is no error. */
export function removeTree(path: string): void {
  if (statOf(path) === undefined) return;
  try {
    ignoring(['ENOENT'], () => atEntry(path, removeEntry));
  } finally {
    forgetPaths();
  }
}

/** Returns true if a user can replace the path, or a directory above it. */
export const canUsersReplace = (path: string): boolean =>
  atEntry(path, ({ directory }) => directory.isShared || directory.controller !== undefined);

/** Returns true if another program can use the path by its name: it is local, and no user can redirect it. */
export const isPlainPath = (path: string): boolean =>
  bestEffort(() => !canUsersReplace(path) && atEntry(path, ({ remote }) => remote === undefined)) === true;

/** Gives `work` a handle for each path that can be reached. The program that gets them must not follow a link at their end. */
export const withHandles = (
  paths: readonly string[],
  work: (handles: readonly string[]) => Promise<unknown>,
): Promise<unknown> =>
  withResolver((resolver) =>
    work(paths.flatMap((path) => bestEffort(() => reached(resolver.entry(path)).handle) ?? [])),
  );

/** Runs a program that can take long, and stops it if the file server of one of the entries no longer answers. */
export async function runOn(
  host: Host,
  entries: readonly ResolvedEntry[],
  program: string,
  args: readonly string[],
): Promise<void> {
  const outage = new AbortController();
  const stopWatching = host.clock.every(WATCH_SECONDS, () => {
    try {
      for (const { calls, remote, handle } of entries)
        if (remote !== undefined) ignoring(['ENOSYS', 'EACCES'], () => calls.statfs(dirname(handle)));
    } catch (error) {
      outage.abort(error);
    }
  });
  try {
    await mustRun(host, program, args, { timeoutMs: Infinity, signal: outage.signal });
  } catch (error) {
    throw outage.signal.aborted ? outage.signal.reason : error;
  } finally {
    stopWatching();
  }
}

const stagingOf = (path: string): string =>
  `${dirname(path)}/${STAGING_PREFIX}${basename(path).slice(0, 220)}`;

/** Deletes what a killed `buildPath` has left next to a path. */
export function removeStaging(path: string): void {
  const stat = statOf(stagingOf(path));
  if (stat === undefined || bestEffort(() => reclaimName(stagingOf(path))) === true || !stat.isDirectory())
    return;
  ignoring(['FOREIGN'], () => removeTree(`${stagingOf(path)}/new`));
  removeIfEmpty(stagingOf(path));
}

/**
 * Lets other programs create a path that does not exist yet, and returns its status. They would follow a link that appears there.
 * So in a directory that users can write to, they work in a private staging directory, and the result is renamed into place.
 */
export function buildPath(
  path: string,
  build: (entry: ResolvedEntry, resolver: Resolver) => Promise<void>,
): Promise<Stats> {
  return withResolver(async (resolver) => {
    const target = reached(resolver.entry(path));
    const { calls } = target;
    const staging = target.directory.isShared ? reached(resolver.entry(stagingOf(path))) : undefined;
    if (staging !== undefined) ignoring(['EEXIST'], () => calls.mkdir(staging.handle, 0o700));
    const entry = staging === undefined ? target : reached(resolver.entry(`${stagingOf(path)}/new`));
    // A user can rename an open directory of root to that name, and read the result before it is checked.
    const { stat: around } = entry.directory;
    if (staging !== undefined && !isShared(around) && (around.mode & 0o077) !== 0)
      throw replacedError(staging.real);
    try {
      removeEntry(entry);
      await build(entry, resolver);
      const stat = calls.lstat(entry.handle);
      if (stat === undefined) throw replacedError(path);
      if (entry !== target) calls.rename(entry.handle, target.handle);
      return stat;
    } catch (error) {
      bestEffort(() => removeEntry(entry));
      throw error;
    } finally {
      if (staging !== undefined) bestEffort(() => calls.rmdir(staging.handle));
    }
  });
}

/** Copies a file or a link without its extended attributes, for a system that lacks cp. */
function copyPlainly(calls: SystemCalls, from: string, to: string, stat: Stats): void {
  if (stat.isSymbolicLink()) calls.symlink(calls.readlink(from), to);
  else if (stat.isFile()) calls.copyFile(from, to);
  else throw new Error(`cannot copy ${from} without the program cp`);
  calls.lchown(to, stat.uid, stat.gid);
  if (stat.isFile()) calls.chmod(to, stat.mode);
}

/** Returns true if the copy has the same names, types, owners and file sizes. */
function isFaithful(source: ReadonlyMap<string, Stats>, copied: ReadonlyMap<string, Stats>): boolean {
  const summary = (stat: Stats | undefined): string =>
    stat === undefined ? '' : [stat.mode >> 12, stat.uid, stat.isFile() && stat.size].join();
  return (
    source.size === copied.size &&
    [...copied].every(([name, stat]) => summary(stat) === summary(source.get(name)))
  );
}

/**
 * Copies a file, a link or a tree to a new path, and returns the status of the copy. A tree is durable afterward. Node cannot read
 * extended attributes, so only cp keeps ACLs and capabilities.
 *
 * cp walks a tree by names, so a user can lead it out of the tree. Its result is therefore compared with a safe listing of the
 * source, before any user can see it.
 */
export function copy(host: Host, from: string, to: string): Promise<Stats> {
  return buildPath(to, async (target, resolver) => {
    const source = reached(resolver.entry(from));
    const listing = listingOf(source);
    const stat = listing.get('') ?? reached<Stats>({ code: 'ENOENT', at: source });
    const run = async (options: string, handle: string): Promise<void> =>
      host.programs.has('cp')
        ? runOn(host, [source, target], 'cp', [options, '--', handle, target.handle])
        : copyPlainly((source.remote === undefined ? target : source).calls, handle, target.handle, stat);
    if (stat.isFile() && source.directory.isShared && CAN_PIN) {
      const descriptor = source.calls.open(source.handle, PIN);
      try {
        verifyOpened(source, descriptor, stat);
        return await run('-aH', source.calls.pathOf(descriptor));
      } finally {
        source.calls.close(descriptor);
      }
    }
    await run('-a', source.handle);
    const isExposed =
      source.directory.isShared || [...listing.values()].some((each) => each.isDirectory() && isShared(each));
    if (host.isRoot && isExposed && !isFaithful(listing, listingOf(target))) throw replacedError(from);
    if (stat.isDirectory()) await runOn(host, [target], 'sync', ['-f', target.handle]);
  });
}
