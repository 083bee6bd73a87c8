/**
 * Derives what the newest revision of each site wants. It folds the site's entries in the order of their requests, whatever has become
 * of them: a change adds what it asks for, and a record of `apply` replaces the result with the whole site.
 */
import { cellAt } from '../../moment/fields.ts';
import { changesConfiguration } from '../../parse/entry.ts';
import { wantedIn } from '../../parse/wanted.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import { changeIdOf } from './identity.ts';
import type { RecentChanges } from './recent.ts';
import { tenantOf } from './site-owner.ts';
import { askedIn } from './summary.ts';
import { differenceFrom, isRemoval, isSameWant, wantsIn, type Want } from './wants.ts';

export interface SiteWant {
  readonly want: Want;
  /** The change or the record that has asked for it. */
  readonly by: number;
  /** The role of that entry's author if it is an operator, and otherwise empty. */
  readonly tenant: string;
}

export interface WantedSite {
  readonly wants: Map<string, SiteWant>;
  /** The ID of its newest change. */
  newest: number;
  /** Its newest record, or -1. Undefined if the site did not fit into that record. */
  recorded: number | undefined;
}

/** A site can span the virtual clusters of several roles. An operator can take back only what the same role has asked for. */
const canReplace = (tenant: string, known: SiteWant): boolean => tenant === '' || tenant === known.tenant;

const ownsAll = (tenant: string, { wants }: WantedSite): boolean =>
  tenant === '' || [...wants.values()].every((each) => canReplace(tenant, each));

export class SiteWants {
  readonly sites = new Map<string, WantedSite>();
  readonly #tables: Tables;
  readonly #recent: RecentChanges;
  /** The sequences of the folded entries, in ascending order. */
  readonly #folded: number[] = [];
  /** The changes and records that were committed, as far as the entries are folded. */
  readonly #committed = new Set<number>();
  #queue: readonly (readonly [sequence: number, site: string])[] = [];
  #folding: Steps | undefined;

  constructor(tables: Tables, recent: RecentChanges) {
    this.#tables = tables;
    this.#recent = recent;
  }

