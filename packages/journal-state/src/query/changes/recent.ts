/**
 * Remembers the revisions of sites, and the changes that can still need a person. It follows from the entries, and is neither stored nor a
 * part of the digest. Its first use reads only the newest entries, so its cost does not grow with the history.
 */
import { lowerBound } from '../../past/sorted.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import { changeIdOf, siteIn } from './identity.ts';
import { SYSTEM_IDENTITY } from '../../policy/system.ts';
import { RESTORE_IDENTITY } from '../../rollouts/restored.ts';
import { canRemoveAccess } from './removals.ts';
import { isWithin, ownerOf, tenantOf, type SiteEntry, type SiteOwner } from './site-owner.ts';
import { wantsIn } from './wants.ts';

/** Per type. At five changes a day, these cover more than a year. */
const ENTRIES_MAX = 10_000;
const TYPES = ['PendingApproval', 'PolicyUpdate', 'Commit'] as const;

interface SiteRecord {
  /** The ID of its newest change. */
  newest: number;
  /** The newest record of an `apply` without changes. */
  confirmed: number;
  readonly owner: SiteOwner;
}

interface NameUse {
  readonly name: string;
  readonly id: number;
  readonly isConfirmation: boolean;
  /** Only the first entry of a change has it. */
  readonly user: SiteOwner | undefined;
}

