/** The result of a run, for `diff`, reports and rollouts. */
import { textOf, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Unchecked } from '../signs/sign.ts';
import type { Origin } from '../state/records.ts';

export interface Difference {
  /** The kind and the key of the declaration. */
  readonly name: string;
  readonly reason: Reason;
  /** The change that has not taken effect, or has caused this. Undefined for a manual change. */
  readonly origin?: Origin | undefined;
  /** The node only compares this item, so `apply` has not failed. */
  readonly isOnlyCompared?: boolean;
}

export interface RunOutcome {
  readonly differences: readonly Difference[];
  /** The local checks whose result is unknown in the current rollout. */
  readonly unchecked?: readonly Unchecked[];
  /** One line for each vital sign that the node could not check in the current rollout. */
  readonly uncheckedSigns?: readonly string[];
  /** Another run can soon have another result. */
  readonly isPending: boolean;
  /** A unit has started a moment ago. */
  readonly isSettling: boolean;
  /** The units that the present rollout has started, and those that its items only name. */
  readonly rolloutUnits: { readonly started: readonly string[]; readonly named: readonly string[] };
  /** The units of this program must restart or stop. */
  readonly hasOwnJobs: boolean;
}

export const sortedOnce = (lines: readonly string[]): readonly string[] => [...new Set(lines)].sort();

export const differenceLines = (differences: readonly Difference[]): readonly string[] =>
  sortedOnce(differences.map(({ name, reason }) => `${name}\0${textOf(reason)}`)).map(
    (line) => `differs: ${line.replace('\0', ' (')})`,
  );
