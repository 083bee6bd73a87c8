/** A rollout that only returns nodes to their committed values needs no canary. */
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aSite, checks, hasJob, SYSCTL } from '../site.ts';
import { entry, NO_POLICY, send } from './requests.ts';

test('a return to the committed value needs no canary if only a node that is off lacks that value', async () => {
  const site = await aSite();
  site.node('n3').follow(hasJob);
  await site.secondsUntil(await site.submit(SYSCTL, { drain: true }), 'complete');
  site.node('n3').switchOff();
  for (const name of ['n1', 'n2']) site.node(name).follow(hasJob);
  await site.pass(120);
  await site.submit({ kernel: { 'vm.a': '2' } });
  await site.pass(10);
  const back = await site.submit(SYSCTL);
  await site.pass(2 * 3_600);
  expect((await site.status(back)).state).toBe('complete');
});

test.each([
  ['rolling', {}, {}],
  ['together', {}, { together: true }],
  ['strict', NO_POLICY, {}],
])('a return completes if its only node is off: %s', async (_, policy, options) => {
  const site = await aSite(policy);
  const waves = { waves: '1,100%' };
  for (const name of ['n2', 'n3']) site.node(name).follow(checks('checking'));
  await site.submit(SYSCTL, { now: true });
  const first = await site.submit({ kernel: { 'vm.a': '2' } }, waves);
  await site.secondsUntil(first, 'wave n2');
  await site.steer(first, 'pause');
  site.node('n1').switchOff();
  await site.pass(45);
  const back = await site.submit(SYSCTL, { ...waves, ...options });
  await site.pass(2 * 3_600);
  expect((await site.status(back)).state).toBe('complete');
});

test('a value that only a late node would get is not committed while that node is off', async () => {
  const site = await aSite();
  site.node('n3').follow(hasJob);
  await site.secondsUntil(await site.submit(SYSCTL, { drain: true }), 'complete');
  site.node('n3').switchOff();
  await site.pass(120);
  const hidden = entry(aCommit('Global', { kernel: { 'vm.a': '666' } }));
  const { sequence: id = -1 } = await send(site, hidden, { waves: '1,100%', no_inherit: true });
  await site.pass(600);
  expect((await site.status(id)).state).toBe('running');
});