export class RecentChanges {
  /** The changes of sites, their commits and the records of `apply`, in ascending order. Another array replaces it if it changes. */
  siteEntries: readonly (readonly [sequence: number, site: string])[] = [];
  readonly sites = new Map<string, SiteRecord>();
  /** The newest entry that was too old to read. */
  skipped = -1;
  /** The IDs of requests and rollouts. Readers delete those that are settled for good. */
  readonly unsettled = new Set<number>();
  /** The IDs of the changes that can remove access. Readers delete those that have done so. */
  readonly aboutAccess = new Set<number>();
  /** The newest entry that has acknowledged each change. */
  readonly acknowledged = new Map<number, number>();
  readonly #tables: Tables;
  /** Like `siteEntries`, but also with the entries that have the name of another role's site. Releases up to 0.20.0 accepted them. */
  readonly #uses = new Map<number, NameUse>();
  #sortedUses = 0;
  /** The skipped acknowledgements after this entry have been read. */
  #acknowledgedFrom = Infinity;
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
        this.#note(entries.get(sequence));
      }
    }
    if (this.skipped >= this.#entryCount) {
      yield* this.#findOldSites();
      yield* this.#findOldFailures();
    }
    yield* this.#findRestoreNotes();
    if (this.#sortedUses < this.#uses.size) this.#sortSites();
    this.#entryCount = Math.max(this.#entryCount, length);
  }

  /** Returns the site of an entry, or undefined if it has only the name of another role's site. Call `update` first. */
  siteOf(entry: SiteEntry): string | undefined {
    const name = siteIn(entry);
    const owner = this.sites.get(name ?? '')?.owner;
    return owner === undefined || isWithin(ownerOf(this.#tables, entry), owner) ? name : undefined;
  }

  /** Returns true if a role can record what the site of a change declares. An administrator can retire any site. */
  canRecord(first: ConfigEntry, role: string, whole: Change | undefined): boolean {
    const isRetired = whole !== undefined && wantsIn(whole).next().done === true;
    if (isRetired && tenantOf(role) === '') return true;
    const author = { ...first.author, role };
    return siteIn(first) === this.siteOf({ author, policy_ref: first.policy_ref, scope: 'Global' });
  }

  #note(entry: ConfigEntry): void {
    const { entry_type, proposal, rollout, sequence } = entry;
    const id = changeIdOf(this.#tables, entry);
    if (id === undefined) return;
    if (proposal !== undefined || rollout?.step === 'start') this.unsettled.add(id);
    if (id === sequence && canRemoveAccess(entry)) this.aboutAccess.add(id);
    const step = rollout?.step === 'acknowledge' ? rollout : undefined;
    const isRecord = (step?.wanted ?? step?.revision) !== undefined;
    if (step && !isRecord) this.acknowledged.set(id, Math.max(sequence, this.acknowledged.get(id) ?? -1));
    const name = siteIn(isRecord ? this.#tables.entries.get(id) : entry);
    if (name === undefined) return;
    if (!this.#uses.has(id)) {
      const user = ownerOf(this.#tables, this.#tables.entries.get(id));
      this.#uses.set(id, { name, id, isConfirmation: false, user });
    }
    if (sequence !== id && (isRecord || entry_type === 'Commit'))
      this.#uses.set(sequence, { name, id, isConfirmation: step?.revision !== undefined, user: undefined });
  }

  /** A site belongs to the role of its first change. If an earlier release has let administrators use the name too, it belongs to them. */
  #sortSites(): void {
    const uses = [...this.#uses].sort(([a], [b]) => a - b);
    this.sites.clear();
    for (const [, { name, user }] of uses)
      if (user !== undefined && (!this.sites.has(name) || user.role === ''))
        this.sites.set(name, { newest: -1, confirmed: -1, owner: user });
    const siteEntries: (readonly [number, string])[] = [];
    for (const [sequence, { id, isConfirmation, name }] of uses) {
      const site = this.sites.get(name);
      const user = this.#uses.get(id)?.user;
      if (site === undefined || user === undefined || !isWithin(user, site.owner)) continue;
      site.newest = Math.max(site.newest, id);
      if (isConfirmation) site.confirmed = sequence;
      siteEntries.push([sequence, name]);
    }
    this.siteEntries = siteEntries;
    this.#sortedUses = uses.length;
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
      if (siteIn(entry) !== undefined) this.#note(entry);
      yield;
    }
  }

  /** Finds the skipped rollouts that are open, or have lost a part of their change. No number of later entries ends a removal of access. */
  *#findOldFailures(): Steps {
    const { entries, rollouts } = this.#tables;
    for (const { end, id, partOf, revisions } of [...rollouts.all.values()]) {
      yield;
      const isOpen = end === undefined || rollouts.catchingUp.has(id);
      if (id > this.skipped || partOf !== undefined) continue;
      if (!isOpen && revisions === undefined && entries.typeOf(end) === 'Commit') continue;
      yield* entries.prepare(id);
      const first = entries.get(changeIdOf(this.#tables, entries.get(id)) ?? id);
      if (isOpen) this.#note(first);
      else if (canRemoveAccess(first)) this.aboutAccess.add(first.sequence);
    }
  }

  /** These notes are rare, so all of them are read. */
  *#findRestoreNotes(): Steps {
    const { entries } = this.#tables;
    const author = entries.findAuthor(RESTORE_IDENTITY.principal);
    if (author === undefined) return;
    const list = entries.ofType('ServiceLifecycle');
    for (let at = lowerBound(list, this.#entryCount); at < list.length; at += 1) {
      const sequence = list.at(at) ?? 0;
      if (entries.authorNumberOf(sequence) === author) this.aboutAccess.add(sequence);
      yield;
    }
  }

  /** Returns the entry that has acknowledged a change, also if it was too old to read so far. */
  *acknowledgementOf(id: number): Steps<number | undefined> {
    const { entries } = this.#tables;
    const list = entries.ofType('PolicyUpdate');
    const end = Math.min(this.skipped, this.#acknowledgedFrom);
    for (let at = lowerBound(list, id); at < list.length && (list.at(at) ?? 0) <= end; at += 1) {
      const sequence = list.at(at) ?? 0;
      yield;
      if (entries.authorNumberOf(sequence) === entries.findAuthor(SYSTEM_IDENTITY.principal)) continue;
      yield* entries.prepare(sequence);
      const { rollout } = entries.get(sequence);
      if (rollout?.step === 'acknowledge' && (rollout.wanted ?? rollout.revision) === undefined)
        this.#note(entries.get(sequence));
    }
    this.#acknowledgedFrom = Math.min(this.#acknowledgedFrom, id);
    return this.acknowledged.get(id);
  }
}

const known = new WeakMap<Tables, RecentChanges>();

/** Returns the same object for the same tables. */
export function recentChangesOf(tables: Tables): RecentChanges {
  const recent = known.get(tables) ?? new RecentChanges(tables);
  known.set(tables, recent);
  return recent;
}

/** Returns the `policy_ref` of an entry of a site, or undefined for other entries. */
export const siteReferenceOf = (tables: Tables, entry: SiteEntry): string | undefined =>
  recentChangesOf(tables).siteOf(entry) === undefined ? undefined : (entry.policy_ref ?? undefined);
