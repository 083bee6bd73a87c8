/** The limits that a correction inherits from the rollout that it replaces. The author's own options override them. */
import { fromJson, toJson } from '@pact-journal/journal-proto';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { aSite, SYSCTL, type Site } from '../site.ts';

const SITE = { nodes: ['n1', 'n2', 'n3', 'n4'], policy: { max_down: '2' } };

async function planOfCorrection(site: Site, options: DeliveryOptions) {
  const value = toJson(aCommit({ VCluster: 'lab' }, { kernel: { 'vm.a': '2' } }));
  const { result } = await site.request({ subject: { $case: 'entry', value }, dryRun: true }, options);
  return fromJson<{ readonly plan: RolloutPlan }>(result, 'result').plan;
}

describe.each<[string, DeliveryOptions]>([
  ['--drain', { drain: true }],
  ['--reboot', { reboot: true }],
])('the correction of an open rollout with %s and --max-down 3', (_, precaution) => {
  test.each<[string, DeliveryOptions, number]>([
    ['keeps that limit', {}, 3],
    ['can have a lower limit', { max_down: '1' }, 1],
    ['can have a higher limit', { max_down: '4' }, 4],
    ["has the policy's limit with --no-inherit", { no_inherit: true }, 2],
  ])('%s', async (_name, options, limit) => {
    const site = await aSite(SITE);
    await site.submit(SYSCTL, { ...precaution, max_down: '3' });
    expect((await planOfCorrection(site, options)).rolling?.max_down).toBe(limit);
  });
});

test("after the rollout has ended, a correction keeps the drain and has the policy's limit", async () => {
  const site = await aSite(SITE);
  await site.steer(await site.submit(SYSCTL, { drain: true, max_down: '3' }), 'abort');
  expect((await planOfCorrection(site, {})).rolling).toMatchObject({ drain: true, max_down: 2 });
});

test('a correction keeps the time for a boot, unless it has its own', async () => {
  const site = await aSite(SITE);
  await site.submit(SYSCTL, { reboot: true, boot_seconds: 2_000 });
  expect((await planOfCorrection(site, {})).reboot?.boot_seconds).toBe(2_000);
  expect((await planOfCorrection(site, { boot_seconds: 300 })).reboot?.boot_seconds).toBe(300);
});
