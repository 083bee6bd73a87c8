/** Overlays of nodes with their own values, for clients that do not know node deltas. */
import { createHash } from 'node:crypto';
import stableStringify from 'fast-json-stable-stringify';
import type { DeltaItem, DeltaKind, EffectiveItem, StateDelta } from '@pact-journal/journal-state';
import { frameHeader, framePart, loadZstd } from '@pact-journal/zstd';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import type { FramePart } from '@pact-journal/zstd';
import { LRUCache } from 'lru-cache';
import { inKeyOrder, itemText, KINDS_BY_NAME } from './canonical.ts';
import type { OverlayContent } from './canonical.ts';

type Item = Pick<EffectiveItem, 'value' | 'spec'>;

/** A compressed overlay in several pieces of memory. Other nodes share most of them. */
export interface MergedOverlay {
  /** The compressed overlay, in pieces that belong one after the other. */
  readonly data: readonly Uint8Array[];
  /** `sha256:<hex>` of all pieces together. */
  readonly checksum: string;
}

/** Smaller parts compress worse. Larger ones take longer to replace. */
const PART_CHARACTERS = 16 * 1024;

/** A part of the JSON text that is compressed alone. */
interface Part {
  /** Undefined for the last part, which has no items. */
  readonly kind: DeltaKind | undefined;
  /** The text before the items. Empty if the part continues the array of the part before it. */
  readonly opening: string;
  readonly items: ReadonlyMap<string, Item>;
  readonly firstKey: string;
  /** The place of the compressed part in the data of the overlay. */
  readonly start: number;
  readonly end: number;
  /** Size of the text that it decompresses to. */
  readonly sizeBytes: number;
}

interface Content {
  readonly parts: readonly Part[];
  readonly data: Uint8Array;
}

/**
 * The overlay of a virtual cluster in parts. For a node with its own values, only the parts with these values are
 * compressed again. All parts together are one JSON text, with spaces between them.
 */
export class DividedOverlay {
  readonly #content: Content;

  private constructor(content: Content) {
    this.#content = content;
  }

  /** Plain data for `fromPortable`, also in another process. It is always the same object. @internal */
  get portable(): object {
    return this.#content;
  }

  /** Restores an overlay that another thread has sent. @internal */
  static fromPortable(portable: object): DividedOverlay {
    return new DividedOverlay(portable as Content);
  }

  /** Pauses, so that a large overlay does not block the event loop. */
  static async of(content: OverlayContent): Promise<DividedOverlay> {
    const parts: Part[] = [];
    const data: Uint8Array[] = [];
    const slicer = new TimeSlicer();
    let start = 0;
    for (const part of partsOf(content)) {
      const { blocks, sizeBytes } = compressed(part, textOf(part, part.items, true));
      data.push(blocks);
      parts.push({ ...part, start, end: start + blocks.length, sizeBytes });
      start += blocks.length;
      if (slicer.isUsedUp) await slicer.pause();
    }
    return new DividedOverlay({ parts, data: Buffer.concat(data) });
  }

