/** Queries about whole changes, from their request to their outcome. Begin here. docs/internals/changes.md has the design. */
import { utf8Exceeds } from '../../canonical.ts';
import type { ChangeOverview, ChangeSummary, FinalState } from '../../effect/change-words.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import type { Shortlist } from '../scan.ts';
import { changeIdOf, firstEntries, isFoldedStep, outcomeIn, siteIn } from './identity.ts';
import { WANTED_SIZE_BYTES_MAX, wantedIn } from '../../parse/wanted.ts';
import { SiteComparison } from './comparison.ts';
import { SiteWants } from './site-wants.ts';
import type { ComparedSites } from './unmet.ts';
import { overviewOf, type OverviewFacts } from './overview.ts';
import { OpenRemovals, removalWords } from './open-removals.ts';
import { EMPTY_DELTA } from '../../parse/delta.ts';
import { turnedDownIn, type TurnedDown } from './turned-down.ts';
import { Precautions } from './precautions.ts';
import { canRemoveAccess } from './removals.ts';
import { recentChangesOf, type RecentChanges } from './recent.ts';
import { hasFailed } from '../../apply/acknowledge.ts';
import type { SiteEntry } from './site-owner.ts';
import { courseOf, summaryOfChange } from './summary.ts';

export class ChangeQueries {
  readonly precautions: Precautions;
  readonly #tables: Tables;
  readonly #recent: RecentChanges;
  readonly #removals: OpenRemovals;
  readonly #wants: SiteWants;
  #scanned: (Pick<ComparedSites, 'comparisons'> & { readonly version: string }) | undefined;

  constructor(tables: Tables) {
    this.precautions = new Precautions(tables);
    this.#tables = tables;
    this.#recent = recentChangesOf(tables);
    this.#removals = new OpenRemovals(tables, this.#recent);
    this.#wants = new SiteWants(tables, this.#recent);
  }

