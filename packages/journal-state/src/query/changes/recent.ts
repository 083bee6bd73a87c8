/**
 * Remembers the revisions of sites, and the changes that can still need a person. It follows from the entries, and is neither stored nor a
 * part of the digest. Its first use reads only the newest entries, so its cost does not grow with the history.
 */
import { lowerBound } from '../../past/sorted.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ConfigEntry } from '../../types.ts';
import { changeIdOf, siteIn } from './identity.ts';
import { SYSTEM_IDENTITY } from '../../policy/system.ts';

/** Per type. At five changes a day, these cover more than a year. */
const ENTRIES_MAX = 10_000;
const TYPES = ['PendingApproval', 'PolicyUpdate', 'Commit'] as const;

interface SiteRecord {
  /** The ID of its newest change. */
  newest: number;
  /** The newest record of an `apply` without changes. */
  confirmed: number;
}

export class RecentChanges {
  readonly sites = new Map<string, SiteRecord>();
  /** The site of each change and of each record of `apply`, by sequence. */
  readonly siteEntries = new Map<number, string>();
  /** The newest entry that was too old to read. */
  skipped = -1;
  /** The IDs of requests and rollouts. Readers delete those that are settled for good. */
  readonly unsettled = new Set<number>();
  /** The entry that has acknowledged each change. */
  readonly acknowledged = new Map<number, number>();
  readonly #tables: Tables;
  #entryCount = 0;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Reads the new entries. Calls can overlap, because the order of the entries does not matter. */
  *update(): Steps {
    const { entries } = this.#tables;
    const { length } = entries;
    for (const list of TYPES.map((type) => entries.ofType(type))) {
      const end = list.length;
      const unread = lowerBound(list, this.#entryCount);
      if (end - ENTRIES_MAX > unread)
        this.skipped = Math.max(this.skipped, list.at(end - ENTRIES_MAX - 1) ?? -1);
      for (let at = Math.max(end - ENTRIES_MAX, unread); at < end; at += 1) {
        const sequence = list.at(at) ?? 0;
        yield;
        if (entries.authorNumberOf(sequence) === entries.findAuthor(SYSTEM_IDENTITY.principal)) continue;
        yield* entries.prepare(sequence);
        this.note(entries.get(sequence));
      }
    }
    if (this.skipped >= this.#entryCount) yield* this.#findOldSites();
    this.#entryCount = Math.max(this.#entryCount, length);
  }

  note(entry: ConfigEntry): void {
    const { proposal, rollout, sequence } = entry;
    const id = changeIdOf(this.#tables, entry);
    if (id === undefined) return;
    if (proposal !== undefined || rollout?.step === 'start') this.unsettled.add(id);
    const step = rollout?.step === 'acknowledge' ? rollout : undefined;
    const isRecord = (step?.wanted ?? step?.revision) !== undefined;
    if (step && !isRecord) this.acknowledged.set(id, sequence);
    const name = siteIn(isRecord ? this.#tables.entries.get(id) : entry);
    if (name === undefined) return;
    const site = this.sites.get(name) ?? { newest: id, confirmed: -1 };
    site.newest = Math.max(site.newest, id);
    if (step?.revision !== undefined) site.confirmed = Math.max(site.confirmed, sequence);
    this.sites.set(name, site);
    this.siteEntries.set(isRecord ? sequence : id, name);
  }

  /** Returns true if an entry has come half the way to being skipped after a start. */
  isOld(sequence: number): boolean {
    return TYPES.map((type) => this.#tables.entries.ofType(type)).some(
      (list) => list.length - lowerBound(list, sequence) > ENTRIES_MAX / 2,
    );
  }

  /** Finds the sites with skipped entries through the values that they still declare, except for those of single nodes. */
  *#findOldSites(): Steps {
    const { entries, scopes } = this.#tables;
    const wide = [
      scopes.global,
      ...Array.from(scopes.vclusterIds(), (id) => scopes.findVCluster(id)),
      ...scopes.groups.values(),
    ];
    for (const sequence of new Set(wide.flatMap((layer) => layer?.allCells() ?? []).map(({ seq }) => seq))) {
      yield* entries.prepare(sequence);
      const entry = entries.get(sequence);
      if (siteIn(entry) !== undefined) this.note(entry);
      yield;
    }
  }
}
