/** Converts what an entry has written to messages, and splits it if it is too large for one. */
import { scopeToWire, stateDeltaToWire, type config } from '@pact-journal/journal-proto';
import {
  DELTA_KINDS,
  deltaSize,
  nodesIn,
  scopeOfNodes,
  type DeltaItem,
  type StateDelta,
  type EntryWrites,
} from '@pact-journal/journal-state';
import { mapKinds } from '@pact-journal/journal-state/internal/config';

type Values = EntryWrites['values'][number];

/** A part has at most this size for its nodes, and again for its items, unless a single item is larger. */
const PART_BYTES_MAX = 512 * 1024;
/** A piece is full at this size. */
const PIECE_BYTES = 1024 * 1024;
/** The tags, lengths and flags around an item or a part, also as JSON. */
const OVERHEAD_BYTES = 128;

const nameBytes = (name: string): number => Buffer.byteLength(name) + 3;

/** Returns an upper limit for the size of an item in a message. */
const itemBytes = ({ key, previous, previous_spec, spec, value }: DeltaItem): number =>
  OVERHEAD_BYTES / 2 +
  Buffer.byteLength(key) +
  Buffer.byteLength(value ?? '') +
  Buffer.byteLength(previous ?? '') +
  ((spec ?? previous_spec) === undefined ? 0 : Buffer.byteLength(JSON.stringify([spec, previous_spec])));

/** Returns true if these parts have at most so many bytes in a message. It stops counting there. */
export function fitsInto(
  { groups, moves, values }: Omit<EntryWrites, 'previous'>,
  bytesMax: number,
): boolean {
  let left = bytesMax;
  const takes = (bytes: number): boolean => (left -= bytes) >= 0;
  const takesNodes = (nodes: readonly string[]): boolean =>
    takes(OVERHEAD_BYTES) && nodes.every((id) => takes(nameBytes(id)));
  return (
    [...groups, ...moves].every(({ nodes }) => takesNodes(nodes)) &&
    values.every(
      ({ scope, state_delta }) =>
        takesNodes(nodesIn(scope)) &&
        DELTA_KINDS.every((kind) => state_delta[kind].every((item) => takes(itemBytes(item)))),
    )
  );
}

/** Splits a list into runs that fit into a part. An empty list is one run. */
function* runsOf<Item>(items: readonly Item[], sizeOf: (item: Item) => number): Generator<Sized<Item[]>> {
  let run: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = sizeOf(item);
    if (run.length > 0 && bytes + size > PART_BYTES_MAX) {
      yield { part: run, bytes };
      run = [];
      bytes = 0;
    }
    run.push(item);
    bytes += size;
  }
  yield { part: run, bytes };
}

interface Sized<Part> {
  readonly part: Part;
  readonly bytes: number;
}

/** Splits a delta into several that each fit into a part. */
export function* deltaRuns(delta: StateDelta): Generator<Sized<StateDelta>> {
  if (deltaSize(delta) === 0) {
    yield { part: delta, bytes: 0 };
    return;
  }
  const items = DELTA_KINDS.flatMap((kind) => delta[kind].map((item) => ({ kind, item })));
  for (const { part, bytes } of runsOf(items, ({ item }) => itemBytes(item)))
    yield { part: mapKinds((kind) => part.flatMap((each) => (each.kind === kind ? each.item : []))), bytes };
}

/** Returns the scope of some values in the fields of a message. */
export const placeToWire = (scope: Values['scope']): Pick<config.WrittenValues, 'group' | 'scope'> =>
  scope !== 'Global' && 'Group' in scope
    ? { scope: undefined, group: scope.Group }
    : { scope: scopeToWire(scope) };

type Part = Partial<Omit<config.Written, 'incomplete'>>;

function* partsOf({ groups, moves, values }: EntryWrites): Generator<Sized<Part>> {
  for (const { from, nodes, removed = false, to } of moves)
    for (const { part: nodeIds, bytes } of runsOf(nodes, nameBytes)) {
      const move = { nodeIds, fromVclusterId: from ?? undefined, toVclusterId: to ?? undefined, removed };
      yield { part: { moves: [move] }, bytes };
    }
  for (const { name, nodes, order } of groups) {
    let appends = false;
    for (const { part: nodeIds, bytes } of runsOf(nodes, nameBytes)) {
      yield { part: { groups: [{ name, nodeIds, order, appends }] }, bytes };
      appends = true;
    }
  }
  for (const each of values) yield* valueParts(each);
}

function* valueParts(given: Values): Generator<Sized<Part>> {
  const { scope, state_delta } = given;
  const staged = given.staged === true;
  for (const nodes of runsOf(nodesIn(scope), nameBytes)) {
    const place = placeToWire(nodes.part.length === 0 ? scope : scopeOfNodes(nodes.part));
    let replaces = given.replaces === true;
    for (const delta of deltaRuns(state_delta)) {
      const part = { values: [{ ...place, stateDelta: stateDeltaToWire(delta.part), replaces, staged }] };
      yield { part, bytes: nodes.bytes + delta.bytes };
      replaces = false;
    }
  }
}

export const emptyPiece = (incomplete: boolean): config.Written => ({
  values: [],
  moves: [],
  groups: [],
  incomplete,
});

/** Yields at least one piece. Each has about `bytesMax` bytes at most, and all but the last one are `incomplete`. */
export function* piecesOf(
  written: EntryWrites,
  bytesMax = PIECE_BYTES,
): Generator<config.Written, void, undefined> {
  let piece = emptyPiece(true);
  let size = 0;
  for (const { part, bytes } of partsOf(written)) {
    if (size > 0 && size + bytes > bytesMax) {
      yield piece;
      piece = emptyPiece(true);
      size = 0;
    }
    piece.values.push(...(part.values ?? []));
    piece.moves.push(...(part.moves ?? []));
    piece.groups.push(...(part.groups ?? []));
    size += bytes + OVERHEAD_BYTES;
  }
  yield { ...piece, incomplete: false };
}
