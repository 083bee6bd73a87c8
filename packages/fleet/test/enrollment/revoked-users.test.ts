/** A revocation ends what its user has left unfinished, and nothing of other users. */
import { Readable } from 'node:stream';
import { journal } from '@pact-journal/journal-proto';
import { certifiedPrincipal } from '@pact-journal/journal-state/internal/names';
import { anEmergencyStart, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { ADMIN, aSite, checks, hasJob, SYSCTL, type Site } from '../site.ts';

const EVE = aUser(certifiedPrincipal('eve'));

async function revoke({ group }: Site, name = 'eve', user = ADMIN) {
  const request = journal.RevokeUserRequest.create({ name, message: 'lost laptop' });
  const { sequence, unfinished } = await group.leader.call(
    user,
    journal.UserServiceDefinition.revokeUser,
    request,
  );
  return { sequence, lines: unfinished?.texts };
}

async function slowSite() {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  for (const name of ['n1', 'n2']) site.node(name).follow(checks('checking'));
  return site;
}

test('a revoked user loses their connections and can no longer commit', async () => {
  const site = await aSite();
  const revokedAtEnd: boolean[] = [];
  site.group.leader.host.security.endRevoked = () =>
    void revokedAtEnd.push(site.state.registry.isRevokedUser(EVE.principal));
  const { lines, sequence } = await revoke(site);
  expect([lines, revokedAtEnd]).toEqual([[], [true]]);
  expect(JSON.stringify([...site.state.entries({})].find((each) => each.sequence === sequence))).toContain(
    'lost laptop',
  );
  await expect(site.submit(SYSCTL, {}, EVE)).rejects.toThrow('revoked');
});

test('a revocation that arrives in a snapshot ends the connections too', async () => {
  const [leader, follower] = [await aSite({ nodes: [] }), await aSite({ nodes: [] })];
  await revoke(leader);
  const { host } = follower.group.leader;
  const revokedAtEnd: boolean[] = [];
  host.security.endRevoked = () =>
    void revokedAtEnd.push(follower.state.registry.isRevokedUser(EVE.principal));
  const { sections } = leader.group.leader.host.machine.snapshot();
  await host.machine.restore(
    Readable.from(sections.map((each) => ({ key: each.key, records: Readable.from([...each.records()]) }))),
  );
  expect(revokedAtEnd).toEqual([true]);
});

test.each([
  ['the user', EVE, 'eve is your own name'],
  ['an operator', aUser('ops@example.org', 'pact-ops-lab'), 'pact-platform-admin'],
])('%s cannot revoke a user', async (_, user, reason) => {
  const site = await aSite();
  await expect(revoke(site, 'eve', user)).rejects.toThrow(reason);
  expect(site.state.registry.isRevokedUser(EVE.principal)).toBe(false);
});

test('the open rollout of the user is undone, which releases the one behind it', async () => {
  const site = await slowSite();
  const id = await site.submit(SYSCTL, {}, EVE);
  await site.secondsUntil(id, 'wave');
  const queued = await site.submit({ kernel: { 'vm.a': '2' } }, { queue: true });
  const { lines } = await revoke(site);
  const { ended_by, state } = await site.status(id);
  expect(state).toBe('undone');
  expect(lines).toEqual([
    `rollout-${String(id)} (vcluster lab) is reverted with entry ${String(ended_by)}`,
    `this releases the queued rollout-${String(queued)} of another user`,
  ]);
});

test('a queued rollout of the user is undone too', async () => {
  const site = await slowSite();
  const ids = [
    await site.submit(SYSCTL, {}, EVE),
    await site.submit({ kernel: { 'vm.a': '2' } }, { queue: true }, EVE),
    await site.submit({ kernel: { 'vm.a': '3' } }, { queue: true }),
  ];
  await revoke(site);
  const states = await Promise.all(ids.map(async (id) => (await site.status(id)).state));
  expect(states).toEqual(['undone', 'undone', 'running']);
});

test('a committed rollout of the user reaches no further nodes', async () => {
  const site = await aSite();
  site.node('n3').follow(hasJob);
  const id = await site.submit(SYSCTL, { drain: true }, EVE);
  await site.secondsUntil(id, 'complete');
  const { lines } = await revoke(site);
  const { catch_up, ended_by } = await site.status(id);
  expect(catch_up).toBe('paused');
  expect(lines).toEqual([
    expect.stringContaining(`paused: revert it with "pact-journal rollback --change ${String(ended_by)}"`),
  ]);
});

test('the rollout of another user continues', async () => {
  const site = await slowSite();
  const id = await site.submit(SYSCTL, {}, aUser(certifiedPrincipal('bob')));
  expect((await revoke(site)).lines).toEqual([]);
  await site.pass(5);
  expect(site.steps(id)).toEqual(['wave n1']);
});

test('only the open requests of the user are denied', async () => {
  const site = await aSite({ policy: { two_person_approval: true } });
  const own = await site.submit(SYSCTL, {}, EVE);
  const other = await site.submit({ kernel: { 'vm.b': '1' } });
  expect((await revoke(site)).lines).toEqual([`request ${String(own)} is denied`]);
  expect(site.state.approvals(site.state.clock).map(({ sequence }) => sequence)).toEqual([other]);
});

test('an emergency of the user continues, and the response shows how to end it', async () => {
  const site = await aSite();
  const author = anIdentity({ principal: EVE.principal });
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n1' }, { author }) });
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n2' }) });
  expect((await revoke(site)).lines).toEqual([expect.stringContaining('emergency end --node n1')]);
  expect(site.state.emergencies(site.state.clock)).toHaveLength(2);
});
