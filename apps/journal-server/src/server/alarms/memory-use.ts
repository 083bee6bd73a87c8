/** Measures how much of its memory this member uses. */
import { totalmem } from 'node:os';
import { constants, PerformanceObserver, type NodeGCPerformanceDetail } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';

export interface MemoryUse {
  readonly heap: Use;
  /** The whole process, and the memory of its machine or container. */
  readonly machine: Use;
}

export interface Use {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** The limit that V8 reports includes the room for new objects, which is large in comparison with a small heap. */
function heapLimitBytes(): number {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`;
  const mib = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/gu)].at(-1)?.[1]);
  return Math.min(mib * 2 ** 20 || Infinity, getHeapStatistics().heap_size_limit);
}

/** Returns the use of the heap, with the garbage since the last full collection. */
export const oldObjectsBytes = (): number =>
  getHeapSpaceStatistics().reduce(
    (sum, { space_name, space_used_size }) => sum + (space_name.startsWith('new_') ? 0 : space_used_size),
    0,
  );

/** Returns undefined while no file descriptor is free, because Linux has these values in files. */
function machineUse(): Use | undefined {
  try {
    const limitBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
    return { usedBytes: process.memoryUsage.rss(), limitBytes };
  } catch {
    return undefined;
  }
}

/** Calls back now, and after each full collection, because garbage hides the use until then. Returns a function that ends this. */
export function watchMemory(onUse: (use: MemoryUse) => void): () => void {
  const limitBytes = heapLimitBytes();
  let machine: Use = { usedBytes: 0, limitBytes: Infinity };
  const measure = (usedBytes: number): void => {
    machine = machineUse() ?? machine;
    onUse({ heap: { usedBytes, limitBytes }, machine });
  };
  const observer = new PerformanceObserver((entries) => {
    const details = entries
      .getEntries()
      .map((entry) => Reflect.get(entry, 'detail') as NodeGCPerformanceDetail);
    if (details.some(({ kind }) => kind === constants.NODE_PERFORMANCE_GC_MAJOR)) measure(oldObjectsBytes());
  });
  observer.observe({ entryTypes: ['gc'] });
  measure(oldObjectsBytes());
  return () => observer.disconnect();
}
