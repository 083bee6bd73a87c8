/** Turns a plan into changes that fit into entries. */
import {
  deltaSize,
  ENTRY_SIZE_BYTES_MAX,
  LISTED_ITEMS_MAX,
  LISTED_NODES_MAX,
  nodesIn,
  packParts,
} from '@pact-journal/journal-state';
import type { Change } from '@pact-journal/journal-state';
import type { Plan } from './present.ts';

/** Leaves room for the author, the message and the other fields of an entry. */
const CHANGE_SIZE_BYTES_MAX = ENTRY_SIZE_BYTES_MAX - 80 * 1024;

/** Returns one change, or several if the plan is too large for one entry. The moves come first. */
export function changesOf({ groups, moves, parts }: Plan): readonly Change[] {
  const pieces: readonly Change[] = [
    ...moves.map((move) => ({ groups: [], moves: [move], values: [] })),
    ...groups.map((group) => ({ groups: [group], moves: [], values: [] })),
    ...fitting(parts).map((value) => ({ groups: [], moves: [], values: [value] })),
  ];
  const batches: { readonly pieces: Change[]; readonly nodes: Set<string>; bytes: number; items: number }[] =
    [];
  for (const piece of pieces) {
    const nodes = [
      ...[...piece.moves, ...piece.groups].flatMap((each) => each.nodes ?? []),
      ...piece.values.flatMap(({ scope }) => nodesIn(scope)),
    ];
    const [bytes, items] = [sizeOf(piece), itemsOf(piece)];
    let batch = batches.at(-1);
    const known = batch?.nodes;
    const count = (known?.size ?? 0) + nodes.filter((node) => known?.has(node) !== true).length;
    if (
      batch === undefined ||
      batch.bytes + bytes > CHANGE_SIZE_BYTES_MAX ||
      batch.items + items > LISTED_ITEMS_MAX ||
      count > LISTED_NODES_MAX
    )
      batches.push((batch = { pieces: [], nodes: new Set(), bytes: 0, items: 0 }));
    batch.pieces.push(piece);
    for (const node of nodes) batch.nodes.add(node);
    batch.bytes += bytes;
    batch.items += items;
  }
  return batches.map((batch) => ({
    groups: batch.pieces.flatMap((piece) => piece.groups),
    moves: batch.pieces.flatMap((piece) => piece.moves),
    values: batch.pieces.flatMap((piece) => piece.values),
  }));
}

/** Packs the parts, and halves them until each list of nodes fits into a change. */
function fitting(parts: Plan['parts']): Change['values'] {
  const values = packParts(parts);
  const fits = values.every(
    (value) =>
      sizeOf(value) <= CHANGE_SIZE_BYTES_MAX &&
      itemsOf({ groups: [], moves: [], values: [value] }) <= LISTED_ITEMS_MAX,
  );
  if (fits || parts.length === 1) return values;
  const half = Math.ceil(parts.length / 2);
  return [...fitting(parts.slice(0, half)), ...fitting(parts.slice(half))];
}

const sizeOf = (json: object): number => Buffer.byteLength(JSON.stringify(json));

const itemsOf = ({ groups, moves, values }: Change): number =>
  [...groups, ...moves].reduce((sum, { nodes }) => sum + (nodes?.length ?? 0), 0) +
  values.reduce(
    (sum, { scope, state_delta }) => sum + Math.max(1, nodesIn(scope).length) * deltaSize(state_delta),
    0,
  );
