/** The state of a small machine, together with the version that its shape belongs to. */
import { describeError } from '../errors.ts';
import { isPromise } from '../storage/machine-snapshot.ts';
import { copyState } from './copy-value.ts';
import { ObjectGraph } from './object-graph.ts';
import { shapeDifferences } from './state-shape.ts';
import { isObject, kindOf } from './value-kinds.ts';

/** What a snapshot stores besides the state. */
export interface StateMetadata {
  /** A new group begins with the newest shape but at version 0, and must skip the migrations up to this version. */
  readonly version?: number;
  /** Differences from the initial state that commands have made, such as a deleted key. They need no migration. */
  readonly intended?: readonly string[];
}

type Migrate<State> = (state: State, version: number, previous: number) => unknown;

/** A larger version is probably a date, and the numbers below it were never used. */
export const COUNTED_VERSION_MAX = 100;
const SHOWN_DIFFERENCES = 10;

export class VersionedState<State extends object> {
  value: State;
  readonly #initial: State;
  readonly #newest: number;
  readonly #migrate: Migrate<State> | undefined;
  #version: number;
  /** Differences from the initial state that came from the snapshot of an earlier release. */
  #outdated: ReadonlySet<string> = new Set();
  #reported: readonly string[] = [];
  readonly #warnings: string[] = [];

  /** Throws `invalidArgument` if the initial state has a function or an instance of a class. */
  constructor(initial: State, newest: number, migrate: Migrate<State> | undefined) {
    const graph = new ObjectGraph(initial);
    try {
      graph.addDetails();
    } catch (error) {
      // Earlier releases accepted this state, so an existing group must start. A new one fails if the copy still has the value.
      this.#warnings.push(`correct the initial state: ${describeError(error)}`);
    }
    this.#initial = copyState(initial);
    this.value = copyState(initial);
    this.#version = this.#newest = newest;
    this.#migrate = migrate;
  }

  /** Returns undefined if there is nothing to store. */
  metadata(): StateMetadata | undefined {
    const version = this.#migrate === undefined ? 0 : this.#version;
    const intended = this.#differences().filter((each) => !this.#outdated.has(each));
    return version === 0 && intended.length === 0 ? undefined : { version, intended };
  }

  restore(value: State, { version = 0, intended }: StateMetadata = {}): void {
    this.value = value;
    this.#version = version;
    this.#noteOutdated(intended);
  }

  /** Moves to a higher version of the group. Ignores any other one. */
  advance(version: number, migrates: boolean): void {
    if (version <= this.#version) return;
    if (migrates && this.#migrate !== undefined) {
      const intended = this.metadata()?.intended;
      while (this.#version < version)
        this.#step(this.#migrate, version > COUNTED_VERSION_MAX ? version : this.#version + 1);
      this.#noteOutdated(intended);
    }
    this.#version = version;
  }

  /** Returns each warning once. */
  takeWarnings(): readonly string[] {
    const reported = this.#reported;
    this.#reported = this.currentWarnings();
    return this.#reported.filter((warning) => !reported.includes(warning));
  }

  /** An outdated shape is no problem while its migration is still to come. */
  currentWarnings(): readonly string[] {
    const warnings = this.#warnings;
    if (this.#outdated.size === 0 || (this.#migrate !== undefined && this.#version < this.#newest))
      return warnings;
    const differences = [...this.#outdated].slice(0, SHOWN_DIFFERENCES).join(', ');
    const advice = 'raise machineVersion, and convert the state in the function migrate';
    return [
      ...warnings,
      `the stored state does not match the initial state of this release: ${differences}; ${advice}`,
    ];
  }

  #step(migrate: Migrate<State>, version: number): void {
    const returned = migrate(this.value, version, this.#version);
    if (isPromise(returned)) throw new Error('migrate must not return a promise');
    // A function such as `(state) => (state.names = [])` returns a part of the state without meaning to replace it.
    if (isObject(returned) && !contains(this.value, returned)) this.value = returned as State;
    this.#version = version;
  }

  #noteOutdated(intended: readonly string[] | undefined): void {
    const known = new Set(intended);
    this.#reported = this.#reported.filter((warning) => this.#warnings.includes(warning));
    this.#outdated = new Set(this.#differences().filter((each) => !known.has(each)));
  }

  #differences(): readonly string[] {
    return shapeDifferences(this.#initial, this.value);
  }
}

/** Unlike `ObjectGraph`, it accepts any value, because a migration may be there to remove one that cannot be stored. */
function contains(root: object, part: object): boolean {
  const seen = new Set([root]);
  for (const object of seen) {
    if (ArrayBuffer.isView(object)) continue;
    const isCollection = ['Map', 'Set'].includes(kindOf(object));
    for (const child of isCollection ? (object as Set<unknown>).values() : Object.values(object))
      if (isObject(child)) seen.add(child);
  }
  return seen.has(part);
}
