/** A list that can be searched: an array, or an object like one. */
export interface Indexed {
  readonly length: number;
  at(index: number): number | undefined;
}

/** Returns the index of the first element that is at least `value`. The list must be in ascending order. */
export function lowerBound(sorted: Indexed, value: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted.at(middle) ?? 0) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
