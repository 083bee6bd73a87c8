import { expect, test, vi } from 'vitest';
import { Fleet, type FleetOptions } from '../../src/contacts/fleet.ts';
import { journal } from '@pact-journal/journal-proto';
import { newerContact } from '../../src/contacts/condition.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

test('the facts of the nodes are collected again when the reboots of an undo end', async () => {
  const rollouts = { returning: [{ id: 20 }] };
  const list = vi.fn(() => ({ contacts: [], hasMore: false }));
  const fleet = new Fleet({
    journal: () => ({ rollouts, nodes: () => [] }),
    contacts: { list },
    timers: new SimulatedTimers(),
    facts: () => ({ members: [], nodeId: 1 }),
  } as unknown as FleetOptions);

  await fleet.all();
  await fleet.all();
  expect(list).toHaveBeenCalledTimes(1);
  rollouts.returning = [];
  await fleet.all();
  expect(list).toHaveBeenCalledTimes(2);
});

test('of two members that a node seems to follow, the one with the later poll describes it', () => {
  const contact = { nodeId: 'n1', agoMs: 0, follows: true };
  const beforeReboot = journal.NodeContact.create({
    ...contact,
    entryCount: 9,
    pollAgoMs: 12_000,
    problems: ['network eth0: needs reboot'],
  });
  const afterReboot = journal.NodeContact.create({ ...contact, entryCount: 8, pollAgoMs: 300 });
  expect(newerContact(beforeReboot, afterReboot).problems).toEqual([]);
  expect(newerContact(afterReboot, beforeReboot).problems).toEqual([]);
});
