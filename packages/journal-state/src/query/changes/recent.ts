/**
 * Remembers the revisions of sites, and the changes that can still need a person. It follows from the entries, and is neither stored nor a
 * part of the digest. Its first use reads only the newest entries, and the starts of older rollouts that have failed.
 *
 * A long history does not fit into the cache. So `update` first lists these entries from the indexes, and then reads them in one pass.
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
/** A follower of the pass is at most this many entries behind, so their segments are still in the cache. */
const STRETCH_ENTRIES = 8_192;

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
  /** The running pass. All calls of `update` share it. It yields true after each stretch. */
  #pass: Generator<true | undefined, void, undefined> | undefined;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Reads the new entries. Calls can overlap. `follow` runs after each stretch, for readers that need the same entries. */
  *update(follow?: () => Steps): Steps {
    const { length } = this.#tables.entries;
    while (this.#entryCount < length) {
      const { done, value } = (this.#pass ??= this.#read()).next();
      if (done === true) this.#pass = undefined;
      else if (value === true && follow !== undefined) yield* follow();
      else yield;
    }
  }

  *#read(): Generator<true | undefined, void, undefined> {
    const { entries } = this.#tables;
    const { length } = entries;
    const newest = yield* this.#listNewest(length);
    const hasSkipped = this.skipped >= this.#entryCount;
    const declaring = hasSkipped ? this.#listDeclaring() : new Set<number>();
    const failures = hasSkipped ? yield* this.#listOldFailures() : new Set<number>();
    let stretchStart = 0;
    for (const sequence of Uint32Array.from(new Set([...newest, ...declaring, ...failures])).sort()) {
      if (sequence - stretchStart > STRETCH_ENTRIES) {
        stretchStart = sequence;
        this.#sortSites();
        yield true;
      }
      yield* entries.prepare(sequence);
      const entry = entries.get(sequence);
      if (newest.has(sequence) || (declaring.has(sequence) && siteIn(entry) !== undefined)) this.#note(entry);
      if (failures.has(sequence)) this.#noteFailure(entry);
      yield;
    }
    yield* this.#findRestoreNotes();
    this.#sortSites();
    this.#entryCount = length;
  }

  /** Returns the unread entries before `end` that can belong to a change, up to the limit per type. */
  *#listNewest(end: number): Steps<ReadonlySet<number>> {
    const { entries } = this.#tables;
    const found = new Set<number>();
    for (const list of TYPES.map((type) => entries.ofType(type))) {
      const [unread, count] = [lowerBound(list, this.#entryCount), lowerBound(list, end)];
      if (count - ENTRIES_MAX > unread)
        this.skipped = Math.max(this.skipped, list.at(count - ENTRIES_MAX - 1) ?? -1);
      for (let at = Math.max(count - ENTRIES_MAX, unread); at < count; at += 1) {
        const sequence = list.at(at) ?? 0;
        if (entries.authorNumberOf(sequence) !== entries.findAuthor(SYSTEM_IDENTITY.principal))
          found.add(sequence);
        yield;
      }
    }
    return found;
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
    if (this.#sortedUses === this.#uses.size) return;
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

  /** Returns the entries behind the present values, except for the values of single nodes. They reveal the sites with skipped entries. */
  #listDeclaring(): ReadonlySet<number> {
    const { scopes } = this.#tables;
    const wide = [
      scopes.global,
      ...Array.from(scopes.vclusterIds(), (id) => scopes.findVCluster(id)),
      ...scopes.groups.values(),
    ];
    return new Set(wide.flatMap((layer) => layer?.allCells() ?? []).map(({ seq }) => seq));
  }

  /** Returns the skipped rollouts that are open, or have lost a part of their change. No number of later entries ends a removal of access. */
  *#listOldFailures(): Steps<ReadonlySet<number>> {
    const { entries, rollouts } = this.#tables;
    const found = new Set<number>();
    for (const { end, id, partOf, revisions } of [...rollouts.all.values()]) {
      yield;
      if (id > this.skipped || partOf !== undefined) continue;
      const isWhole = end !== undefined && revisions === undefined && entries.typeOf(end) === 'Commit';
      if (!isWhole || rollouts.catchingUp.has(id)) found.add(id);
    }
    return found;
  }

  #noteFailure(start: ConfigEntry): void {
    const { entries, rollouts } = this.#tables;
    const { sequence } = start;
    const first = entries.get(changeIdOf(this.#tables, start) ?? sequence);
    if (rollouts.all.get(sequence)?.end === undefined || rollouts.catchingUp.has(sequence)) this.#note(first);
    else if (canRemoveAccess(first)) this.aboutAccess.add(first.sequence);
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
