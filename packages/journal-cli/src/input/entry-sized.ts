/** Divides lists of nodes that are too large for one entry. Its size limit counts each name, although members store ranges. */
import {
  ENTRY_SIZE_BYTES_MAX,
  isNodeList,
  scopeOfNodes,
  type ComputeNodeId,
  type NewConfigEntry,
} from '@pact-journal/journal-state';

/** The journal adds at least the hash, the time and the sequence. */
const ADDED_BYTES = 1024;
/** A part also leaves room for the fields that complete a `Modify`, and for the keys of removed nodes. */
const SPARE_BYTES = 256 * 1024;

const sizeOf = (json: unknown): number => Buffer.byteLength(JSON.stringify(json));

export const fitsEntry = (fields: object): boolean => sizeOf(fields) <= ENTRY_SIZE_BYTES_MAX - ADDED_BYTES;

/** Returns one list per entry. `fields`: what each of the entries contains next to its nodes. */
export function entrySizedLists(
  nodes: readonly ComputeNodeId[],
  fields: object = {},
): readonly (readonly ComputeNodeId[])[] {
  const roomBytes = ENTRY_SIZE_BYTES_MAX - ADDED_BYTES - sizeOf(fields);
  // If the fields take most of the room, the journal's refusal helps more than many huge entries.
  if (sizeOf(nodes) <= roomBytes || roomBytes < ENTRY_SIZE_BYTES_MAX / 2) return [nodes];
  const lists: ComputeNodeId[][] = [];
  let freeBytes = 0;
  for (const node of nodes) {
    const bytes = sizeOf(node) + 1;
    if (bytes > freeBytes) {
      lists.push([]);
      freeBytes = roomBytes - SPARE_BYTES;
    }
    lists.at(-1)?.push(node);
    freeBytes -= bytes;
  }
  return lists;
}

/** Returns the entry itself if it fits, or else copies for parts of its nodes. */
export function fittingEntries(entry: NewConfigEntry): readonly NewConfigEntry[] {
  const { scope, ...fields } = entry;
  const lists = isNodeList(scope) ? entrySizedLists(scope.Nodes, fields) : [];
  return lists.length < 2 ? [entry] : lists.map((nodes) => ({ ...entry, scope: scopeOfNodes(nodes) }));
}

export const dividedNote = (count: number): string =>
  `the names of the nodes are too long for one entry, so the change needs ${String(count)} entries`;
