/** Who can steer a rollout, and what each role reads about it. */
import { status } from '@grpc/grpc-js';
import { fromJson, journal } from '@pact-journal/journal-proto';
import type { ChangeOverview } from '@pact-journal/journal-state/internal/effect';
import type { ListedRollout } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { declareSecret, OPERATOR, OUTSIDER, twoClusters, VIEWER } from '../delivery/http.ts';
import { ADMIN, checks, SYSCTL, type Site } from '../site.ts';
import { entry, send } from './requests.ts';

const { getOverview, listRollouts, steerRollout } = journal.RolloutServiceDefinition;
const PLAN = { healthy_seconds: 1, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };
const OUTPUT = 'services a.service: failed: the key is 1234';

const steer = ({ group }: Site, user: typeof ADMIN, sequence: number, action: string, message = '') =>
  group.leader.call(user, steerRollout, journal.SteerRolloutRequest.create({ sequence, action, message }));

async function list({ group }: Site, user: typeof ADMIN, request: journal.ListRolloutsRequest) {
  const { rollouts } = await group.leader.call(user, listRollouts, request);
  return rollouts.map((each) => fromJson<ListedRollout>(each, 'rollout'));
}

const start = (site: Site, user: typeof ADMIN, scope: Parameters<typeof aCommit>[0], fields = {}) =>
  send(site, entry(aCommit(scope, SYSCTL)), PLAN, fields, user);

async function openRollout() {
  const site = await twoClusters();
  site.node('n1').follow(checks('checking'));
  const id = await site.submit();
  await site.secondsUntil(id, 'wave n1');
  return { id, site };
}

async function failedRollout(site: Site) {
  site.node('n1').follow(checks('failed', OUTPUT));
  const id = await site.submit();
  await site.secondsUntil(id, 'undo');
  await site.status(id);
  return id;
}

test('an operator pauses, resumes and aborts a rollout in their own name', async () => {
  const { id, site } = await openRollout();
  const states = [];
  for (const action of ['pause', 'resume', 'abort']) {
    await steer(site, OPERATOR, id, action, 'too slow');
    states.push((await site.status(id)).state);
  }
  expect(states).toEqual(['paused', 'running', 'undone']);
  expect((await site.status(id)).reason).toBe('aborted by ops@example.org: too slow');
});

test.each([
  ['a viewer', VIEWER, 'abort', status.PERMISSION_DENIED],
  ['an operator of another virtual cluster', OUTSIDER, 'pause', status.PERMISSION_DENIED],
  ['an unknown action', ADMIN, 'complete', status.INVALID_ARGUMENT],
])('%s cannot steer a rollout', async (_, user, action, code) => {
  const { id, site } = await openRollout();
  await expect(steer(site, user, id, action)).rejects.toMatchObject({ code });
  expect((await site.status(id)).state).toBe('running');
});

test('a rollout is hidden from other virtual clusters', async () => {
  const { id, site } = await openRollout();
  expect(await list(site, VIEWER, { ended: 9 })).toMatchObject([{ sequence: id }]);
  expect(await list(site, OUTSIDER, { ended: 9 })).toEqual([]);
  await expect(list(site, OUTSIDER, { sequence: id, ended: 0 })).rejects.toMatchObject({
    code: status.NOT_FOUND,
  });
});

test('an operator sees only their own nodes in a global rollout and in its undo', async () => {
  const site = await twoClusters({ rollout: undefined });
  for (const name of ['n1', 'n2', 'm1']) site.node(name).follow(checks('checking'));
  const { sequence = -1 } = await start(site, ADMIN, 'Global');
  await site.pass(5);
  const textFor = async (user: typeof ADMIN) =>
    JSON.stringify(await list(site, user, { sequence, ended: 0 }));
  expect(await textFor(ADMIN)).toContain('m1');
  expect(await textFor(OPERATOR)).toContain('n[1-2]');
  expect(await textFor(OPERATOR)).not.toContain('m1');
  await site.steer(sequence, 'abort');
  expect((await site.status(sequence)).undo?.total).toBe(3);
  expect(await list(site, OPERATOR, { sequence, ended: 0 })).toMatchObject([{ undo: { total: 2 } }]);
});

