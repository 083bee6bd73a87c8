/** The contents of files on a secured server: who can store them, and who can read them. */
import { Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { journal, newEntryToWire, scopeToWire } from '@pact-journal/journal-proto';
import type { Scope } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const KEY = '-----BEGIN PRIVATE KEY-----\nMIIE\n';
const ML: Scope = { VCluster: 'ml' };

let cluster: SecuredCluster;
let files: journal.FileServiceClient;
let asNode1: journal.FileServiceClient;
let asNode2: journal.FileServiceClient;
let admin: Metadata;
let ops: Metadata;
let viewer: Metadata;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  const { grpc } = cluster.only;
  files = new journal.FileServiceClient(grpc, cluster.channel());
  asNode1 = new journal.FileServiceClient(grpc, cluster.channel(cluster.identity('node-node-1/client')));
  asNode2 = new journal.FileServiceClient(grpc, cluster.channel(cluster.identity('node-node-2/client')));
  admin = await cluster.as('pact-platform-admin');
  ops = await cluster.as('pact-ops-ml');
  viewer = await cluster.as('pact-viewer-ml');
  const nodes = new journal.NodeServiceClient(grpc, cluster.channel());
  for (const nodeId of ['node-1', 'node-2']) {
    const request = { nodeId, vclusterId: 'ml', author: undefined, message: undefined };
    expect(await ask(nodes.assignNode.bind(nodes), request, admin)).toHaveProperty('sequence');
  }
  nodes.close();
});
afterAll(async () => {
  for (const client of [files, asNode1, asNode2]) client.close();
  await cluster.stop();
});

type Method<Request, Response> = (
  request: Request,
  metadata: Metadata,
  callback: (error: ServiceError | null, response: Response) => void,
) => unknown;

type Answer<Response> = Response | { readonly code: status; readonly details: string };

/** Returns the answer, or the status of the refusal. */
function ask<Request, Response>(
  method: Method<Request, Response>,
  request: Request,
  metadata = new Metadata(),
): Promise<Answer<Response>> {
  return new Promise((resolve) => {
    method(request, metadata, (error, response) => {
      resolve(error === null ? response : { code: error.code, details: error.details });
    });
  });
}

const store = (
  content: string,
  who: Metadata,
  over: Partial<journal.StoreContentRequest> = {},
): Promise<Answer<journal.StoreContentResponse>> => {
  const request = { content: Buffer.from(content), author: undefined, secret: false, path: '', ...over };
  return ask<journal.StoreContentRequest, journal.StoreContentResponse>(
    files.storeContent.bind(files),
    request,
    who,
  );
};

const get = (scope: Scope, path: string, who?: Metadata, client = files) =>
  ask(client.getFile.bind(client), { scope: scopeToWire(scope), path }, who);

async function commit(scope: Scope, path: string, stored: object): Promise<void> {
  const hash = 'hash' in stored ? String(stored.hash) : '';
  expect(hash).toMatch(/^sha256:/u);
  const entries = new journal.ConfigServiceClient(cluster.only.grpc, cluster.channel());
  const entry = newEntryToWire(aCommit(scope, { files: { [path]: hash } }));
  expect(await ask(entries.appendEntry.bind(entries), { entry }, ops)).toHaveProperty('sequence');
  entries.close();
}

it('can be stored by everyone who can commit, and read by everyone who can read the scope', async () => {
  await commit(ML, '/etc/motd', await store('welcome', ops));
  for (const who of [admin, ops, viewer])
    expect(await get(ML, '/etc/motd', who)).toMatchObject({ content: Buffer.from('welcome') });
  expect(await get({ Node: 'node-1' }, '/etc/motd', undefined, asNode1)).toMatchObject({
    content: Buffer.from('welcome'),
  });
  expect(await get(ML, '/etc/other', viewer)).toMatchObject({ code: status.NOT_FOUND });
  expect(await get({ VCluster: 'hpc' }, '/etc/motd', viewer)).toMatchObject({
    code: status.PERMISSION_DENIED,
  });
  expect(await store('x', viewer)).toMatchObject({ code: status.PERMISSION_DENIED });
});

it('are refused if they look like a secret, unless they are marked as one', async () => {
  const refusal = {
    code: status.INVALID_ARGUMENT,
    details: expect.stringContaining('looks like a secret') as string,
  };
  expect(await store(KEY, ops)).toMatchObject(refusal);
  expect(await store('0123456789', ops, { path: '/etc/munge/munge.key' })).toMatchObject(refusal);
  // The end of a long file is searched too.
  expect(await store(`${'# comment\n'.repeat(50_000)}${KEY}`, ops)).toMatchObject(refusal);
  expect(await store(KEY, ops, { secret: true })).toHaveProperty('hash');
  // Otherwise, the answer would tell which secrets the journal has.
  expect(await store(KEY, admin)).toMatchObject(refusal);
});

