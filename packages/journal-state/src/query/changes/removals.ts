/** Finds the removals of access that a change asks for, and checks each one against what the journal declares. */
import { bisect } from '../../bisect.ts';
import type { KeyCell } from '../../config/cell.ts';
import { stackOf } from '../../config/layers-of.ts';
import { placesIn } from '../../intent/remaining-values.ts';
import { isAccount, type ScopedKey } from '../../moment/fields.ts';
import { startingValue } from '../../moment/item-merge.ts';
import { Moment } from '../../moment/moment.ts';
import { changesConfiguration } from '../../parse/entry.ts';
import { scopeKey, scopesIn, type LayerScope } from '../../parse/scope.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ConfigEntry, FileSpec } from '../../types.ts';
import {
  allows,
  counterpartOf,
  grantsAccess,
  grantsIn,
  lostGrants,
  secretWords,
  textOf,
  type Grants,
} from '../grants.ts';
import { askedIn } from './summary.ts';

/** A key can have millions of versions. After this many that all keep the access, only the present one counts. */
const VERSIONS_MAX = 1_000;

const ABSENT = 'absent';
/** These grants stand for what the image's own file allows: anything, or the lines that match a pattern of `replaces`. */
const WHOLE_FILE = '!';
export const isOfImage = (grant: string): boolean => grant.startsWith(WHOLE_FILE);

/** A version of a file: null if it is not declared, `ABSENT`, or the hash of its content with one more line per pattern of `replaces`. */
export type FileVersion = string | null;

export function versionIn(moment: Moment, place: ScopedKey): FileVersion {
  const declared = startingValue(moment, place);
  if (declared === undefined) return null;
  // The removal of an account only hides the declaration of a wider scope.
  if (declared === null) return isAccount(place.kind, place.key) ? null : ABSENT;
  const { replaces = [], type }: FileSpec =
    declared.spec === undefined || 'fs_type' in declared.spec ? {} : declared.spec;
  if (declared.value === null) return type === 'absent' ? ABSENT : null;
  return [declared.value, ...replaces].join('\n');
}

const hashIn = (version: FileVersion): string | null =>
  version === null || version === ABSENT ? null : (version.split('\n')[0] ?? null);

const patternsIn = (version: FileVersion): readonly string[] => version?.split('\n').slice(1) ?? [];

export const imageWords = (path: string): string => `a line that the image has in ${path}`;

/** One thing that one file of one scope must no longer allow. */
export interface Removal {
  readonly place: ScopedKey;
  readonly words: string;
  /** The ID of a grant. For a file that is not public, the journal knows only the hashes of the contents before and after the change. */
  readonly grant: string | { readonly before: string; readonly after: string | null };
  /** The entry after which the access should be gone. */
  readonly since: number;
  /**
   * The scopes and paths that the change writes. Narrower scopes that allow the same keep the removal open, unless the change has moved the
   * access there. Null if only the place itself counts.
   */
  readonly exempt: ReadonlySet<string> | null;
  /** The change has a TTL, so another temporary value is enough. */
  readonly isTemporary: boolean;
}

const isWaitingRollback = ({ change, proposal }: ConfigEntry): boolean =>
  proposal?.entry_type === 'Rollback' && change === undefined;

/** A quick test for the first entry of a change. */
export const canRemoveAccess = (first: ConfigEntry): boolean =>
  isWaitingRollback(first) ||
  askedIn(first).values.some(({ state_delta }) => state_delta.files.some(grantsAccess));

