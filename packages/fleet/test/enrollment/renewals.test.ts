/** Which certificates are valid after a renewal, on one member and on the others. */
import { status } from '@grpc/grpc-js';
import { journal, toJson } from '@pact-journal/journal-proto';
import { anIdentity, anOperation } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { asNode } from '../requests/http.ts';
import {
  certificateIn,
  certificateRequest,
  enrolledSite,
  OTHER_MAC,
  outcomeOf,
  registeredSite,
  REGISTRY,
  serialIn,
  STRANGER,
  type Enrolled,
} from './machines.ts';

const MEMBER = { kind: 'member', memberId: 2, expiresAtMs: Infinity } as const;

describe.each([
  ['with a pinned address', {}],
  ['without a pin', STRANGER],
])('a node %s', (_, source) => {
  async function renewedSite() {
    const registry = await registeredSite();
    const body = certificateRequest();
    const enrolled = await registry.enroll(source);
    const renewed = await registry.renew(serialIn(enrolled), { body });
    return { ...registry, body, enrolled, renewed, first: serialIn(enrolled), second: serialIn(renewed) };
  }

  test('keeps only its previous certificate after a renewal, and the new one ends later', async () => {
    const { accepted, enrolled, first, inspect, renew, renewed, second, site } = await renewedSite();
    expect(accepted()).toEqual([second, first]);
    expect(Date.parse(certificateIn(renewed).validTo) - Date.parse(certificateIn(enrolled).validTo)).toBe(
      1000,
    );
    const third = serialIn(await renew(second));
    await site.pass(1);
    expect([accepted(), (await inspect()).certSerial]).toEqual([[third, second], third]);
  });

  test('can renew its previous certificate again only for the same key', async () => {
    const { accepted, body, first, renew } = await renewedSite();
    expect((await renew(first)).status).toBe(404);
    const repeated = serialIn(await renew(first, { body }));
    expect(accepted()).toEqual([repeated, first]);
  });

  test('cannot renew after it was decommissioned', async () => {
    const { decommission, renew, second } = await renewedSite();
    await decommission();
    expect((await renew(second)).text).not.toContain('CERTIFICATE');
  });

  test('gets a renewal before its commit only if it could enroll again after a loss', async () => {
    const { first, inspect, second } = await renewedSite();
    expect((await inspect()).certSerial).toBe(source === STRANGER ? second : first);
  });
});

test('a renewal over gRPC is committed first, and a node cannot renew the certificate of another', async () => {
  const { call, enroll, first, inspect, register } = await enrolledSite();
  await register('n2', OTHER_MAC);
  await enroll({ headers: { 'mac-address': OTHER_MAC } });
  const request = { currentCertSerial: first, csr: certificateRequest() };
  await expect(call(REGISTRY.renewCert, request, asNode('n2'))).rejects.toThrow('node n2 has another serial');
  const { certSerial } = await call(REGISTRY.renewCert, request, asNode('n1'));
  expect((await inspect()).certSerial).toBe(certSerial);
});

test('the ninth renewal before a commit must wait for 10 seconds', async () => {
  const { first, renew, site } = await enrolledSite();
  let serial = first;
  for (let count = 0; count < 8; count += 1) serial = serialIn(await renew(serial));
  expect(await renew(serial)).toMatchObject({ status: 503, headers: { 'retry-after': '10' } });
  await site.pass(1);
  expect((await renew(serial)).status).toBe(200);
});

test('a member that stops commits its certificates first, and issues no further ones', async () => {
  const { enroll, inspect, site } = await enrolledSite();
  const serial = serialIn(await enroll());
  const { enrollment, features } = site.group.leader.parts;
  await features.find((each) => Object.is(each, enrollment))?.stop?.();
  expect((await inspect()).certSerial).toBe(serial);
  expect((await enroll()).status).toBe(503);
});

test('a certificate that waits for its commit is invalid after a new registration', async () => {
  const { accepted, audited, decommission, enroll, register, site } = await enrolledSite();
  const old = serialIn(await enroll());
  await decommission();
  await register('n1', OTHER_MAC);
  const serial = serialIn(await enroll({ headers: { 'mac-address': OTHER_MAC } }));
  await site.pass(1);
  expect(accepted()).toEqual([serial]);
  expect(audited('enrolled').at(-1)).toMatch(new RegExp(`${old}.*invalid by now`, 'u'));
});

