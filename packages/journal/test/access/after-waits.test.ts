/** A call can wait for commits, or for its client. The permission of its caller can end in that time. */
import { once } from 'node:events';
import { Readable } from 'node:stream';
import {
  Client,
  credentials,
  Metadata,
  status,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal, policy, scopeToWire, stream } from '@pact-journal/journal-proto';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import { anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { RpcServer, type ResponseStream, type ServerStreamMethod } from '@pact-journal/rpc-server';
import { describe, expect, it, onTestFinished } from 'vitest';
import { bootFeature } from '../../src/boots/boot-feature.ts';
import { journalFeature } from '../../src/journal-feature.ts';
import { ReadGate } from '../../src/rpc/read-gate.ts';
import { RpcHost } from '../../src/rpc/rpc.ts';
import { aCall, aNode, aSite, DENIED, LAB, OPERATOR, requestOf, VAULT, VIEWER, type Site } from './site.ts';

const { getNode } = journal.NodeServiceDefinition;
const { listDeclarations } = journal.JournalQueryServiceDefinition;
const author = anIdentity();
const BOOTS_PER_CALLER = 512;
const ON_LAB1 = { scope: scopeToWire({ Node: 'lab1' }) };

const moveAway = (site: Site) => site.move('lab1', 'vault');
const revokeViewer = (site: Site) => site.run({ type: 'RevokeUser', author, name: 'vera' });
const revokeNode = (site: Site) => site.run({ type: 'RevokeNode', author, node_id: 'lab1' });

/** The member gets the move in a snapshot, so no entry announces it. */
async function moveInSnapshot({ member }: Site) {
  const leader = await aSite();
  await moveAway(leader);
  const { sections } = leader.member.machine.snapshot();
  await member.machine.restore(
    Readable.from(sections.map((each) => ({ key: each.key, records: Readable.from([...each.records()]) }))),
  );
}

/** The member is behind: it applies these commits only when it next catches up. */
function lagBy({ member: { group } }: Site, commits: () => Promise<unknown>): void {
  const { node } = group;
  const read = node.linearizableRead.bind(node);
  node.linearizableRead = async (...options) => {
    node.linearizableRead = read;
    await commits();
    return read(...options);
  };
}

describe('a member that catches up', () => {
  it.each([
    ['lab', 'new'],
    ['vault', DENIED],
  ])('shows a viewer a new node of %s only if that is their virtual cluster', async (vcluster, expected) => {
    const site = await aSite();
    lagBy(site, () => site.move('new', vcluster));
    expect(await site.read(VIEWER, getNode, { nodeId: 'new' })).toContain(expected);
  });

  it('checks the caller of a linearizable read against the newest state', async () => {
    const headers = { [reads.MODE_KEY]: 'linearizable' };
    const [first, second] = [await aSite(), await aSite()];
    for (const site of [first, second]) lagBy(site, () => moveAway(site));
    expect(await first.read(VIEWER, getNode, { nodeId: 'lab1' }, headers)).toBe(DENIED);
    expect(await second.read(VIEWER, listDeclarations, ON_LAB1, headers)).toBe(DENIED);
  });

  it('as a follower, checks an approver again when the request has arrived', async () => {
    const site = await aSite();
    const { member, state } = site;
    const protecting = aPolicy('vault', { two_person_approval: true });
    await site.run({ type: 'SetPolicy', author, vcluster_id: 'vault', policy: protecting });
    const readGate = new ReadGate({ ...member, raft: () => member.group.node.status(), entryCount: () => 0 });
    const rpc = new RpcHost({ ...member, leads: () => false, readGate, requestSizeBytesMax: 1024 });
    const { decideApproval } = policy.PolicyServiceDefinition;
    const { methods } = journalFeature({ ...member, rpc }, () => Promise.resolve(new Map()));
    Object.assign(site.methods, methods);
    lagBy(site, () => site.commit(VAULT, { kernel: { 'vm.a': '1' } }));
    const decision = { approvalId: String(state.entryCount), decision: 'approved' };
    expect(await site.read(OPERATOR, decideApproval, decision)).toBe(DENIED);
    expect(state.approvals(member.now())).toHaveLength(1);
  });
});

describe('a listing', () => {
  const PAGES = [{ declarations: [] }, { declarations: [] }];

  /** Returns the number of messages that the viewer gets, and the status. With `whileFull`, the client reads slowly. */
  async function list(site: Site, method: ServerStreamMethod<Caller>, whileFull?: () => Promise<unknown>) {
    let count = 0;
    const response = {
      closed: false,
      write: () => (count += 1) > 1 || whileFull === undefined,
      drained: whileFull,
      end: () => undefined,
    } as unknown as ResponseStream;
    const request = listDeclarations.requestSerialize(requestOf(listDeclarations, ON_LAB1));
    const opened = Promise.resolve(method.open(request, aCall(VIEWER, listDeclarations.path), response));
    const code = await opened.then(() => 'OK', site.codeOf);
    return [count, code];
  }

  it.each([
    ['continues', () => Promise.resolve(), [2, 'OK']],
    ['ends if its node has moved', moveAway, [1, DENIED]],
    ['ends if its caller was revoked', revokeViewer, [1, 'UNAUTHENTICATED']],
  ])('that has waited for a slow client %s', async (_, change, expected) => {
    const site = await aSite();
    const method = site.member.rpc.stream(listDeclarations, () => PAGES);
    expect(await list(site, method, () => change(site))).toEqual(expected);
  });

  it('sends nothing if its node has moved while it checked the position of the client', async () => {
    const site = await aSite();
    const check = async () => void (await moveAway(site));
    const method = site.member.rpc.stream(listDeclarations, () => PAGES, check);
    expect(await list(site, method)).toEqual([0, DENIED]);
  });

  it.each([
    ['lab', [2, 'OK']],
    ['vault', [0, DENIED]],
  ])('that is refused at first is decided after catching up, with its node in %s', async (to, expected) => {
    const site = await aSite();
    await site.move('lab1', 'spare');
    lagBy(site, () => site.move('lab1', to));
    const method = site.member.rpc.stream(listDeclarations, () => PAGES);
    expect(await list(site, method)).toEqual(expected);
  });
});

describe('over gRPC', () => {
  const { streamBootConfig, subscribeConfigUpdates } = stream.BootConfigServiceDefinition;

  /** `ended` resolves with the name of the status. */
  async function open<Request, Response>(
    site: Site,
    identity: Caller,
    method: MethodDefinition<Request, Response>,
    fields: Partial<NoInfer<Request>>,
    headers: Readonly<Record<string, string>> = {},
  ) {
    const { bootServer, methods } = bootFeature(site.member);
    const server = new RpcServer<Caller>({
      methods,
      admit: () => ({ type: 'admitted', identity, expiresAtMs: Infinity }),
    });
    const { port } = await server.listen('127.0.0.1', 0);
    const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
    onTestFinished(() => {
      client.close();
      bootServer.close();
      return server.close(0);
    });
    const call = client.makeServerStreamRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      requestOf(method, fields),
      Metadata.fromHttp2Headers(headers),
    );
    const ended = call.toArray().then(
      () => 'OK',
      (error: unknown) => status[(error as ServiceError).code],
    );
    await Promise.race([once(call, 'metadata'), ended]).catch(() => undefined);
    return { bootServer, ended };
  }

  it.each([
    ['a viewer', VIEWER, 'OK'],
    ['the node', aNode('lab1'), 'OK'],
    ['another node', aNode('lab2'), DENIED],
  ])('a boot by %s ends with its permission', async (_, caller, expected) => {
    const { ended } = await open(await aSite(), caller, streamBootConfig, { nodeId: 'lab1' });
    expect(await ended).toBe(expected);
  });

  it.each([
    ['another node', aNode('lab2'), 'lab1'],
    ['a viewer of a node that was in another virtual cluster at that time', VIEWER, 'vault1'],
  ])('a subscription from the first entry is refused for %s', async (_, caller, nodeId) => {
    const site = await aSite();
    await site.move('vault1', 'lab');
    const { bootServer, ended } = await open(site, caller, subscribeConfigUpdates, { nodeId });
    expect(bootServer.stats().subscribers).toBe(0);
    expect(await ended).toBe(DENIED);
  });

  it.each([
    ['a viewer ends when the node moves', VIEWER, moveAway],
    ['a viewer ends when a snapshot moves the node', VIEWER, moveInSnapshot],
    ['a node ends with its revocation', aNode('lab1'), revokeNode],
  ])('the subscription of %s', async (_, caller, change) => {
    const site = await aSite();
    const { bootServer, ended } = await open(site, caller, subscribeConfigUpdates, { nodeId: 'lab1' });
    expect(bootServer.stats().subscribers).toBe(1);
    await change(site);
    expect(bootServer.stats().subscribers).toBe(0);
    expect(await ended).toBe(DENIED);
  });

  it('a subscription that is ahead of the member does not follow its node to another virtual cluster', async () => {
    const site = await aSite();
    const fromSequence = site.state.entryCount + 1;
    lagBy(site, () => moveAway(site));
    const request = { nodeId: 'lab1', fromSequence };
    const { bootServer, ended } = await open(site, VIEWER, subscribeConfigUpdates, request);
    await site.member.lag.catchUp();
    // This ends a subscription that has begun.
    bootServer.close();
    expect(await ended).toBe(DENIED);
  });

  it('a boot by a viewer that waits for its turn is refused if its node moves', async () => {
    const site = await aSite();
    const { bootServer, methods } = bootFeature(site.member);
    onTestFinished(() => bootServer.close());
    const method = methods[streamBootConfig.path] as ServerStreamMethod<Caller>;
    const request = streamBootConfig.requestSerialize(requestOf(streamBootConfig, { nodeId: 'lab1' }));
    const closers: (() => void)[] = [];
    const codes: number[] = [];
    // A worker has the connection, and its client reads nothing.
    const response = {
      share: VIEWER,
      closed: false,
      onceClosed: (listener: () => void) => closers.push(listener),
      sendHeaders: () => undefined,
      delegate: () => codes.push(status.OK) > 0,
      end: ({ code }: { readonly code: number }) => codes.push(code),
    } as unknown as ResponseStream;
    for (let count = 0; count <= BOOTS_PER_CALLER; count += 1)
      await method.open(request, aCall(VIEWER, streamBootConfig.path), response);
    await expect.poll(() => codes.length, { interval: 5 }).toBe(BOOTS_PER_CALLER);
    await moveAway(site);
    for (const close of closers.splice(0)) close();
    await expect.poll(() => codes.length, { interval: 5 }).toBe(BOOTS_PER_CALLER + 1);
    expect(codes.slice(-2)).toEqual([status.OK, status.PERMISSION_DENIED]);
  });

  it.each([
    ['is served', (site: Site) => site.commit(LAB, { kernel: { 'vm.a': '1' } }), 'OK'],
    ['is refused if that entry moves its node', moveAway, DENIED],
  ])('a boot by a viewer that waits for the next entry %s', async (_, change, expected) => {
    const site = await aSite();
    const headers = { 'x-pact-min-sequence': String(site.state.entryCount) };
    const { ended } = await open(site, VIEWER, streamBootConfig, { nodeId: 'lab1' }, headers);
    await change(site);
    expect(await ended).toBe(expected);
  });
});
