/** Adds the changes of a template's output to the history of a node's file. Variables, interfaces and other nodes can cause them. */
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import {
  changesConfiguration,
  entrySeq,
  nodesIn,
  type ConfigEntry,
  type JournalState,
} from '@pact-journal/journal-state';
import { VARIABLES_FOLDER, type Steps } from '@pact-journal/journal-state/internal/config';
import type { ItemEffect } from '@pact-journal/journal-state/internal/effect';
import type { ValueChange, ValueSearch } from '@pact-journal/journal-state/internal/history';
import { effectBetween, type Reader } from '../effect/describe.ts';

export interface OutputChange extends ValueChange {
  /** How the rendered file has changed, if the template itself has not. */
  readonly output?: Pick<ItemEffect, 'diff' | 'left_out' | 'note'>;
}

/** The number of entries that are read in one step backward. */
const WINDOW = 256;

/** Returns the changes, oldest first. `mayReadAt` returns false while the node was in a virtual cluster that the caller cannot read. */
export function* changesWithOutput(
  reader: Reader,
  search: ValueSearch,
  mayReadAt: (sequence: number) => boolean,
): Generator<OutputChange | undefined, void, undefined> {
  const { state } = reader;
  const { kind, limit = Infinity, scope } = search;
  if (kind !== 'files' || nodesIn(scope).length === 0) return yield* state.search.valueChanges(search);
  let last = search.to_sequence ?? state.entryCount - 1;
  const declared: ValueChange[] = [];
  for (const change of state.search.valueChanges(search)) {
    if (change !== undefined) declared.push(change);
    yield undefined;
  }
  const newestFirst: OutputChange[] = [];
  for (const change of declared.reverse()) {
    const { after } = change;
    const isTemplate = after !== null && fileSpecOf(after).template === true;
    for (const entry of isTemplate ? inputChanges(state, change.sequence + 1, last) : []) {
      if (newestFirst.length >= limit) break;
      yield undefined;
      if (entry === undefined || ![entry.sequence - 1, entry.sequence].every(mayReadAt)) continue;
      const output = yield* outputOf(reader, search, entry.sequence);
      if (output !== undefined)
        newestFirst.push({ sequence: entry.sequence, before: after, after, written: undefined, output });
    }
    newestFirst.push(change);
    last = change.sequence - 1;
  }
  yield* newestFirst.slice(0, limit).reverse();
}

function* outputOf(
  reader: Reader,
  { key, kind, scope }: ValueSearch,
  asOf: number,
): Steps<OutputChange['output']> {
  const { parts } = yield* effectBetween(reader, { scope, asOf: asOf - 1 }, { scope, asOf }, { key, kind });
  const item = parts[0]?.items[0];
  if (item === undefined) return undefined;
  const { diff, left_out, note } = item;
  return {
    ...(diff && { diff }),
    ...(left_out !== undefined && { left_out }),
    ...(note !== undefined && { note }),
  };
}

/** Yields the entries that can change what a template reads, newest first, and undefined between steps. */
function* inputChanges(state: JournalState, first: number, last: number): Generator<ConfigEntry | undefined> {
  for (let to = last; to >= first; to -= WINDOW) {
    const found: ConfigEntry[] = [];
    for (const entry of state.search.entrySteps({
      entry_types: ['AutoConverge', 'BootConfig', 'Commit', 'PolicyUpdate', 'Rollback'],
      from_sequence: entrySeq(Math.max(first, to - WINDOW + 1)),
      to_sequence: entrySeq(to),
    })) {
      if (entry !== undefined && mayChangeInputs(state, entry)) found.push(entry);
      yield undefined;
    }
    yield* [...found.reverse(), undefined];
  }
}

function mayChangeInputs(state: JournalState, entry: ConfigEntry): boolean {
  const { assignment, change, entry_type, group, rollout, scope, sequence, state_delta: delta } = entry;
  if ((assignment ?? change ?? group ?? rollout) !== undefined) return true;
  if (!changesConfiguration(entry_type)) return false;
  if (entry_type === 'Rollback' || delta === null || delta.network.length > 0) return true;
  // A node without a virtual cluster appears in templates with its first value.
  const moment = state.config.at(sequence);
  return (
    delta.files.some(({ key }) => key.startsWith(VARIABLES_FOLDER)) ||
    nodesIn(scope).some((id) => moment.assignment(id) === undefined)
  );
}
