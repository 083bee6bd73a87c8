/** Queries about whole changes, from their request to their outcome. Begin here. docs/internals/changes.md has the design. */
import type { ChangeOverview, ChangeSummary, FinalState } from '../../effect/change-words.ts';
import type { ChangePart } from '../../parse/change-parts.ts';
import type { Matches, Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ConfigEntry } from '../../types.ts';
import type { Shortlist } from '../scan.ts';
import { changeIdOf, firstEntries, isFoldedStep, outcomeIn } from './identity.ts';
import { SiteClaims } from './overrides.ts';
import { overviewOf, type OverviewFacts } from './overview.ts';
import { RecentChanges } from './recent.ts';
import { courseOf, summaryOfChange } from './summary.ts';
import { writesOf } from './writes.ts';

export class ChangeQueries {
  readonly #tables: Tables;
  readonly #recent: RecentChanges;
  #scanned: { readonly version: string; readonly claims: SiteClaims } | undefined;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#recent = new RecentChanges(tables);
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
    if (ended_by !== undefined) yield* this.#recent.update();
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

  /** See `writesOf`. */
  writesOf(sequence: number): Matches<ChangePart> {
    return writesOf(this.#tables, sequence);
  }

  /** Returns false if `overview` needs no facts about nodes. */
  *hasSites(): Steps<boolean> {
    yield* this.#claims();
    return this.#recent.sites.size > 0;
  }

  *overview(facts: OverviewFacts): Steps<Omit<ChangeOverview, 'silent_members'>> {
    return yield* overviewOf({
      ...facts,
      tables: this.#tables,
      recent: this.#recent,
      claims: yield* this.#claims(),
    });
  }

  *#claims(): Steps<SiteClaims> {
    yield* this.#recent.update();
    const revisions = Array.from(this.#recent.sites.values(), ({ confirmed, newest }) =>
      Math.max(confirmed, newest),
    );
    const version = [this.#tables.scopes.digest.toString(), ...revisions].join();
    if (this.#scanned?.version === version) return this.#scanned.claims;
    const claims = new SiteClaims(this.#tables, this.#recent, this.#scanned?.claims);
    yield* claims.scan();
    this.#scanned = { version, claims };
    return claims;
  }
}
