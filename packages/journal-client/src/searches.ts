import {
  entryTypeToWire,
  fromJson,
  journal,
  operationTypeToWire,
  scopeToWire,
} from '@pact-journal/journal-proto';
import type { AdminOperation, ConfigEntry, EntrySearch, OperationSearch } from '@pact-journal/journal-state';
import type { ValueInEffect, ValueSearch } from '@pact-journal/journal-state/internal/history';
import { operationsIn, type ArchiveListener } from './operation-pages.ts';
import { following, resumed } from './resumed.ts';
import { completed, type WrittenEntry } from './written.ts';
import type { Calls } from './calls.ts';
import type { ChangeSummary } from '@pact-journal/journal-state/internal/effect';

const query = journal.JournalQueryServiceDefinition;

/** An entry with only its effect on one key. `in_effect` is null if the key is absent afterward. */
export type ValueEntry = ConfigEntry & { readonly in_effect: ValueInEffect | null };

/** `counts` and `summary` are present only on request. */
type CountedEntry = WrittenEntry & {
  readonly summary?: ChangeSummary;
  readonly counts?: Readonly<Record<'added' | 'modified' | 'removed', number>>;
};

/** Queries with filters that run on the server. */
export class SearchCalls {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  entries(
    search: EntrySearch,
    withCounts?: true,
    view: Pick<journal.SearchEntriesRequest, 'ofChange' | 'onlyChanges' | 'withoutSteps'> = {},
    { follows, written }: { readonly follows?: string | undefined; readonly written?: boolean } = {},
  ): AsyncGenerator<CountedEntry, void> {
    const { author, entry_types = [], inherited, kinds = [], limit, scope, since, text, until } = search;
    const entryTypes = entry_types.map(entryTypeToWire);
    const filter = {
      author,
      since,
      scope: scope && scopeToWire(scope),
      entryTypes,
      toSequence: search.to_sequence,
      withWritten: written === true ? true : undefined,
    };
    const request = {
      ...view,
      kinds: [...kinds],
      withCounts,
      text,
      until,
      inherited: inherited === 'also',
      onlyInherited: inherited === 'only',
    };
    const found = resumed<CountedEntry>(
      this.#calls.position,
      { from: search.from_sequence, limit, follows },
      ({ sequence }) => sequence,
      (rest) => {
        const sent = { ...request, filter: { ...filter, fromSequence: rest.from, limit: rest.limit } };
        return this.#calls.list(
          'searching entries',
          query.searchEntries,
          sent,
          following({}, rest.follows),
          ({ entries }) => entries.map((entry) => fromJson<ConfigEntry>(entry, 'entries')),
        );
      },
    );
    return written === true
      ? completed(found, this.#calls, inherited === undefined ? scope : undefined, {})
      : found;
  }

  /** `scopes` has nodes, or one other scope. */
  operations({
    scopes = [],
    onArchived,
    operation_id,
    operation_types = [],
    ...search
  }: OperationSearch & ArchiveListener): AsyncGenerator<AdminOperation, void> {
    const nodeIds = scopes.flatMap((scope) => (scope !== 'Global' && 'Node' in scope ? scope.Node : []));
    const [wide] = nodeIds.length === 0 ? scopes : [];
    const operationTypes = operation_types.map(operationTypeToWire);
    const request = {
      ...search,
      nodeIds,
      scope: wide && scopeToWire(wide),
      operationId: operation_id,
      operationTypes,
    };
    return resumed<AdminOperation>(
      this.#calls.position,
      { from: search.from, limit: search.limit },
      ({ audit_sequence }) => audit_sequence,
      ({ follows, ...rest }) =>
        this.#calls.list(
          'searching operations',
          query.searchOperations,
          { ...request, ...rest },
          following({}, follows),
          (page) => operationsIn(page, { onArchived }),
        ),
    );
  }

  /** Returns the entries that changed the value in effect, the oldest first. */
  values({ key, kind, limit, scope, to_sequence }: ValueSearch): AsyncGenerator<ValueEntry, void> {
    const request = { key, kind, limit, scope: scopeToWire(scope), asOf: to_sequence };
    return this.#calls.list(`reading ${kind} ${key}`, query.getValueHistory, request, {}, ({ entries }) =>
      entries.map((entry) => fromJson<ValueEntry>(entry, 'entries')),
    );
  }

  vclusters(): AsyncGenerator<journal.VirtualCluster, void> {
    const doing = 'listing virtual clusters';
    return this.#calls.list(doing, query.listVirtualClusters, {}, {}, (page) => page.virtualClusters);
  }
}
