/** A node goes back after a boot only if that ends no job, and its way back keeps no secret. */
import { describe, expect, it } from 'vitest';
import { addChange, beginBoot } from '../../src/follow/boot-trial.ts';
import { afterBeginning, afterBootProbe, afterLook } from '../../src/follow/decide/boot.ts';
import { firstState } from '../../src/follow/decide/decide.ts';
import type { Turn } from '../../src/follow/decide/model.ts';
import { bundleOf, file } from '../bundles.ts';
import { MachineModel } from './machine-model.ts';

const LIMIT_SECONDS = 300;
const ORDER = { id: 7, phase: 'forward', boot: 'former' };

describe('after the time limit of a boot, without a member', () => {
  /** Returns the node's last action. `later` has the facts that have changed since the boot began. */
  function lastAction(
    stage: Parameters<typeof afterLook>[1]['stage'],
    first: Partial<Turn['facts']>,
    later: Partial<Turn['facts']> = {},
  ) {
    const facts = { ...new MachineModel(() => 1).facts, now: 0, ...first };
    const turn = { state: firstState('watch'), facts };
    afterBeginning(turn, { phase: 'trying', seconds: LIMIT_SECONDS, order: ORDER });
    turn.facts = { ...facts, now: LIMIT_SECONDS + 1, ...later };
    const action = afterLook(turn, { stage, failedUnits: [] }).at(-1);
    return (action?.type === 'probe' ? afterBootProbe(turn, { reach: 'unreached' }).at(-1) : action)?.type;
  }

  it('a running node goes back only if it has been drained for this reboot all the time', () => {
    expect(lastAction('up', { hasRunIdle: true })).toBe('takeBackBoot');
    expect(lastAction('up', { hasRunIdle: false }, { hasRunIdle: true })).toBe('confirmBoot');
    expect(lastAction('up', { hasRunIdle: true }, { hasRunIdle: false })).toBe('confirmBoot');
    expect(lastAction('up', { hasRunIdle: true, rebootDue: ORDER.id })).toBe('confirmBoot');
  });

  it.each([
    ['starting', 'takeBackBoot'],
    ['emergency', 'takeBackBoot'],
    ['working', 'lookAtBoot'],
    ['rescue', undefined],
  ] as const)(
    'the stage %s leads to %s, so no reboot interrupts a check of the disk or a rescue',
    (stage, action) => {
      expect(lastAction(stage, {})).toBe(action);
    },
  );
});

describe('the way back for the next boot', () => {
  function afterChangeOf(isSecret: boolean) {
    const [former, tried] = ['old', 'new'].map(
      (content) => bundleOf(1, [{ ...file('/etc/crypttab', content), isSecret }]).items[0]?.line,
    );
    const item = { id: 'file', name: 'files /etc/crypttab', former, tried, content: btoa('old') };
    return addChange(
      { boot: 'present' },
      { origin: { since: 1, rollout: undefined }, items: [item] },
      undefined,
    );
  }

  it('has the former content of a file, unless it is a secret', () => {
    expect(
      [false, true].map((isSecret) => JSON.stringify(afterChangeOf(isSecret)).includes(btoa('old'))),
    ).toEqual([true, false]);
  });

  it('is not tried by the boot during which the change has arrived', () => {
    expect(
      ['present', 'next'].map((boot) => beginBoot(afterChangeOf(false), {}, boot).trying?.items.length),
    ).toEqual([undefined, 1]);
  });
});
