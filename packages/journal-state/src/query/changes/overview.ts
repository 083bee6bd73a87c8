/** Answers "is my site in effect?". `status`, the console and the metrics all use this. */
import {
  stateWords,
  type ChangeOverview,
  type SiteGap,
  type SiteStatus,
  type TroubledChange,
} from '../../effect/change-words.ts';
import { foldNames } from '../../parse/fold-names.ts';
import { rolloutName } from '../../parse/step-in.ts';
import { nodesSeeing } from '../../policy/reach.ts';
import type { RolloutVerdict } from '../../rollouts/facts.ts';
import { settingsOf } from '../../rollouts/settings.ts';
import type { Steps } from '../../steps.ts';
import type { ActiveRollout } from '../../tables/rollouts.ts';
import type { Tables } from '../../tables/tables.ts';
import { msToTimestamp, timestampToMs } from '../../timestamp.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import { removalWords, type OpenRemovals } from './open-removals.ts';
import { rankOf, worse } from './comparison.ts';
import type { SiteWants } from './site-wants.ts';
import type { RecentChanges } from './recent.ts';
import { summaryOfChange } from './summary.ts';
import { unsettledChanges, type ComparedSites, type UnsettledChange } from './unmet.ts';
import { codeOf } from '../../rollouts/reports.ts';

/** What the leader knows besides the journal, and what the reader may see. */
export interface OverviewFacts {
  readonly nowMs: number;
  readonly verdictOf: (rollout: ActiveRollout) => RolloutVerdict | undefined;
  /** The readable nodes, each with the reason why it lacks what the journal offers it. */
  readonly nodes: ReadonlyMap<string, SiteGap | undefined>;
  /** Returns the entry itself if the reader can see all of it. */
  readonly partOf: (entry: ConfigEntry) => ConfigEntry | undefined;
}

interface Sources extends ComparedSites, OverviewFacts {
  readonly tables: Tables;
  readonly recent: RecentChanges;
  readonly removals: OpenRemovals;
  readonly wants: SiteWants;
}

/** Further nodes are grouped only by their reason. */
const DETAILS_MAX = 20;

const WAITS: Readonly<Record<string, string>> = {
  busy: 'its jobs',
  blocked: 'a repair of its drain hook',
  checking: 'a check',
  updating: 'a check',
  reverting: 'a reboot',
  emergency: 'the end of its emergency',
};

function openRollout(
  { rollouts }: Tables,
  { course: { rollout = -1 } }: UnsettledChange,
): ActiveRollout | undefined {
  return rollouts.active.get(rollout) ?? rollouts.catchingUp.get(rollout);
}

/** Returns when a rollout has stopped making progress. It uses only times from the journal, so a new leader agrees. */
function stuckSince(rollout: ActiveRollout, { nowMs, verdictOf }: OverviewFacts): number | undefined {
  const { nodes, phases = new Map<string, never>(), awaited } = verdictOf(rollout) ?? {};
  const lastMs = timestampToMs(rollout.since) ?? 0;
  const hasJobs = awaited?.nodes.some(
    (id) => nodes?.get(id)?.state === 'waiting' || codeOf(nodes?.get(id)) === 'draining',
  );
  let sinceMs =
    awaited === undefined || awaited.isForOthers === true || hasJobs === true || rollout.isResting === true
      ? Infinity
      : lastMs;
  for (const [id, { name }] of phases)
    if (name === 'blocked' && rollout.waiting?.has(id) === true)
      sinceMs = Math.min(sinceMs, rollout.waiting.get(id)?.invited?.atMs ?? lastMs);
  return nowMs - sinceMs > settingsOf(rollout.plan).limits.checkMs ? sinceMs : undefined;
}

function* troubleOf(sources: Sources, change: UnsettledChange): Steps<TroubledChange | undefined> {
  const { partOf, recent, tables } = sources;
  const { course, first, hasFailed } = change;
  const [part, open] = [partOf(first), openRollout(tables, change)];
  const isReverted = hasFailed && !recent.acknowledged.has(first.sequence);
  const isPaused = (open ?? tables.rollouts.returning.get(course.rollout ?? -1))?.isPaused === true;
  const stuckMs = open && stuckSince(open, sources);
  if (part === undefined || !(isReverted || isPaused || stuckMs !== undefined)) return undefined;
  const summary = yield* summaryOfChange(tables, part);
  if (isPaused) return { ...summary, trouble: 'paused' };
  if (stuckMs !== undefined) return { ...summary, trouble: 'stuck', since: msToTimestamp(stuckMs) };
  return { ...summary, trouble: 'reverted' };
}

/** Lists the changes that need a person, the oldest first. A paused one appears twice if it has also lost a removal of access. */
function* troublesOf(
  sources: Sources,
  unsettled: readonly UnsettledChange[],
): Steps<readonly TroubledChange[]> {
  const { nowMs, partOf, removals, tables } = sources;
  const troubles = new Map<string, TroubledChange>();
  const add = (change: TroubledChange | undefined): void => {
    if (change !== undefined) troubles.set(`${String(change.id)} ${change.trouble}`, change);
  };
  for (const change of unsettled) add(yield* troubleOf(sources, change));
  for (const [id, open] of yield* removals.unattended(nowMs)) {
    const first = tables.entries.get(id);
    const part = partOf(first);
    const restores_access = part === undefined ? [] : removalWords(open, first, part);
    if (part !== undefined && restores_access.length > 0)
      add({ ...(yield* summaryOfChange(tables, part)), trouble: 'reverted', restores_access });
  }
  return [...troubles.values()].sort((a, b) => a.id - b.id);
}

