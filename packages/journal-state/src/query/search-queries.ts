/** Searches in the entries and the audit records. Long ones work in steps. */
import { lowerBound } from '../past/sorted.ts';
import { nodesIn } from '../parse/scope.ts';
import { RolloutQueries } from '../rollouts/queries.ts';
import type { Matches } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { AdminOperation, ConfigEntry, DeltaKind, EntrySeq, Scope, StateDelta } from '../types.ts';
import type { EntryFilterWithMoves, OperationFilter } from '../view.ts';
import { ConfigQueries } from './config-queries.ts';
import { entrySteps, operationSteps } from './entries.ts';
import { keyChangeSteps, type HistoryFilter, type KeyChange } from './history.ts';
import { searchEntries, searchOperations } from './search.ts';
import type { EntrySearch, EntrySearchHost, OperationSearch } from './search.ts';
import type { Shortlist } from './scan.ts';
import { sealedRecords, type SealedRecords } from './sealed.ts';
import { valueChanges, type ValueChange, type ValueSearch } from './value-history.ts';

export class SearchQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  entries(
    search: EntrySearch,
    isAllowed: EntrySearchHost['isAllowed'],
    shortlist?: Shortlist,
    confirmText?: EntrySearchHost['confirmText'],
  ): Matches<ConfigEntry> {
    const [config, rollouts] = [new ConfigQueries(this.#tables), new RolloutQueries(this.#tables)];
    const effect = (at: EntrySeq, scope: Scope): StateDelta =>
      nodesIn(scope).map((id) => rollouts.effect(at, id, null))[0] ?? config.effect(at, scope);
    return searchEntries(this.#tables, search, { confirmText, effect, isAllowed }, shortlist);
  }

  operations(
    search: OperationSearch,
    isAllowed: (found: AdminOperation) => boolean,
    shortlist?: Shortlist,
  ): Matches<AdminOperation> {
    return searchOperations(this.#tables, search, isAllowed, shortlist);
  }

  /** See `entrySteps`. */
  entrySteps(filter: EntryFilterWithMoves, adopted?: readonly number[]): Matches<ConfigEntry> {
    return entrySteps(this.#tables, filter, adopted);
  }

  /** Like `JournalState.operations`, with pauses. */
  operationSteps(filter: OperationFilter): Matches<AdminOperation> {
    return operationSteps(this.#tables, filter);
  }

  /** Like `JournalState.keyChanges`, with pauses. */
  keyChangeSteps(kind: DeltaKind, key: string, filter: HistoryFilter): Matches<KeyChange> {
    return keyChangeSteps(this.#tables, kind, key, filter);
  }

  valueChanges(search: ValueSearch): Matches<ValueChange> {
    return valueChanges(this.#tables, search);
  }

  /** Returns the entries with a `change`, starting at a sequence. */
  *changesFrom(from: number): Generator<ConfigEntry, void, undefined> {
    const { entries } = this.#tables;
    for (let at = lowerBound(entries.changes, from); at < entries.changes.length; at += 1)
      yield entries.get(entries.changes.at(at));
  }

  sealed(log: 'entries' | 'operations'): SealedRecords {
    return sealedRecords(this.#tables[log]);
  }

  /** True if an entry names several nodes, or there has been a group. */
  get hasNodeLists(): boolean {
    return this.#tables.entries.hasNodeLists || this.#tables.groups.hasChanged;
  }
}
