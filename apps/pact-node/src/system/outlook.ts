/** Reads the node's files as they would be after some steps. It changes nothing. Paths are absolute, without the root of an image. */
import { basename, dirname, join } from 'node:path';
import { bestEffort, readBytes, statOf, targetOf } from './files.ts';

/** The content of a file, or a link. Undefined for nothing, a directory, or a path that cannot be read. */
export type PathState = Buffer | { readonly target: string } | undefined;

export interface PathAccess {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

export interface PathChange {
  readonly path: string;
  /** The new owner and mode, if the step declares them. */
  readonly access?: PathAccess;
  /** Throws if the step would fail. */
  readonly after: (before: PathState) => PathState;
}

const LINKS_MAX = 40;

function stateAt(file: string): PathState {
  const target = targetOf(file);
  if (target !== undefined) return { target };
  return statOf(file)?.isFile() === true ? readBytes(file) : undefined;
}

/** Returns the state of a path to which this one moves. A directory counts as a link to its present place. */
export const stateFrom = (root: string, file: string): PathState =>
  statOf(file)?.isDirectory() === true ? { target: file.slice(root.length) } : stateAt(file);

export class PathOutlook {
  readonly #root: string;
  readonly #changesByName = new Map<string, PathChange[]>();
  readonly #beingLocated = new Set<PathChange>();
  /** Each path that a lookup has passed, including links and directories. No directory above one of them is a link. */
  readonly visited = new Map<string, PathState>();
  /** The changes that a lookup has met, with their places in `visited`. */
  readonly met = new Map<PathChange, string>();

  /** `changes` are in the order of their steps. Without any, this reads the present files. */
  constructor(root: string, changes: readonly PathChange[] = []) {
    this.#root = root;
    for (const change of changes) {
      const name = basename(change.path);
      if (this.#changesByName.get(name)?.push(change) === undefined) this.#changesByName.set(name, [change]);
    }
  }

  /** A declared path can lead through links, which can change too. */
  #isAt(change: PathChange, place: string): boolean {
    if (this.#beingLocated.has(change)) return false;
    this.#beingLocated.add(change);
    const folder = this.resolve(dirname(change.path));
    this.#beingLocated.delete(change);
    return folder === dirname(place);
  }

  /** Follows no link. */
  visit(place: string): PathState {
    if (this.visited.has(place)) return this.visited.get(place);
    let state = bestEffort(() => stateAt(this.#root + place));
    for (const change of this.#changesByName.get(basename(place)) ?? []) {
      if (!this.#isAt(change, place)) continue;
      this.met.set(change, place);
      try {
        state = change.after(state);
      } catch {
        // The step reports its own error, and leaves the path as it is.
      }
    }
    this.visited.set(place, state);
    return state;
  }

  /** Returns the path without links. In a loop of links, it returns one of them. */
  resolve(path: string): string {
    const names = path.split('/');
    let place = '/';
    let links = 0;
    for (let name = names.shift(); name !== undefined; name = names.shift()) {
      place = join(place, name);
      const state = this.visit(place);
      if (state === undefined || Buffer.isBuffer(state)) continue;
      links += 1;
      if (links > LINKS_MAX) break;
      names.unshift(...state.target.split('/'));
      place = state.target.startsWith('/') ? '/' : dirname(place);
    }
    return place;
  }

  /** Returns what a program would read at this path. */
  read(path: string): Buffer | undefined {
    const state = this.visit(this.resolve(path));
    return Buffer.isBuffer(state) ? state : undefined;
  }
}