it('are public if they are empty, because many nodes have an empty file', async () => {
  const empty = await store('', admin, { secret: true });
  const find = files.findMissingContents.bind(files);
  expect(await ask(find, { hashes: ['hash' in empty ? empty.hash : ''] }, ops)).toEqual({ hashes: [] });
});

it('that are secret can be read only by administrators and by the nodes that have them', async () => {
  const stored = await store('secret of node 1', ops, { secret: true });
  await commit({ Node: 'node-1' }, '/etc/token', stored);
  await commit(ML, '/etc/token', await store('public', ops));
  const node1: Scope = { Node: 'node-1' };
  const secret = { content: Buffer.from('secret of node 1') };
  expect(await get(node1, '/etc/token', admin)).toMatchObject(secret);
  expect(await get(node1, '/etc/token', undefined, asNode1)).toMatchObject(secret);
  for (const who of [ops, viewer])
    expect(await get(node1, '/etc/token', who)).toMatchObject({ code: status.PERMISSION_DENIED });
  expect(await get(node1, '/etc/token', undefined, asNode2)).toMatchObject({
    code: status.PERMISSION_DENIED,
  });
  await commit(ML, '/etc/shared', stored);
  await commit({ Node: 'node-2' }, '/etc/shared', await store('own', ops));
  expect(await get(ML, '/etc/shared', undefined, asNode1)).toMatchObject(secret);
  expect(await get(ML, '/etc/shared', undefined, asNode2)).toMatchObject({ code: status.PERMISSION_DENIED });
});

it('that are secret cannot be declared on another node by their hash alone', async () => {
  const stored = await store('secret of node 2', admin, { secret: true });
  const hash = 'hash' in stored ? stored.hash : '';
  const entries = new journal.ConfigServiceClient(cluster.only.grpc, cluster.channel());
  const entry = newEntryToWire(aCommit({ Node: 'node-1' }, { files: { '/etc/stolen': hash } }));
  expect(await ask(entries.appendEntry.bind(entries), { entry }, ops)).toMatchObject({
    details: expect.stringContaining('the content of /etc/stolen is secret') as string,
  });
  entries.close();
  // Whoever knows the content can declare it.
  await commit({ Node: 'node-1' }, '/etc/known', await store('secret of node 2', ops));
});

it('that are secret look like missing ones', async () => {
  const hashes = await Promise.all(
    [store('known', ops), store('hidden', ops, { secret: true })].map(async (stored) => {
      const answer = await stored;
      return 'hash' in answer ? answer.hash : '';
    }),
  );
  const find = files.findMissingContents.bind(files);
  expect(await ask(find, { hashes: [...hashes, 'sha256:0'] }, ops)).toEqual({
    hashes: [hashes[1], 'sha256:0'],
  });
  expect(await ask(find, { hashes: Array<string>(501).fill('') }, ops)).toMatchObject({
    code: status.INVALID_ARGUMENT,
  });
});

it('can have 16 MiB', async () => {
  expect(await store('a'.repeat(16 * 1024 * 1024), ops)).toHaveProperty('hash');
  expect(await store('a'.repeat(16 * 1024 * 1024 + 1), ops)).toMatchObject({
    code: status.INVALID_ARGUMENT,
    details: 'content: has 16777217 bytes, but a file can have only 16777216',
  });
});

it('have keys that no user and no node can read', async () => {
  const channels = [cluster.channel(), cluster.channel(cluster.identity('node-node-1/client'))];
  for (const [at, channel] of channels.entries()) {
    const secrets = new journal.SecretServiceClient(cluster.only.grpc, channel);
    const answer = await ask(
      secrets.getSecretKey.bind(secrets),
      { keyId: '' },
      at === 0 ? admin : new Metadata(),
    );
    secrets.close();
    const members = new journal.MemberServiceClient(cluster.only.grpc, channel);
    const holdings = await ask(
      members.getHoldings.bind(members),
      { page: 0 },
      at === 0 ? admin : new Metadata(),
    );
    members.close();
    expect(holdings).toMatchObject({ code: status.PERMISSION_DENIED });
    expect(answer).toMatchObject({ code: status.PERMISSION_DENIED });
  }
});
