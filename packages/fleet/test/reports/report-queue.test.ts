/** The journal ends up with the newest report of each node, also if reports overlap or the majority is lost. */
import { status } from '@grpc/grpc-js';
import { aDelta, anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { RpcError } from '@pact-journal/rpc-server';
import { describe, expect, test } from 'vitest';
import { SimulatedTimers } from '../../src/internal/testing.ts';
import { ReportQueue, type ReportOutcome } from '../../src/reports/nodes/report-queue.ts';
import { log } from '../support.ts';

/** Each write takes one second. */
function aQueue() {
  const fixture = new JournalFixture({ rules: 'newest' });
  for (const node_id of ['n1', 'n2'])
    fixture.try({ type: 'AssignNode', author: anIdentity(), node_id, vcluster_id: 'lab' });
  const timers = new SimulatedTimers();
  const group = { hasMajority: true, writes: 0 };
  const catchUp = () =>
    group.hasMajority ? Promise.resolve() : Promise.reject(new RpcError(status.UNAVAILABLE, 'no leader'));
  const queue = new ReportQueue({
    writer: {
      async submit(command) {
        await new Promise<void>((resolve) => timers.setTimer(1_000, resolve));
        await catchUp();
        expect(fixture.try(command).result).not.toHaveProperty('reason');
        group.writes += 1;
        return { index: group.writes, term: 1, sequence: undefined, pendingApproval: false };
      },
    },
    forward: () => Promise.reject(new Error('this member is the leader')),
    journal: () => fixture.journal,
    catchUp,
    lag: { catchUp },
    timers,
    log,
  });
  const outcomes: ReportOutcome[] = [];
  return {
    group,
    outcomes,
    pass: (seconds: number) => timers.advance(seconds * 1000),
    /** Reports that this sysctl differs. Without `key`, reports that nothing differs. */
    report(node_id: string, key?: string) {
      const differences =
        key === undefined
          ? null
          : { ...aDelta(), kernel: [{ action: 'Modify', key, value: null, previous: null } as const] };
      void queue.store({ node_id, booted_version: null, differences }).then((each) => outcomes.push(each));
    },
    driftOf: (name: string) => fixture.journal.reports.of(name).drift?.first,
  };
}

describe('a newer report of the same node', () => {
  test('replaces one that still waits', async () => {
    const { driftOf, group, outcomes, pass, report } = aQueue();
    report('n1', 'vm.a');
    report('n1', 'vm.b');
    await pass(5);
    expect([driftOf('n1'), group.writes]).toEqual([['kernel vm.b'], 1]);
    expect(outcomes).toEqual(['committed', 'committed']);
  });

  test.each([
    ['other differences', 'vm.b', ['kernel vm.b']],
    ['no differences', undefined, undefined],
  ])('with %s follows one that is being written', async (_, key, drift) => {
    const { driftOf, outcomes, pass, report } = aQueue();
    report('n1', 'vm.a');
    await pass(0.5);
    report('n1', key);
    await pass(5);
    expect(driftOf('n1')).toEqual(drift);
    expect(outcomes).toEqual(['committed', 'committed']);
  });

  test('is not written if the journal already contains it', async () => {
    const { group, outcomes, pass, report } = aQueue();
    report('n1', 'vm.a');
    await pass(5);
    report('n1', 'vm.a');
    await pass(5);
    expect([outcomes, group.writes]).toEqual([['committed', 'committed'], 1]);
  });
});

test.each([
  ['the same differences share a write', 'vm.a', 1],
  ['other differences keep their own', 'vm.b', 2],
])('nodes with %s', async (_, key, writes) => {
  const { driftOf, group, pass, report } = aQueue();
  report('n1', 'vm.a');
  report('n2', key);
  await pass(5);
  expect([driftOf('n1'), driftOf('n2'), group.writes]).toEqual([['kernel vm.a'], [`kernel ${key}`], writes]);
});

test('without a majority, the newest report is held and written later', async () => {
  const { driftOf, group, outcomes, pass, report } = aQueue();
  group.hasMajority = false;
  for (const key of ['vm.a', 'vm.b']) {
    report('n1', key);
    await pass(5);
  }
  expect([outcomes, driftOf('n1')]).toEqual([['held', 'held'], undefined]);
  group.hasMajority = true;
  await pass(5);
  expect([driftOf('n1'), group.writes]).toEqual([['kernel vm.b'], 1]);
});
