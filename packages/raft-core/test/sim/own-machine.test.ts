import { stat } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { simulateStateMachine, testStateMachine } from '../../src/testing/index.ts';
import { command, onDisk, Tickets } from './machines.ts';

it.each([
  ['clock', /member \d.* has another state after command "n3"/],
  ['missingField', /restored from the snapshot.* returns another result after command "n\d"/],
  ['sharedState', /a snapshot of member \d changed after command "n\d"/],
  ['oldData', /restored from the snapshot.* has another state after command "n\d"/],
  ['lowIndex', /restarted with appliedIndexOnDisk.* has another state/],
] as const)('finds the bug %s with the default settings, and again from its seed', async (bug, expected) => {
  const create = bug === 'lowIndex' ? onDisk(bug) : () => new Tickets(bug);
  const failure = await simulateStateMachine({ create, command }).then(() => '', String);
  expect(failure).toMatch(expected);
  const seed = Number(/seed: (\d+)$/.exec(failure)?.[1]);
  expect(await simulateStateMachine({ create, command, seed }).catch(String)).toBe(failure);
});

it('passes a correct machine under all faults, with the same run if it waits for real I/O', async () => {
  class Slow extends Tickets {
    override async restore(...args: Parameters<Tickets['restore']>): Promise<void> {
      await stat('.');
      await super.restore(...args);
    }
  }
  const real = [Date, Date.now, Math.random];
  const counts = await simulateStateMachine({ create: () => new Tickets(), command, seeds: 3 });
  for (const name of ['commands', 'crashes', 'partitions', 'membershipChanges', 'snapshotsInstalled'])
    expect(counts[name], name).toBeGreaterThan(0);
  const create = () => stat('.').then(() => new Slow());
  expect(await simulateStateMachine({ create, command, seeds: 3 })).toEqual(counts);
  await simulateStateMachine({ create: onDisk(), command, seeds: 3 });
  expect([Date, Date.now, Math.random]).toEqual(real);
});

it.each([
  [
    { invariants: { few: ({ data }: Tickets) => data.issued < 1 } },
    /"few" fails after command "n\d" \(entry 3\)/,
  ],
  [{ invariants: { late: () => Promise.resolve(false) } }, /must not be async/],
  [{ command: () => '' }, /the data is empty/],
  [{ seeds: 0 }, /seeds must be an integer from 1/],
  [{ sed: 1 }, /sed/],
])('reports a broken invariant or option: %#', async (options, expected) => {
  await expect(simulateStateMachine({ create: () => new Tickets(), command, ...options })).rejects.toThrow(
    expected,
  );
});

it('the conformance suite finds an index that is too low', async () => {
  const cases = testStateMachine(() => new Tickets('lowIndex'), {
    commands: [Buffer.from('a'), Buffer.from('b')],
  });
  await expect(Promise.all(cases.map(({ run }) => run()))).rejects.toThrow('appliedIndexOnDisk');
});

it('opens one snapshot of a machine at a time, like a node', async () => {
  class OneReader extends Tickets {
    #isOpen = false;
    override snapshot(): ReturnType<Tickets['snapshot']> {
      if (this.#isOpen) throw new Error('a snapshot is still open');
      this.#isOpen = true;
      return { ...super.snapshot(), release: () => void (this.#isOpen = false) };
    }
  }
  await simulateStateMachine({ create: () => new OneReader(), command, seeds: 3 });
  await expect(simulateStateMachine({ create: () => new OneReader('oldData'), command })).rejects.toThrow(
    'has another state',
  );
});
