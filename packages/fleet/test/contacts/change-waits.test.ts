/** When and how a member ends the long poll of a node. */
import { encodeProgress, HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { ChangeWaits, waitMsOf } from '../../src/contacts/change-waits.ts';
import { send } from '../requests/http.ts';
import { aSite, SYSCTL } from '../site.ts';
import { poll } from './nodes.ts';

test.each<[Parameters<typeof aCommit>[0], number | undefined]>([
  [{ Node: 'n1' }, 412],
  [{ VCluster: 'lab' }, 412],
  ['Global', 412],
  [{ Node: 'n2' }, undefined],
  [{ VCluster: 'ml' }, undefined],
])('after a commit for %j, the wait of n1 has the status %s', async (scope, status) => {
  const site = await aSite();
  const wait = poll(site);
  await site.commit({ type: 'AppendEntry', entry: aCommit(scope, SYSCTL) });
  await site.pass(1);
  expect(wait.received()?.status).toBe(status);
});

test('a quiet wait ends after 45 seconds, and an outdated one at once', async () => {
  const site = await aSite();
  const wait = poll(site);
  await site.pass(44);
  expect(wait.received()).toBeUndefined();
  await site.pass(1);
  expect(wait.received()?.status).toBe(204);
  expect((await poll(site, { stamp: 'old' }).response).status).toBe(412);
});

test('a node can get its bundle as the response', async () => {
  const site = await aSite();
  const wait = poll(site, {}, { headers: { [HEADERS.answer]: 'bundle' } });
  await site.submit(SYSCTL, { now: true });
  expect((await wait.response).status).toBe(200);
});

test('a newer request ends the previous one, and a member that stops ends all', async () => {
  const site = await aSite();
  const [older, newer] = [poll(site), poll(site)];
  expect([older.received()?.status, newer.received()]).toEqual([409, undefined]);
  await site.group.stopMember(1);
  expect(newer.received()).toMatchObject({
    status: 503,
    text: expect.stringContaining('try another member'),
  });
});

test.each([
  [1, 300, 45_000],
  [10_000, 300, 100_000],
  [10_000, 60, 60_000],
  [10_000, undefined, 45_000],
  [100_000, 300, 240_000],
])('with %d open waits, a node that allows %s seconds waits %d ms', (open, allowed, waitMs) => {
  expect(waitMsOf(open, allowed)).toBe(waitMs);
});

test('a full member refuses further nodes, and one that must not serve nodes ends their waits', async () => {
  const site = await aSite();
  let refusal: string | undefined = undefined;
  const { view } = site.group.leader.parts.boots;
  const waits = new ChangeWaits({
    view,
    timers: site.timers,
    onNews: () => undefined,
    refusal: () => refusal,
    waitsMax: 1,
  });
  onTestFinished(() => waits.close());
  const wait = (name: string) =>
    send(
      { serve: (request) => void waits.serve(request, name, { sendBundle: undefined, getsPings: false }) },
      '',
      {
        headers: encodeProgress({ stamp: view.stamp(name), applied: view.sequence, problems: [] }),
      },
    );
  wait('n1');
  expect(wait('n2').received()).toMatchObject({
    status: 503,
    text: expect.stringContaining('max_subscribers'),
  });
  const rebooted = wait('n1');
  expect(rebooted.received()).toBeUndefined();
  rebooted.close();
  await site.pass(1);
  const admitted = wait('n2');
  expect(admitted.received()).toBeUndefined();
  refusal = 'the member was removed';
  expect(wait('n2').received()?.text).toContain(refusal);
  await site.pass(44);
  expect(admitted.received()?.text).toContain(refusal);
});

test('a node that moves to another virtual cluster gets its bundle again', async () => {
  const site = await aSite();
  const wait = poll(site);
  await site.commit({ type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml', author: anIdentity() });
  expect((await wait.response).status).toBe(412);
});
