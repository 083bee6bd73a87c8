/** The wording of a rollout's progress. The command line and the console share it. */
import type { RolloutNodeState, RolloutStatus } from '../rollout-types.ts';
import { inSiteWords } from '../config/site-kinds.ts';

/** A rollout as `ListRollouts` returns it. */
export interface ListedRollout extends RolloutStatus {
  /** The newest entry that has revised its change. That entry contains what is left. */
  readonly revised_by?: number;
  /** The access that the change has removed, and that its undo gives back. */
  readonly restores_access?: readonly string[];
}

/** In the order in which the console lists them. */
export const NODE_STATE_WORDS: Readonly<Record<RolloutNodeState, string>> = {
  failed: 'failed',
  silent: 'silent',
  aside: 'set aside',
  passed: 'passed',
  checking: 'checking',
  waiting: 'waiting for a job',
  off: 'off',
  pending: 'pending',
};

export const isQueued = ({ blocked_by, state }: RolloutStatus): boolean =>
  state === 'running' && blocked_by !== undefined;

const NAMES_LENGTH_MAX = 60;

const inUtc = (timestamp: string): string => timestamp.slice(0, 19).replace('T', ' ');

/** Returns what a rollout waits for, and since when. */
export function waitWords({ reason, wait }: RolloutStatus, time = inUtc): string {
  const { names = '', since } = wait ?? {};
  const list = names.length > NAMES_LENGTH_MAX ? `${names.slice(0, NAMES_LENGTH_MAX)}…` : names;
  return `waits for ${inSiteWords(reason)}${reason.endsWith(names) ? '' : ` (${list})`}${since === undefined ? '' : ` since ${time(since)}`}`;
}

/** Returns why an uncommitted rollout is paused, and what to do. */
export const pauseWords = ({ name, reason }: RolloutStatus): string =>
  /^the (?:required )?check /u.test(reason)
    ? `${reason}: continue with "pact-journal rollout resume ${name}", or abort it`
    : `waits for ${inSiteWords(reason)}`;

/** Returns what happens to the late nodes of a committed rollout, or undefined if there are none. */
export function catchUpWords(status: RolloutStatus, time = inUtc): string | undefined {
  const { catch_up, ended_by, name, reason } = status;
  if (catch_up === undefined) return undefined;
  if (catch_up === 'resting') return 'the other nodes catch up when they are back';
  if (catch_up === 'running')
    return `late nodes are catching up${reason === '' ? '' : `; ${waitWords(status, time)}`}`;
  return `the catch-up is paused${reason === '' ? '' : ` (${inSiteWords(reason)})`}: continue with "pact-journal rollout resume ${name}", or revert with "pact-journal rollback --change ${String(ended_by)}"`;
}
