import { partsWithFiles } from '../parse/change-parts.ts';
import type { ConfigEntry, DeltaItem } from '../types.ts';
import type { ContentTable } from './contents.ts';

export type WithFiles = Partial<Pick<ConfigEntry, 'change' | 'state_delta'>>;

/** Returns the items with which an entry declares contents. */
export function* filesIn({ change, state_delta }: WithFiles): Generator<DeltaItem, void, undefined> {
  const deltas = change === undefined ? [{ delta: state_delta }] : partsWithFiles(change);
  for (const { delta } of deltas)
    for (const item of delta?.files ?? []) if (item.action === 'Add' || item.action === 'Modify') yield item;
}

/**
 * The size of the contents in use. It keeps an upper bound, and counts only if the bound is too high for an answer. So the
 * answers do not depend on when it has counted, and a snapshot need not contain it.
 */
export class ContentUsage {
  #bound = Infinity;
  #isExact = false;

  /** Notes a new content. A scope may have declared its hash already. */
  stored(sizeBytes: number): void {
    this.#bound += sizeBytes;
    this.#isExact = false;
  }

  follow(contents: ContentTable, entry: ConfigEntry): void {
    if (this.#bound === Infinity || entry.entry_type === 'DriftDetected') return;
    this.#isExact = false;
    if (entry.entry_type === 'Rollback') this.#bound = Infinity;
    else for (const { value } of filesIn(entry)) this.#bound += contents.sizeOf(value ?? '');
  }

  /** Returns the size in bytes if it is at least `enough`. Otherwise, returns some number below `enough`. */
  sizeBytes(contents: ContentTable, uses: Iterable<{ readonly hash: string }>, enough: number): number {
    const bound = Math.min(this.#bound, contents.storedBytes);
    if (bound < enough || this.#isExact) return bound;
    const isCounted = new Uint8Array(contents.size);
    let sizeBytes = 0;
    for (const { hash } of uses) {
      const row = contents.index.find(hash);
      if (row === undefined || isCounted[row] === 1) continue;
      isCounted[row] = 1;
      sizeBytes += contents.index.at(row).sizeBytes;
    }
    [this.#bound, this.#isExact] = [sizeBytes, true];
    return sizeBytes;
  }
}
