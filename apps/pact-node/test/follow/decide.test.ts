/** The decisions about trials, waves and reboots, against a model of the journal and the machine. */
import { expect, test } from 'vitest';
import { decide, firstState } from '../../src/follow/decide/decide.ts';
import type { FollowAction, Surroundings } from '../../src/follow/decide/model.ts';
import { MachineModel } from './machine-model.ts';
import { Simulation } from './simulation.ts';

const RUNS = 600;
const FIRST_SEED = Number(process.env['PACT_SEED'] ?? 1) * RUNS;

/** Returns the first broken rule, with its seed and the events before it. */
function firstFailure(decider: typeof decide, seen = new Set<string>()): string | undefined {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed += 1) {
    const simulation = new Simulation(seed, decider);
    try {
      simulation.run();
    } catch (error) {
      return [String(error), `seed ${String(seed)}`, ...simulation.log].join('\n');
    }
    for (const line of simulation.log) seen.add(line.slice(line.indexOf(' ') + 1));
  }
  return undefined;
}

test('no node oscillates, reboots twice for one step, or stays drained', () => {
  const seen = new Set<string>();
  expect(firstFailure(decide, seen)).toBeUndefined();
  for (const text of [
    'is held back',
    'has not helped',
    'once more',
    'reboot ',
    'noteRebooted',
    'emergency mode',
    'has not ended',
    'crash',
  ])
    expect([...seen].join('\n')).toContain(text);
});

test('a boot from the bundle in an image counts as the reboot, because the next one would be the same', () => {
  const machine = new MachineModel(() => 1);
  const header = { ...machine.journal.bundle.header, reboot: { id: 9, phase: 'forward', boot: 'earlier' } };
  const isDue = (bootsWithChanges: boolean): boolean =>
    decide(firstState('watch'), {
      type: 'fetch',
      header,
      facts: { ...machine.facts, bootsWithChanges },
    }).actions.some(({ type }) => type === 'noteRebootDue');
  expect([isDue(false), isDue(true)]).toEqual([false, true]);
});

const changingActions =
  (change: (action: FollowAction) => FollowAction): typeof decide =>
  (state, event) => {
    const decision = decide(state, event);
    return { ...decision, actions: decision.actions.map(change) };
  };

const changingFacts =
  (change: (facts: Surroundings) => Partial<Surroundings>): typeof decide =>
  (state, event) =>
    decide(state, { ...event, facts: { ...event.facts, ...change(event.facts) } });

const BUGS: Readonly<Record<string, readonly [decider: typeof decide, rule: string]>> = {
  'a kept change begins another trial': [
    changingActions((action) =>
      action.type === 'saveTrials' && action.trials.open?.phase === 'kept'
        ? { ...action, trials: { ...action.trials, open: { ...action.trials.open, phase: 'applied' } } }
        : action,
    ),
    'oscillates',
  ],
  'the first contact ends a trial': [
    changingActions((action) =>
      action.type === 'saveTrials' && action.trials.open?.phase === 'reached'
        ? { ...action, trials: { ...action.trials, open: undefined } }
        : action,
    ),
    'stays cut off',
  ],
  'the node does not compare its boot with the order': [
    (state, event) => {
      const boot = event.type === 'fetch' ? event.header?.reboot?.boot : undefined;
      return changingFacts((facts) => ({ boot: boot ?? facts.boot }))(state, event);
    },
    'reboots twice',
  ],
  'a node without a disk forgets that it is drained': [
    changingActions((action) => (action.type === 'noteDrained' ? { type: 'say', message: '' } : action)),
    'stays drained',
  ],
  'a shutdown is forgotten': [
    (state, event) => decide({ ...state, shutdownEnds: 0 }, event),
    'shuts down|twice',
  ],
  'a failure to restore the network is overlooked': [
    (state, event) => decide(state, event.type === 'restoreNetwork' ? { ...event, failures: [] } : event),
    'for an outage',
  ],
  'a boot that hangs counts as good': [
    (state, event) =>
      decide(
        state,
        event.type === 'lookAtBoot' && event.stage === 'starting' ? { ...event, stage: 'up' } : event,
      ),
    'stays down',
  ],
  'a bad boot is repeated with its change': [
    changingActions((action) => (action.type === 'takeBackBoot' ? { type: 'rebootNow' } : action)),
    'twice for one bad boot',
  ],
  'a refusal is overlooked': [
    (state, event) => decide(state, event.type === 'checkWayBack' ? { ...event, refusal: undefined } : event),
    'without a way back',
  ],
  'a failure of resume is overlooked': [
    (state, event) => decide(state, event.type === 'resume' ? { ...event, hasResumed: true } : event),
    'while it is drained|stays drained',
  ],
  'a failure of idle is overlooked': [
    changingFacts(({ idle }) => ({ idle: idle && { ...idle, failure: undefined } })),
    'under jobs',
  ],
};

test.each(Object.entries(BUGS))('the simulation notices if %s', (_, [decider, rule]) => {
  expect(firstFailure(decider)?.split('\n', 1)[0]).toMatch(new RegExp(rule, 'u'));
});
