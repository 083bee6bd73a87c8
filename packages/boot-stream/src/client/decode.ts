import { mountFromText, DELTA_KINDS } from '@pact-journal/journal-state';
import type { DeltaItem, DeltaKind, VClusterPolicy } from '@pact-journal/journal-state';
import { checksumOf } from '@pact-journal/overlay-builder';
import { isZstdError, loadZstd } from '@pact-journal/zstd';
import { BootStreamError } from '../errors.ts';

/** The value of a key in a node's configuration. */
export interface ConfigValue {
  /** For a file, the hash of its content. For a mount, its source. */
  readonly value: string | null;
  /** The attributes of a file or a mount. */
  readonly spec?: DeltaItem['spec'];
}

/** The declared configuration of a node: for each of the seven kinds, its keys in ascending order. */
export type NodeConfig = { readonly [Kind in DeltaKind]: Readonly<Record<string, ConfigValue>> };

type Items = { readonly [Kind in DeltaKind]: readonly DeltaItem[] };

/** The content of an overlay. */
export interface OverlayDocument extends Items {
  /** The name of the virtual cluster. */
  readonly vcluster_id: string;
  /** The newest entry that the overlay contains. */
  readonly version: number;
  /** The policy of the virtual cluster. */
  readonly policy: VClusterPolicy;
}

/** Throws `corrupt` if the data does not match the checksum. */
export function verifyChecksum(data: Uint8Array, checksum: string, what: string): void {
  if (matchesChecksum(data, checksum)) return;
  const found = `the data is ${checksumOf(data)}, announced was ${checksum.slice(0, 100)}`;
  throw new BootStreamError('corrupt', `${what}: ${found}`);
}

export function matchesChecksum(data: Uint8Array, checksum: string): boolean {
  return checksumOf(data) === checksum;
}

/**
 * Decompresses zstd data. Allocates at most `sizeBytesMax` bytes, even if the data claims to be larger. Throws
 * `tooLarge` or `corrupt`, and the ZstdError `unavailable` if this process cannot use zstd.
 */
export function decompressBounded(data: Uint8Array, sizeBytesMax: number): Buffer {
  try {
    return loadZstd().decompress(data, sizeBytesMax);
  } catch (error) {
    if (!isZstdError(error) || error.code === 'unavailable') throw error;
    const message = `cannot decompress the overlay: ${error.message}`;
    throw new BootStreamError(error.code, message, { cause: error });
  }
}

/** Parses the JSON of a decompressed overlay. Throws a `BootStreamError` with the code `corrupt`. */
export function parseOverlay(content: Buffer): OverlayDocument {
  const document = parseItems(content, 'the overlay');
  const { vcluster_id: vclusterId, version, policy } = document as Partial<OverlayDocument>;
  if (typeof vclusterId !== 'string' || typeof version !== 'number' || typeof policy !== 'object') {
    throw new BootStreamError('corrupt', 'the overlay lacks vcluster_id, version or policy');
  }
  return document as OverlayDocument;
}

/** Parses the JSON of a node's delta. Throws a `BootStreamError` with the code `corrupt`. */
export function parseDelta(content: Uint8Array): Items {
  return parseItems(content, "the node's delta");
}

function parseItems(content: Uint8Array, what: string): Items {
  let document: unknown;
  try {
    document = JSON.parse(new TextDecoder().decode(content));
  } catch (error) {
    throw new BootStreamError('corrupt', `${what} is not valid JSON`, { cause: error });
  }
  for (const kind of DELTA_KINDS) {
    const items: unknown = isRecord(document) ? document[kind] : undefined;
    if (!Array.isArray(items)) throw new BootStreamError('corrupt', `${what} has no array "${kind}"`);
    if (!items.every(isItem))
      throw new BootStreamError('corrupt', `${what} has an item without action, key and value in "${kind}"`);
  }
  const items = document as Items;
  return { ...items, mounts: items.mounts.map(mountFromText) };
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

const ACTIONS: ReadonlySet<unknown> = new Set(['Add', 'Modify', 'Remove']);

function isItem(item: unknown): item is DeltaItem {
  if (!isRecord(item)) return false;
  const { action, key, value } = item;
  return ACTIONS.has(action) && typeof key === 'string' && (value === null || typeof value === 'string');
}

/** Applies the delta of the node to the items of the overlay. */
export function effectiveConfig(overlay: Items, delta: Items): NodeConfig {
  const kinds = DELTA_KINDS.map((kind) => {
    const values = new Map<string, ConfigValue>();
    for (const items of [overlay[kind], delta[kind]]) {
      for (const { action, key, value, spec } of items) {
        if (action === 'Remove') values.delete(key);
        else values.set(key, spec === undefined ? { value } : { value, spec });
      }
    }
    const sorted = [...values].sort(([left], [right]) => (left < right ? -1 : 1));
    return [kind, Object.fromEntries(sorted)] as const;
  });
  return Object.fromEntries(kinds) as unknown as NodeConfig;
}
