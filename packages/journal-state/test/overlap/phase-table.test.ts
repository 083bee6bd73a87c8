/** The table "Phases" in docs/internals/rollouts.md, row by row. Times are in seconds after the node's orders. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ActiveRollout, Sighting } from '../../src/internal/rollouts.ts';
import { decodedReports } from '../../src/rollouts/decoded-report.ts';
import { isOccupied, phaseOf, PHASES, type PhaseName } from '../../src/rollouts/phases.ts';

const START = 1e9;
const LIMITS = { checkMs: 3_600_000, drainMs: 60_000, silentMs: 90_000, bootMs: 900_000 };
const rollout = (id: number, place?: object, turn?: object, others = {}) =>
  ({
    id,
    plan: { reboot: {} },
    reached: new Map(place ? [['n', place]] : []),
    waiting: turn && new Map([['n', turn]]),
    ...others,
  }) as unknown as ActiveRollout;
const invited = (entry = 5, others = {}) =>
  rollout(1, undefined, { invited: { entry, atMs: START } }, others);
const ENLISTED = rollout(2, undefined, {});
const RESERVED = rollout(3, undefined, { invited: { entry: 5, atMs: 0 }, reservedMs: START });
const inWave = (place: object) => rollout(4, { sinceMs: START, wasOff: false, drains: true, ...place });
const undone = (place: object, turn?: object) => rollout(6, { boot: 'a', ...place }, turn, { end: 9 });
const says = (state: string, entry = 5) => ({ turn: { entry, state } });
const checks = (id: number, state: string, output = '') => ({ check: { rollout: id, state, output } });
const SILENT = { seenMs: START };

function phase(rollouts: ActiveRollout[], report: object | undefined, seconds: number, others = {}) {
  const nowMs = START + seconds * 1000;
  const sightings = new Map<string, Sighting>(report ? [['n', { seenMs: nowMs, ...report }]] : []);
  const [open, returning] = [rollouts.filter(({ end }) => !end), rollouts.filter(({ end }) => end)];
  const facts = {
    nowMs,
    watchedSinceMs: report ? 0 : START,
    reportOf: decodedReports(sightings),
    open,
    returning,
    isInEmergency: () => false,
    knownAbout: () => undefined,
  };
  const { name, isDown } = phaseOf({ ...facts, ...others }, LIMITS, 'n');
  return isDown ? `${name}, down` : name;
}

test.each<[string, number, string, ActiveRollout[], object | undefined]>([
  ['asked, down', 3_600, 'blocked', [RESERVED], {}],
  ['invited', 60, 'idle', [invited(7), invited(5)], says('idle')],
  ['invited, down', 60, 'idle', [RESERVED], { ...says('idle', 4), ...SILENT }],
  ['draining, down', 60, 'busy', [RESERVED], says('unknown')],
  ['reserved, down', 3_600, 'idle', [RESERVED], says('idle')],
  ['serving', 3, 'unreachable', [], SILENT],
  ['busy', 90, 'off', [invited()], { ...says('busy'), ...SILENT }],
  ['unreachable, down', 90, 'off', [RESERVED], undefined],
  ['unreachable', 90, 'off', [inWave({ wasOff: true })], undefined],
  ['reverting, down', 900, 'off', [undone({ bootBack: 'b' })], undefined],
  ['reverting, down', 900, 'off', [undone({})], undefined],
])('%s ends after %i s with %s', (before, seconds, after, rollouts, report) => {
  expect([phase(rollouts, report, seconds - 1), phase(rollouts, report, seconds)]).toEqual([before, after]);
});

test.each<[string, string, ActiveRollout[], object]>([
  ['has no invitation', 'idle', [ENLISTED], says('unknown')],
  ['has withdrawn', 'idle', [invited()], says('idle')],
  ['was invited by a paused rollout', 'idle', [invited(7, { isPaused: true })], says('idle')],
  ['is still drained for a revert', 'asked', [ENLISTED], { ...says('drained'), turnSinceMs: START }],
  ['is reserved, and prepares', 'prepared, down', [RESERVED], says('prepared')],
  ['takes a change under jobs', 'checking', [inWave({ drains: false })], {}],
  ['does that between two drained ones', 'checking, down', [inWave({ drains: false }), RESERVED], {}],
  ['has not seen its wave', 'updating, down', [inWave({})], checks(1, 'passed')],
  ['is in its check', 'updating, down', [inWave({})], checks(4, 'checking')],
  ['has passed and resumed', 'updating', [inWave({}), ENLISTED], checks(4, 'passed')],
  ['has passed, and stays drained', 'updating, down', [inWave({}), RESERVED], checks(4, 'passed')],
  ['was off in its wave, and reports it now', 'updating', [inWave({ wasOff: true })], checks(4, 'checking')],
  [
    'was off in its wave, and reports another one',
    'serving',
    [inWave({ wasOff: true })],
    checks(1, 'checking'),
  ],
  ['keeps replaced values', 'serving', [undone({}, {})], {}],
  ['must not reboot yet', 'serving', [undone({})], checks(9, 'checking', 'waits for its reboot')],
  [
    'may reboot now',
    'reverting, down',
    [undone({ bootBack: 'b' })],
    checks(9, 'checking', 'waits for its reboot'),
  ],
  [
    'has only passed the undone change',
    'reverting, down',
    [undone({ bootBack: 'b' })],
    { boot: 'c', ...checks(6, 'passed') },
  ],
  ['is back', 'serving', [undone({ bootBack: 'b' })], checks(9, 'passed')],
  ['was set aside, and waits to reboot', 'reverting, down', [undone({ result: 'aside' })], { boot: 'b' }],
  [
    'was set aside, and reboots',
    'reverting, down',
    [undone({ result: 'aside', bootBack: 'b' })],
    { boot: 'b' },
  ],
  [
    'was set aside, and stays unhealthy after its reboot',
    'serving',
    [undone({ result: 'aside', bootBack: 'b' })],
    { boot: 'c' },
  ],
])('a node that %s is %s', (_, expected, rollouts, report) => {
  expect(phase(rollouts, report, 10)).toBe(expected);
});

const names = Object.keys(PHASES) as PhaseName[];

test('only a node that takes or reverts a change is occupied, and no other change starts on it', () => {
  const occupied = names.filter((name) => isOccupied({ name, sinceMs: 0, isDown: false }));
  expect(occupied).toEqual(['checking', 'updating', 'reverting']);
  expect(occupied.flatMap((name) => [PHASES[name].live, PHASES[name].drain]).join(' ')).toMatch(
    /^(?:(?:soon|elsewhere) ?){6}$/u,
  );
  expect(isOccupied(undefined)).toBe(false);
});

test('the design has the same phases and limits', () => {
  const design = readFileSync(new URL('../../../../docs/internals/rollouts.md', import.meta.url), 'utf8');
  const words = {
    checkMs: '`--wave-timeout`',
    drainMs: 'a minute',
    silentMs: '`--silent-after`',
    bootMs: '`--boot-timeout` without contact',
  };
  for (const name of names) {
    const { limit, next } = PHASES[name];
    const row = design.split('\n').find((line) => line.startsWith(`| \`${name}\``));
    expect(row).toContain(
      limit === undefined ? name : `${words[limit]}: ${next === undefined ? 'it fails' : `\`${next}\``}`,
    );
  }
});
