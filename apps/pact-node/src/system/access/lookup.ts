/**
 * Shares resolvers between calls, so that 5,000 files in one directory cost one walk. They last until the event loop turns, another
 * program starts or ends, or this program changes something that they have walked through.
 */
import { basename } from 'node:path';
import { AccessError, bestEffort, hasCode } from './errors.ts';
import type { MoveGuard } from './moves.ts';
import { retryMounts } from './remote.ts';
import { Resolver, type DeadEnd, type ResolvedEntry, type ResolverSettings } from './resolver.ts';

/** `checked` refuses the unsafe links of users. `any` follows them, as sshd or systemd would. */
export type LinkPolicy = 'checked' | 'any';

let settings: ResolverSettings = { root: '', isDeclaredDirectory: () => false };
let resolvers: Partial<Record<LinkPolicy, Resolver>> = {};
let expiry: NodeJS.Immediate | undefined;
/** The number of calls that are using the resolvers' descriptors. */
let depth = 0;
let isOutdated = false;

/** Starts a run or a command on this root. Mounts that have timed out get another try. */
export function beginFileAccess(
  { root, state, run }: Readonly<Record<'root' | 'state' | 'run', string>>,
  declaredDirectories: () => readonly string[] = () => [],
  moves?: MoveGuard,
): void {
  const realOf = (path: string): string | undefined =>
    bestEffort(() => resolving('any', (resolver) => reached(resolver.entry(path)).real));
  // The node needs its own directories even if a user owns those above them, as in an image that the user has unpacked.
  const isDeclaredDirectory = (real: string): boolean =>
    [state, run, ...declaredDirectories().map((path) => root + path)].some(
      (path) => basename(path) === basename(real) && realOf(path) === real,
    );
  settings = { root, isDeclaredDirectory, moves };
  forgetPaths();
  retryMounts();
}

/** Throws if a user can have moved this open directory to its path. The resolver does the same for those that it enters. */
export const refuseMoved: MoveGuard['check'] = (...args) => settings.moves?.check(...args);

/** Returns true if the administrator has accepted whatever is at this declared path. */
export const isMoveAccepted = (path: string): boolean => settings.moves?.accepts(path) === true;

/** Drops all resolved paths, and closes their descriptors, which would keep a mount busy. */
export function forgetPaths(): void {
  isOutdated = depth > 0;
  if (isOutdated) return;
  for (const resolver of Object.values(resolvers)) resolver.close();
  resolvers = {};
  clearImmediate(expiry);
  expiry = undefined;
}

/** Call this when an entry is removed, replaced, or gets another owner or mode. */
export function noteChange({ real }: ResolvedEntry): void {
  if (resolvers.checked?.hasWalked(real) === true || resolvers.any?.hasWalked(real) === true) forgetPaths();
}

/** Runs synchronous work with the shared resolver. */
export function resolving<Result>(
  links: LinkPolicy,
  work: (resolver: Resolver) => Result,
  retries = 1,
): Result {
  const resolver = (resolvers[links] ??= new Resolver({ ...settings, followsAllLinks: links === 'any' }));
  expiry ??= setImmediate(forgetPaths);
  depth += 1;
  try {
    return work(resolver);
  } catch (error) {
    if (!hasCode(error, 'ESTALE') || retries === 0 || depth > 1) throw resolver.explain(error);
    // Another NFS client has removed a pinned directory.
    isOutdated = true;
  } finally {
    depth -= 1;
    if (isOutdated || resolver.isExhausted) forgetPaths();
  }
  return resolving(links, work, retries - 1);
}

/** Runs asynchronous work with its own resolver, whose handles stay valid while other programs use them. */
export async function withResolver<Result>(work: (resolver: Resolver) => Promise<Result>): Promise<Result> {
  const resolver = new Resolver(settings);
  try {
    return await work(resolver);
  } catch (error) {
    throw resolver.explain(error);
  } finally {
    resolver.close();
    forgetPaths();
  }
}

/** Throws the kernel's usual error if the path has ended early. */
export function reached<Found extends object>(found: Found | DeadEnd): Found {
  if (!('code' in found)) return found;
  const text = found.code === 'ENOENT' ? 'no such file or directory' : 'not a directory';
  throw new AccessError(found.code, `${found.code}: ${text}, open '${found.at.real}'`);
}

/** Runs `work` on the last component of a path. The directory above it must exist. */
export const atEntry = <Result>(path: string, work: (entry: ResolvedEntry) => Result): Result =>
  resolving('checked', (resolver) => work(reached(resolver.entry(path))));
