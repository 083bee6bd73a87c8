/** A node that was off boots with the changes of the rollouts 5 and 7, and gets a job. Both changes need a drain. */
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { expect, test } from 'vitest';
import { decide, firstState } from '../../src/follow/decide/decide.ts';
import type { FollowState } from '../../src/follow/decide/model.ts';
import { noticeOrder } from '../../src/follow/decide/reboot.ts';
import { MachineModel } from './machine-model.ts';

const { facts, journal } = new MachineModel(() => 1);

function headerOf(id: number, configuration = 'items.', phase = 'try', isLive = false): BundleHeader {
  return {
    ...journal.bundle.header,
    stamp: `${configuration}.observe.r${String(id)}-0a.${phase}.0.h-1f`,
    rollout: { id, healthySeconds: 30, phase, isLive },
  };
}

/** Answers the questions of a healthy node with a job, until the node applies the last header or drains. Each fetch gets the next header. */
function follow(stored: BundleHeader, headers: readonly BundleHeader[], from = firstState('watch')) {
  const remaining = [...headers];
  let state: FollowState = from;
  let type = 'fetch';
  for (;;) {
    const header = type === 'fetch' ? (remaining.shift() ?? state.header) : undefined;
    const results = { header, stored, id: state.header?.rollout?.id, isHealthy: true, hasChanged: true };
    const event = { type, ...results, facts: { ...facts, appliedRollout: stored.rollout?.id } };
    const decision = decide(state, event as never);
    const types = decision.actions.map((action) => action.type);
    state = decision.state;
    if (types.includes('startIdle')) return { state, step: 'drains' };
    if (types.includes('apply')) return { state, step: 'applies' };
    type = types.at(-1) ?? 'none';
  }
}

test.each(['try', 'retry'])('the node does not drain for its second check in the phase %s', (phase) => {
  expect(follow(headerOf(7), [headerOf(5, 'items.', phase)]).step).toBe('applies');
});

test('the node applies a commit that arrives while it announces its second check', () => {
  const { state, step } = follow(headerOf(7), [headerOf(5), headerOf(5, 'lock.')]);
  expect([step, state.header?.stamp]).toEqual(['applies', headerOf(5, 'lock.').stamp]);
});

test('a node that is set aside does not drain after the undo of a live change', () => {
  const aside = headerOf(7, 'items.', 'retry');
  const { state } = follow(aside, [aside]);
  expect(follow(headerOf(9, 'live.', 'try', true), [aside], state).step).toBe('applies');
});

test.each<readonly [string, BundleHeader]>([
  ['has other items', headerOf(7, 'older.')],
  ['has other outputs of templates', headerOf(7, 'items.older')],
  ['has an emergency', { ...headerOf(7), mode: 'emergency' }],
  ['lacks the secrets', { ...headerOf(7), isPartial: true }],
  ['is from before a restore', { ...headerOf(7), stamp: headerOf(7).stamp.replace('h-1f', 'h-2e') }],
])('the node drains first if its stored bundle %s', (_, stored) => {
  expect(follow(stored, [headerOf(5)]).step).toBe('drains');
});

test.each([
  ['has lost power before it got the change', 'unknown', ['noteRebootDue']],
  ['has rebooted with the change', 'earlier', []],
])('a node that is set aside and %s', (_, rebootedFrom, actions) => {
  const header = { ...headerOf(7, 'items.', 'retry'), reboot: { id: 7, phase: 'forward', boot: 'earlier' } };
  const turn = {
    state: { ...firstState('watch'), header },
    facts: { ...facts, boot: 'later', bootsWithChanges: true, appliedRollout: 5, rebootedFrom },
  };
  expect(noticeOrder(turn as never).map(({ type }) => type)).toEqual(actions);
});
