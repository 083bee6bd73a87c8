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
const OPERATOR = /^pact-(?:ops|regulated)-/u;

interface SiteRecord {
  /** The ID of its newest change. */
  newest: number;
  /** The newest record of an `apply` without changes. */
  confirmed: number;
  /** The newest `apply` by each operator's role, and under an empty name by all others. */
  readonly applied: Map<string, number>;
}

export class RecentChanges {
  readonly sites = new Map<string, SiteRecord>();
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
      for (let at = Math.max(end - ENTRIES_MAX, lowerBound(list, this.#entryCount)); at < end; at += 1) {
        const sequence = list.at(at) ?? 0;
        yield;
        if (entries.authorNumberOf(sequence) === entries.findAuthor(SYSTEM_IDENTITY.principal)) continue;
        yield* entries.prepare(sequence);
        this.note(entries.get(sequence));
      }
    }
    this.#entryCount = Math.max(this.#entryCount, length);
  }

  note(entry: ConfigEntry): void {
    const { author, proposal, rollout, sequence } = entry;
    const id = changeIdOf(this.#tables, entry);
    if (id === undefined) return;
    if (proposal !== undefined || rollout?.step === 'start') this.unsettled.add(id);
    const isConfirmation = rollout?.step === 'acknowledge' && rollout.revision !== undefined;
    if (rollout?.step === 'acknowledge' && !isConfirmation) this.acknowledged.set(id, sequence);
    const name = siteIn(isConfirmation ? this.#tables.entries.get(id) : entry);
    if (name === undefined) return;
    const site = this.sites.get(name) ?? { newest: id, confirmed: -1, applied: new Map<string, number>() };
    const role = OPERATOR.test(author.role) ? author.role : '';
    site.newest = Math.max(site.newest, id);
    if (isConfirmation) site.confirmed = Math.max(site.confirmed, sequence);
    site.applied.set(role, Math.max(site.applied.get(role) ?? -1, isConfirmation ? sequence : id));
    this.sites.set(name, site);
  }

  /**
   * Returns the entry of the site's last `apply`, which has asked for whatever was missing then. Anyone can use the name of a site, so an
   * operator's `apply` counts only for what the same `role` had asked for.
   */
  lastApplied(site: string, role: string): number {
    return Math.max(...['', role].map((each) => this.sites.get(site)?.applied.get(each) ?? -1));
  }
}