test('the list has all open rollouts, and as many ended ones as requested', async () => {
  const { id, site } = await openRollout();
  const ended = [];
  for (const key of ['vm.b', 'vm.c']) {
    ended.push(await site.submit({ kernel: { [key]: '1' } }));
    await site.steer(ended.at(-1) ?? -1, 'abort');
  }
  const idsFor = async (count: number) =>
    (await list(site, ADMIN, { ended: count })).map(({ sequence }) => sequence);
  expect([await idsFor(0), await idsFor(1), await idsFor(9)]).toEqual([
    [id],
    [ended[1], id],
    [ended[1], ended[0], id],
  ]);
});

test('an operator starts a rollout in their own name, and only in their virtual cluster', async () => {
  const site = await twoClusters();
  await expect(start(site, OUTSIDER, { VCluster: 'lab' })).rejects.toMatchObject({
    code: status.PERMISSION_DENIED,
  });
  const { sequence = -1 } = await start(site, OPERATOR, { VCluster: 'lab' });
  expect((await site.status(sequence)).author).toBe(OPERATOR.principal);
});

test.each([false, true])(
  'a preview starts nothing, and reports whether it needs an approval: %s',
  async (wantsApproval) => {
    const site = await twoClusters({ two_person_approval: wantsApproval });
    const { entryCount } = site.state;
    const { outcome } = await start(site, ADMIN, { VCluster: 'lab' }, { dryRun: true });
    expect([outcome, site.state.entryCount]).toEqual([wantsApproval ? 'approval' : 'rollout', entryCount]);
  },
);

test('the overview names a reverted change only to those who may read it', async () => {
  const site = await twoClusters();
  await failedRollout(site);
  const troublesFor = async (user: typeof ADMIN) => {
    const { overview } = await site.group.leader.call(user, getOverview, {});
    return fromJson<ChangeOverview>(overview, 'overview').changes.map(({ trouble }) => trouble);
  };
  expect([await troublesFor(OPERATOR), await troublesFor(OUTSIDER)]).toEqual([['reverted'], []]);
});

test('the output of a failed node stays out of the entries, and can be erased', async () => {
  const site = await twoClusters();
  const id = await failedRollout(site);
  const entries = JSON.stringify([...site.state.entries({})]);
  expect(entries).not.toContain('1234');
  expect(JSON.stringify(await list(site, OPERATOR, { ended: 1 }))).toContain(OUTPUT);
  const [, hash = ''] = /\(output: (sha256:\w+)\)/u.exec(entries) ?? [];
  expect(site.state.contentAccess(hash)).toBe('secret');
  await site.commit({ type: 'EraseContent', author: anIdentity(), hash });
  expect(JSON.stringify(await site.status(id))).toContain('the output was erased');
});

test('only the outputs that are newer than a secret can quote it, until they are erased', async () => {
  const site = await twoClusters();
  const { outputs } = site.group.leader.parts;
  await failedRollout(site);
  const secret = await declareSecret(site);
  expect(await outputs.quoting(secret)).toEqual([]);
  const later = await failedRollout(site);
  const hashes = await outputs.quoting(secret);
  expect(hashes).toHaveLength(1);
  for (const hash of hashes) await site.commit({ type: 'EraseContent', author: anIdentity(), hash });
  expect(JSON.stringify(await site.status(later))).toContain('the output was erased');
  expect(await outputs.quoting(secret)).toEqual([]);
});

test('only an administrator reads the output of a node that had secrets then', async () => {
  const site = await twoClusters();
  await declareSecret(site);
  const id = await failedRollout(site);
  await site.assign('n1', 'ml');
  expect(JSON.stringify(await site.status(id))).toContain(OUTPUT);
  const both = { ...OPERATOR, roles: [...OPERATOR.roles, ...OUTSIDER.roles] };
  const shown = JSON.stringify(await list(site, both, { sequence: id, ended: 1 }));
  expect(shown).toContain('only administrators see the output');
  expect(shown).not.toContain('1234');
});
