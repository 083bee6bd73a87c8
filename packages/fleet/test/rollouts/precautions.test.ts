/** The drain, the reboot and the common switch that a correction inherits from an open rollout. */
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { SYSCTL } from '../site.ts';
import { change, entry, NOW, send, slowSite, sysctl, values } from './requests.ts';

const DRAIN = { drain: true };
const REBOOT = { reboot: true };
const TOGETHER = { together: true };
const rebootOf = (...reboot_nodes: string[]) => ({ reboot: true, reboot_nodes });

async function planAfter(earlier: DeliveryOptions, options: DeliveryOptions, subject = sysctl('2')) {
  const site = await slowSite();
  await site.submit(SYSCTL, earlier);
  const { notes, plan } = await send(site, subject, options, { dryRun: true });
  const { drain, together } = plan?.rolling ?? {};
  const reboots = plan?.reboot && (plan.reboot.nodes?.join() ?? 'all');
  return { drain, together, reboots, inherits: /had (--\w+) for the same items/u.exec(notes.join())?.[1] };
}

test.each<[DeliveryOptions, DeliveryOptions, object]>([
  [DRAIN, {}, { drain: true, inherits: '--drain' }],
  [DRAIN, DRAIN, { drain: true }],
  [DRAIN, REBOOT, { reboots: 'all' }],
  [DRAIN, rebootOf('n1'), { drain: true, reboots: 'n1', inherits: '--drain' }],
  [DRAIN, { no_inherit: true }, {}],
  [DRAIN, NOW, {}],
  [TOGETHER, {}, { together: true, inherits: '--together' }],
  [TOGETHER, TOGETHER, { together: true }],
  [REBOOT, {}, { reboots: 'n1,n2,n3', inherits: '--reboot' }],
  [REBOOT, REBOOT, { reboots: 'all' }],
  [REBOOT, rebootOf('n1'), { reboots: 'n1,n2,n3', inherits: '--reboot' }],
  [rebootOf('n2'), {}, { reboots: 'n2', inherits: '--reboot' }],
  [rebootOf('n2'), rebootOf('n2'), { reboots: 'n2' }],
  [rebootOf('n2'), rebootOf('n3'), { reboots: 'n2,n3', inherits: '--reboot' }],
])('after a rollout with %j, a correction with %j gets %j', async (earlier, options, expected) => {
  expect(await planAfter(earlier, options)).toEqual(expected);
});

test('a correction for other nodes than those that reboot does not reboot', async () => {
  const subject = entry(aCommit({ Node: 'n1' }, { kernel: { 'vm.a': '2' } }));
  expect(await planAfter({ ...rebootOf('n2'), ...DRAIN }, {}, subject)).toMatchObject({ reboots: undefined });
});

test('a site that is applied with --now warns that it skips the drain', async () => {
  const subject = change(values({ kernel: { 'vm.a': '2' } }), { policyRef: 'site:main' });
  expect(await planAfter(DRAIN, NOW, subject)).toEqual({ inherits: '--drain' });
});
