/** Searches the log and the audit log with conditions that no index answers. */
import { entryIn } from '../parse/change-parts.ts';
import { layersOf } from '../config/layers-of.ts';
import { inRevertWords } from '../config/revert-words.ts';
import { lowerBound } from '../past/sorted.ts';
import { deltaSize } from '../parse/delta.ts';
import { changesConfiguration, RECORD_TYPES } from '../parse/entry.ts';
import { entrySeq, timestamp } from '../parse/fields.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Matches, Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type {
  AdminOperation,
  AdminOperationType,
  ConfigEntry,
  EntrySeq,
  Scope,
  StateDelta,
  Timestamp,
} from '../types.ts';
import type { EntryFilter } from '../view.ts';
import { conditionOf, firstSteps, rolloutStepsOf } from './entries.ts';
import { placeOf } from './place.ts';
import { scan, type Shortlist } from './scan.ts';
import { isFileTable, itemName, siteKey, type SiteKind } from '../config/site-kinds.ts';

interface Conditions {
  /** Exclusive. */
  readonly until?: Timestamp | undefined;
  /** A part of a text, in upper or lower case. */
  readonly text?: string | undefined;
}

/** The conditions of a search for entries. All of them must match. */
export interface EntrySearch extends Omit<EntryFilter, 'scopes'>, Conditions {
  /** `files` includes the variables and the accounts. */
  readonly kinds?: readonly SiteKind[] | undefined;
  /** Adds the entries of wider scopes that have reached `scope`, or returns only these. */
  readonly inherited?: 'also' | 'only' | undefined;
}

/** The conditions of a search in the audit log. All of them must match. */
export interface OperationSearch extends Conditions {
  /** Operations in a wider scope have reached these too. A virtual cluster includes its nodes of that time. */
  readonly scopes?: readonly Scope[] | undefined;
  /** Selects the operations of this principal. */
  readonly author?: string | undefined;
  /** Matches like `author`. Nodes report a person by name, not by subject. @internal */
  readonly author_name?: string | undefined;
  /** Selects the operations of these types. */
  readonly operation_types?: readonly AdminOperationType[] | undefined;
  /** Selects the operations with this ID. */
  readonly operation_id?: string | undefined;
  /** Selects the operations from this time on. */
  readonly since?: Timestamp | undefined;
  /** Positions in the audit log, inclusive. */
  readonly from?: number | undefined;
  /** The last position in the audit log, inclusive. */
  readonly to?: number | undefined;
  /** The newest n matches. */
  readonly limit?: number | undefined;
}

export interface EntrySearchHost {
  /** See `ConfigQueries.effect`. */
  readonly effect: (sequence: EntrySeq, scope: Scope) => StateDelta;
  /** Gets the entry as the search would return it. */
  readonly isAllowed: (entry: ConfigEntry, isInherited: boolean) => boolean;
  /** In a search for a text, decides about the text and the kinds, because the effect of an entry can have more than its delta. */
  readonly confirmText?: ((entry: ConfigEntry) => Steps<boolean>) | undefined;
}

export function* searchEntries(
  tables: Tables,
  search: EntrySearch,
  host: EntrySearchHost,
  shortlist?: Shortlist,
): Matches<ConfigEntry> {
  const { entries } = tables;
  const { author, entry_types, inherited, kinds, limit, scope, text, to_sequence = Infinity, until } = search;
  const isWanted = conditionOf(tables, {
    ...(entry_types && { entry_types }),
    ...(author === undefined ? {} : { author }),
  });
  const isOwn = scope === undefined ? (): boolean => true : ownEntries(tables, scope);
  const isWider = (sequence: number): boolean =>
    scope !== undefined &&
    inherited !== undefined &&
    (entries.isChange(sequence) ||
      layersOf(tables, scope, sequence).some(({ number }) => entries.isOfScope(sequence, number)));
  const confirm = text === undefined ? undefined : host.confirmText;
  const mayMatch = (entry: ConfigEntry): boolean =>
    confirm !== undefined || (hasKind(entry, kinds) && mentions(entry, text));
  const matching = (entry: ConfigEntry | undefined, isInherited: boolean): ConfigEntry | undefined =>
    entry && mayMatch(entry) && host.isAllowed(entry, isInherited) ? entry : undefined;
  const read = (sequence: number): ConfigEntry | undefined => {
    const stored = entries.get(sequence);
    if (scope === undefined) return matching(stored, false);
    const own = isOwn(sequence) ? matching(entryIn(stored, scope), false) : undefined;
    if (inherited === undefined) return own;
    if (inherited === 'only' && own !== undefined) return undefined;
    // An own entry can also bring values of wider scopes, if it is a move, a wave or a rollback.
    return matching(asInherited(stored, scope, host), true) ?? own;
  };
  const after =
    until === undefined ? entries.length : yield* firstSteps(tables, { since: timestamp(until, 'until') });
  yield* scan({
    shortlist,
    start: yield* firstSteps(tables, search),
    end: isWanted === undefined ? 0 : Math.min(after, to_sequence + 1),
    limit,
    isCandidate: (at) => isWanted?.(at) === true && (isOwn(at) || isWider(at)),
    prepare: (at) => entries.prepare(at),
    read,
    confirm,
  });
}

