import { RULES_NEWEST } from '@pact-journal/journal-state';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { FeatureLevels, type MemberLevel } from '../../src/levels/feature-levels.ts';
import { requireLevel } from '../../src/levels/require-level.ts';

const OLDEST = OLDEST_RELEASE.level;
const member = (over: Partial<MemberLevel>): MemberLevel => ({
  ...{ id: 2, version: '0.21.0', level: RULES_NEWEST, holds: false, isConnected: true },
  ...over,
});
const levelsAt = (applied: number): FeatureLevels =>
  new FeatureLevels({ self: { id: 1, version: '0.22.0', holds: false }, applied: () => applied });

describe.each([0, 3, OLDEST - 1, OLDEST])('a leader on data at level %i', (applied) => {
  test.each([
    ['an equal member', {}, RULES_NEWEST],
    ['a later version', { level: RULES_NEWEST + 1 }, RULES_NEWEST],
    ['the previous release', { level: OLDEST }, OLDEST],
    ['a member that holds the level', { holds: true }, OLDEST],
    ['a member that is away', { level: undefined, isConnected: false }, OLDEST],
  ])('chooses its level with %s', (_what, other, expected) => {
    const levels = levelsAt(applied);
    expect([levels.current, levels.hasRisen]).toEqual([OLDEST, applied === OLDEST]);
    levels.raise([levels.self, member(other)]);
    expect([levels.current, levels.hasRisen]).toEqual([expected, true]);
  });
});

test('the level never decreases', () => {
  const levels = levelsAt(RULES_NEWEST);
  levels.raise([levels.self, member({ level: OLDEST })]);
  expect(levels.current).toBe(RULES_NEWEST);
});

test('a peer that cannot read the level is refused with both versions', () => {
  const previous = { softwareVersion: '0.21.0', level: OLDEST, holds: false };
  expect(levelsAt(0).refusal(2, previous)).toBeUndefined();
  for (const level of [undefined, OLDEST - 1])
    expect(levelsAt(0).refusal(2, { ...previous, level })).toBeDefined();
  expect(levelsAt(18).refusal(2, previous)).toBe(
    'member 2 runs version 0.21.0 with feature level 17, but member 1 runs version 0.22.0 at feature level 18: upgrade member 2',
  );
});

test('a command of a higher level is refused with the step for each member', () => {
  const command = { type: 'SetClockBack', author: anIdentity(), by_ms: 1 } as const;
  const members = [
    member({ level: 17 }),
    member({ id: 3, level: undefined }),
    member({ id: 4, holds: true }),
    member({ id: 5, isConnected: false }),
  ];
  expect(() => requireLevel(command, 17, () => members)).toThrow(
    'but has level 17: upgrade member 2 (version 0.21.0), start member 3 with this version, ' +
      'turn off cluster.hold_feature_level on member 4, start member 5',
  );
  expect(() => requireLevel(command, 18, () => members)).not.toThrow();
});
