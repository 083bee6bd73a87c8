/** A node looks healthy only with a recent contact behind it. */
import type { journal } from '@pact-journal/journal-proto';
import { entrySeq, type JournalState, type NodeSummary } from '@pact-journal/journal-state';
import { expect, it } from 'vitest';
import type { Follower } from '../../src/contacts/change-waits.ts';
import { conditionOf, type NodeFacts } from '../../src/contacts/condition.ts';
import { Contacts } from '../../src/contacts/contacts.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const CONTACT = {
  nodeId: 'n1',
  agoMs: 0,
  hasLeft: false,
  follows: true,
  entryCount: 8,
  problems: [],
  lacksRendering: false,
};
const drift = (name: string): Partial<NodeSummary> => ({
  config_state: 'Drifted',
  drift: { since: '2026-01-01T00:00:00.000Z', sequence: entrySeq(9), count: 1, full: false, first: [name] },
});

/** The newest entry in the node's configuration is 7. */
const factsOf = (contact?: Partial<journal.NodeContact>, summary: Partial<NodeSummary> = {}): NodeFacts => ({
  summary: { node_id: 'n1', vcluster_id: 'ml', config_state: 'Committed', deviations: 1, ...summary },
  version: 7,
  isDecommissioned: false,
  contact: contact && { ...CONTACT, ...contact },
});

it.each([
  ['has a value, but never booted', factsOf(), 'silent'],
  ['follows, and has the newest entry', factsOf({}), 'current'],
  ['follows, and lacks the newest entry', factsOf({ entryCount: 7 }), 'outdated'],
  ['lacks the output of a template', factsOf({ lacksRendering: true }), 'outdated'],
  ['needs a reboot', factsOf({ problems: ['network ib0: needs reboot'] }, drift('network ib0')), 'outdated'],
  ['was changed by hand', factsOf({}, drift('files /etc/motd')), 'drifted'],
  ['cannot mount', factsOf({ problems: ['mounts /home: failed'] }, drift('mounts /home')), 'failed'],
  ['has lost its connection', factsOf({ follows: false, hasLeft: true, agoMs: 20_000 }), 'silent'],
  ['has no agent, and booted recently', factsOf({ follows: false, agoMs: 60_000 }), 'current'],
  ['has no agent, and missed two reports', factsOf({ follows: false, agoMs: 3 * 3_600_000 }), 'silent'],
  [
    'fetched the change only to compare it',
    factsOf({ follows: false }, { booted_version: entrySeq(3), outdated: true }),
    'outdated',
  ],
])('a node that %s', (_name, facts, condition) => {
  expect(conditionOf(facts).condition).toBe(condition);
});

it.each([
  ['5 checking', 'current', 'rollout-5: checking'],
  ['2 passed', 'current', 'rollout-5: checking'],
  ['5 passed', 'current', 'rollout-5: passed'],
  ['5 failed', 'failed', 'rollout-5: failed'],
])('a node in a wave that reports %s', (rolloutCheck, condition, reason) => {
  expect(conditionOf({ ...factsOf({ rolloutCheck }), rollout: 5 })).toEqual({ condition, reason });
});

it('a node that dies while it applies a change has left', async () => {
  const timers = new SimulatedTimers();
  let follower: Follower | undefined = {
    askedMs: 0,
    applied: 0,
    current: 0,
    problems: [],
    rendered: undefined,
  };
  const state = { entryCount: 2, nodeState: (id: string) => (id === 'n1' ? 'Committed' : undefined) };
  const contacts = new Contacts(() => state as JournalState, { follower: () => follower }, timers);
  contacts.polled('n1');
  contacts.booted('n1');
  contacts.booted('unknown');
  follower = undefined;
  await timers.advance(180_000);
  expect(contacts.list({ nodeId: '', page: 0 }).contacts).toMatchObject([{ nodeId: 'n1', hasLeft: true }]);
});