  /** See `changeIdOf`. */
  idOf(sequence: number): number | undefined {
    return changeIdOf(this.#tables, this.#tables.entries.get(sequence));
  }

  /** See `outcomeIn`. Later entries do not change the result. */
  outcomeIn(entry: ConfigEntry): FinalState | undefined {
    return outcomeIn(this.#tables, entry);
  }

  /** See `isFoldedStep`. */
  isFolded(entry: ConfigEntry, last?: number): boolean {
    return isFoldedStep(this.#tables, entry, last);
  }

  /** See `firstEntries`. */
  get firstEntries(): Shortlist {
    return firstEntries(this.#tables);
  }

  /** Returns the stretches of the log that can contain entries of a change. */
  *stretchesOf(id: number): Steps<Shortlist> {
    const { approvals, entries, rollouts } = this.#tables;
    const { commit, ended_by, rollout = -1 } = yield* courseOf(this.#tables, entries.get(id));
    if (ended_by !== undefined || canRemoveAccess(entries.get(id))) yield* this.#recent.update();
    const { end, settled = end } = rollouts.all.get(rollout) ?? {};
    const open =
      rollouts.active.get(rollout) ?? rollouts.catchingUp.get(rollout) ?? rollouts.returning.get(rollout);
    const last = open?.last ?? settled ?? -1;
    const singles = new Set(
      [id, approvals.decidedBy(id), commit, ended_by, this.#recent.acknowledged.get(id)].filter(
        (at) => at !== undefined,
      ),
    );
    const stretches = [...singles]
      .filter((at) => at < rollout || at > last)
      .map((at) => ({ start: at, end: at + 1 }));
    return (whole, isBackward) =>
      [...stretches, { start: rollout, end: last + 1 }]
        .map((each) => ({ start: Math.max(each.start, whole.start), end: Math.min(each.end, whole.end) }))
        .sort((a, b) => (isBackward ? b.start - a.start : a.start - b.start));
  }

  /** See `summaryOfChange`. */
  summaryOf(first: ConfigEntry): Steps<ChangeSummary> {
    return summaryOfChange(this.#tables, first);
  }

  /** Returns the access that a change should have removed, and that still exists. `part`: what the reader can see of its first entry. */
  *keptAccess(part: ConfigEntry, nowMs: number): Steps<readonly string[]> {
    const first = this.#tables.entries.get(part.sequence);
    return removalWords(yield* this.#removals.of(first, nowMs), first, part);
  }

  /** Like `keptAccess`, for the earlier changes whose removal this one repeats. */
  *repeatedAccess(part: ConfigEntry, nowMs: number): Steps<readonly string[]> {
    const { commit } = yield* courseOf(this.#tables, this.#tables.entries.get(part.sequence));
    if (commit === undefined) return [];
    const entry = this.#tables.entries.get(commit);
    return removalWords(yield* this.#removals.repeatedBy(entry, nowMs), entry, part);
  }

  /** See `turnedDownIn`. */
  *turnedDownIn(change: Change): Steps<readonly TurnedDown[]> {
    yield* this.readWants();
    return yield* turnedDownIn(this.#tables, change, [...this.#wants.sites.values()]);
  }

  /** Returns the virtual clusters of an operator's site. Each of its changes needs the roles for all of them. */
  vclustersOfSite(entry: Pick<ConfigEntry, 'policy_ref'>): readonly string[] {
    return [...(this.#recent.sites.get(siteIn(entry) ?? '')?.owner.vclusters ?? [])];
  }

  /** See `hasFailed`. */
  hasFailed(sequence: number): boolean {
    return hasFailed(this.#tables, sequence);
  }

  /** Reads who owns which site. Call it before a query for the origins of values. */
  readSites(): Steps {
    return this.#recent.update();
  }

  /** Like `readSites`, and also reads what each site wants, in the same pass. */
  *readWants(): Steps {
    yield* this.#recent.update(() => this.#wants.update());
    yield* this.#wants.update();
  }

  /** Returns true if an entry has the name of a site that belongs to another role. */
  *usesForeignSite(entry: SiteEntry): Steps<boolean> {
    yield* this.#recent.update();
    return siteIn(entry) !== undefined && this.#recent.siteOf(entry) === undefined;
  }

  /** Returns false if `overview` needs no facts about nodes. */
  *hasSites(): Steps<boolean> {
    yield* this.readWants();
    return this.#recent.sites.size > 0;
  }

  *overview(facts: OverviewFacts): Steps<Omit<ChangeOverview, 'silent_members'>> {
    return yield* overviewOf({
      ...facts,
      tables: this.#tables,
      recent: this.#recent,
      removals: this.#removals,
      wants: this.#wants,
      ...(yield* this.#compare()),
    });
  }

  /**
   * Returns what to record after an `apply` of the site of change `id`, or undefined if the journal already has the right picture.
   * @throws JournalStateError if `wanted` is malformed
   */
  *recordOf(
    id: number,
    role: string,
    wanted: string,
    authorize: (whole: Change) => void,
  ): Steps<string | undefined> {
    const whole = wantedIn(wanted);
    if (whole !== undefined) authorize(whole);
    yield* this.readWants();
    const first = this.#tables.entries.get(id);
    const site = siteIn(first) ?? '';
    if (!this.#recent.canRecord(first, role, whole)) return undefined;
    const values = this.vclustersOfSite(first).map((VCluster) => ({
      scope: { VCluster },
      state_delta: EMPTY_DELTA,
    }));
    if (values.length > 1) authorize({ groups: [], moves: [], values });
    if (!(yield* this.#wants.needsRecord(site, role, whole))) return undefined;
    if (wanted !== '' && !utf8Exceeds(wanted, WANTED_SIZE_BYTES_MAX)) return wanted;
    return this.#wants.sites.get(site)?.recorded === undefined ? undefined : '';
  }

  *#compare(): Steps<ComparedSites> {
    const { approvals, entries, groups, nodes, rollouts, scopes } = this.#tables;
    const entryCount = entries.length;
    yield* this.#recent.update();
    // Reports of nodes are the most frequent entries, and change nothing here.
    const version = [
      entries.changes.length,
      entries.ofType('PolicyUpdate').length,
      entries.ofType('PendingApproval').length,
      [...approvals.all()].length,
      rollouts.active.size,
      scopes.digest,
      groups.revision,
      nodes.rosterRevision,
      this.#recent.siteEntries.length,
    ].join();
    yield* this.#wants.update();
    if (this.#scanned?.version === version) return { ...this.#scanned, entryCount };
    const comparisons = new Map<string, SiteComparison>();
    for (const [name, { wants }] of [...this.#wants.sites]) {
      const comparison = new SiteComparison(this.#tables, (entry) => this.#recent.siteOf(entry) === name);
      yield* comparison.scan(wants);
      comparisons.set(name, comparison);
    }
    this.#scanned = { comparisons, version };
    return { comparisons, entryCount };
  }
}
