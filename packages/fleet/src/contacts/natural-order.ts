/** Sorts names as people do, `n2` before `n10`, in short steps. */

const RUN_LENGTH = 512;

/** Returns a text whose plain order is the natural order of the names. */
export const naturalKey = (name: string): string =>
  `${name.replaceAll(/\d+/gu, (digits) => digits.padStart(16, '0'))}\0${name}`;

interface Keyed {
  readonly key: string;
  readonly position: number;
}

/** Returns the positions of the names in their natural order. One call of `sort` would delay heartbeats. */
export function* naturalOrder(names: readonly string[]): Generator<void, readonly number[], undefined> {
  const runs: (readonly Keyed[])[] = [];
  for (let first = 0; first < names.length; first += RUN_LENGTH) {
    const run = names
      .slice(first, first + RUN_LENGTH)
      .map((name, at) => ({ key: naturalKey(name), position: first + at }));
    runs.push(run.sort((a, b) => (a.key < b.key ? -1 : 1)));
    yield;
  }
  while (runs.length > 1) {
    const [left = [], right = []] = runs.splice(0, 2);
    runs.push(yield* merged(left, right));
  }
  return (runs[0] ?? []).map(({ position }) => position);
}

function* merged(left: readonly Keyed[], right: readonly Keyed[]): Generator<void, Keyed[], undefined> {
  const all: Keyed[] = [];
  let at = 0;
  for (const item of left) {
    for (let next = right[at]; next !== undefined && next.key < item.key; next = right[at]) {
      all.push(next);
      at += 1;
    }
    all.push(item);
    if (all.length % RUN_LENGTH === 0) yield;
  }
  return all.concat(right.slice(at));
}
