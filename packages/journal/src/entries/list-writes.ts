/** ChangeService.ListWrites: the committed declarations of each entry, with one message per scope. */
import { stateDeltaToWire, type journal } from '@pact-journal/journal-proto';
import { changesConfiguration, ENTRY_TYPES, entrySeq, nodesIn } from '@pact-journal/journal-state';
import type { JournalState, EntryWrites } from '@pact-journal/journal-state';
import { PAUSE, pausing, withPauses, type Pause } from '../rpc/pages.ts';
import { deltaRuns, placeToWire } from './written-pieces.ts';

type Write = Omit<journal.ListWritesResponse, 'sequence'>;

export function* writesIn(
  state: JournalState,
  { fromSequence, toSequence }: journal.ListWritesRequest,
): Generator<journal.ListWritesResponse | Pause> {
  const reader = state.logReader();
  const filter = {
    entry_types: ENTRY_TYPES.filter(changesConfiguration),
    from_sequence: entrySeq(fromSequence),
    ...(toSequence !== undefined && { to_sequence: entrySeq(toSequence) }),
  };
  for (const entry of withPauses(state.search.entrySteps(filter))) {
    if (entry === PAUSE) {
      yield PAUSE;
      continue;
    }
    const { hash, sequence } = entry;
    let last: Write | undefined;
    for (const write of writesOf(yield* pausing(reader.written(entry)))) {
      if (last !== undefined) yield { ...last, sequence };
      last = write;
    }
    if (last !== undefined) yield { ...last, sequence, hash };
  }
}

function* writesOf({ values }: EntryWrites): Generator<Write> {
  for (const { scope, staged, state_delta } of values) {
    if (staged === true) continue;
    const deltas = Array.from(deltaRuns(state_delta), ({ part }) => stateDeltaToWire(part));
    const nodes = nodesIn(scope);
    for (const each of nodes.length === 0 ? [scope] : nodes.map((Node) => ({ Node })))
      for (const stateDelta of deltas) yield { ...placeToWire(each), stateDelta };
  }
}
