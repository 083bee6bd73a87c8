/** The result of a change lists the rollouts that it replaces. */
import { aCommit, aDelta } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { ADMIN, aSite, hasJob, SYSCTL } from '../site.ts';
import { change, entry, group, LAB, move, NOW, OPERATOR, send, slowSite, sysctl } from './requests.ts';

const DRY_RUN = { dryRun: true };
const naming = (key: string) => ({ items: [expect.stringContaining(key)], item_count: 1 });

test('a change of one item replaces a part of a rollout, as its plan has announced', async () => {
  const site = await slowSite();
  const id = await site.submit({ kernel: { 'vm.a': '1', 'vm.b': '1' } });
  const replaces = [{ rollout: `rollout-${id}`, author: ADMIN.principal, extent: 'part', ...naming('vm.a') }];
  expect((await send(site, sysctl('2', 'vm.c'), {}, DRY_RUN)).replaces).toEqual([]);
  expect((await send(site, sysctl('2'), {}, DRY_RUN)).replaces).toEqual(replaces);
  expect((await send(site, sysctl('2'))).replaces).toEqual(replaces);
});

test('the list of replaced items ends after 20, but counts them all', async () => {
  const site = await slowSite();
  const many = (value: string) => ({
    kernel: Object.fromEntries(Array.from({ length: 25 }, (_, at) => [`vm.k${at}`, value])),
  });
  await site.submit(many('1'));
  const { replaces } = await send(site, entry(aCommit(LAB, many('2'))));
  expect(replaces).toMatchObject([{ items: { length: 20 }, item_count: 25 }]);
});

test('an operator does not see the author of a rollout that also changes another virtual cluster', async () => {
  const site = await slowSite();
  await site.assign('m1', 'ml');
  const values = ['lab', 'ml'].map((VCluster) => ({ scope: { VCluster }, state_delta: aDelta(SYSCTL) }));
  const { sequence } = await send(site, change({ values }));
  expect((await send(site, sysctl('2'), {}, {}, OPERATOR)).replaces).toEqual([
    { rollout: `rollout-${sequence}`, extent: 'part', ...naming('vm.a') },
  ]);
});

test('the plan of an operator does not name the items that a rollout has for another virtual cluster', async () => {
  const site = await slowSite();
  await site.assign('m1', 'ml');
  const values = [
    { scope: LAB, state_delta: aDelta(SYSCTL) },
    { scope: { VCluster: 'ml' }, state_delta: aDelta({ kernel: { 'vm.b': '1' } }) },
  ];
  const { sequence } = await send(site, change({ values }), { waves: '100%', together: true });
  expect((await send(site, sysctl('2'), {}, DRY_RUN)).replaces).toMatchObject([{ item_count: 2 }]);
  expect((await send(site, sysctl('2'), {}, DRY_RUN, OPERATOR)).replaces).toEqual([
    { rollout: `rollout-${sequence}`, extent: 'whole', ...naming('vm.a') },
  ]);
});

test('a change names a committed rollout whose value some nodes still wait for', async () => {
  const site = await aSite();
  site.node('n3').follow(hasJob);
  const id = await site.submit({ kernel: { 'vm.a': '1', 'vm.b': '1', 'vm.c': '1' } }, { drain: true });
  await site.secondsUntil(id, 'complete');
  const subject = entry(aCommit(LAB, { kernel: { 'vm.a': '2', 'vm.b': '1' } }));
  expect((await send(site, sysctl('2', 'vm.d'), NOW)).replaces).toEqual([]);
  expect((await send(site, subject, NOW)).replaces).toMatchObject([
    { rollout: `rollout-${id}`, extent: 'committed', ...naming('vm.a') },
  ]);
});

test('a change does not name a committed rollout that waits only for nodes that are off', async () => {
  const site = await aSite();
  site.node('n3').switchOff();
  await site.pass(120);
  await site.secondsUntil(await site.submit(), 'complete');
  expect((await send(site, sysctl('2'), NOW)).replaces).toEqual([]);
});

test('assigning a node to its own virtual cluster takes back its open move', async () => {
  const site = await slowSite();
  const { sequence } = await send(site, move({ vclusterId: 'other' }), { waves: '100%' });
  expect((await send(site, move({ nodeIds: ['n2'], vclusterId: 'lab' }), NOW)).replaces).toEqual([]);
  expect((await send(site, move({ vclusterId: 'lab' }), NOW)).replaces).toMatchObject([
    { rollout: `rollout-${sequence}`, extent: 'whole' },
  ]);
  expect([site.state.rollouts.active, site.state.assignment('n1')]).toEqual([[], 'lab']);
});

test('setting a group to its committed nodes takes back its open change', async () => {
  const site = await slowSite();
  await send(site, group('g', ['n1']), NOW);
  await send(site, change({ values: [{ scope: { Group: 'g' }, state_delta: aDelta(SYSCTL) }] }), NOW);
  expect(await send(site, group('g', ['n1', 'n2']))).toMatchObject({ outcome: 'rollout' });
  await send(site, group('g', ['n1']), NOW);
  expect(site.state.rollouts.active).toEqual([]);
});
