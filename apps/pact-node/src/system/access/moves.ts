/**
 * Notices that a user has renamed another owner's directory onto a declared path.
 *
 * A user can rename every entry of a directory that the user can write to, and the result looks like a layout that root has made.
 * So the node remembers which directory it has found at each such path. It refuses a different one with contents, if that has another
 * owner or already existed elsewhere. An empty one is harmless, because the user could have deleted it. A directory that the
 * node does not know yet is judged by its contents.
 */
import type { Stats } from 'node:fs';
import type { NodeClock } from '../clock.ts';
import type { SystemCalls } from './calls.ts';
import { AccessError } from './errors.ts';
import { isWithin } from './mounts.ts';
import { canOthersMove } from './trust.ts';

/** `bornMs` is 0 if the file system does not store it. `sinceMs` is when the node first found the directory here. */
export type KnownDir = readonly [ino: number, uid: number, bornMs: number, sinceMs: number];

/** What the resolver knows about a directory that it enters. `directory` is its parent. */
interface EnteredDirectory {
  readonly calls: SystemCalls;
  readonly directory: { readonly isShared: boolean; readonly stat: Stats };
  readonly real: string;
}

export interface FoundDirectory {
  readonly entry: EnteredDirectory;
  /** Leads to the open directory that `stat` describes. */
  readonly pinned: string;
  readonly stat: Stats;
  /** The path that the caller has asked for, which can contain links. */
  readonly requested: string;
}

/** `undeclared` means that no declared path leads through the directory, so the node can enter it, but does not trust it later. */
export type DirectoryJudge = (found: FoundDirectory) => 'expected' | 'suspect' | 'undeclared';

/** The kernel takes the times of files from a clock that can lag by one tick. */
const TICK_MS = 10;

function wasMoved([ino, uid, bornMs, sinceMs]: KnownDir, stat: Stats): boolean {
  if (stat.ino === ino) return false;
  return (
    stat.uid !== uid ||
    (stat.birthtimeMs !== bornMs && stat.birthtimeMs > 0 && stat.birthtimeMs < sinceMs - TICK_MS)
  );
}

export class MoveGuard {
  /** The keys are real paths without the root of an image. */
  readonly sightings: Map<string, KnownDir>;
  readonly visited: Set<string> = new Set();
  readonly #acceptedLosses: readonly string[];
  readonly #judge: DirectoryJudge;
  readonly #root: string;
  readonly #clock: NodeClock;
  readonly #ownFolders: readonly string[];

  constructor(
    { root, state, run, clock }: Readonly<Record<'root' | 'state' | 'run', string> & { clock: NodeClock }>,
    sightings: Iterable<readonly [string, KnownDir]>,
    acceptedLosses: readonly string[],
    judge: DirectoryJudge,
  ) {
    this.#acceptedLosses = acceptedLosses;
    this.#judge = judge;
    this.#root = root;
    this.#clock = clock;
    this.#ownFolders = [state, run];
    this.sightings = new Map(sightings);
  }

  /** Returns true if the administrator has accepted whatever is at this path. */
  accepts(path: string): boolean {
    return this.#acceptedLosses.includes(`item:${path}`);
  }

  /** Throws if a user can have moved this directory here. */
  check(found: FoundDirectory): void {
    const { entry, pinned, stat } = found;
    const { calls, directory: parent, real } = entry;
    if (!parent.isShared || !real.startsWith(`${this.#root}/`)) return;
    // A user can own the directories of an image, and the node must still reach its own.
    if (this.#ownFolders.some((own) => isWithin(own, real))) return;
    const path = real.slice(this.#root.length);
    const known = this.sightings.get(path);
    if (known !== undefined) this.visited.add(path);
    if (known?.[0] !== stat.ino && canOthersMove(parent.stat, stat) && !this.accepts(path)) {
      if (known !== undefined && wasMoved(known, stat) && calls.list(`${pinned}/`, 1).length > 0)
        throw new AccessError(
          'UNSAFE',
          `${path} is not the same directory as before, and a user could have moved it there: move it away, or pass --accept-loss item:${path}`,
        );
      const verdict = this.#judge(found);
      if (verdict === 'undeclared') return;
      if (verdict === 'suspect')
        throw new AccessError(
          'UNSAFE',
          `${path} has another owner's files, and a user could have moved it there: move it away, or pass --accept-loss item:${path}`,
        );
    }
    this.visited.add(path);
    this.sightings.set(path, [
      stat.ino,
      stat.uid,
      stat.birthtimeMs,
      known?.[0] === stat.ino ? known[3] : this.#clock.nowMs(),
    ]);
  }
}
