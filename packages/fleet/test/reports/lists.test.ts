/** Which nodes appear in the lists of hardware and of updates. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { fromJson, journal } from '@pact-journal/journal-proto';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { IncomingCall, type ResponseStream } from '@pact-journal/rpc-server';
import { expect, test } from 'vitest';
import { asNode, FACTS, http, twoClusters, VIEWER } from '../delivery/http.ts';
import { anInventory, SSL_FIX } from '../inventories.ts';
import { ADMIN, type Site } from '../site.ts';

const FRAME_HEADER_BYTES = 5;

/** Calls a method of the leader that streams its responses. */
async function read<Request, Response>(
  { group }: Site,
  user: typeof ADMIN,
  method: MethodDefinition<Request, Response>,
  request: Request,
) {
  const found = group.leader.methods[method.path];
  if (found?.type !== 'serverStream') throw new TypeError(`${method.path} streams no responses`);
  const responses: Response[] = [];
  const origin = {
    address: undefined,
    share: user,
    startedMs: 0,
    statusCode: undefined,
    onceClosed: () => undefined,
  };
  const stream: Pick<ResponseStream, 'end' | 'onceClosed' | 'write'> = {
    write: (frame) =>
      responses.push(method.responseDeserialize(Buffer.concat(frame).subarray(FRAME_HEADER_BYTES))) > 0,
    end: ({ message }) => expect(message).toBe(''),
    onceClosed: () => undefined,
  };
  const call = new IncomingCall(origin, { ':path': method.path }, user);
  await found.open(method.requestSerialize(request), call, stream as ResponseStream);
  return responses;
}

/** n1 lacks a security fix, m1 lacks another update, and n2 has all updates. n3 is revoked. */
async function reportingSite() {
  const site = await twoClusters();
  await site.assign('n3');
  const pending = { n1: [SSL_FIX], n2: [], n3: [SSL_FIX], m1: [{ name: 'passwd', from: '1', version: '2' }] };
  for (const [name, updates] of Object.entries(pending)) {
    await http(site, asNode(name), 'self/updates', {
      body: JSON.stringify(anInventory({ pending: updates })),
    });
    await http(site, asNode(name), 'self/report', { body: 'version 0', headers: { 'pact-facts': FACTS } });
  }
  await site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n3' });
  return site;
}

test('a viewer reads only the hardware in their virtual cluster, and a revoked node is left out', async () => {
  const site = await reportingSite();
  const groupsFor = async (user: typeof ADMIN) =>
    (await read(site, user, journal.HardwareServiceDefinition.listFacts, {})).flatMap(({ groups }) => groups);
  expect(await groupsFor(ADMIN)).toEqual([{ facts: FACTS, nodeIds: ['n1', 'n2', 'm1'] }]);
  expect(await groupsFor(VIEWER)).toEqual([{ facts: FACTS, nodeIds: ['n1', 'n2'] }]);
});

test('the list of updates follows the role and the filters', async () => {
  const site = await reportingSite();
  const statesFor = async (user: typeof ADMIN, fields: Partial<journal.ListUpdatesRequest> = {}) => {
    const request = { ...journal.ListUpdatesRequest.create(), ...fields };
    const responses = await read(site, user, journal.UpdateServiceDefinition.listUpdates, request);
    const groups = responses.map(({ group }) => fromJson<{ nodes: string; state: string }>(group, 'group'));
    return groups.map(({ nodes, state }) => `${nodes} ${state}`).sort();
  };
  expect(await statesFor(ADMIN)).toEqual(['m1 pending', 'n1 pending', 'n2 patched']);
  expect(await statesFor(VIEWER)).toEqual(['n1 pending', 'n2 patched']);
  expect(await statesFor(ADMIN, { nodeIds: ['n2'] })).toEqual(['n2 patched']);
  expect(await statesFor(ADMIN, { vclusterIds: ['ml'], onlySecurity: true })).toEqual(['m1 patched']);
  expect(await statesFor(ADMIN, { limit: 2 })).toHaveLength(2);
  // The update that n1 has reported also applies to n2.
  expect(await statesFor(ADMIN, { nodeIds: ['n2'], packageName: 'ssl' })).toEqual(['n2 outdated']);
});
