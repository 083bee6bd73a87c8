import { journal } from '@pact-journal/journal-proto';
import { expect, test } from 'vitest';
import { newerContact } from '../../src/contacts/condition.ts';
import { aSite, checks, SYSCTL } from '../site.ts';

test('the facts of the nodes are collected again when the reboots of an undo end', async () => {
  const site = await aSite({ nodes: ['n1'] });
  const { fleet } = site.group.leader.parts;
  site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { reboot: true });
  await site.secondsUntil(id, 'wave n1');
  await site.steer(id, 'abort');
  const shared = await fleet.all();
  expect(await fleet.all()).toBe(shared);
  await site.steer(id, 'abort');
  expect(await fleet.all()).not.toBe(shared);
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