  /** Returns the overlay with the changes of a node. */
  with(delta: StateDelta): MergedOverlay {
    const changes = this.#changesByPart(delta);
    const data: Uint8Array[] = [];
    let unchangedFrom = 0;
    let sizeBytes = 0;
    let hasItems = false;
    for (const part of this.#content.parts) {
      if (part.opening !== '') hasItems = false;
      const changed = changes.get(part);
      // The first items of an array have no comma before them.
      if (changed === undefined && (part.opening !== '' || hasItems)) {
        sizeBytes += part.sizeBytes;
        hasItems ||= part.items.size > 0;
        continue;
      }
      if (part.start > unchangedFrom) data.push(this.#content.data.subarray(unchangedFrom, part.start));
      unchangedFrom = part.end;
      const { frame, isEmpty } = replacement(part, changed ?? [], hasItems);
      if (frame !== undefined) data.push(frame.blocks);
      sizeBytes += frame?.sizeBytes ?? 0;
      hasItems ||= !isEmpty;
    }
    data.push(this.#content.data.subarray(unchangedFrom));
    data.unshift(frameHeader(sizeBytes));
    const hash = createHash('sha256');
    for (const piece of data) hash.update(piece);
    return { data, checksum: `sha256:${hash.digest('hex')}` };
  }

  #changesByPart(delta: StateDelta): ReadonlyMap<Part, readonly DeltaItem[]> {
    const changes = new Map<Part, DeltaItem[]>();
    for (const kind of KINDS_BY_NAME) {
      if (delta[kind].length === 0) continue;
      const parts = this.#content.parts.filter((part) => part.kind === kind);
      for (const item of delta[kind]) {
        const part = parts.findLast(({ firstKey }) => firstKey <= item.key) ?? parts[0];
        if (part === undefined) continue;
        const known = changes.get(part);
        if (known === undefined) changes.set(part, [item]);
        else known.push(item);
      }
    }
    return changes;
  }
}

interface Replacement {
  /** Undefined if no text is left. */
  readonly frame: FramePart | undefined;
  readonly isEmpty: boolean;
}

/** The nodes of a group change a part in the same way. */
const replacements = new WeakMap<Part, LRUCache<string, Replacement>>();
const REPLACEMENTS_MAX = 4;

function replacement(part: Part, changes: readonly DeltaItem[], followsItems: boolean): Replacement {
  const recent = replacements.get(part) ?? new LRUCache<string, Replacement>({ max: REPLACEMENTS_MAX });
  const key = JSON.stringify([followsItems, changes]);
  const known = recent.get(key);
  if (known !== undefined) return known;
  const items = changedItems(part.items, changes);
  const text = textOf(part, items, followsItems);
  const built = { frame: text === '' ? undefined : compressed(part, text), isEmpty: items.size === 0 };
  replacements.set(part, recent.set(key, built));
  return built;
}

type NewPart = Omit<Part, 'start' | 'end' | 'sizeBytes'>;

function* partsOf(content: OverlayContent): Generator<NewPart, void> {
  let before = '{';
  let policy = `"policy":${stableStringify(content.policy)},`;
  for (const kind of KINDS_BY_NAME) {
    if (kind > 'policy') {
      before += policy;
      policy = '';
    }
    let items = new Map<string, Item>();
    let opening = `${before}"${kind}":[`;
    let characters = 0;
    for (const [key, item] of inKeyOrder(content.config[kind])) {
      if (characters >= PART_CHARACTERS) {
        yield { kind, opening, items, firstKey: firstOf(items) };
        items = new Map();
        opening = '';
        characters = 0;
      }
      items.set(key, item);
      characters += key.length + (item.value?.length ?? 0) + 60;
    }
    yield { kind, opening, items, firstKey: firstOf(items) };
    before = '],';
  }
  const { vcluster_id, version } = content;
  const end = `${before}"vcluster_id":${JSON.stringify(vcluster_id)},"version":${String(version)}}`;
  yield { kind: undefined, opening: end, items: new Map(), firstKey: '' };
}

const firstOf = (items: ReadonlyMap<string, Item>): string => items.keys().next().value ?? '';

function textOf(
  { kind, opening }: Pick<Part, 'kind' | 'opening'>,
  items: ReadonlyMap<string, Item>,
  hasItems: boolean,
): string {
  if (kind === undefined) return opening;
  const texts = Array.from(items, ([key, item]) => itemText(kind, key, item));
  const comma = opening === '' && hasItems && texts.length > 0 ? ',' : '';
  return `${opening}${comma}${texts.join(',')}`;
}

function changedItems(
  items: ReadonlyMap<string, Item>,
  changes: readonly DeltaItem[],
): ReadonlyMap<string, Item> {
  const changed = new Map(items);
  for (const { action, key, value, spec } of changes) {
    if (action === 'Remove') changed.delete(key);
    else changed.set(key, spec === undefined ? { value } : { value, spec });
  }
  return new Map([...changed].sort(([left], [right]) => (left < right ? -1 : 1)));
}

function compressed({ kind, opening }: NewPart, text: string): FramePart {
  const place = { isFirst: opening.startsWith('{'), isLast: kind === undefined };
  return framePart(loadZstd().compress(Buffer.from(text)), place);
}
