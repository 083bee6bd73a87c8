import type { Entry } from '@pact-journal/raft-core';
import { expect, it, vi } from 'vitest';
import { encodeProposal, encodeVersion, ProposalFilter } from '../../src/proposal-filter.ts';
import { ownGroup, Versions } from '../own-group.ts';

const PATIENT = { timeout: 30_000 };

it('a group begins with the data of one member, and reports a later difference', async () => {
  const { start, states, warnings } = await ownGroup();
  const seeded = Object.assign(new Versions(), { seen: [7] });
  const [first] = await Promise.all([start(1, new Versions()), start(2, seeded), start(3, new Versions())]);
  await first.propose('x');
  expect(await states()).toEqual(['70', '70', '70']);
  expect(warnings()).not.toContain('differs');
  seeded.seen.push(9);
  await start(3, new Versions());
  await expect.poll(warnings, PATIENT).toContain('the state of member 2 differs from member 3');
  await expect
    .poll(async () => (await first.health()).problems.join(), PATIENT)
    .toContain('the state of member 2 differs from member 1');
});

it('a version takes effect when all members have it, and then keeps older ones out', async () => {
  const { start, states, warnings } = await ownGroup();
  await Promise.all([1, 2, 3].map(async (id) => (await start(id, new Versions(1))).propose('x')));
  for (const id of [1, 2]) await (await start(id, new Versions(3))).propose('x');
  const last = await start(3, new Versions(2));
  await expect.poll(() => last.machineVersion, PATIENT).toBe(2);
  await last.propose('x');
  await last.node.snapshot();
  await expect(start(3, new Versions(1))).rejects.toThrow('uses machineVersion 2, but this member has 1');
  expect((await start(3, new Versions(2))).machineVersion).toBe(2);
  expect(await states()).toEqual(['111112', '111112', '111112']);
  expect(warnings()).not.toContain('differs');
});

it('a version begins at its entry, never goes back, and outlives any number of senders', () => {
  const entries = (...all: Uint8Array[]) => all.map((data) => ({ data }) as Entry);
  const from = (sender: number) => encodeProposal({ sender: `s${sender}`, number: 1, answered: 0 }, 'x');
  const filter = new ProposalFilter(new Versions(2), vi.fn(), vi.fn());
  const results = filter.apply(entries(from(1), encodeVersion(2), encodeVersion(1), from(2)));
  expect(results).toEqual([0, undefined, undefined, 2]);
  for (let sender = 3; sender < 1100; sender += 1) filter.apply(entries(from(sender)));
  expect(filter.version).toBe(2);
  expect(() => filter.skipEntries(entries(encodeVersion(3)))).toThrow('upgrade it');
});

it('passes each proposal once and with its version to a machine that waits, and reports it afterward', async () => {
  const from = (number: number) => encodeProposal({ sender: 's', number, answered: 0 }, 'x');
  const machine = new Versions(2);
  const later = <Value>(work: () => Value) =>
    new Promise<Value>((resolve) => setImmediate(() => resolve(work())));
  const reported: number[][] = [];
  const filter = new ProposalFilter<number>(
    {
      machineVersion: 2,
      apply: (entries, version) => later(() => machine.apply(entries, version)),
      snapshot: () => later(() => machine.snapshot()),
      restore: (sections) => machine.restore(sections),
    },
    ({ number }) => void reported.push([number, machine.seen.length]),
    vi.fn(),
  );
  const entries = [from(1), encodeVersion(2), from(1), from(2)].map((data) => ({ data }) as Entry);
  expect(await filter.apply(entries)).toEqual([0, undefined, undefined, 2]);
  expect(reported.join(' ')).toBe('1,1 2,2');
  expect((await filter.snapshot()).sections).toHaveLength(2);
});
