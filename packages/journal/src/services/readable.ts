/** Limits a listing without a scope to what its caller can read. */
import type {
  AdminOperation,
  ConfigEntry,
  EntryFilter,
  EntryScope,
  EntrySeq,
  JournalState,
  OperationFilter,
  Scope,
} from '@pact-journal/journal-state';
import { entryIn } from '@pact-journal/journal-state/internal/commands';
import { hostListOf, nodeSetOf } from '@pact-journal/journal-state/internal/names';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { operationTargets, readingTargets, vclustersOf } from '@pact-journal/journal-auth/internal/roles';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { LRUCache } from 'lru-cache';
import type { JournalMember } from '../member/member.ts';
import { map, PAUSE, take, TURN_MS, withPauses, type Pause } from '../rpc/pages.ts';
import { isForeignNote, readablePart, withoutGroupNodes } from '../effect/readable-part.ts';

/** The number of entries that are read in one step backward. */
const ENTRIES_PER_STEP = 500;

const KNOWN_LISTS_MAX = 64;

/** Returns true if the caller can read an entry, or everything in a scope. */
export type Readable = (item: Parameters<typeof readingTargets>[0]) => boolean;

/** Returns undefined if the caller can read everything. */
export function readableBy(
  caller: Caller,
  { access, journal }: Pick<JournalMember, 'access' | 'journal'>,
  action: 'follow' | 'audit' = 'follow',
): Readable | undefined {
  if (access.canRead(caller, [{ kind: 'everything' }])) return undefined;
  // A record for several nodes is a part of the audit log of each one.
  let lists: LRUCache<string, boolean> | undefined;
  const readsOneOf = (scope: EntryScope, list: string): boolean => {
    lists ??= new LRUCache({ max: KNOWN_LISTS_MAX });
    const isReadable =
      lists.get(list) ??
      (caller.kind === 'node'
        ? nodeSetOf(scope)?.has(caller.nodeId) === true
        : operationTargets(scope, journal()).some((target) => access.canRead(caller, [target], action)));
    lists.set(list, isReadable);
    return isReadable;
  };
  return (item) => {
    const list = 'operation_id' in item ? hostListOf(item.scope) : undefined;
    return list === undefined
      ? access.canRead(caller, readingTargets(item, journal()), action)
      : readsOneOf(item.scope, list);
  };
}

/**
 * Returns scopes that contain all that the caller can read, so that a search need not read the rest: the global one, then
 * virtual clusters and nodes by name. Returns undefined for callers who are not limited to some scopes.
 */
export function readableScopes(caller: Caller, state: JournalState): readonly Scope[] | undefined {
  if (caller.kind === 'node') {
    const vcluster = state.assignment(caller.nodeId);
    return ['Global', ...(vcluster === undefined ? [] : [{ VCluster: vcluster }]), { Node: caller.nodeId }];
  }
  const vclusters = caller.kind === 'user' ? vclustersOf(caller) : undefined;
  if (vclusters === undefined) return undefined;
  const names = [...new Set(vclusters)].sort();
  const nodes = names.flatMap((id) => [...state.nodesOf(id)]).sort();
  return ['Global', ...names.map((VCluster) => ({ VCluster })), ...nodes.map((Node) => ({ Node }))];
}

/** Returns the entries that match the filter and that the caller can read. `limit` counts only these. See `entrySteps` for `adopted`. */
export function* readableEntries(
  filter: EntryFilter,
  caller: Caller,
  context: Pick<JournalMember, 'access' | 'journal'>,
  adopted?: readonly number[],
): Generator<ConfigEntry | Pause> {
  const state = context.journal();
  const isReadable = readableBy(caller, context);
  // The caller can read the scope of the filter, or the call would have been refused.
  const { scope } = filter;
  if (isReadable === undefined || scope !== undefined) {
    const isShown = (entry: ConfigEntry): boolean =>
      isReadable === undefined || !isForeignNote(entry, caller, context);
    const found =
      isReadable !== undefined && scope === 'Global' && filter.limit !== undefined
        ? newestEntries(state, filter, filter.limit, isShown)
        : take(withPauses(state.search.entrySteps(filter, adopted)), Infinity, isShown);
    yield* map(found, (entry) =>
      scope === undefined
        ? entry
        : entryIn(isReadable === undefined ? entry : withoutGroupNodes(entry), scope),
    );
    return;
  }
  const scopes = readableScopes(caller, state);
  const narrow = scopes === undefined ? filter : { ...filter, scopes, with_shared: caller.kind === 'user' };
  const partOf = (entry: ConfigEntry): ConfigEntry | undefined => readablePart(entry, caller, context);
  const found =
    filter.limit === undefined
      ? withPauses(state.search.entrySteps(narrow))
      : newestEntries(state, narrow, filter.limit, (entry) => partOf(entry) !== undefined);
  for (const part of map(found, partOf)) if (part !== undefined) yield part;
}

/** Returns the operations that match the filter and that the caller can read. `limit` counts only these. */
export function readableOperations(
  filter: Pick<OperationFilter, 'from' | 'limit'>,
  caller: Caller,
  context: Pick<JournalMember, 'access' | 'journal'>,
): Iterable<AdminOperation | Pause> {
  const state = context.journal();
  const isReadable = readableBy(caller, context, 'audit');
  const steps = (wanted: OperationFilter): Iterable<AdminOperation | Pause> =>
    withPauses(state.search.operationSteps(wanted));
  if (isReadable === undefined) return steps(filter);
  const scopes = readableScopes(caller, state);
  if (scopes !== undefined) return steps({ ...filter, scopes });
  const { from, limit = Infinity } = filter;
  return from === undefined ? newest(steps({}), limit, isReadable) : take(steps({ from }), limit, isReadable);
}

/** Reads the journal backward until it has found enough entries. */
function* newestEntries(
  state: JournalState,
  filter: EntryFilter,
  limit: number,
  isReadable: (entry: ConfigEntry) => boolean,
): Generator<ConfigEntry | Pause> {
  const newestFirst: EntrySeq[] = [];
  let before: number | undefined;
  do {
    const to = before === undefined ? {} : { to_sequence: (before - 1) as EntrySeq };
    const readable: EntrySeq[] = [];
    before = undefined;
    for (const entry of withPauses(state.search.entrySteps({ ...filter, ...to, limit: ENTRIES_PER_STEP }))) {
      if (entry === PAUSE) {
        yield PAUSE;
        continue;
      }
      before ??= entry.sequence;
      if (isReadable(entry)) readable.push(entry.sequence);
    }
    newestFirst.push(...readable.reverse());
    yield PAUSE;
  } while (before !== undefined && before > 0 && newestFirst.length < limit);
  for (const sequence of newestFirst.slice(0, limit).reverse()) {
    const entry = state.entry(sequence);
    if (entry !== undefined) yield entry;
  }
}

/** Returns the newest `limit` accepted items of an ascending list. */
export function* newest<Item>(
  items: Iterable<Item | Pause>,
  limit: number,
  accept: (item: Item) => boolean,
): Generator<Item | Pause> {
  const found: Item[] = [];
  const slicer = new TimeSlicer(TURN_MS);
  for (const item of items) {
    if (item !== PAUSE && accept(item)) found.push(item);
    if (found.length > 2 * limit) found.splice(0, found.length - limit);
    if (item !== PAUSE && !slicer.isUsedUp) continue;
    yield PAUSE;
    slicer.restart();
  }
  yield* found.slice(Math.max(0, found.length - limit));
}
