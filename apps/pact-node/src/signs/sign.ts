/** A vital sign is something that works on a node. Its module asks the real programs, and knows nothing of rollouts or reports. */
import { uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import type { Host } from '../system/host.ts';

/** One look at the node. The signs share what they read during it. */
export interface Look {
  readonly host: Host;
}

export interface SignReading extends Look {
  readonly bundle: Bundle;
  /** The type and the key of each item that the change alters or ends, such as `user alice`. */
  readonly changed: ReadonlySet<string>;
  /** How long a probe can take. */
  readonly timeoutMs: number;
  /** A loss is likely, so the probes also collect their logs. */
  readonly explains?: boolean;
}

export interface Loss {
  /**
   * - `lost`: it does not work.
   * - `elsewhere`: it does not work, and the outage of another server can be the cause.
   * - `starting`: it can still come back by itself.
   * - `intended`: the change declares the loss, or it is normal.
   * - `unchecked`: its probe can no longer run, or cannot decide.
   */
  readonly state: 'lost' | 'elsewhere' | 'starting' | 'intended' | 'unchecked';
  readonly cause: string;
  /** It also counts while the node waits for the reboot of a rollout. */
  readonly outlastsReboot?: boolean;
  /** The user can have caused it, so it counts only right after the change. */
  readonly canUserCause?: boolean;
  /** For an intended loss: the change takes the node out of the cluster. */
  readonly retiresNode?: boolean;
}

/** The state of a sign is unknown: its probe cannot run, or has already failed before the change. */
export class CannotProbe extends Error {
  readonly hasTimedOut: boolean;

  constructor(reason: string, hasTimedOut = false) {
    super(reason);
    this.hasTimedOut = hasTimedOut;
  }
}

/** The subject under which `record` reports a reason that concerns all subjects. */
export const WHOLE_KIND = '';

/** The options of setpriv for a user without privileges. */
export const AS_NOBODY: readonly string[] = ['--reuid=65534', '--regid=65534', '--clear-groups'];

export const lost = (cause: string): Loss => ({ state: 'lost', cause });
export const INTENDED: Loss = { state: 'intended', cause: '' };
export const STARTING: Loss = { state: 'starting', cause: '' };
export const NO_ANSWER: Loss = { state: 'elsewhere', cause: 'there is no answer' };

/** The status of a program that has reached its time limit. */
export const TIMED_OUT = 124;

/** A subject is what the sign is about, such as a unit or a user. `Facts` are stored as JSON. No method changes the node. */
export interface Sign<Facts> {
  /** During the healthy time, the sign is read again whenever this text changes. Without one, it is read at each look. */
  stamp(look: Look): string | undefined;
  /** Returns the halves of "root could log in before this change, and now cannot". */
  words(subject: string): readonly [before: string, now: string];
  /** Returns the facts of each subject that works now, and the reason for each one that should work but fails its probe. */
  record(reading: SignReading): Promise<ReadonlyMap<string, Facts | CannotProbe>>;
  /** Returns undefined if the subject still works. */
  check(
    reading: SignReading,
    subject: string,
    facts: Facts,
    all: readonly string[],
  ): Promise<Loss | undefined>;
}

/** A sign whose subjects are paths. It shares its kind with a sign whose subjects are names. */
export type PathSign<Facts> = Omit<Sign<Facts>, 'stamp'>;

/** By their kinds. A sign gets only the facts that it has recorded itself. */
export type SignTable = Readonly<Record<string, Sign<unknown>>>;

/** Asks about all subjects at the same time, and keeps those with an answer. */
export async function answersFor<Answer>(
  subjects: Iterable<string>,
  ask: (subject: string) => Promise<Answer | undefined>,
): Promise<ReadonlyMap<string, Answer>> {
  const answers = await Promise.all(
    Array.from(new Set(subjects), async (subject) => [subject, await ask(subject)] as const),
  );
  return new Map(answers.flatMap(([subject, answer]) => (answer === undefined ? [] : [[subject, answer]])));
}

export const lastLineOf = (text: string): string => text.trim().split('\n').at(-1)?.trim() ?? '';

/** A check whose result is unknown. */
export interface Unchecked {
  /** A kind of sign, such as `login`, or one sign, such as `login:ada`. */
  readonly check: string;
  readonly reason: string;
}

/** Lists the reasons by name. Logins come first, because a report can be truncated. */
export const listUnchecked = (reasons: Readonly<Record<string, string>>): readonly Unchecked[] =>
  Object.entries(reasons)
    .sort()
    .map(([check, reason]) => ({ check, reason }))
    .sort((a, b) => Number(b.check.startsWith('login')) - Number(a.check.startsWith('login')));

export const uncheckedLines = (reasons: Readonly<Record<string, string>>): readonly string[] =>
  listUnchecked(reasons).map(({ check, reason }) => uncheckedLine(check, reason));

/** Returns the users whose login or sudo the policy requires by name, and who are therefore tested with every change. */
export const requiredUsers = ({ bundle }: SignReading, kind: 'login' | 'sudo'): readonly string[] =>
  bundle.header.requiredChecks?.flatMap((name) =>
    name.startsWith(`${kind}:`) ? name.slice(kind.length + 1) : [],
  ) ?? [];
