import { SeededRandom } from '../../core/random.ts';

/** Runs synchronous work with clocks and random numbers that depend only on `seed`. The date varies by decades. */
export function withSurroundings<Value>(seed: number, work: () => Value): Value {
  const random = new SeededRandom(seed);
  let time = Math.floor(1e12 * (1 + random.nextFloat()));
  const now = (): number => (time += 1);
  const date = new Proxy(Date, {
    construct: (real, values, target) =>
      Reflect.construct(real, values.length === 0 ? [now()] : values, target) as Date,
  });
  const undo = [
    replace(Date, 'now', now),
    replace(globalThis, 'Date', date),
    replace(performance, 'now', now),
    replace(Math, 'random', () => random.nextFloat()),
  ];
  try {
    return work();
  } finally {
    for (const each of undo) each();
  }
}

function replace(owner: object, name: string, value: unknown): () => void {
  const real: unknown = Reflect.get(owner, name);
  Reflect.set(owner, name, value);
  return () => void Reflect.set(owner, name, real);
}
