import { stat } from 'node:fs/promises';
import { expect, it } from 'vitest';
import type { Entry, SnapshotContent, SnapshotSection } from '../../../src/index.ts';
import { simulateStateMachine, testStateMachine } from '../../../src/testing/index.ts';
import { command, onDisk, Tickets, waiting } from '../../sim/machines.ts';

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
  [{ invariants: { late: () => Promise.resolve(false) } }, /"late" fails.*: it returned false/],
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

type Sections = Parameters<Tickets['restore']>[0];

/** Keeps a record per command. */
class List {
  items: Uint8Array[] = [];
  rule = (text: string, _version?: number): string => text;
  keep = (record: Uint8Array): Uint8Array => Uint8Array.from(record);
  section = (items: Uint8Array[]): SnapshotSection => ({
    key: `list/${items.length}`,
    sealed: true,
    records: () => items,
  });

  apply(entries: readonly Entry[], version?: number): number[] {
    return entries.map(({ data }) =>
      this.items.push(Buffer.from(this.rule(String(Buffer.from(data)), version))),
    );
  }

  snapshot(): SnapshotContent {
    return { sections: [this.section([...this.items])], release: () => undefined };
  }

  async restore(sections: Sections): Promise<void> {
    this.items = [];
    for await (const { records } of sections)
      for await (const record of records) this.items.push(this.keep(record));
  }
}

const listWith = (fields: Partial<List> & { machineVersion?: number }) => () =>
  Object.assign(new List(), fields);
const onlyWith = (wrong: number) => (text: string, version?: number) => {
  if (version === wrong) throw new Error('an old rule');
  return text;
};

it.each([
  ['version 0', { machineVersion: 1, rule: onlyWith(0) }, /\(entry \d+, version 0\): an old rule/],
  ['a version in between', { machineVersion: 3, rule: onlyWith(2) }, /version 2\): an old rule/],
  ['the newest version', { machineVersion: 20_260_101, rule: onlyWith(20_260_101) }, /an old rule/],
  [
    'a kept record',
    { keep: (record: Uint8Array) => record },
    /restored from the snapshot.* has another state/,
  ],
  ['the time zone', { rule: () => String(new Date(1e12).getHours()) }, /has another state/],
  ['the environment', { rule: () => process.env['REGION'] ?? 'none' }, /has another state/],
  ['the process', { rule: () => String(process.pid) }, /has another state/],
  [
    'a wrong seal',
    { section: (items: Uint8Array[]) => ({ key: 'list', sealed: true, records: () => items }) },
    /"list" of member \d.* is sealed, but has changed/,
  ],
  [
    'records that can be read once',
    { section: (items: Uint8Array[]) => ({ key: 'list', sealed: false, records: () => items.splice(0) }) },
    /at the second call of records/,
  ],
])('finds a machine that fails by %s', async (_, fields, expected) => {
  await expect(simulateStateMachine({ create: listWith(fields), command })).rejects.toThrow(expected);
});

it('passes a machine that keeps its old rules, and restores the surroundings', async () => {
  const surroundings = () => [
    process.pid,
    process.env['PATH'],
    process.env['TZ'],
    new Date(1e12).getHours(),
    performance.now.name,
  ];
  const [real, versions] = [surroundings(), new Set()];
  const rule = (text: string, version?: number) => `${text} ${versions.add(version).has(version)} ${version}`;
  await simulateStateMachine({ create: listWith({ machineVersion: 2, rule }), command, seeds: 2 });
  expect([...versions]).toEqual([0, 1, 2]);
  expect(surroundings()).toEqual(real);
});

it('passes a machine that waits, also in two simulations at a time', async () => {
  const real = [Date, Date.now, Math.random, process.env];
  const [one, other] = await Promise.all(
    [1, 2].map(() => simulateStateMachine({ create: waiting(), command, seeds: 2 })),
  );
  expect(one).toEqual(other);
  expect([Date, Date.now, Math.random, process.env].map((each, at) => each === real[at])).not.toContain(
    false,
  );
});

it.each([
  ['lateClock', /has another state/],
  ['parallel', /in a batch of \d+, (returns another result|has another state)/],
  ['lateView', /a snapshot of member \d changed/],
] as const)('finds the bug %s of a machine that waits', async (bug, expected) => {
  await expect(simulateStateMachine({ create: waiting(bug), command })).rejects.toThrow(expected);
});

it('shortens a failing run to the commands that it needs', async () => {
  const invariants = { notBoth: ({ data: { held } }: Tickets) => !(held.has('n1') && held.has('n2')) };
  const rare = (random: (bound: number) => number): string => `n${random(30)}`;
  const failure = await simulateStateMachine({
    create: () => new Tickets(),
    command: rare,
    invariants,
  }).catch(String);
  expect(failure).toMatch(/found:\n( {2}propose "n[12]"\n){2}Repeat this run/);
});