test('a record that reaches the leader again after the next enrollment is in the audit log once', async () => {
  const { accepted, audited, call, enroll, site } = await enrolledSite();
  const { changeRegistry, listIssued } = journal.MemberServiceDefinition;
  await enroll();
  const record = await call(listIssued, { nodeId: 'n1' }, MEMBER);
  const newest = serialIn(await enroll());
  await site.pass(1);
  await call(changeRegistry, record, MEMBER);
  expect([audited('enrolled').length, accepted()]).toEqual([3, [newest]]);
});

test('a late record of a renewal does not end the certificate that its repetition got', async () => {
  const { accepted, call, first, renew, site } = await enrolledSite();
  const { changeRegistry, listIssued } = journal.MemberServiceDefinition;
  const body = certificateRequest();
  await renew(first, { body });
  const { command } = await call(listIssued, { nodeId: 'n1' }, MEMBER);
  const repeated = serialIn(await renew(first, { body }));
  await site.pass(1);
  await call(changeRegistry, { command }, MEMBER);
  expect(accepted()).toEqual([repeated, first]);
});

test.each([
  { type: 'RevokeNode', node_id: 'n1', author: anIdentity() },
  { type: 'AssignNode', node_id: 'n1', vcluster_id: 'lab', author: anIdentity() },
  { type: 'RecordOperation', operation: anOperation('1') },
])('a member cannot send $type to the leader', async (command) => {
  const { call } = await registeredSite();
  const sent = call(journal.MemberServiceDefinition.changeRegistry, { command: toJson(command) }, MEMBER);
  await expect(sent).rejects.toMatchObject({
    code: status.INVALID_ARGUMENT,
    message: `command: members cannot send ${command.type}`,
  });
});

describe('with three members', () => {
  const followersOf = ({ site }: Pick<Enrolled, 'site'>) =>
    [1, 2, 3].filter((id) => site.group.member(id) !== site.group.leader);

  test('a follower issues certificates, and passes on the refusals of the leader', async () => {
    const registry = await registeredSite({ members: 3 });
    const { enroll, inspect, renew } = registry;
    const [memberId = 0] = followersOf(registry);
    const serial = serialIn(await enroll({ ...STRANGER, memberId }));
    expect((await inspect()).certSerial).toBe(serial);
    expect(await renew('ff', { memberId })).toMatchObject({
      status: 404,
      text: expect.stringContaining('another serial'),
    });
  });

  test('a member accepts a certificate that waits on another member, but no unknown one', async () => {
    const registry = await enrolledSite({ members: 3 });
    const { accepted, audited, enroll, site } = registry;
    const [memberId = 0] = followersOf(registry);
    const { issued } = site.group.leader.parts.enrollment;
    const serial = serialIn(await enroll({ memberId }));
    await site.group.run(issued.find('n1', serial));
    expect(accepted()).toEqual([serial]);
    await site.group.run(issued.find('n1', 'ff'));
    await site.pass(1);
    expect([accepted(), audited('enrolled').length]).toEqual([[serial], 2]);
  });

  test('a node that is connected to a follower is protected on the leader', async () => {
    const registry = await enrolledSite({ members: 3 });
    const { decommission, enroll, inspect, site } = registry;
    (await site.assign('n1')).follow(undefined, followersOf(registry)[0]);
    await site.commit({
      type: 'MarkNodes',
      state: 'Inactive',
      nodes: [{ node_id: 'n1', last_seen: site.group.leader.host.now() }],
    });
    expect(await inspect()).toMatchObject({ enrollmentState: 'Inactive', activeSessions: 1 });
    expect(outcomeOf(await enroll(STRANGER))).toBe('409 ALREADY_ACTIVE');
    await expect(decommission()).rejects.toThrow('1 open sessions');
    await site.pass(6);
    expect(registry.audited('refused')).toHaveLength(1);
  });

  test('root on a node enrolls without a majority, and the record follows', async () => {
    const { enroll, inspect, site } = await enrolledSite({ members: 3 });
    const { group } = site;
    const memberId = group.leader.host.group.node.id;
    const others = followersOf({ site });
    for (const id of others) await group.stopMember(id);
    const serial = serialIn(await enroll({ memberId }));
    for (const id of others) await group.restart(id);
    await site.pass(5);
    expect((await inspect()).certSerial).toBe(serial);
  });
});
