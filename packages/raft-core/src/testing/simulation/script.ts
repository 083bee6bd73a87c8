/** What a run does, as a list from which actions can be left out. */
import { SeededRandom } from '../../core/random.ts';

/** The same action has the same random numbers, also in a shorter script. */
export interface ScriptAction {
  readonly kind: 'command' | 'fault' | 'upgrade' | 'wait';
  readonly seed: number;
  /** Set in the first run, because the user's generator may have a state. */
  command?: string | Uint8Array;
}

export function scriptOf(seed: number, steps: number, upgrades: boolean): readonly ScriptAction[] {
  const random = new SeededRandom(seed);
  return Array.from({ length: steps }, (_, step): ScriptAction['kind'][] => [
    ...Array<'command'>(random.nextInt(4)).fill('command'),
    ...(step % 5 === 4 ? (['fault'] as const) : []),
    ...(upgrades && step > steps / 5 && random.nextInt(Math.ceil(steps / 12)) === 0
      ? (['upgrade'] as const)
      : []),
    'wait',
  ])
    .flat()
    .map((kind) => ({ kind, seed: random.nextUint32() }));
}