/** The moves of nodes count as entries of both virtual clusters, and the steps of a rollout as entries of its scopes. */
function ownEntries(tables: Tables, scope: Scope): (sequence: number) => boolean {
  const { entries, moves, scopes } = tables;
  const number = scopes.find(scope)?.number;
  const moved = scope !== 'Global' && 'VCluster' in scope ? moves.of(scope.VCluster) : [];
  const steps = new Set(rolloutStepsOf(tables, scope));
  return (at) =>
    (number !== undefined && entries.isOfScope(at, number)) ||
    moved.at(lowerBound(moved, at)) === at ||
    steps.has(at);
}

/** Returns only what an entry of another scope has done to this one, or undefined if that is nothing. */
function asInherited(entry: ConfigEntry, scope: Scope, { effect }: EntrySearchHost): ConfigEntry | undefined {
  const { change, group, ...plain } = entry;
  const hasValues = changesConfiguration(entry.entry_type) || group !== undefined;
  // Policies, emergencies and requests concern the whole scope.
  if (!hasValues) return (change ?? entry.assignment ?? entry.rollout) === undefined ? entry : undefined;
  const state_delta = effect(entrySeq(entry.sequence), scope);
  if (deltaSize(state_delta) === 0) return undefined;
  if (change === undefined) return { ...plain, state_delta };
  // A change of several scopes can name those that the caller cannot read.
  const [part, other] = change.groups.length + change.moves.length === 0 ? change.values : [];
  const origin =
    part === undefined || other !== undefined || nodesIn(part.scope).length > 0 ? scope : part.scope;
  if (origin === 'Global' || !('Group' in origin)) return { ...plain, scope: origin, state_delta };
  return {
    ...plain,
    change: { groups: [], moves: [], values: [{ scope: origin, state_delta }] },
    state_delta,
  };
}

export function hasKind(
  { change, state_delta }: ConfigEntry,
  kinds: readonly SiteKind[] | undefined,
): boolean {
  if (kinds === undefined) return true;
  const deltas = [state_delta, ...(change?.values ?? []).map((part) => part.state_delta)];
  const has = (delta: StateDelta | null, kind: SiteKind): boolean =>
    isFileTable(kind)
      ? delta?.files.some(({ key }) => siteKey({ kind: 'files', key }).kind === kind) === true
      : (delta?.[kind].length ?? 0) > 0;
  return deltas.some((delta) => kinds.some((kind) => has(delta, kind)));
}

/** A short text such as `ada` or `2001` is in many hashes by chance. */
const HASH = /^sha256:[0-9a-f]{64}$/u;
const HASH_PART_LENGTH_MIN = 8;

/** Returns true if the message, a key or a stored value of an entry has the text, in upper or lower case. */
export const mentions = (entry: ConfigEntry, text: string | undefined): boolean =>
  hasText(textsOf(entry), text);

function* textsOf({
  change,
  emergency_reason,
  entry_type,
  message,
  policy_ref,
  state_delta,
}: ConfigEntry): Generator<string | null | undefined> {
  // A search finds a revert by its stored words, and by those that lists show.
  yield* [message, message && inRevertWords(message), emergency_reason];
  if (RECORD_TYPES.includes(entry_type)) yield policy_ref;
  for (const { node_values = [], state_delta: delta } of [
    { node_values: [], state_delta },
    ...(change?.values ?? []),
  ]) {
    for (const kind of DELTA_KINDS)
      for (const { key, value } of delta?.[kind] ?? [])
        yield* [key, isFileTable(siteKey({ kind, key }).kind) ? itemName({ kind, key }) : undefined, value];
    for (const { values } of node_values) yield* values;
  }
}

function hasText(texts: Iterable<string | null | undefined>, wanted: string | undefined): boolean {
  if (wanted === undefined) return true;
  const lower = wanted.toLowerCase();
  for (const text of texts)
    if (
      text?.toLowerCase().includes(lower) === true &&
      (lower.length >= HASH_PART_LENGTH_MIN || !HASH.test(text))
    )
      return true;
  return false;
}

/** The times are those at which the operations happened. Their records can arrive later, and in any order. */
export function* searchOperations(
  tables: Tables,
  search: OperationSearch,
  isAllowed: (operation: AdminOperation) => boolean,
  shortlist?: Shortlist,
): Matches<AdminOperation> {
  const { operations } = tables;
  const { author, from = 0, limit, operation_id, operation_types, scopes, text, to = Infinity } = search;
  const [since, until] = (['since', 'until'] as const).map(
    (name) => search[name] && timestamp(search[name], name),
  );
  const place = scopes && (yield* placeOf(tables, scopes));
  const read = (position: number): AdminOperation | undefined => {
    // Operations can be archived while the caller pauses.
    if (position < operations.start) return undefined;
    const operation = operations.get(position);
    const { detail, occurred_at } = operation;
    const isMatch =
      (author === undefined || [author, search.author_name].includes(operation.author.principal)) &&
      (operation_id === undefined || operation.operation_id === operation_id) &&
      operation_types?.includes(operation.operation_type) !== false &&
      (since === undefined || occurred_at >= since) &&
      (until === undefined || occurred_at < until) &&
      hasText([detail], text);
    return isMatch && isAllowed(operation) ? operation : undefined;
  };
  const isLikely = (at: number): boolean => place?.hashes?.has(operations.scopeHashOf(at)) !== false;
  yield* scan({
    start: Math.max(from, operations.start),
    end: Math.min(operations.length, to + 1),
    limit,
    shortlist,
    isLikely,
    read,
    confirm: place?.hasReached,
  });
}
