/** What has become of changes and sites, and the words for that. The command line and the console share them. */
import { inSiteWords } from '../config/site-kinds.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { RolloutStatus } from '../rollout-types.ts';
import { NODE_STATE_WORDS, waitWords } from './rollout-progress.ts';
import { accessWords } from './words.ts';

/** How a change has ended. `ended`: its TTL is over. `expired`: no one has approved it in time. */
export type FinalState = 'committed' | 'reverted' | 'aborted' | 'replaced' | 'denied' | 'expired' | 'ended';

export type ChangeState =
  FinalState | 'requested' | 'queued' | 'running' | 'paused' | 'catching-up' | 'rolled-back';

export interface ChangeSummary {
  /** The sequence of its first entry. */
  readonly id: number;
  readonly author: string;
  readonly message: string;
  readonly scopes: string;
  readonly requested_at: string;
  /** The name of the site whose revision it is. */
  readonly site?: string | undefined;
  readonly git_version?: string | undefined;
  readonly state: ChangeState;
  /** When it has reached that state. */
  readonly since: string;
  /** Why it has not taken effect, or why it is paused. */
  readonly reason?: string | undefined;
  /** The entries that wait for approval, that have started its rollout, that have committed it, and that have ended or taken it back. */
  readonly request?: number | undefined;
  readonly rollout?: number | undefined;
  readonly commit?: number | undefined;
  readonly ended_by?: number | undefined;
  /** When its request or its TTL ends. */
  readonly expires_at?: string | undefined;
  /** The items that newer changes have taken out of its rollout, wholly or in some fields. */
  readonly never_committed?: readonly string[] | undefined;
  /** The access that it should have removed, and that still exists. An acknowledgement ends this. */
  readonly kept_access?: readonly string[] | undefined;
}

/**
 * A change that needs a person. `reverted`: it has ended without its commit, or has not removed the access that it should have removed.
 * `stuck`: it has made no progress for its whole timeout, and jobs do not explain that.
 */
export interface TroubledChange extends ChangeSummary {
  readonly trouble: 'reverted' | 'paused' | 'stuck';
  /** The access that it should have removed. */
  readonly restores_access?: readonly string[] | undefined;
}

/** Why a node lacks the newest revision of a site. If several apply, the first one counts. */
export const GAP_REASONS = [
  'reverted',
  'overridden',
  'failed',
  'off',
  'drifted',
  'waiting',
  'unchecked',
] as const;

export interface SiteGap {
  readonly reason: (typeof GAP_REASONS)[number];
  readonly detail: string;
  readonly since?: string | undefined;
}

export interface SiteStatus {
  readonly name: string;
  /** Its newest change. Missing if the caller cannot read it. */
  readonly revision?: ChangeSummary | undefined;
  /** A later `apply` has found nothing to change. */
  readonly confirmed?: { readonly at: string; readonly git_version?: string | undefined } | undefined;
  readonly node_count: number;
  readonly in_effect: number;
  readonly others: readonly (SiteGap & { readonly count: number; readonly names: string })[];
}

/** The answer to "is my site in effect?", as far as the caller can read it. */
export interface ChangeOverview {
  readonly sites: readonly SiteStatus[];
  readonly changes: readonly TroubledChange[];
  /** These members did not respond, so their nodes can be listed as off. */
  readonly silent_members: readonly number[];
}

type TimeFormat = (timestamp: string) => string;

const formatted = (count: number): string => count.toLocaleString('en-US');

/** Returns the state of a change or a rollout for people. JSON has three words for a revert, and the reason names an abort. */
export const stateWords = (state: string): string =>
  state === 'aborted' || state === 'undone' ? 'reverted' : state;

/** Returns text such as `3 of 5 nodes have passed, 2 waiting for a job`. */
export function passedWords({ nodes, plan }: RolloutStatus): string {
  const count = (state?: string): number =>
    nodes.reduce((sum, each) => sum + (each.state === (state ?? each.state) ? each.count : 0), 0);
  const others = (['waiting', 'aside', 'off'] as const)
    .filter((state) => plan.rolling !== undefined && count(state) > 0)
    .map((state) => `, ${formatted(count(state))} ${NODE_STATE_WORDS[state]}`);
  return `${formatted(count('passed'))} of ${formatted(count())} nodes have passed${others.join('')}`;
}

/** Returns how far a change has come. `status`: its open rollout, which only the leader knows. */
export function progressWords(change: ChangeSummary, time: TimeFormat, status?: RolloutStatus): string {
  const {
    commit,
    ended_by,
    expires_at,
    id,
    kept_access,
    never_committed,
    reason,
    request,
    rollout,
    since,
    state,
  } = change;
  const ending = expires_at && `${state === 'requested' ? 'expires' : 'ends'} at ${time(expires_at)}`;
  const isOpen = ended_by === undefined && state !== 'committed';
  return [
    request !== undefined && `waits for approval ${String(request)} since ${time(since)}`,
    rollout !== undefined && isOpen && rolloutName(rollout),
    commit !== undefined && (commit === id ? 'at once' : `as entry ${String(commit)}`),
    ended_by !== undefined && `${commit === undefined ? '' : 'reverted '}by entry ${String(ended_by)}`,
    isOpen && status?.nodes.length && passedWords(status),
    reason ? inSiteWords(reason) : isOpen && status?.reason && waitWords(status, time),
    state === 'paused' && `waits for a person since ${time(since)}`,
    ending,
    kept_access && `this access was not removed: ${accessWords(kept_access)}`,
    never_committed && `replaced, and never committed: ${accessWords(never_committed)}`,
  ]
    .filter(Boolean)
    .join('; ');
}

function remedyOf({ commit, restores_access, site }: TroubledChange): string {
  if (restores_access !== undefined)
    return `remove the access with "set" and --now${commit === undefined ? '' : ' in each scope that still has it'}`;
  return site === undefined ? 'make it again' : 'correct or revert it in the site, and apply the site again';
}

/** Returns what has gone wrong, and what ends the trouble. */
export function troubleWords(change: TroubledChange, time: TimeFormat): string {
  const { commit, ended_by, id, reason, rollout = id, since, state, trouble } = change;
  const extent = commit === undefined && ended_by !== undefined ? '' : 'fully ';
  const what = `change ${String(id)} is ${trouble === 'reverted' ? `not ${extent}in effect: ${stateWords(state)} at` : `${trouble} since`} ${time(since)}`;
  const advice =
    trouble === 'reverted'
      ? `${remedyOf(change)}, or run "pact-journal rollout acknowledge ${String(id)}"`
      : `see "pact-journal rollout status ${rolloutName(rollout)}"`;
  return `${what}${reason ? ` (${inSiteWords(reason)})` : ''}: ${advice}`;
}

export function siteWords(
  { confirmed, in_effect, name, node_count, revision }: SiteStatus,
  time: TimeFormat,
): string {
  const version = (confirmed ?? revision)?.git_version?.replace(/(?<=^.{8})[\da-f]+/u, '');
  const origin = confirmed
    ? `applied without changes at ${time(confirmed.at)}`
    : revision && `change ${String(revision.id)}, ${stateWords(revision.state)}`;
  const which = `${version ? `revision ${version}` : 'the newest revision'}${origin ? ` (${origin})` : ''}`;
  return `site ${name}: ${which} is in effect on ${formatted(in_effect)} of ${formatted(node_count)} nodes`;
}

export const gapWords = ({ detail, since }: SiteGap, time: TimeFormat): string =>
  `${inSiteWords(detail)}${since === undefined ? '' : `, since ${time(since)}`}`;
