/** Programs that were written for the first release. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { credentials, ServerCredentials } from '@grpc/grpc-js';
import { toNodeId } from '@pact-journal/raft-core';
import { afterEach, describe, expect, it } from 'vitest';
import type { DecodeLimits, GrpcTransportOptions, PeerIdentity } from '../src/index.ts';
import { append, startNode, stopAll } from './support/cluster.ts';
import type { TestNode } from './support/cluster.ts';

const ONE = toNodeId(1);
const fixture = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'fixtures', name));
const ca = fixture('ca.pem');

afterEach(stopAll);

function tls(name: string): Partial<GrpcTransportOptions> {
  const [key, chain] = [fixture(`${name}.key`), fixture(`${name}.pem`)];
  return {
    serverCredentials: ServerCredentials.createSsl(ca, [{ private_key: key, cert_chain: chain }], true),
    channelCredentials: () => credentials.createSsl(ca, key, chain, { checkServerIdentity: () => undefined }),
  };
}

function connect(from: TestNode, to: TestNode): void {
  from.transport.setPeers([{ id: ONE, address: to.address, attributes: {} }]);
}

describe('serverCredentials', () => {
  it('give mutual TLS, and verifyPeer gets the certificate of the caller', async () => {
    const callers: PeerIdentity[] = [];
    const first = await startNode(1, { ...tls('node-1'), verifyPeer: (peer) => void callers.push(peer) });
    const second = await startNode(2, tls('node-2'));
    connect(second, first);
    second.transport.send(ONE, [append(1, 16, 2, 1)]);
    await expect.poll(() => first.recorder.indexes()).toEqual([1]);
    expect(callers[0]?.subjectAltName).toContain('DNS:node-2');
  });

  it.each([
    ['a certificate of another authority', tls('stranger')],
    [
      'no certificate',
      {
        channelCredentials: () =>
          credentials.createSsl(ca, null, null, { checkServerIdentity: () => undefined }),
      },
    ],
    ['no TLS', {}],
  ])('reject a caller with %s', async (_, options) => {
    const first = await startNode(1, tls('node-1'));
    const outsider = await startNode(2, options);
    connect(outsider, first);
    outsider.transport.send(ONE, [append(1, 16, 2, 1)]);
    await expect.poll(() => outsider.recorder.unreachablePeers.length).toBeGreaterThan(2);
    expect(outsider.transport.stats(ONE)?.connected).toBe(false);
    expect(first.recorder.received).toEqual([]);
  });

  it('are refused together with serverTls, or if they are something else', async () => {
    await expect(startNode(1, { ...tls('node-1'), serverTls: {} })).rejects.toThrow('pass only serverTls');
    await expect(startNode(1, { serverCredentials: {} as ServerCredentials })).rejects.toMatchObject({
      code: 'invalidOption',
    });
  });
});

describe('a transport', () => {
  it('counts refused messages in refusals, and takes DecodeLimits with maxEntryBytes', async () => {
    const limits: DecodeLimits = { maxMessages: 9, maxEntries: 9, maxEntryBytes: 500, maxContextBytes: 4 };
    const first = await startNode(1, { limits });
    const second = await startNode(2);
    connect(second, first);
    second.transport.send(ONE, [{ ...append(1, 16, 2, 1), context: new Uint8Array(5) }]);
    await expect.poll(() => first.transport.refusals).toEqual({ tooLarge: 1 });
    expect(first.transport.maxEntryBytes).toBe(500);
  });

  it('counts refused callers in callerRefusals', async () => {
    const first = await startNode(1);
    connect(await startNode(2, { clusterId: 'other' }), first);
    await expect.poll(() => Object.keys(first.transport.callerRefusals)).toEqual(['cluster']);
  });
});