  /** Folds the new entries. Overlapping calls share the work on each entry. */
  *update(): Steps {
    const { entries } = this.#tables;
    for (;;) {
      while (this.#folding?.next().done === false) yield;
      if (this.#queue !== this.#recent.siteEntries) {
        this.#queue = this.#recent.siteEntries;
        // An older entry has turned up, or a site has another owner.
        if (this.#folded.some((sequence, at) => this.#queue[at]?.[0] !== sequence)) {
          this.#folded.length = 0;
          this.#committed.clear();
          this.sites.clear();
        }
      }
      const [next, previous] = [this.#queue[this.#folded.length], this.#folding];
      if (next === undefined) return;
      yield* entries.prepare(next[0]);
      if (previous !== this.#folding || next[0] !== this.#queue[this.#folded.length]?.[0]) continue;
      this.#folding = this.#fold(entries.get(next[0]), next[1]);
      this.#folded.push(next[0]);
    }
  }

  /** Returns true if a record with the whole site would add anything. Without `whole`, the site is too large to send. */
  *needsRecord(name: string, role: string, whole: Change | undefined): Steps<boolean> {
    const [site, tenant] = [this.sites.get(name), tenantOf(role)];
    if (site === undefined || whole === undefined) return true;
    if ((site.recorded === undefined || this.#recent.isOld(site.recorded)) && ownsAll(tenant, site))
      return true;
    for (const [key, want] of yield* this.#corrections(site, tenant, whole)) {
      const known = site.wants.get(key)?.want;
      // A finished removal is not worth an entry.
      if (want ?? (known && (!isRemoval(known) || differenceFrom(this.#tables, known)))) return true;
      yield;
    }
    return false;
  }

  *#fold(entry: ConfigEntry, name: string): Steps {
    const { author, rollout, sequence: by } = entry;
    const tenant = tenantOf(author.role);
    const site: WantedSite = this.sites.get(name) ?? { wants: new Map(), newest: -1, recorded: -1 };
    this.sites.set(name, site);
    const isRecord = rollout?.step === 'acknowledge';
    const id = isRecord ? by : (changeIdOf(this.#tables, entry) ?? by);
    if (isRecord || changesConfiguration(entry.entry_type)) this.#committed.add(id);
    if (isRecord) {
      if (rollout.id >= site.newest) yield* this.#record(site, wantedIn(rollout.wanted), by, tenant);
    } else if (id === by) {
      site.newest = by;
      for (const [key, want] of wantsIn(askedIn(entry))) {
        site.wants.set(key, { want, by, tenant });
        yield;
      }
    }
    for (const other of this.sites.values())
      if (other !== site && (yield* takesOver(site, other, tenant, this.#committed))) other.wants.clear();
  }

  *#record(site: WantedSite, whole: Change | undefined, by: number, tenant: string): Steps {
    if (ownsAll(tenant, site)) site.recorded = whole && by;
    const isRetired = whole !== undefined && wantsIn(whole).next().done === true;
    for (const [key, given] of whole ? yield* this.#corrections(site, tenant, whole, by) : []) {
      const want = given ?? (isRetired ? undefined : this.#withdrawal(site.wants.get(key), by));
      if (want === undefined) site.wants.delete(key);
      else site.wants.set(key, { want, by, tenant });
      yield;
    }
  }

  /** Returns the wants that a record changes, with undefined for the dropped ones. */
  *#corrections(
    { wants }: WantedSite,
    tenant: string,
    whole: Change,
    at = Infinity,
  ): Steps<Map<string, Want | undefined>> {
    const [found, listed] = [new Map<string, Want | undefined>(), new Set<string>()];
    for (const [key, want] of wantsIn(whole)) {
      const known = wants.get(key);
      listed.add(key);
      if (known === undefined || (canReplace(tenant, known) && !isSameWant(known.want, want)))
        found.set(key, want);
      yield;
    }
    for (const [key, known] of wants) {
      // An `apply` without --prune does not repeat the removal of an item, and none repeats what a rollout already removes.
      const stays =
        listed.has(key) ||
        (listed.size > 0 &&
          (known.want.value === undefined || (isRemoval(known.want) && this.#isRollingOut(known.by, at))));
      if (!stays && canReplace(tenant, known)) found.set(key, undefined);
      yield;
    }
    return found;
  }

  #isRollingOut(change: number, at: number): boolean {
    const { approvals, rollouts } = this.#tables;
    const record = rollouts.all.get(approvals.decidedBy(change) ?? change);
    return record !== undefined && record.id < at && (record.end ?? Infinity) >= at;
  }

  /** A request can still be approved after the site has dropped its new item. The site then wants that item to stay away. */
  #withdrawal(known: SiteWant | undefined, at: number): Want | undefined {
    if (known?.want.type !== 'item' || this.#tables.entries.typeOf(known.by) !== 'PendingApproval')
      return undefined;
    const isNew = (cellAt(this.#tables, known.want.place)?.versionAt(at)?.setBy ?? -1) < 0;
    return isNew ? { ...known.want, value: undefined } : undefined;
  }
}

/** Returns true if a site has committed everything of an older one, as after a change of its name. A mere request retires nothing. */
function* takesOver(
  site: WantedSite,
  older: WantedSite,
  tenant: string,
  committed: ReadonlySet<number>,
): Steps<boolean> {
  let isShared = false;
  for (const [key, known] of older.wants) {
    const by = site.wants.get(key)?.by;
    if (!canReplace(tenant, known) || !(by === undefined ? isRemoval(known.want) : committed.has(by)))
      return false;
    isShared ||= by !== undefined;
    yield;
  }
  return isShared;
}
