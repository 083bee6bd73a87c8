import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import { rollingPlanOf, type RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { aPolicy } from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { rolloutHeadline } from '../src/output/rollout.ts';

const policies = [
  aPolicy('a', { rollout: '1,50%', max_down: '16', healthy_seconds: 5 }),
  aPolicy('b', { rollout: '2,10%', max_failed: '1%' }),
];
const plan = rollingPlanOf(policies, {}, 400);

it('takes the most careful value of each policy field, unless an option overrides it', () => {
  expect(plan).toMatchObject({
    waves: '1,40',
    healthy_seconds: 30,
    rolling: { max_down: 16, max_failed: 4 },
  });
  expect(rollingPlanOf(policies, { reboot: true, max_down: '50' }, 400)).toMatchObject({
    reboot: { max_down: 50 },
    rolling: { max_down: 50 },
  });
});

it('counts the nodes of a rolling plan instead of its waves, and says what a paused catch-up needs', () => {
  const status: RolloutStatus = {
    name: 'rollout-7',
    sequence: 7,
    state: 'running',
    author: 'ada',
    message: '',
    scopes: 'global',
    started_at: '2026-01-01T00:00:00Z',
    plan,
    wave: 212,
    wave_count: 230,
    reason: '',
    nodes: (['passed', 'waiting', 'aside', 'off'] as const).map((state, at) => ({
      state,
      count: 4 - at,
      names: '',
      output: '',
    })),
  };
  expect(rolloutHeadline(status)).toBe(
    'rollout-7: running, 4 of 10 nodes have passed, 3 waiting for a job, 2 set aside, 1 off',
  );
  expect(
    rolloutHeadline({ ...status, state: 'complete', ended_by: 9, catch_up: 'paused', reason: 'crashes' }),
  ).toMatch(/paused \(crashes\).*rollout resume rollout-7.*rollback --change 9/u);
});

it('describes a lost login, and keeps the name of a sign as --accept-loss needs it', () => {
  expect(inSiteWords('services pact-node.service: misses login:root differs')).toBe(
    'root can no longer log in',
  );
  expect(inSiteWords('item:/etc/pact/users/bob')).toBe('item:/etc/pact/users/bob');
});
