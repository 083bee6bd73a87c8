import type { AsyncStateMachine } from '../../runtime/interfaces.ts';

/** Options of {@link simulateStateMachine}. */
export interface SimulationOptions<Machine> {
  /**
   * Returns a new machine. One with its own storage uses `disk` as a file name in an empty folder: a member that restarts
   * gets the same name again. If the machine has a method `close`, it is called at each crash and at the end.
   */
  readonly create: (disk: string) => Machine | Promise<Machine>;
  /**
   * Returns a machine of your previous release, to test the upgrade. The group then begins with this machine, its members change
   * to `create` one at a time, and the version rises after the last one. The invariants apply from then on.
   */
  readonly previous?: (disk: string) => AsyncStateMachine<unknown> | Promise<AsyncStateMachine<unknown>>;
  /** Returns the next command. `random(n)` returns an integer from 0 to `n - 1` that depends only on the seed. */
  readonly command: (random: (bound: number) => number) => string | Uint8Array;
  /** Checks of each member after each change, by name. One fails if it throws or returns false. It can be async. */
  readonly invariants?: Readonly<Record<string, (machine: Machine) => unknown>>;
  /** The first seed. Default 1. */
  readonly seed?: number;
  /** The number of runs, each with the next seed. Default 10, or 1 if `seed` is given. */
  readonly seeds?: number;
  /** The length of a run. A step has up to three commands, and every fifth step a fault. Default 100. */
  readonly steps?: number;
}
