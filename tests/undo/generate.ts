/** Draws a change from the seed and its number alone, so that each one can be replayed. */
import { pick, seeded, type Random } from '../chaos/random.ts';
import { merged, type Declaration, type Edit, type Topic } from './declaration.ts';
import { PATH_TOPICS, STANDING_PATHS } from './path-topics.ts';
import { SYSTEM_TOPICS } from './system-topics.ts';
import { STANDING_UNITS, UNIT_TOPICS } from './unit-topics.ts';

export const TOPICS: Readonly<Record<string, Topic>> = { ...PATH_TOPICS, ...UNIT_TOPICS, ...SYSTEM_TOPICS };
/** The configuration of each node between the changes. */
export const STANDING: Declaration = merged([STANDING_PATHS, STANDING_UNITS]);
export const ENDINGS = ['rollout', 'rollback', 'unset', 'ttl', 'move'] as const;

/** These topics take many seconds, so they are rare. */
const SLOW = ['lockout', 'busy-mount'];
const FREQUENT = ['files', 'mounts', 'dependents', 'restarts', 'new-rules', 'states'];
const WEIGHTED = [...Object.keys(TOPICS), ...FREQUENT].flatMap((name) =>
  SLOW.includes(name) ? [name] : [name, name],
);

/** One commit, with its edits by topic. */
export type Layer = ReadonlyMap<string, Edit>;

export interface Change {
  readonly number: number;
  readonly layers: readonly Layer[];
  readonly ending: (typeof ENDINGS)[number];
  /** For the choices while the change runs. */
  readonly random: Random;
}

export function generate(seed: number, number: number, topics: readonly string[] = WEIGHTED): Change {
  const random = seeded(`${seed}/${number}`);
  const layers: Layer[] = [];
  for (let left = pick(random, [1, 1, 1, 2, 2, 3]); left > 0; left -= 1) {
    const earlier = layers.flatMap((layer) => [...layer.keys()]);
    const names = Array.from({ length: pick(random, [1, 2, 3]) }, () =>
      pick(random, earlier.length > 0 && random() < 0.6 ? earlier : topics),
    );
    const serial = 10 * (number % 1000) + layers.length + 1;
    const drawn = Object.entries(TOPICS).filter(([name]) => names.includes(name));
    layers.push(new Map(drawn.map(([name, topic]) => [name, topic(random, serial)])));
  }
  return { number, layers, ending: pick(random, ENDINGS), random };
}
