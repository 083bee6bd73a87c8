/** The table in "After a revert" of docs/guides/rollouts.md, without a server. */
import { journal } from '@pact-journal/journal-proto';
import { entrySeq, SYSTEM_IDENTITY } from '@pact-journal/journal-state';
import type { RolloutStep } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, JournalFixture, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { Undo } from '../../src/rollouts/undo.ts';

const PLAN = {
  healthy_seconds: 30,
  rolling: { max_down: 1, max_failed: 0 },
  silent_seconds: 90,
  timeout_seconds: 600,
  waves: '100%',
};

const site = new JournalFixture({ rules: 'newest' });
for (const name of ['drained', 'live', 'off']) site.assign(name, 'hpc');
const id = entrySeq(site.journal.entryCount);
site.try({
  type: 'AppendEntry',
  entry: aCommit(vcluster('hpc'), { kernel: { 'vm.a': '1' } }),
  rollout: PLAN,
});
const step = (rollout: Omit<RolloutStep, 'id'>, nodes?: string[]) =>
  site.try({
    type: 'StepRollout',
    author: SYSTEM_IDENTITY,
    rollout: { id, ...rollout },
    ...(nodes && { nodes }),
  });
step({ step: 'invite' }, ['drained']);
const wave = site.journal.entryCount;
step({ step: 'wave', off: ['off'] }, ['drained', 'live', 'off']);
step({ step: 'pass' }, ['drained']);
const end = site.journal.entryCount;
step({ step: 'undo' });

const LEFT_OVER = 'kernel vm.a: failed: the kernel refuses the value';
const polled = (entryCount: number, ...problems: journal.NodeProblem[]) => ({
  follows: true,
  lastPoll: { entryCount, problems },
});

test.each([
  ['has reverted', 'live', polled(end + 1), undefined],
  [
    'has only an older problem',
    'live',
    polled(end + 1, { since: 0, text: 'mounts /a: not mounted' }),
    undefined,
  ],
  ['has not applied the undo', 'live', polled(end), { reason: 'still applying', weight: 'open' }],
  ['has lost contact', 'live', undefined, { reason: 'not connected', weight: 'open' }],
  [
    'has booted with the change, without pact-node',
    'off',
    { subscribes: true, entryCount: end },
    { reason: 'needs reboot', weight: 'open' },
  ],
  ['must drain again', 'drained', polled(end + 1), { reason: 'waits until it is idle', weight: 'harmless' }],
  [
    'cannot revert an item',
    'live',
    polled(end + 1, { since: end, text: LEFT_OVER }),
    { reason: LEFT_OVER, weight: 'failed' },
  ],
  ['was off', 'off', undefined, { reason: 'took no part in the rollout', weight: 'harmless' }],
])('after an undo, a node that %s', (_, node_id, contact, doubt) => {
  const undo = Undo.of(site.journal, id) ?? expect.unreachable('the rollout is not undone');
  const facts = {
    summary: { node_id } as never,
    version: end,
    isDecommissioned: false,
    contact: contact && journal.NodeContact.fromPartial(contact),
  };
  expect(undo.doubtAbout(facts)).toEqual(doubt);
});

test.each([
  ['the configuration before its wave took no part', wave - 1, 'took no part in the rollout', 'harmless'],
  ['the change later must confirm the undo', wave, 'not connected', 'open'],
])('a node that was off in its wave and has reported %s', (_, booted_version, reason, weight) => {
  const undo = Undo.of(site.journal, id) ?? expect.unreachable('the rollout is not undone');
  const summary = { node_id: 'off', booted_version } as never;
  const facts = { summary, version: end, isDecommissioned: false, contact: undefined };
  expect(undo.doubtAbout(facts)).toEqual({ reason, weight });
});
