/** The conditions of compute nodes. Each has a word, a shape and a color, so that none depends on color alone. */
import type { JSX } from 'preact';
import type { Condition } from '../answers.ts';

interface Look {
  readonly meaning: string;
  /** An SVG path in a square of 10 by 10, filled with the even-odd rule. */
  readonly shape: string;
}

export const LOOKS: Readonly<Record<Condition, Look>> = {
  current: { meaning: 'has its configuration', shape: 'M0 0h10v10H0z' },
  outdated: { meaning: 'lacks a change, or needs a reboot', shape: 'M0 0v10h10z' },
  drifted: { meaning: 'was changed by hand', shape: 'M5 -.5l5.5 5.5L5 10.5-.5 5z' },
  failed: { meaning: 'could not apply a change', shape: 'M0 2l2-2 3 3 3-3 2 2-3 3 3 3-2 2-3-3-3 3-2-2 3-3z' },
  silent: { meaning: 'is off, or has not been heard from', shape: 'M0 0h10v10H0zM1.2 1.2v7.6h7.6V1.2z' },
};

export const CONDITIONS = Object.keys(LOOKS) as readonly Condition[];

const BY_LETTER = new Map(CONDITIONS.map((condition) => [condition.charAt(0), condition]));

export const conditionAt = (letters: string, at: number): Condition =>
  BY_LETTER.get(letters.charAt(at)) ?? 'silent';

/** The shape and the word. */
export function ConditionMark({ condition }: { readonly condition: Condition }): JSX.Element {
  return (
    <span class="condition" title={`The node ${LOOKS[condition].meaning}.`}>
      <svg class={condition} viewBox="-1 -1 12 12" aria-hidden="true">
        <path d={LOOKS[condition].shape} fill-rule="evenodd" />
      </svg>
      {condition}
    </span>
  );
}
