/** What the status, the alarm and the metrics say about nodes that have not confirmed an undo. */
import { reasonIn, textOf } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { countOverview } from '../../src/rollouts/overview-counts.ts';
import { declareSecret, OPERATOR } from '../delivery/http.ts';
import { aSite, checks, SYSCTL } from '../site.ts';

/** n1 is checked in its wave. */
async function inWave(options: DeliveryOptions = {}) {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  await declareSecret(site);
  const watch = site.group.leader.parts.features.find((feature) => 'driver' in feature);
  watch?.start?.();
  const node = site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { silent_seconds: 60, ...options });
  await site.secondsUntil(id, 'wave n1');
  await site.pass(1);
  const after = async (seconds: number) => {
    await site.pass(seconds);
    const { undo } = await site.status(id);
    return [undo?.confirmed, undo?.others.map(({ reason }) => reason).join(), watch?.alarms?.().length];
  };
  return { after, id, node, site };
}

test('a silent node raises the alarm after its limit, until it confirms the undo', async () => {
  const { after, id, node, site } = await inWave();
  node.switchOff();
  await site.steer(id, 'abort');
  expect((await after(55))[2]).toBe(0);
  expect(await after(10)).toEqual([0, 'not connected', 1]);
  node.follow();
  expect(await after(3)).toEqual([1, '', 0]);
});

test.each([
  ['a later commit raises no alarm', 65, [1, '', 0]],
  ['the undo itself raises the alarm', 0, [0, 'still applying', 1]],
])('a node that takes long to apply %s', async (_, confirmedSeconds, expected) => {
  const { after, id, node, site } = await inWave();
  if (confirmedSeconds === 0) node.switchOff();
  await site.steer(id, 'abort');
  await site.pass(confirmedSeconds);
  node.switchOff();
  await site.submit({ kernel: { 'vm.a': '2' } }, { now: true });
  // These requests only show that the node is alive.
  const sign = { stamp: `old${node.requests.fetch().header.stamp}`, applied: undefined, problems: [] };
  for (let count = 0; count < 8; count += 1) {
    node.requests.wait(sign, () => undefined);
    await site.pass(8);
  }
  expect(await after(1)).toEqual(expected);
});

test('the revocation of a silent node ends the alarm', async () => {
  const { after, id, node, site } = await inWave();
  node.switchOff();
  await site.steer(id, 'abort');
  await after(65);
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n1' });
  expect(await after(3)).toEqual([0, '', 0]);
});

test('a node with an emergency has not applied the undo', async () => {
  const { after, id, node, site } = await inWave();
  await site.steer(id, 'abort');
  const text = 'the node has an emergency';
  node.follow(({ sequence }) => ({ problems: [{ since: sequence, name: '', reason: reasonIn(text) }] }));
  expect(await after(65)).toEqual([0, text, 1]);
});

test('an operator does not read why the undo has failed on a node with secrets', async () => {
  const { after, id, node, site } = await inWave();
  await site.steer(id, 'abort');
  const text = 'kernel vm.a: failed: the key is 1234';
  node.follow(({ sequence }) => ({
    problems: [{ since: sequence, name: 'kernel vm.a', reason: reasonIn(text) }],
  }));
  expect(await after(3)).toEqual([0, text, 1]);
  const request = { sequence: id, ended: 1 };
  const { rollouts } = await site.group.leader.call(
    OPERATOR,
    journal.RolloutServiceDefinition.listRollouts,
    request,
  );
  const shown = String(Buffer.concat(rollouts));
  expect(shown).toContain('only administrators see the output');
  expect(shown).not.toContain('1234');
});

test('a node that has rebooted for the change reboots again, and raises the alarm only if it stays away', async () => {
  const { after, id, node, site } = await inWave({ reboot: true, boot_seconds: 100 });
  node.follow((header) => ({ ...checks('checking')(header), boot: 'b2' }));
  await site.pass(2);
  await site.steer(id, 'abort');
  expect(await after(5)).toEqual([0, 'waits for its reboot', 0]);
  node.follow(({ reboot }) => ({
    boot: 'b2',
    check: reboot && { rollout: reboot.id, state: 'checking', output: textOf({ code: 'drained' }) },
  }));
  expect(await after(5)).toEqual([0, 'drains and reboots', 0]);
  expect(node.header?.reboot).toMatchObject({ phase: 'back', boot: 'b2' });
  node.switchOff();
  expect(await after(90)).toEqual([0, 'drains and reboots', 0]);
  expect(await after(15)).toEqual([0, 'not connected', 1]);
  node.follow(() => ({ boot: 'c3' }));
  expect(await after(3)).toEqual([1, '', 0]);
  node.switchOff();
  expect(await after(200)).toEqual([1, '', 0]);
});

test('the metrics tell expected silence from a lost node', async () => {
  const { id, node, site } = await inWave({ reboot: true, silent_seconds: 900 });
  const { host, parts } = site.group.leader;
  await site.assign('new');
  await site.assign('old');
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'old' });
  node.switchOff();
  site.node('n2').switchOff();
  await site.pass(200);
  await site.steer(id, 'pause');
  const { changes, nodes } = await countOverview(host, parts);
  expect(nodes).toMatchObject({ current: 0, rebooting: 1, silent: 1, 'never-seen': 1 });
  expect(changes).toMatchObject({ paused: 1, reverted: 0 });
});