/** Keeps the files that it has parsed, so create one per query. */
export class RemovalReader {
  readonly #tables: Tables;
  readonly #grants = new Map<string, Grants | undefined>();

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns undefined for a content that is not public. */
  grantsOf(path: string, version: FileVersion): Grants | undefined {
    const hash = hashIn(version);
    const name = `${hash ?? ''} ${path}`;
    if (!this.#grants.has(name)) {
      const text = textOf(this.#tables, hash);
      this.#grants.set(name, text === undefined ? undefined : grantsIn(path, text));
    }
    return this.#grants.get(name);
  }

  /** Returns the content of a file after an entry. If that is temporary, the content that returns at the end of the TTL follows. */
  contentsAt(place: ScopedKey, at: number): readonly (string | null)[] {
    const present = versionIn(new Moment(this.#tables, at), place);
    let lasting = at;
    for (let by = this.#temporaryAt(place, at); by !== undefined; by = this.#temporaryAt(place, lasting))
      lasting = by - 1;
    if (lasting === at) return [present];
    return [present, versionIn(new Moment(this.#tables, lasting), place)];
  }

  /** Compares two contents. `after` can be from another history, so its grants are passed in. */
  lostBy(
    path: string,
    before: string | null,
    after: { readonly hash: string | null; readonly grants: Grants | undefined },
  ): readonly Pick<Removal, 'grant' | 'words'>[] {
    if (before === after.hash) return [];
    const old = this.grantsOf(path, before);
    const patterns = patternsIn(after.hash).filter((pattern) => !patternsIn(before).includes(pattern));
    const ofImage = (after.hash === ABSENT && before === null ? [''] : patterns)
      .filter(() => !isAccount('files', path))
      .map((pattern) => ({ grant: WHOLE_FILE + pattern, words: imageWords(path) }));
    if (old !== undefined && after.grants !== undefined)
      return [
        ...ofImage,
        ...Array.from(lostGrants(old, after.grants), ([grant, words]) => ({ grant, words })),
      ];
    if (before === null || before === ABSENT) return ofImage;
    return [{ grant: { before, after: after.hash }, words: secretWords(path) }];
  }

  /** Returns what a change asks to remove, given its first entry. */
  *askedBy(first: ConfigEntry): Steps<readonly Removal[]> {
    const { entry_type, proposal, sequence: since, ttl_seconds } = first;
    const after = changesConfiguration(entry_type)
      ? new Moment(this.#tables, since)
      : new Moment(this.#tables, since - 1, {
          ...first,
          entry_type: proposal?.entry_type === 'Rollback' ? 'Rollback' : 'Commit',
        });
    const places = this.#placesOf(first, after);
    const written = new Set(places.map(({ key, scope }) => `${scopeKey(scope)} ${key}`));
    const isTemporary = ttl_seconds !== null;
    const found: Removal[] = [];
    for (const place of places) {
      const hash = versionIn(after, place);
      const wanted = { hash, grants: this.grantsOf(place.key, hash) };
      for (const before of this.contentsAt(place, since - 1).slice(0, isTemporary ? 1 : 2))
        for (const lost of this.lostBy(place.key, before, wanted))
          found.push({ ...lost, place, since, exempt: written, isTemporary });
      yield;
    }
    return found;
  }

  /** Returns true if a content still allows what should be removed. A content that cannot be read counts as one that does. */
  keeps({ grant, place }: Removal, hash: string | null, isNarrower = false): boolean {
    if (typeof grant !== 'string')
      return isNarrower ? hash === grant.before : hash !== grant.after && hashIn(hash) !== null;
    if (isOfImage(grant))
      return hash !== ABSENT && !patternsIn(hash).includes(grant.slice(WHOLE_FILE.length));
    const grants = this.grantsOf(place.key, hash);
    return grants === undefined || allows(grants, grant);
  }

  /** Returns a scope that still has the access after an entry, or that will have it again at the end of a TTL. */
  *keeperAt(asked: Removal, at: number): Steps<ScopedKey | undefined> {
    for (const removal of this.#withCounterpart(asked))
      for (const place of this.#reachOf(removal, at)) {
        const contents = this.contentsAt(place, at).slice(0, removal.isTemporary ? 1 : 2);
        if (contents.some((hash) => this.keeps(removal, hash, place !== removal.place))) return place;
        yield;
      }
    return undefined;
  }

  /** Returns true if the access was gone at some time since the request. Who grants it again after that has made a new decision. */
  *hasTakenEffect(removal: Removal): Steps<boolean> {
    let at = removal.since;
    for (let count = 0; count < VERSIONS_MAX && at < Infinity; count += 1) {
      const keeper = yield* this.keeperAt(removal, at);
      if (keeper === undefined) return true;
      at = this.#nextVersion(keeper, at);
    }
    return false;
  }

  /** If both the user and the group have declared a membership, it ends only with both. */
  #withCounterpart(removal: Removal): readonly Removal[] {
    const { exempt, grant, place, since } = removal;
    const other = typeof grant === 'string' && exempt !== null ? counterpartOf(place.key, grant) : undefined;
    if (other === undefined) return [removal];
    const counterpart = { ...removal, place: { ...place, key: other.path }, grant: other.id };
    const [before = null] = this.contentsAt(counterpart.place, since - 1);
    return this.keeps(counterpart, before) ? [removal, counterpart] : [removal];
  }

  /** Returns true if the change itself gives the access to a narrower scope, as when it limits a global account to the login nodes. */
  #isMovedTo(cell: KeyCell, removal: Removal): boolean {
    const { exempt, place, since } = removal;
    if (exempt?.has(`${scopeKey(cell.scope)} ${place.key}`) !== true) return false;
    const hadCopy = (cell.versionAt(since - 1)?.setBy ?? -1) >= 0;
    const [before = null] = this.contentsAt({ ...place, scope: cell.scope }, since - 1);
    return !hadCopy || !this.keeps(removal, before, true);
  }

  #placesOf(first: ConfigEntry, after: Moment): readonly ScopedKey[] {
    if (isWaitingRollback(first)) {
      const before = new Moment(this.#tables, first.sequence);
      return scopesIn(first.scope).flatMap((scope) =>
        before
          .difference(after, scope)
          .files.filter(grantsAccess)
          .map(({ key }) => ({ scope, kind: 'files' as const, key })),
      );
    }
    // A request can name only the mode or the owner of a file.
    return [...placesIn(askedIn(first))]
      .filter(([place]) => place.kind === 'files' && grantsAccess(place))
      .filter(([, { action, value }]) => action !== 'Modify' || value !== null)
      .map(([place]) => place);
  }

  /** Lists the place of a removal, and the narrower ones that have their own version of the file. */
  *#reachOf(removal: Removal, at: number): Generator<ScopedKey, void, undefined> {
    const { exempt, place } = removal;
    yield place;
    const { key, scope: own } = place;
    if (exempt === null || (own !== 'Global' && 'Node' in own)) return;
    for (const cell of this.#tables.scopes.keys.find('files', key)?.cells ?? []) {
      const { scope } = cell;
      if (scope === 'Global' || (cell.versionAt(at)?.setBy ?? -1) < 0) continue;
      if (scopeKey(scope) === scopeKey(own) || this.#isMovedTo(cell, removal)) continue;
      const members = 'Group' in scope ? (this.#tables.groups.at(scope.Group, at).nodes ?? []) : undefined;
      for (const each of members?.map((Node) => ({ Node })) ?? [scope])
        if (this.#stackOf(each, at).map(scopeKey).includes(scopeKey(own))) yield { ...place, scope: each };
    }
  }

  /** Returns the scopes from which a scope gets its values, the widest first. A group inherits what its first node inherits. */
  #stackOf(scope: LayerScope, at: number): readonly LayerScope[] {
    const { groups, nodes } = this.#tables;
    const source = { find: (each: LayerScope): LayerScope => each };
    if (scope === 'Global' || 'VCluster' in scope) return stackOf(source, scope, null, []);
    const node = 'Node' in scope ? scope.Node : (groups.get(scope.Group)?.[0] ?? '');
    return stackOf(
      source,
      scope,
      nodes.assignmentAt(node, at) ?? null,
      'Node' in scope ? groups.of(node, at) : [],
    );
  }

  #cellsOf({ key, scope }: ScopedKey, at: number): readonly KeyCell[] {
    const { scopes } = this.#tables;
    const of = scopes.keys.find('files', key);
    return this.#stackOf(scope, at).flatMap((each) => (of && scopes.find(each)?.cell(of)) ?? []);
  }

  /** Returns the entry with a TTL that has last set or unset the file which a scope gets, if there is one. */
  #temporaryAt(place: ScopedKey, at: number): number | undefined {
    for (const cell of this.#cellsOf(place, at).toReversed()) {
      const version = cell.versionAt(at);
      if (version === undefined) continue;
      const by = version.setBy < 0 ? version.seq : version.setBy;
      if (this.#tables.entries.get(by).ttl_seconds !== null) return by;
      if (version.setBy >= 0) return undefined;
    }
    return undefined;
  }

  /** Returns the first entry after `at` that can have changed the file for a scope, or Infinity. */
  #nextVersion(place: ScopedKey, at: number): number {
    const later = this.#cellsOf(place, at)
      .filter(({ seq }) => seq > at)
      .map((cell) => at + bisect(cell.seq - at, (step) => (cell.versionAt(at + step)?.seq ?? -1) <= at));
    return Math.min(...later);
  }
}
