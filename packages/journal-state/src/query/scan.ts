/** Walks through a log in steps, so that a search of any length leaves room for other work. */
import { LargeList } from '../past/large.ts';
import type { Matches, Steps } from '../steps.ts';

/** The positions from `start` to before `end`. @internal */
export interface Stretch {
  readonly start: number;
  readonly end: number;
  /** The only positions in it that can match, in ascending order. Undefined if all can. */
  readonly positions?: readonly number[] | undefined;
}

/** Returns the parts of a stretch that can contain matches, in the direction of the search. @internal */
export type Shortlist = (whole: Stretch, isBackward: boolean) => Iterable<Stretch>;

/** The positions that a search skips between two pauses, if it reads none of them. */
export const SKIPS_PER_PAUSE = 64;

interface Scan<Item> extends Stretch {
  /** The newest n matches. */
  readonly limit: number | undefined;
  readonly shortlist?: Shortlist | undefined;
  /** Must be quick for most positions. */
  readonly isCandidate?: (position: number) => boolean;
  /** Like `isCandidate`, but it only saves calls of `read`. It is not asked about the positions of a shortlist. */
  readonly isLikely?: (position: number) => boolean;
  /** Does the slow part of `read` before it. */
  readonly prepare?: (position: number) => Steps;
  readonly read: (position: number) => Item | undefined;
  /** A last condition that can take long. */
  readonly confirm?: ((item: Item) => Steps<boolean>) | undefined;
}

/** With a limit, it searches backward, and keeps only the positions. */
export function* scan<Item>({
  limit,
  shortlist,
  isCandidate,
  isLikely,
  prepare,
  read,
  confirm,
  ...whole
}: Scan<Item>): Matches<Item> {
  const newest = new LargeList<number>();
  const isBackward = limit !== undefined;
  const isDone = (): boolean => newest.length >= (limit ?? Infinity);
  for (const { start, end, positions } of shortlist?.(whole, isBackward) ?? [whole]) {
    if (isDone()) break;
    yield undefined;
    const count = positions?.length ?? end - start;
    for (let step = 0; step < count && !isDone(); step += 1) {
      const at = isBackward ? count - 1 - step : step;
      const position = positions?.[at] ?? start + at;
      if (step % SKIPS_PER_PAUSE === SKIPS_PER_PAUSE - 1) yield undefined;
      if (isCandidate?.(position) === false) continue;
      if (positions === undefined && isLikely?.(position) === false) continue;
      if (prepare !== undefined) yield* prepare(position);
      let item = read(position);
      if (item !== undefined && confirm !== undefined && !(yield* confirm(item))) item = undefined;
      if (isBackward && item !== undefined) newest.push(position);
      yield isBackward ? undefined : item;
    }
  }
  for (const position of newest.reversed()) {
    if (prepare !== undefined) yield* prepare(position);
    yield read(position);
  }
}
