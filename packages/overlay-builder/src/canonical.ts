import stableStringify from 'fast-json-stable-stringify';
import { mountText, DELTA_KINDS } from '@pact-journal/journal-state';
import type {
  DeltaItem,
  DeltaKind,
  EffectiveConfig,
  EffectiveItem,
  VClusterId,
  VClusterPolicy,
} from '@pact-journal/journal-state';

/** The content of an overlay. `version` is 0 for a virtual cluster without a version. */
export interface OverlayContent {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId;
  /** The newest entry that the overlay contains. */
  readonly version: number;
  /** The effective configuration of the virtual cluster. */
  readonly config: EffectiveConfig;
  /** The policy of the virtual cluster. */
  readonly policy: VClusterPolicy;
  /** The value of a mount is only its source, as at feature level 0. @internal */
  readonly plainMounts?: boolean;
}

/** Sorted by name, because object keys are sorted. `DELTA_KINDS` has another order. */
export const KINDS_BY_NAME = [...DELTA_KINDS].sort();

/** Items per piece, which take about a millisecond. */
const PIECE_ITEMS = 500;

/**
 * Returns the canonical JSON of an overlay in UTF-8. Keys and items are sorted by UTF-16 code units, there is no white
 * space, and all seven kinds are present. The bytes equal the output of `fast-json-stable-stringify`, which is several times
 * slower.
 */
export function canonicalContent(content: OverlayContent): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode([...canonicalPieces(content)].join(''));
}

/** Returns the same text in pieces, so that a large overlay does not block the event loop. */
export function* canonicalPieces(content: OverlayContent): Generator<string, void> {
  let separator = '{';
  for (const name of KINDS_BY_NAME.filter((kind) => kind < 'policy')) {
    yield* kindPieces(`${separator}"${name}":`, name, content);
    separator = ',';
  }
  yield `,"policy":${stableStringify(content.policy)}`;
  for (const name of KINDS_BY_NAME.filter((kind) => kind > 'policy')) {
    yield* kindPieces(`,"${name}":`, name, content);
  }
  yield `,"vcluster_id":${JSON.stringify(content.vcluster_id)},"version":${content.version}}`;
}

function* kindPieces(
  opening: string,
  kind: DeltaKind,
  { config, plainMounts }: OverlayContent,
): Generator<string, void> {
  let piece = `${opening}[`;
  let separator = '';
  let count = 0;
  for (const [key, item] of inKeyOrder(config[kind])) {
    piece += separator + itemText(kind, key, item, plainMounts);
    separator = ',';
    if (++count % PIECE_ITEMS === 0) {
      yield piece;
      piece = '';
    }
  }
  yield `${piece}]`;
}

/** Sorts the items by key, unless they are already sorted, as they should be. */
export function inKeyOrder(
  items: ReadonlyMap<string, EffectiveItem>,
): Iterable<readonly [string, EffectiveItem]> {
  let previous: string | undefined;
  for (const key of items.keys()) {
    if (previous !== undefined && key < previous) {
      return [...items].sort(([left], [right]) => (left < right ? -1 : 1));
    }
    previous = key;
  }
  return items;
}

export function itemText(
  kind: DeltaKind,
  key: string,
  item: Pick<EffectiveItem, 'value' | 'spec'>,
  plainMounts = false,
): string {
  const spec = item.spec === undefined ? '' : `"spec":${specText(item.spec)},`;
  const text = kind === 'mounts' && !plainMounts ? mountText(item) : item.value;
  const value = text === null ? 'null' : JSON.stringify(text);
  return `{"action":"Add","key":${JSON.stringify(key)},"previous":null,${spec}"value":${value}}`;
}

function specText(spec: NonNullable<DeltaItem['spec']>): string {
  const fields: [string, unknown][] = Object.entries(spec).filter(([, value]) => value !== undefined);
  fields.sort(([left], [right]) => (left < right ? -1 : 1));
  return `{${fields.map(([name, value]) => `"${name}":${JSON.stringify(value)}`).join(',')}}`;
}
