import { lowerBound } from '../past/sorted.ts';
import type { Indexed } from '../past/sorted.ts';
import { LargeList, LargeMap } from '../past/large.ts';
import type { ScopePosition } from '../log/node-links.ts';
import { hashOfScope, NODE_SET_HASH } from '../log/operation-log.ts';
import { entrySeq, refuse, timestamp } from '../parse/fields.ts';
import { nodeSetOf } from '../parse/node-set.ts';
import { nodesIn, scopeKey } from '../parse/scope.ts';
import { toEnd, withoutPauses, type Matches, type Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { AdminOperation, ConfigEntry, EntrySeq, Scope } from '../types.ts';
import type { EntryFilter, EntryFilterWithMoves, OperationFilter } from '../view.ts';
import { scan, SKIPS_PER_PAUSE } from './scan.ts';

/** The lists of several types are merged only if they contain less than this part of the log (1/8). */
const WORTH_MERGING = 8;
/** Merging has no pauses, and each block of a list can be on another page. */
const MERGED_MAX = 256;

/** Sequences in ascending order. See `Matches` for undefined. */
type Sequences = Iterable<number | undefined>;

/**
 * Returns the entries that match a filter, in ascending order. Each one is parsed on demand. Later entries are not
 * included.
 */
export function findEntries(tables: Tables, given: EntryFilterWithMoves): Iterable<ConfigEntry> {
  const steps = prepare(tables, { ...given, from_sequence: toEnd(firstSteps(tables, given)) });
  return { [Symbol.iterator]: () => withoutPauses(steps()) };
}

/** Like `findEntries`, with pauses. The entries in `adopted` count as entries of the filter's scope. */
export function* entrySteps(
  tables: Tables,
  given: EntryFilterWithMoves,
  adopted?: readonly number[],
): Matches<ConfigEntry> {
  yield* prepare(tables, { ...given, from_sequence: yield* firstSteps(tables, given) }, adopted)();
}

function prepare(
  tables: Tables,
  filter: EntryFilterWithMoves,
  adopted: readonly number[] = [],
): () => Matches<ConfigEntry> {
  const matching = matches(tables, filter);
  const { scope, with_steps } = filter;
  const steps = with_steps === true && scope !== undefined ? rolloutStepsOf(tables, scope) : [];
  const ofOtherScopes = [steps, adopted].map((list) => matchingInAnyScope(tables, filter, list));
  const others = [movesOf(tables, filter), ...ofOtherScopes].filter(({ length }) => length > 0);
  return function* () {
    for (const sequence of others.reduce((all, more) => merge(all, more, filter.limit), matching())) {
      if (sequence !== undefined) yield* tables.entries.prepare(sequence);
      yield sequence === undefined ? undefined : tables.entries.get(sequence);
    }
  };
}

/** Returns the lowest sequence that the filter allows. The corrected times of entries never go back. */
export function* firstSteps(
  { clockHistory, entries }: Tables,
  { from_sequence, since }: EntryFilter,
): Steps<EntrySeq> {
  if (since === undefined) return from_sequence ?? entrySeq(0);
  const wanted = timestamp(since, 'since');
  let [low, high] = [Number(from_sequence ?? 0), entries.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    yield* entries.prepare(middle);
    if (clockHistory.timeOf(entries.get(middle)) < wanted) low = middle + 1;
    else high = middle;
    yield undefined;
  }
  return entrySeq(low);
}

/** Returns the matching entries about moves of nodes into the virtual cluster and out of it. */
function movesOf(tables: Tables, filter: EntryFilterWithMoves): Indexed {
  const { author, entry_types, from_sequence = 0, scope, to_sequence = Infinity, with_moves } = filter;
  if (with_moves !== true || scope === undefined || scope === 'Global' || !('VCluster' in scope)) return [];
  const { entries } = tables;
  const all = tables.moves.of(scope.VCluster);
  const found = new LargeList<number>();
  for (let position = lowerBound(all, from_sequence); position < all.length; position += 1) {
    const sequence = all.at(position) ?? 0;
    if (sequence > to_sequence) break;
    const isOfAuthor =
      author === undefined || entries.authorNumberOf(sequence) === entries.findAuthor(author);
    if (isOfAuthor && entry_types?.includes(entries.typeOf(sequence)) !== false) found.push(sequence);
  }
  return found;
}

/** Returns the entries that pause, resume or undo the rollouts of a scope, but belong to other scopes. In ascending order. */
export function rolloutStepsOf({ entries, rollouts, scopes }: Tables, scope: Scope): readonly number[] {
  const number = scopes.find(scope)?.number;
  if (number === undefined) return [];
  const notes = entries.ofType('PolicyUpdate');
  const found: number[] = [];
  for (const { id, end = entries.length } of rollouts.all.values()) {
    if (!entries.isOfScope(id, number)) continue;
    for (let position = lowerBound(notes, id + 1); position < lowerBound(notes, end); position += 1) {
      const { rollout, sequence } = entries.get(notes.at(position) ?? 0);
      if (rollout !== undefined && rollout.step !== 'start' && rollout.id === id) found.push(sequence);
    }
    if (end < entries.length && entries.typeOf(end) !== 'Commit') found.push(end);
  }
  return found.filter((at) => !entries.isOfScope(at, number)).sort((a, b) => a - b);
}

function matchingInAnyScope(
  tables: Tables,
  { scope: _any, ...filter }: EntryFilterWithMoves,
  sequences: readonly number[],
): Indexed {
  if (sequences.length === 0) return sequences;
  const { from_sequence = 0, to_sequence = Infinity } = filter;
  const isMatch = conditionOf(tables, filter);
  return sequences.filter((at) => at >= from_sequence && at <= to_sequence && isMatch?.(at));
}

/** Merges two ascending lists without common elements. Returns only the last `limit` elements. */
function* merge(a: Sequences, b: Indexed, limit: number | undefined): Sequences {
  const all = new LargeList<number>();
  for (const each of mergeAll(a, b)) {
    if (limit === undefined || each === undefined) yield each;
    else all.push(each);
  }
  if (limit !== undefined) yield* all.from(all.length - limit);
}

function* mergeAll(a: Sequences, b: Indexed): Sequences {
  let next = 0;
  for (const each of a) {
    for (; next < b.length && (b.at(next) ?? 0) < (each ?? 0); next += 1) yield b.at(next) ?? 0;
    yield each;
  }
  for (; next < b.length; next += 1) yield b.at(next) ?? 0;
}

/** Reads the shortest index that fits the filter, and checks the other conditions without parsing entries. */
function matches(tables: Tables, filter: EntryFilter): () => Sequences {
  const { limit } = filter;
  if (limit !== undefined && (!Number.isSafeInteger(limit) || limit < 0)) {
    refuse('limit', 'a number of entries, from 0', limit);
  }
  const end = Math.min(tables.entries.length, (filter.to_sequence ?? Infinity) + 1);
  const start = filter.from_sequence ?? 0;
  const condition = conditionOf(tables, filter);
  const layer = filter.scope === undefined ? undefined : tables.scopes.find(filter.scope);
  if (condition === undefined || limit === 0) return () => [];
  if (layer !== undefined && layer.sequences === undefined) {
    const { newest, number } = layer;
    return () =>
      newestOfNode(tables, { newest, number }, { start, end, limit: limit ?? Infinity }, condition);
  }
  const list = shortestIndex(tables, filter);
  const from = list === undefined ? start : lowerBound(list, start);
  const to = list === undefined ? end : lowerBound(list, end);
  const at = (position: number): number => (list === undefined ? position : (list.at(position) ?? 0));
  return function* () {
    const newest = new LargeList<number>();
    for (let step = 0; step < to - from && newest.length < (limit ?? Infinity); step += 1) {
      // In a list, each entry can be on another page of the index.
      if (list !== undefined || step % SKIPS_PER_PAUSE === 0) yield undefined;
      const sequence = at(limit === undefined ? from + step : to - 1 - step);
      if (!condition(sequence)) continue;
      if (limit === undefined) yield sequence;
      else newest.push(sequence);
    }
    yield* newest.reversed();
  };
}

/** The entries of a node are linked, starting with the newest one. So older entries than requested are not read. */
function* newestOfNode(
  { entries }: Tables,
  { newest, number }: ScopePosition,
  { start, end, limit }: { readonly start: number; readonly end: number; readonly limit: number },
  condition: (sequence: number) => boolean,
): Sequences {
  const found = new LargeList<number>();
  for (let at = newest; at >= start && found.length < limit; at = entries.previousOfScope(at, number)) {
    if (at < end && condition(at)) found.push(at);
    yield undefined;
  }
  yield* found.reversed();
}

/**
 * Returns a function that checks a sequence against the filter, except for the bounds. Returns undefined if no entry
 * can match.
 */
export function conditionOf(
  tables: Tables,
  filter: EntryFilterWithMoves,
): ((sequence: number) => boolean) | undefined {
  const { entries } = tables;
  const scope = filter.scope === undefined ? undefined : tables.scopes.find(filter.scope)?.number;
  if (filter.scope !== undefined && scope === undefined) return undefined;
  const author = filter.author === undefined ? undefined : entries.findAuthor(filter.author);
  if (filter.author !== undefined && author === undefined) return undefined;
  const types = filter.entry_types === undefined ? undefined : new Set(filter.entry_types);
  if (types?.size === 0) return undefined;
  const isWithin = filter.scopes === undefined ? undefined : within(tables, filter.scopes);
  return (sequence) =>
    (scope === undefined || entries.isOfScope(sequence, scope)) &&
    (isWithin?.(sequence) !== false || (filter.with_shared === true && entries.isShared(sequence))) &&
    (author === undefined || entries.authorNumberOf(sequence) === author) &&
    (types === undefined || types.has(entries.typeOf(sequence)));
}

/** Returns a function that finds the entries of some scopes, and the moves of nodes into their virtual clusters. */
function within({ entries, moves, scopes }: Tables, given: readonly Scope[]): (sequence: number) => boolean {
  const wanted = new Uint8Array(scopes.size);
  const moving = new LargeMap<number, true>();
  for (const scope of given) {
    const layer = scopes.find(scope);
    if (layer !== undefined) wanted[layer.number] = 1;
    const list = scope !== 'Global' && 'VCluster' in scope ? moves.of(scope.VCluster) : [];
    for (let position = 0; position < list.length; position += 1) moving.set(list.at(position) ?? 0, true);
  }
  return (sequence) => entries.isWithin(sequence, wanted) || moving.has(sequence);
}

/** Returns the shortest list that contains all possible matches, or undefined if every entry is possible. */
function shortestIndex(tables: Tables, filter: EntryFilter): Indexed | undefined {
  const { entries } = tables;
  const lists: Indexed[] = [];
  if (filter.scope !== undefined) lists.push(tables.scopes.find(filter.scope)?.sequences ?? []);
  if (filter.author !== undefined) lists.push(entries.ofAuthor(entries.findAuthor(filter.author) ?? -1));
  if (filter.entry_types !== undefined) {
    const ofTypes = mergeLists(
      filter.entry_types.map((type) => entries.ofType(type)),
      entries.length,
    );
    if (ofTypes !== undefined) lists.push(ofTypes);
  }
  return lists.sort((a, b) => a.length - b.length)[0];
}

/** If the types have too many entries, merging their lists takes longer than checking the type of each entry. */
function mergeLists(lists: readonly Indexed[], entryCount: number): Indexed | undefined {
  const [only] = lists;
  if (only !== undefined && lists.length === 1) return only;
  const total = lists.reduce((sum, list) => sum + list.length, 0);
  if (total > Math.min(MERGED_MAX, entryCount / WORTH_MERGING)) return undefined;
  const merged = new Uint32Array(total);
  let length = 0;
  for (const list of lists) for (let at = 0; at < list.length; at += 1) merged[length++] = list.at(at) ?? 0;
  return merged.sort();
}

/** Returns the operations that match a filter, in ascending order. Each one is parsed on demand. */
export function* operationSteps(
  { operations }: Tables,
  { from, limit = Infinity, scopes }: OperationFilter,
): Matches<AdminOperation> {
  const isInScope = scopes === undefined ? () => true : inScopes(operations, scopes);
  // Operations can be archived while the caller pauses.
  const matching = scan({
    start: Math.max(operations.start, from ?? 0),
    end: operations.length,
    limit: from === undefined && limit < operations.length ? limit : undefined,
    isCandidate: (at) => at >= operations.start && isInScope(at),
    read: (at) => (at >= operations.start ? at : undefined),
  });
  for (let found = 0; found < limit;) {
    const { done, value } = matching.next();
    if (done === true) return;
    if (value !== undefined) found += 1;
    yield value === undefined ? undefined : operations.get(value);
  }
}

function inScopes(operations: Tables['operations'], scopes: readonly Scope[]): (position: number) => boolean {
  const hashes = new Set([NODE_SET_HASH, ...scopes.map(hashOfScope)]);
  const keys = new Set(scopes.map(scopeKey));
  const nodes = new Set(scopes.flatMap(nodesIn));
  return (position) => {
    if (!hashes.has(operations.scopeHashOf(position))) return false;
    const { scope } = operations.get(position);
    return keys.has(scopeKey(scope)) || nodeSetOf(scope)?.hasOneOf(nodes) === true;
  };
}
