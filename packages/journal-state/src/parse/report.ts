/** Parses what nodes report after their boot. */
import { encodeUtf8 } from '../canonical.ts';
import { LISTED_NODES_MAX, REPORTED_ITEMS_MAX, REPORTED_KEYS_SIZE_BYTES_MAX } from '../limits.ts';
import { DELTA_KINDS } from '../types.ts';
import type { BootedNode, DeltaKind, StateDelta } from '../types.ts';
import { deltaSize, parseStateDelta, mapKinds, compareKeys } from './delta.ts';
import { entrySeqOrNull, id, refuse, refuseSize } from './fields.ts';
import { arrayOf, objectOf } from './object.ts';

/**
 * Parses the differences of a node. Each item is a `Modify` without values, because the values can be secret. @throws
 * JournalStateError `malformed` or `tooLarge`
 */
export function parseDifferences(json: unknown, path: string): StateDelta {
  const delta = parseStateDelta(json, path);
  const size = deltaSize(delta);
  if (size === 0) refuse(path, 'null if nothing differs', json);
  if (size > REPORTED_ITEMS_MAX) refuseSize(path, `${String(REPORTED_ITEMS_MAX)} items`);
  let keysSizeBytes = 0;
  for (const kind of DELTA_KINDS) {
    for (const item of delta[kind]) {
      const { action, key, value, previous, ...more } = item;
      if (action !== 'Modify' || value !== null || previous !== null || Object.keys(more).length > 0)
        refuse(`${path}.${kind}`, 'items with the action Modify and a key only', item);
      keysSizeBytes += encodeUtf8(key).length;
    }
  }
  if (keysSizeBytes > REPORTED_KEYS_SIZE_BYTES_MAX)
    refuseSize(path, `${String(REPORTED_KEYS_SIZE_BYTES_MAX)} bytes of keys`);
  return delta;
}

/** Returns the differences of a node for a report, in their normal form. `null`: nothing differs. */
export function toDifferences(found: Iterable<readonly [kind: DeltaKind, key: string]>): StateDelta | null {
  const keys = new Map(DELTA_KINDS.map((kind) => [kind, new Set<string>()]));
  for (const [kind, key] of found) keys.get(kind)?.add(key);
  const delta = mapKinds((kind) =>
    [...(keys.get(kind) ?? [])].sort(compareKeys).map((key) => ({ action: 'Modify', key })),
  );
  const parsed = parseStateDelta(delta);
  return deltaSize(parsed) === 0 ? null : parsed;
}

const bootedNodes = arrayOf(
  objectOf<BootedNode>({ booted_version: entrySeqOrNull, node_id: id }),
  'an array of nodes',
);

export function parseBootedNodes(json: unknown, path: string): readonly BootedNode[] {
  const nodes = bootedNodes(json, path);
  if (nodes.length === 0) refuse(path, 'at least one node', json);
  if (nodes.length > LISTED_NODES_MAX) refuseSize(path, `${String(LISTED_NODES_MAX)} nodes`);
  nodes.forEach(({ node_id }, at) => {
    if (at > 0 && node_id <= (nodes[at - 1]?.node_id ?? ''))
      refuse(`${path}[${String(at)}]`, 'sorted by name and without repeats', node_id);
  });
  return nodes;
}
