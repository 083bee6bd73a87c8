/** What the header of its bundle tells a waiting node to do. */
import { withAcceptedLosses } from '@pact-journal/journal-state/internal/signs';
import { anEmergencyEnd, anEmergencyStart } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { ADMIN, aSite, checks, hasJob, SYSCTL } from '../site.ts';
import { declare, twoClusters } from './http.ts';

test.each([
  [{ enforcement_mode: 'enforce' }, { mode: 'enforce' }],
  [{ manage_packages: true }, { managesPackages: true }],
  [{ record_sessions: ['wheel'] }, { recordedGroups: ['wheel'] }],
  [{ ignored_signs: ['port:22'] }, { ignoredSigns: ['port:22'] }],
  [{ required_checks: ['login'] }, { requiredChecks: ['login'] }],
])('the policy %j reaches only its own nodes, at once', async (policy, expected) => {
  const site = await twoClusters();
  await site.setPolicy(policy);
  await site.pass(1);
  expect(site.node('n1').header).toMatchObject(expected);
  expect(site.node('m1').follow().header).not.toMatchObject(expected);
});

test('an emergency reaches only its node, and so does its end', async () => {
  const site = await twoClusters({ enforcement_mode: 'enforce' });
  const modesAfter = async (entry: ReturnType<typeof anEmergencyStart>) => {
    await site.commit({ type: 'AppendEntry', entry });
    await site.pass(1);
    return ['n1', 'n2', 'm1'].map((name) => site.node(name).header?.mode);
  };
  expect(await modesAfter(anEmergencyStart({ Node: 'n1' }))).toEqual(['emergency', 'enforce', 'observe']);
  expect(await modesAfter(anEmergencyEnd({ Node: 'n1' }))).toEqual(['enforce', 'enforce', 'observe']);
});

test.each<[Parameters<typeof declare>[1], string[]]>([
  [{ Node: 'n2' }, ['n2']],
  [{ VCluster: 'lab' }, ['n1', 'n2']],
  ['Global', ['n1', 'n2', 'm1']],
])('a commit for %j ends the waits of %j', async (scope, expected) => {
  const site = await twoClusters();
  await declare(site, 'Global', { kernel: { 'vm.b': '1' } });
  const sequence = await declare(site, scope, SYSCTL);
  expect(['n1', 'n2', 'm1'].filter((name) => site.node(name).header?.sequence === sequence)).toEqual(
    expected,
  );
});

test('a node that has moved gets its new virtual cluster', async () => {
  const site = await twoClusters();
  await declare(site, { VCluster: 'ml' }, SYSCTL);
  await site.assign('n1', 'ml');
  await site.pass(1);
  expect(site.node('n1').header?.vcluster).toBe('ml');
});

test('a node is checked for the items of its wave, and for none after it has passed', async () => {
  const site = await twoClusters();
  await declare(site, 'Global', { kernel: { 'vm.b': '1' } });
  const [canary, next] = ['n1', 'n2'].map((name) => site.node(name).follow(checks('checking')));
  const id = await site.submit(SYSCTL, { healthy_seconds: 7 });
  await site.pass(2);
  expect(canary?.header).toMatchObject({
    peers: 1,
    rollout: { id, phase: 'try', healthySeconds: 7, isLive: true },
  });
  expect(canary?.header?.rollout?.names).toEqual(new Set(['kernel vm.a']));
  expect(next?.header?.rollout).toBeUndefined();
  canary?.follow(checks('passed'));
  await site.pass(2);
  expect(canary?.header).toMatchObject({ peers: 3, rollout: { id, phase: 'watch' } });
  expect(canary?.header?.rollout?.names).toEqual(new Set());
  await site.steer(id, 'abort');
  await site.pass(2);
  expect([canary?.header?.rollout, next?.header?.rollout]).toEqual([undefined, undefined]);
});

test('a node with a job gets the order to drain, and loses it with the abort', async () => {
  const site = await aSite({ nodes: ['n1'] });
  const node = site.node('n1').follow(hasJob);
  const id = await site.submit(SYSCTL, { drain: true });
  await site.pass(600);
  expect(node.header).toMatchObject({ turn: { task: 'drain' }, rollout: undefined });
  await site.steer(id, 'abort');
  await site.pass(2);
  expect(node.header?.turn?.task).not.toBe('drain');
});

test('a node of a rollout with a reboot learns which boot must end', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { reboot: true });
  await site.secondsUntil(id, 'wave n1');
  await site.pass(2);
  expect(site.node('n1').header?.reboot).toMatchObject({ id, boot: 'a1' });
});

test.each([
  [[], undefined],
  [['observer:job'], ['n1']],
])('with the accepted losses %j, the observer spares %j', async (losses, spared) => {
  const site = await aSite({ policy: { observers: ['login'] } });
  const observer = (await site.assign('login', 'login')).follow();
  await site.submit(SYSCTL, {}, ADMIN, withAcceptedLosses('tune', losses));
  await site.pass(2);
  const { observe: [before] = [], stamp } = observer.header ?? {};
  expect([before?.phase, before?.spared]).toEqual(['before', undefined]);
  await observer.requests.post('observed', `${before?.entry} ${stamp}\nworks login n1`);
  await site.pass(5);
  expect(observer.header?.observe?.map((order) => [order.phase, order.spared])).toEqual([['after', spared]]);
});

test('only an observer with Slurm support watches Slurm', async () => {
  const site = await twoClusters({ observers: ['m1'] });
  const watchersAfter = async (item: Parameters<typeof declare>[2]) => {
    await declare(site, 'Global', item);
    return ['n1', 'm1'].filter((name) => site.node(name).header?.watchesSlurm);
  };
  expect(await watchersAfter(SYSCTL)).toEqual([]);
  expect(await watchersAfter({ files: { '/etc/pact/slurm': await site.store('account=a') } })).toEqual([
    'm1',
  ]);
  const absent = { value: null, spec: { type: 'absent' } } as const;
  expect(await watchersAfter({ files: { '/etc/pact/slurm': absent } })).toEqual([]);
});
