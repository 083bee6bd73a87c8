/** Splits large responses into messages, and creates them while the client reads. */
import { FairQueue } from '@pact-journal/rpc-server';
import { TimeSlicer, runSlice } from '@pact-journal/utilities/internal/timing';

/** Separates two steps of a long response. Other work can run between them. */
export const PAUSE = Symbol('pause');
export type Pause = typeof PAUSE;

/** Shares the event loop between long responses. Only one of them runs per turn, so that heartbeats are never late. */
export const READ_TURNS = new FairQueue({ maxPerTurn: 1 });

/** Maximum time per turn, in milliseconds. */
export const TURN_MS = 10;

/** Maximum size of a page in bytes. A single larger item gets its own page. Clients accept 4 MiB by default. */
const PAGE_SIZE_BYTES_MAX = 1024 * 1024;

/** Maximum size of the tag and the length of a field, or of a number. */
const FIELD_SIZE_BYTES_MAX = 11;

/**
 * Splits messages into pages with at most `itemsMax` items and {@link PAGE_SIZE_BYTES_MAX}, lazily. After `silenceMsMax` without
 * a page, the next pause sends what there is, even nothing. A client gives up if the first message is late.
 */
export function* pages<Item extends object>(
  items: Iterable<Item | Pause>,
  itemsMax: number,
  silenceMsMax = Infinity,
): Generator<Item[] | Pause> {
  let page: Item[] = [];
  let [bytes, sentMs] = [0, performance.now()];
  const slicer = new TimeSlicer(TURN_MS);
  for (const item of items) {
    const size = item === PAUSE ? 0 : wireSizeBytesMax(item);
    const isFull = page.length > 0 && (page.length >= itemsMax || bytes + size > PAGE_SIZE_BYTES_MAX);
    if (item === PAUSE ? performance.now() - sentMs >= silenceMsMax : isFull) {
      yield page;
      [page, bytes, sentMs] = [[], 0, performance.now()];
      slicer.restart();
    }
    if (item === PAUSE || slicer.isUsedUp) {
      yield PAUSE;
      slicer.restart();
    }
    if (item === PAUSE) continue;
    page.push(item);
    bytes += size;
  }
  if (page.length > 0) yield page;
}

/** Returns the maximum size of an encoded message, in bytes. */
function wireSizeBytesMax(value: unknown): number {
  if (typeof value === 'string') return FIELD_SIZE_BYTES_MAX + Buffer.byteLength(value);
  if (value instanceof Uint8Array) return FIELD_SIZE_BYTES_MAX + value.byteLength;
  if (typeof value !== 'object' || value === null) return FIELD_SIZE_BYTES_MAX;
  return Object.values(value).reduce<number>(
    (bytes, field) => (field === undefined ? bytes : bytes + wireSizeBytesMax(field)),
    FIELD_SIZE_BYTES_MAX,
  );
}

/** Converts each item, lazily. */
export function* map<Item, Result>(
  items: Iterable<Item | Pause>,
  convert: (item: Item) => Result,
): Generator<Result | Pause> {
  for (const item of items) yield item === PAUSE ? PAUSE : convert(item);
}

/** Yields the first `count` accepted items, lazily. Pauses while it finds none. */
export function* take<Item>(
  items: Iterable<Item | Pause>,
  count: number,
  accept: (item: Item) => boolean = () => true,
): Generator<Item | Pause> {
  let taken = 0;
  const slicer = new TimeSlicer(TURN_MS);
  for (const item of items) {
    if (item === PAUSE || !accept(item)) {
      if (item !== PAUSE && !slicer.isUsedUp) continue;
      yield PAUSE;
    } else {
      if (taken >= count) return;
      taken += 1;
      yield item;
    }
    slicer.restart();
  }
}

/** Pauses at some of the places where a search yields undefined, and between reading and encoding a large item. */
export function* withPauses<Item>(items: Iterable<Item | undefined>): Generator<Item | Pause> {
  const slicer = new TimeSlicer(TURN_MS);
  for (const item of items) {
    if (slicer.isUsedUp) {
      yield PAUSE;
      slicer.restart();
    }
    if (item === undefined) continue;
    yield item;
    if (!slicer.isUsedUp) continue;
    yield PAUSE;
    slicer.restart();
  }
}

/** Runs the steps with pauses between them. */
export function* pausing<Result>(steps: Generator<void, Result, undefined>): Generator<Pause, Result> {
  for (;;) {
    const step = runSlice(steps, TURN_MS);
    if (step.done === true) return step.value;
    yield PAUSE;
  }
}

/** Runs the steps with pauses, and returns their result. */
export async function runWithPauses<Result>(steps: Generator<void, Result, undefined>): Promise<Result> {
  for (;;) {
    const step = runSlice(steps, TURN_MS);
    if (step.done === true) return step.value;
    await step.value;
    await READ_TURNS.turn(undefined);
  }
}

/** Pauses until the work has ended. Only `runWithPauses` can run this step, and it rejects if the work does. */
export function* awaiting(work: Promise<unknown>): Generator<undefined, void, undefined> {
  yield work as never;
}
