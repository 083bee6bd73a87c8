/** A request can wait for its turn, for memory, for a change or for a template. Its permission can end in that time. */
import { encodeProgress, HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test, vi } from 'vitest';
import { boots } from '../../src/delivery/boots.ts';
import type { NodeRequest } from '../../src/host.ts';
import { send } from '../requests/http.ts';
import type { Site } from '../site.ts';
import { asNode, declare, http, twoClusters, VIEWER, type Sender } from './http.ts';

const N1 = asNode('n1');
/** Its output belongs to one node, so 34 boots use up the memory of one caller. */
const LARGE_TEMPLATE = `{{node.name}}${'x'.repeat(1_000_000)}`;
const LARGE_BOOTS_PER_CALLER = 34;
const BOOTS_PER_CALLER = 512;
/** A boot starts a timer with this delay when it begins to wait for memory. */
const MEMORY_WAIT_MS = 20_000;
const SOON = { interval: 5, timeout: 60_000 };

const revoke = (site: Site) => site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n1' });
const move = (site: Site) =>
  site.commit({ type: 'AssignNode', author: anIdentity(), node_id: 'n1', vcluster_id: 'ml' });

/** Starts a boot behind earlier ones of the same caller. `finish` ends those, and returns the status of the waiting one. */
async function bootBehind(site: Site, identity: Sender, earlierCount: number) {
  const { host, parts } = site.group.leader;
  const member: { refusal?: string } = {};
  const { routes } = boots(
    { ...host, refusal: () => member.refusal },
    parts.boots,
    parts.enrollment.sessions,
  );
  const boot = (more: Partial<NodeRequest> = {}) =>
    send({ serve: (request) => void routes?.GET?.(Object.assign(request, more)) }, '/boot/n1.tar', {
      identity,
    });
  // A worker has the connections of the earlier boots, and their client reads nothing.
  let delegatedCount = 0;
  const delegate = () => (delegatedCount += 1) > 0;
  const earlier = Array.from({ length: earlierCount }, () => boot({ delegate }));
  await vi.waitUntil(() => delegatedCount === earlierCount, SOON);
  const waiting = boot();
  const finish = async () => {
    expect(waiting.received()?.status).toBeUndefined();
    for (const { close } of earlier) close();
    return (await waiting.response).status;
  };
  return { finish, member };
}

test('a boot that waits for its turn is refused if its node has left the virtual cluster of the viewer', async () => {
  const site = await twoClusters();
  const { finish } = await bootBehind(site, VIEWER, BOOTS_PER_CALLER);
  await move(site);
  expect(await finish()).toBe(403);
});

describe('a boot that waits for memory', () => {
  async function waitingBoot(identity: Sender) {
    const site = await twoClusters();
    const file = { value: await site.store(LARGE_TEMPLATE), spec: { template: true } } as const;
    await declare(site, { Node: 'n1' }, { files: { '/etc/large': file } });
    const timers = vi.spyOn(site.timers, 'setTimer');
    const boot = await bootBehind(site, identity, LARGE_BOOTS_PER_CALLER);
    await vi.waitUntil(() => timers.mock.calls.some(([delayMs]) => delayMs === MEMORY_WAIT_MS), SOON);
    return { ...boot, site };
  }

  test('is served when the earlier boots have ended', async () => {
    const { finish } = await waitingBoot(N1);
    expect(await finish()).toBe(200);
  });

  test.each([
    ['its node was revoked', N1, revoke],
    ['its node has left the virtual cluster of the viewer', VIEWER, move],
  ])('is refused if %s in the meantime', async (_, sender, change) => {
    const { finish, site } = await waitingBoot(sender);
    await change(site);
    expect(await finish()).toBe(403);
  });

  test('is refused if the member has stopped serving boots in the meantime', async () => {
    const { finish, member } = await waitingBoot(N1);
    member.refusal = 'this member was removed';
    expect(await finish()).toBe(503);
  });
});

describe('a node that waits for its next bundle', () => {
  test.each<[string, (site: Site) => unknown, number]>([
    ['gets it after a commit', () => undefined, 200],
    ['does not get it after its revocation', revoke, 412],
    [
      'does not get it after its certificate was replaced',
      (site) => Object.assign(site.group.leader.host.security, { isCurrent: () => false }),
      412,
    ],
  ])('%s', async (_, change, status) => {
    const site = await twoClusters();
    site.node('n1').switchOff();
    const { view } = site.group.leader.parts.boots;
    const progress = encodeProgress({ stamp: view.stamp('n1'), applied: view.sequence, problems: [] });
    const wait = send(site.group.leader, '/boot/n1/changes', {
      identity: N1,
      headers: { ...progress, [HEADERS.answer]: 'bundle' },
    });
    await site.pass(1);
    expect(wait.received()).toBeUndefined();
    await change(site);
    await declare(site, { VCluster: 'lab' }, { kernel: { 'vm.a': '1' } });
    expect((await wait.response).status).toBe(status);
  });
});

test.each([
  ['is revoked', N1, revoke],
  ['leaves the virtual cluster of the viewer', VIEWER, move],
])('a boot is refused if its node %s while its templates render', async (_, sender, change) => {
  const site = await twoClusters();
  expect((await http(site, sender, 'n1/bundle')).status).toBe(200);
  const { view } = site.group.leader.parts.boots;
  const prepare = view.prepareBundle.bind(view);
  view.prepareBundle = (...node) => change(site).then(() => prepare(...node));
  expect((await http(site, sender, 'n1/bundle')).status).toBe(403);
});

test('a cache gets no part of a node that is revoked while its templates render', async () => {
  const site = await twoClusters();
  await declare(site, { VCluster: 'lab' }, { files: { '/etc/motd': await site.store('welcome') } });
  const [, hash = ''] = /^part ([\da-f]{64})/mu.exec((await http(site, N1, 'n1/bundle')).text) ?? [];
  const fetchPart = () => http(site, undefined, `/parts/${hash}`, { headers: { 'pact-node': 'n1' } });
  expect((await fetchPart()).status).toBe(200);
  const { view } = site.group.leader.parts.boots;
  const prepare = view.prepare.bind(view);
  view.prepare = (...node) => revoke(site).then(() => prepare(...node));
  expect((await fetchPart()).status).toBe(404);
});
