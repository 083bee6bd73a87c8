/** Limits the garbage of a member. With a large heap limit, V8 collects only when the heap is four times as large as its live objects. */
import { setFlagsFromString } from 'node:v8';
import { watchMemory } from './memory-use.ts';

const GROWTH_PERCENT = 40;
/** V8 reserves a part of the room for new objects. With less room, a busy member collects its whole heap every few seconds. */
const GROWTH_BYTES_MIN = 56 * 2 ** 20;
/** A changed flag makes V8 reject its cached code. So a member sets it only when its heap is large enough to gain from it. */
const HEAP_BYTES_MIN = 48 * 2 ** 20;

/** Changes the whole process. Returns a function that ends the adjustments. */
export function limitHeapGrowth(): () => void {
  return watchMemory(({ heap: { usedBytes } }) => {
    if (usedBytes < HEAP_BYTES_MIN) return;
    const percent = Math.max(GROWTH_PERCENT, Math.round((100 * GROWTH_BYTES_MIN) / usedBytes));
    setFlagsFromString(`--heap-growing-percent=${String(percent)}`);
  });
}
