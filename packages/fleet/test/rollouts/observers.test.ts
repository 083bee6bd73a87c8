/** Which reports of observers count, and what follows from Slurm's nodes that are out of service. */
import { fromJson, journal } from '@pact-journal/journal-proto';
import type { ListedRollout } from '@pact-journal/journal-state/internal/rollouts';
import { anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { asNode, declare, declareSecret, http, OPERATOR, twoClusters } from '../delivery/http.ts';
import { ADMIN, SYSCTL, type Site } from '../site.ts';

async function observedRollout() {
  const site = await twoClusters({ observers: ['m1'] });
  const id = await site.submit();
  await site.pass(2);
  const observe = async (finding: string, name = 'm1', stamp = site.node('m1').header?.stamp) => {
    const body = `${site.node('m1').header?.observe?.[0]?.entry} ${stamp}\n${finding}`;
    const { text } = await http(site, asNode(name), 'self/observed', { body });
    await site.pass(5);
    return text;
  };
  return { id, observe, site };
}

test.each([
  ['a node without the order', 'n2', undefined],
  ['a history that a restore has lost', 'm1', 'a..observe.h-0000000000000000'],
])('a report from %s starts no wave', async (_, name, stamp) => {
  const { id, observe, site } = await observedRollout();
  expect(await observe('works login n1', name, stamp)).toBe('closed\n');
  expect(site.steps(id)).not.toContain('wave n1');
  expect(await observe('works login n1')).toBe('open\n');
  expect(site.steps(id)).toContain('wave n1');
});

test('a change is undone if the observer finds that it has broken its canary', async () => {
  const { id, observe, site } = await observedRollout();
  await observe('works login n1');
  await observe('broken login n1 refused');
  expect((await site.status(id)).state).toBe('undone');
  expect(site.steps(id)).not.toContain('wave n2');
});

/** m1 observes `lab`. */
async function slurmSite() {
  const site = await twoClusters({ observers: ['m1'] });
  await declare(site, 'Global', { files: { '/etc/pact/slurm': await site.store('account=test') } });
  await site.pass(10);
  return site;
}

function report(site: Site, names: readonly string[], fields: object = {}, isStale = false) {
  const outage = {
    state: 'drained',
    reason: 'repair',
    since: site.timers.wallMs() / 1000,
    isAutomatic: false,
    ...fields,
  };
  const outages = names.map((name) => ({ name, ...outage }));
  return http(site, asNode('m1'), 'self/slurm', { body: JSON.stringify({ total: 3, outages, isStale }) });
}

async function outagesAfter({ group }: Site, sequence: number, user = ADMIN) {
  const { rollouts } = await group.leader.call(user, journal.RolloutServiceDefinition.listRollouts, {
    sequence,
    ended: 1,
  });
  return fromJson<ListedRollout>(rollouts[0] ?? new Uint8Array(), 'rollout').out_of_service;
}

test('only an observer can report on Slurm', async () => {
  const body = '{"total":2,"outages":[],"isStale":false}';
  expect((await http(await slurmSite(), asNode('n1'), 'self/slurm', { body })).status).toBe(403);
});

test.each([
  ['for a repair', {}, false, true],
  ['for a rollout', { isForRollout: true }, false, false],
  ['in a stale report', {}, true, false],
])('whether a node that is drained %s counts as out of service', async (_, fields, isStale, isOut) => {
  const site = await slurmSite();
  await report(site, ['n1'], fields, isStale);
  const id = await site.submit();
  await site.pass(5);
  expect(JSON.stringify(await site.status(id)).includes('is out of service')).toBe(isOut);
});

test.each([
  ['with their reason', {}, false, 'Slurm: drained: repair'],
  ['without control characters', { reason: '\u001B[2J' }, false, 'Slurm: drained: ?[2J'],
  ['from a stale report', { reason: 'none' }, true, 'Slurm: last seen drained'],
])('an ended rollout names its drained nodes %s', async (_, fields, isStale, reason) => {
  const site = await slurmSite();
  const id = await site.submit();
  await site.pass(2);
  await report(site, ['n1', 'n2'], fields, isStale);
  expect(await outagesAfter(site, id)).toBeUndefined();
  await site.pass(2);
  await site.steer(id, 'abort');
  expect(await outagesAfter(site, id)).toEqual([{ names: 'n[1-2]', reason }]);
});

test('an operator reads neither the outages of other nodes nor the reasons of nodes with secrets', async () => {
  const site = await slurmSite();
  await declareSecret(site);
  await site.commit({
    type: 'SetPolicy',
    author: anIdentity(),
    vcluster_id: 'ml',
    policy: aPolicy('ml', { observers: ['m1'] }),
  });
  const id = await site.submit();
  await report(site, ['n1', 'm1']);
  await site.pass(2);
  await site.steer(id, 'abort');
  expect(await outagesAfter(site, id)).toEqual([{ names: 'm1,n1', reason: 'Slurm: drained: repair' }]);
  expect(await outagesAfter(site, id, OPERATOR)).toEqual([{ names: 'n1', reason: 'Slurm: drained' }]);
});

test.each([
  ['Slurm has drained two nodes', ['n1', 'n2'], true, 1],
  ['Slurm has drained one node', ['n1'], true, 0],
  ['an administrator has drained two nodes', ['n1', 'n2'], false, 0],
  ['Slurm has drained nodes that the observer does not watch', ['x1', 'x2'], true, 0],
])('whether a change raises an alarm after %s', async (_, names, isAutomatic, count) => {
  const site = await slurmSite();
  const watch = site.group.leader.parts.features.find((feature) => 'slurm' in feature);
  watch?.start?.();
  const sequence = await declare(site, { VCluster: 'lab' }, SYSCTL);
  await report(site, names, { isAutomatic });
  await site.pass(4);
  const alarms = watch?.alarms?.().filter(({ message }) => message.includes(`since entry ${sequence}`));
  expect([alarms?.length, watch?.alarms?.().length]).toEqual([count, count]);
  await report(site, []);
  await site.pass(4);
  expect(watch?.alarms?.()).toEqual([]);
});
