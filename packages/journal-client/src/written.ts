/** Completes what an entry has written, if that was too large for its JSON. */
import {
  entryScopeFromWire,
  journal,
  scopeToWire,
  stateDeltaFromWire,
  type config,
} from '@pact-journal/journal-proto';
import { emptyDelta, type ConfigEntry, type Scope, type EntryWrites } from '@pact-journal/journal-state';
import type { Calls } from './calls.ts';
import { JournalClientError } from './errors.ts';
import type { CallOptions } from './options.ts';

/** An entry with what it has written, if the request has asked for that. */
export type WrittenEntry = ConfigEntry & { readonly written?: EntryWrites };

const { listEntries } = journal.ConfigServiceDefinition;

/** Yields the entries of a list, and reads the pieces of each `written` that is incomplete. `scope`: the scope of the list. */
export async function* completed<Entry extends WrittenEntry>(
  entries: AsyncIterable<Entry>,
  calls: Calls,
  scope: Scope | undefined,
  options: CallOptions,
): AsyncGenerator<Entry, void> {
  for await (const entry of entries) {
    const { sequence, written } = entry;
    if (written?.incomplete !== true) {
      yield entry;
      continue;
    }
    const checkHistory = calls.position.pinHistory();
    // The list of a virtual cluster has no moves here.
    const ofScope = scope === undefined ? [] : await piecesOf(sequence, calls, scope, options);
    const pieces = ofScope.length > 0 ? ofScope : await piecesOf(sequence, calls, undefined, options);
    checkHistory();
    if (pieces.length === 0)
      throw new JournalClientError('refused', `reading entry ${String(sequence)}: you can no longer read it`);
    yield { ...entry, written: joined(pieces, written.previous) };
  }
}

async function piecesOf(
  sequence: number,
  calls: Calls,
  scope: Scope | undefined,
  options: CallOptions,
): Promise<readonly config.Written[]> {
  const request = {
    scope: scope && scopeToWire(scope),
    fromSequence: sequence,
    toSequence: sequence,
    inPieces: true,
  };
  const pieces: config.Written[] = [];
  for await (const piece of calls.list(
    `reading entry ${String(sequence)}`,
    listEntries,
    request,
    options,
    piecesIn,
  ))
    pieces.push(piece);
  return pieces;
}

function piecesIn({ scope, stateDelta, written }: config.ConfigEntry): readonly config.Written[] {
  const values = [{ scope, stateDelta, replaces: false, staged: false }];
  return [written ?? { groups: [], moves: [], values, incomplete: false }];
}

function joined(pieces: readonly config.Written[], previous: EntryWrites['previous']): EntryWrites {
  const groups = new Map<string, EntryWrites['groups'][number]>();
  for (const { appends, name, nodeIds, order } of pieces.flatMap((piece) => piece.groups)) {
    const earlier = appends ? (groups.get(name)?.nodes ?? []) : [];
    groups.set(name, { name, nodes: earlier.concat(nodeIds), order });
  }
  const moves = pieces
    .flatMap((piece) => piece.moves)
    .map(({ fromVclusterId, nodeIds, removed, toVclusterId }) => ({
      from: fromVclusterId ?? null,
      nodes: nodeIds,
      ...(removed && { removed }),
      to: toVclusterId ?? null,
    }));
  const values = pieces
    .flatMap((piece) => piece.values)
    .map(({ group, replaces, scope, staged, stateDelta }) => ({
      ...(replaces && { replaces }),
      scope: group === undefined ? entryScopeFromWire(scope) : { Group: group },
      ...(staged && { staged }),
      state_delta: stateDelta === undefined ? emptyDelta() : stateDeltaFromWire(stateDelta),
    }));
  return { groups: [...groups.values()], moves, previous, values };
}
