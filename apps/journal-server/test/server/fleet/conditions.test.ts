/** A node looks healthy only with a recent contact behind it, and the map names every node exactly. */
import type { journal } from '@pact-journal/journal-proto';
import { entrySeq, type JournalState, type NodeSummary } from '@pact-journal/journal-state';
import { afterEach, expect, it, vi } from 'vitest';
import type { Follower } from '../../../src/server/boots/change-waits.ts';
import { fleetMap } from '../../../src/server/console/fleet-map.ts';
import { conditionOf, type NodeFacts } from '../../../src/server/fleet/condition.ts';
import { Contacts } from '../../../src/server/boots/contacts.ts';
import { naturalOrder } from '../../../src/server/fleet/natural-order.ts';
import { runWithPauses } from '@pact-journal/journal/internal/member';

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

afterEach(() => {
  vi.useRealTimers();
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

it('a node that dies while it applies a change has left', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  let follower: Follower | undefined = {
    askedMs: 0,
    applied: 0,
    current: 0,
    problems: [],
    rendered: undefined,
  };
  const state = { entryCount: 2, nodeState: (id: string) => (id === 'n1' ? 'Committed' : undefined) };
  const contacts = new Contacts(() => state as JournalState, { follower: () => follower });
  contacts.polled('n1');
  contacts.booted('n1');
  contacts.booted('unknown');
  follower = undefined;
  vi.advanceTimersByTime(180_000);
  expect(contacts.list({ nodeId: '', page: 0 }).contacts).toMatchObject([{ nodeId: 'n1', hasLeft: true }]);
});

it('the map of 100,000 nodes names each one, in its natural order, with about one byte per node', async () => {
  const names = [
    'login',
    'n0998',
    'n0999',
    'n01000',
    ...Array.from({ length: 99_996 }, (_, at) => `x${String(at)}-ib`),
  ];
  const shuffled = names.map((_, at) => names[(at * 7_919) % names.length] ?? '');
  const sorted = (await runWithPauses(naturalOrder(shuffled))).map((at) => shuffled[at]);
  expect(sorted.join()).toBe(names.join());

  const racks = Array.from({ length: 1_000 }, (_, at) => ({
    name: `rack${String(at)}`,
    nodes: names.slice(100 * at, 100 * at + 100),
  }));
  const nodes = names.map((node_id, at) => factsOf(at % 10 === 0 ? undefined : {}, { node_id }));
  const map = await runWithPauses(fleetMap(nodes, racks.slice(0, -1).reverse(), '', 1));
  expect(map).toMatchObject({ by: 'rack#', counts: { current: 90_000, silent: 10_000 } });
  expect(map.blocks.at(-1)).toMatchObject({ kind: 'vcluster', name: 'ml' });
  const unfolded = map.blocks
    .flatMap((block) => block.names)
    .flatMap(([before, digits, after, count]) =>
      Array.from({ length: count }, (_, at) =>
        digits === '' ? before : before + String(Number(digits) + at).padStart(digits.length, '0') + after,
      ),
    );
  expect(unfolded.join()).toBe(names.join());
  expect(JSON.stringify(map).length).toBeLessThan(200_000);
});