/** Lists the nodes that lack one revision of a site. */
function* gapsBy(
  { tables, verdictOf }: Sources,
  change: UnsettledChange,
): Generator<readonly [string, SiteGap]> {
  const { asked, course, first, hasFailed } = change;
  const { request, rollout = -1, since, state } = course;
  const name = `change ${String(first.sequence)}`;
  const all = (part: Change, gap: SiteGap): readonly (readonly [string, SiteGap])[] =>
    nodesSeeing(tables, part).map((id) => [id, gap]);
  if (hasFailed) yield* all(asked, { reason: 'reverted', detail: `${name} is ${stateWords(state)}`, since });
  if (request !== undefined)
    yield* all(asked, { reason: 'waiting', detail: `for approval ${String(request)}`, since });
  for (const id of tables.rollouts.returning.get(rollout)?.waiting?.keys() ?? [])
    yield [id, { reason: 'waiting', detail: `to revert ${rolloutName(rollout)}`, since }];
  const open = openRollout(tables, change);
  if (open === undefined) return;
  const [verdict, where] = [
    verdictOf(open),
    `${rolloutName(rollout)}${state === 'paused' || state === 'queued' ? `, which is ${state}` : ''}`,
  ];
  // A new leader has not looked at the nodes yet.
  const unknown =
    open.end === undefined
      ? nodesSeeing(tables, asked)
      : [...open.reached.keys(), ...(open.waiting?.keys() ?? [])];
  for (const id of verdict?.nodes.keys() ?? unknown) {
    const [result = open.reached.get(id)?.result, phase] = [
      verdict?.nodes.get(id)?.state,
      verdict?.phases?.get(id),
    ];
    // A node that is not checked gets a committed change like any other.
    if (result === 'passed' || (result === 'off' && open.end !== undefined && open.waiting?.has(id) !== true))
      continue;
    const what = WAITS[phase?.name ?? ''];
    yield [
      id,
      result === 'failed' || result === 'silent' || result === 'aside'
        ? { reason: 'failed', detail: `in ${where}` }
        : {
            reason: 'waiting',
            detail: `for ${what ?? 'its turn'} in ${where}`,
            since: what && phase ? msToTimestamp(Math.floor(phase.sinceMs)) : since,
          },
    ];
  }
}

/** Returns a gap for all nodes of a site if the journal does not have all that the site wants. */
function uncheckedGap({ recent, wants }: Sources, name: string): SiteGap | undefined {
  const recorded = wants.sites.get(name)?.recorded;
  if (recorded === undefined)
    return { reason: 'unchecked', detail: 'the site is too large to record: compare it with "apply --plan"' };
  return recorded < recent.skipped
    ? { reason: 'unchecked', detail: 'its entries are too old to compare: apply the site again' }
    : undefined;
}

function* siteStatus(
  sources: Sources,
  name: string,
  changes: readonly UnsettledChange[],
): Steps<SiteStatus | undefined> {
  const { comparisons, nodes, partOf, recent, tables } = sources;
  const { confirmed = -1, newest = 0 } = recent.sites.get(name) ?? {};
  const first = tables.entries.get(newest);
  const [comparison, unchecked] = [comparisons.get(name), uncheckedGap(sources, name)];
  const gaps = new Map<string, SiteGap | undefined>();
  for (const change of changes)
    for (const [id, gap] of gapsBy(sources, change)) {
      gaps.set(id, worse(gaps.get(id), gap));
      yield;
    }
  const groups = new Map<string, { gap: SiteGap; readonly alike: string[] }>();
  let [node_count, in_effect] = [0, 0];
  for (const [id, own] of nodes) {
    yield;
    if (!gaps.has(id) && comparison?.reaches(id) !== true) continue;
    const gap = [gaps.get(id), comparison?.gapOf(id), own, unchecked].reduce(worse);
    node_count += 1;
    in_effect += Number(gap === undefined);
    if (gap === undefined) continue;
    const detail =
      groups.size < DETAILS_MAX || groups.has(gap.reason + gap.detail) ? gap.detail : 'other causes';
    const group = groups.get(gap.reason + detail) ?? { gap: { ...gap, detail }, alike: [] };
    if ((gap.since ?? '') < (group.gap.since ?? '')) group.gap = { ...gap, detail };
    group.alike.push(id);
    groups.set(gap.reason + detail, group);
  }
  const part = partOf(first);
  // A site whose items another one has taken over is gone.
  if (node_count === 0 && (part === undefined || changes.length === 0)) return undefined;
  const { rollout: step, timestamp: at } = tables.entries.get(Math.max(confirmed, newest));
  return {
    name,
    revision: part && (yield* summaryOfChange(tables, part)),
    confirmed:
      step?.step === 'acknowledge'
        ? { at, git_version: step.revision === '' ? undefined : step.revision }
        : undefined,
    node_count,
    in_effect,
    others: Array.from(groups.values(), ({ alike, gap }) => ({
      ...gap,
      count: alike.length,
      names: foldNames(alike.sort()),
    })).sort((a, b) => rankOf(a) - rankOf(b)),
  };
}

export function* overviewOf(sources: Sources): Steps<Omit<ChangeOverview, 'silent_members'>> {
  const { nowMs, recent, tables } = sources;
  const unsettled = yield* unsettledChanges(tables, recent, sources, nowMs);
  const changes = yield* troublesOf(sources, unsettled);
  const sites: (SiteStatus | undefined)[] = [];
  for (const name of [...sources.comparisons.keys()].sort())
    sites.push(
      yield* siteStatus(
        sources,
        name,
        unsettled.filter(({ site }) => site === name),
      ),
    );
  return {
    sites: sites.filter((each) => each !== undefined),
    changes,
  };
}
