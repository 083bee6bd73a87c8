/**
 * The terms under which the index files a record, and the terms that a search asks for. The index only rules records out:
 * the search still checks each one that remains. After a change of the terms, raise `FORMAT` in database.ts.
 *
 * The thread of the index loads this file, so it imports only types from other packages.
 */
import { crc32 } from 'node:zlib';
import type {
  AdminOperation,
  ConfigEntry,
  DeltaKind,
  EntryScope,
  EntrySearch,
  OperationSearch,
  Scope,
} from '@pact-journal/journal-state';

export type LogName = 'entries' | 'operations';

export interface Terms {
  /** The index has a row per record for these. */
  readonly ofRecord: readonly string[];
  /** Most records share these with their neighbors, so the index has one row per segment. */
  readonly ofSegment: readonly string[];
  readonly timeMs: number;
}

/** A match has at least one term of each list. */
export interface TermQuery {
  readonly ofRecord: readonly (readonly string[])[];
  readonly ofSegment: readonly (readonly string[])[];
  /** Both are inclusive. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The term of all records that can concern more than one compute node. */
const WIDE = 'wide';
/** Begins the name of a list of nodes in the scope of an operation. */
const NODE_SET_PREFIX = 'list:';
/** With more nodes, most segments match anyway. */
const NODES_MAX = 1_000;

export const numberOf = (term: string): number => crc32(term) | 0;
export const idTerm = (id: string): string => `id ${id}`;

const placeTerm = (scope: EntryScope | AdminOperation['scope']): string =>
  scope !== 'Global' && 'Node' in scope && !scope.Node.startsWith(NODE_SET_PREFIX)
    ? `node ${scope.Node}`
    : WIDE;

export function termsOfOperation(operation: AdminOperation): Terms {
  return {
    ofRecord: [placeTerm(operation.scope), idTerm(operation.operation_id)],
    ofSegment: [`author ${operation.author.principal}`, `type ${operation.operation_type}`],
    timeMs: Date.parse(operation.occurred_at),
  };
}

export function termsOfEntry(entry: ConfigEntry): Terms {
  const { assignment, change, decision, group, rollout } = entry;
  const kinds: string[] = [];
  for (const { state_delta } of [entry, ...(change?.values ?? [])])
    for (const kind in state_delta) if (state_delta[kind as DeltaKind].length > 0) kinds.push(`kind ${kind}`);
  const isWide = (assignment ?? change ?? decision ?? group ?? rollout) !== undefined;
  return {
    ofRecord: [isWide ? WIDE : placeTerm(entry.scope), ...kinds],
    ofSegment: [`author ${entry.author.principal}`, `type ${entry.entry_type}`],
    timeMs: Date.parse(entry.timestamp),
  };
}

const anyOf = (name: string, values: string | readonly string[] | undefined): readonly string[][] =>
  values === undefined ? [] : [[values].flat().map((value) => `${name} ${value}`)];

const anyPlaceOf = (scopes: readonly Scope[]): readonly string[][] => [[WIDE, ...scopes.map(placeTerm)]];

export function wantedOperations(search: OperationSearch): TermQuery {
  const { author, operation_id, operation_types, scopes, since, until } = search;
  // A virtual cluster includes the nodes that it had at the time of each record.
  const isByNode =
    scopes !== undefined &&
    scopes.length <= NODES_MAX &&
    scopes.every((scope) => scope === 'Global' || 'Node' in scope);
  return {
    ofRecord: [...anyOf('id', operation_id), ...(isByNode ? anyPlaceOf(scopes) : [])],
    ofSegment: [
      ...anyOf('author', author && [author, search.author_name ?? author]),
      ...anyOf('type', operation_types),
    ],
    sinceMs: since ? Date.parse(since) : -Infinity,
    untilMs: until ? Date.parse(until) : Infinity,
  };
}

/** The corrected times of entries never go back, so the search finds them without the index. */
export function wantedEntries({ author, entry_types, inherited, kinds, scope }: EntrySearch): TermQuery {
  // An inherited entry has the kinds of its effect, which a move does not list.
  const ownKinds = scope === undefined || inherited === undefined ? kinds : undefined;
  return {
    ofRecord: [...anyOf('kind', ownKinds), ...(scope === undefined ? [] : anyPlaceOf([scope]))],
    ofSegment: [...anyOf('author', author), ...anyOf('type', entry_types)],
    sinceMs: -Infinity,
    untilMs: Infinity,
  };
}
