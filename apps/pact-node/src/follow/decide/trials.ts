/** The changes that no contact with a member has confirmed yet, with all that is needed to take them back. */
import { isFailure, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Difference } from '../../apply/outcome.ts';
import type { Origin } from '../../state/records.ts';

export interface ChangedItem {
  readonly id: string;
  readonly name: string;
  /** The lines after and before the change. */
  readonly tried?: string | undefined;
  readonly former?: string | undefined;
  /** Of the former file, in base64. */
  readonly content?: string | undefined;
}

export interface TriedChange {
  readonly origin: Origin;
  readonly items: readonly ChangedItem[];
  /** `reached`: a member has answered, but a unit is still starting. `back`: the node tries the former configuration. `kept`: that has not helped. */
  readonly phase: 'applied' | 'reached' | 'back' | 'kept';
  /** How long the node tries to reach a member. The change can replace that setting too. */
  readonly seconds: number;
  /** The node has booted with it, so its interfaces are in effect. */
  readonly hasBooted: boolean;
  readonly isSecondTry?: boolean;
  /** How the boot with it has failed. */
  readonly bootFailure?: string;
}

export interface Trials {
  readonly open?: TriedChange | undefined;
  /** The changes that have cut the node off, or kept it from booting. */
  readonly held?: readonly TriedChange[];
  /** The items of kept changes that are not in effect yet. Their trial begins when they are, and for interfaces at the next boot. */
  readonly unfinished?: readonly ChangedItem[];
}

/** The item only waits for something. */
export const isUnfinished = ({ code }: Reason): boolean =>
  code === 'needsReboot' || code === 'mounting' || code === 'awaitsMount' || code === 'starting';

/** An interface that has come up is in effect, also if it differs. */
export const awaitedNames = (differences: readonly Difference[]): ReadonlySet<string> =>
  new Set(
    differences.flatMap(({ name, reason, origin }) =>
      origin !== undefined && (isFailure(reason) || isUnfinished(reason) || reason.code === 'notMounted')
        ? name
        : [],
    ),
  );

/** Ends the open trial, and keeps its change. */
export function keepChange(
  { open, held = [], unfinished = [] }: Trials,
  differences: readonly Difference[],
): Trials {
  const [awaited, known] = [awaitedNames(differences), new Set(unfinished.map(({ id }) => id))];
  return {
    held,
    unfinished: [
      ...unfinished,
      ...(open?.items.filter(({ id, name }) => awaited.has(name) && !known.has(id)) ?? []),
    ],
  };
}
