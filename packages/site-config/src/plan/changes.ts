/** Turns a plan into changes that fit into entries. */
import { deltaSize, nodesIn, RULES_NEWEST, type Change } from '@pact-journal/journal-state';
import { packParts, sizeLimits, type SizeLimits } from '@pact-journal/journal-state/internal/commands';
import type { Plan } from './present.ts';

/** Room for the author, the message and the other fields of an entry. */
const OTHER_FIELDS_BYTES = 80 * 1024;

/** Returns one change, or several if the plan is too large for one entry. The moves come first, and the policies last. */
export function changesOf({ groups, moves, parts, policies = [] }: Plan): readonly Change[] {
  const limits = sizeLimits(RULES_NEWEST);
  const pieces: readonly Change[] = [
    ...moves.map((move) => ({ groups: [], moves: [move], values: [] })),
    ...groups.map((group) => ({ groups: [group], moves: [], values: [] })),
    ...fitting(parts, limits).map((value) => ({ groups: [], moves: [], values: [value] })),
    ...(policies.length === 0 ? [] : [{ groups: [], moves: [], policies, values: [] }]),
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
      batch.bytes + bytes + OTHER_FIELDS_BYTES > limits.changeBytes ||
      batch.items + items > limits.listedItems ||
      count > limits.listedNodes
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
    ...(policies.length > 0 && batch === batches.at(-1) && { policies }),
    values: batch.pieces.flatMap((piece) => piece.values),
  }));
}

/** Packs the parts, and halves them until each list of nodes fits into a change. */
function fitting(parts: Plan['parts'], limits: SizeLimits): Change['values'] {
  const values = packParts(parts);
  const fits = values.every(
    (value) =>
      sizeOf(value) + OTHER_FIELDS_BYTES <= limits.changeBytes &&
      itemsOf({ groups: [], moves: [], values: [value] }) <= limits.listedItems,
  );
  if (fits || parts.length === 1) return values;
  const half = Math.ceil(parts.length / 2);
  return [...fitting(parts.slice(0, half), limits), ...fitting(parts.slice(half), limits)];
}

const sizeOf = (json: object): number => Buffer.byteLength(JSON.stringify(json));

const itemsOf = ({ groups, moves, values }: Change): number =>
  [...groups, ...moves].reduce((sum, { nodes }) => sum + (nodes?.length ?? 0), 0) +
  values.reduce(
    (sum, { scope, state_delta }) => sum + Math.max(1, nodesIn(scope).length) * deltaSize(state_delta),
    0,
  );
