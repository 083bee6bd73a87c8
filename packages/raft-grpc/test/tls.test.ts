/** Mutual TLS with certificates that contain node ids. The fixtures are valid for 100 years and used nowhere else. */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { toNodeId } from '@pact-journal/raft-core';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { GrpcTransportOptions, TransportEvent } from '../src/index.ts';
import { hasEnded } from '../src/outbound/end-probe.ts';
import { append, startNode, stopAll } from './support/cluster.ts';

const ONE = toNodeId(1);
const WAIT = { timeout: 60_000, interval: 5 };
const fixture = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'fixtures', name));
const ca = fixture('ca.pem');

afterEach(stopAll);

/** Each side compares the node id with the certificate of the other side, as an application does. */
function tls(certificate: string): Partial<GrpcTransportOptions> {
  const key = fixture(`${certificate}.key`);
  const chain = fixture(`${certificate}.pem`);
  return {
    serverTls: { ca, key, cert: chain, requestCert: true },
    channelCredentials: (peer) =>
      credentials.createSsl(ca, key, chain, {
        checkServerIdentity: (_host, { subjectaltname }) =>
          names(subjectaltname).includes(`DNS:node-${peer.id}`)
            ? undefined
            : new Error(`the certificate is not node ${peer.id}'s`),
      }),
    verifyPeer: ({ nodeId, subjectAltName }) =>
      names(subjectAltName).includes(`DNS:node-${nodeId}`)
        ? undefined
        : `the certificate is not node ${nodeId}'s`,
  };
}

function names(subjectAltName: string | undefined): readonly string[] {
  return subjectAltName?.split(', ') ?? [];
}

describe('with mutual TLS', () => {
  it('the probe of a peer is no failed handshake, but a begun handshake is', async () => {
    const onHandshakeFailure = vi.fn();
    const { address } = await startNode(1, { ...tls('node-1'), onHandshakeFailure });
    expect(await hasEnded(address, () => true)).toBe(false);
    expect(onHandshakeFailure).not.toHaveBeenCalled();
    connect(Number(address.split(':')[1]), '127.0.0.1').end(Buffer.of(0x16, 3));
    await vi.waitFor(() => expect(onHandshakeFailure).toHaveBeenCalledOnce(), WAIT);
  });

  it('nodes with matching certificates exchange messages and snapshots', async () => {
    const first = await startNode(1, tls('node-1'));
    const second = await startNode(2, tls('node-2'));
    second.transport.setPeers([{ id: ONE, address: first.address, attributes: {} }]);
    second.transport.send(ONE, [append(1, 16, 2, 1)]);
    await vi.waitFor(() => expect(first.recorder.indexes()).toEqual([1]), WAIT);
    const attempt = second.transport.fetchSnapshot(ONE, 1 as never, 1 as never, new AbortController().signal);
    await expect(attempt).rejects.toMatchObject({ code: 'snapshotNotFound' });
  });

  it('a node that claims another id is rejected', async () => {
    const first = await startNode(1, tls('node-1'));
    const liar = await startNode(2, tls('node-3'));
    liar.transport.setPeers([{ id: ONE, address: first.address, attributes: {} }]);
    await vi.waitFor(
      () =>
        expect(liar.transport.stats(ONE)?.lastError).toBe(
          "PERMISSION_DENIED: the certificate is not node 2's",
        ),
      WAIT,
    );
    const attempt = liar.transport.fetchSnapshot(ONE, 1 as never, 1 as never, new AbortController().signal);
    await expect(attempt).rejects.toMatchObject({ code: 'refused' });
    expect(first.recorder.received).toEqual([]);
  });

  it('a server with the certificate of another node receives nothing, and the reason is reported', async () => {
    const reasons = new Set<string>();
    const onEvent = (event: TransportEvent): void => {
      if (event.type === 'disconnected' && event.refused) reasons.add(event.reason);
    };
    const third = await startNode(3, tls('node-3'));
    const plain = await startNode(4, {});
    const second = await startNode(2, { ...tls('node-2'), onEvent });
    second.transport.setPeers([{ id: ONE, address: third.address, attributes: {} }]);
    await vi.waitFor(() => expect([...reasons]).toEqual(["the certificate is not node 1's"]), WAIT);
    second.transport.setPeers([{ id: ONE, address: plain.address, attributes: {} }]);
    await vi.waitFor(
      () => expect(second.transport.stats(ONE)?.lastError).toBe('this node uses TLS, and the peer does not'),
      WAIT,
    );
  });

  it.each([
    ['a certificate of another authority', tls('stranger')],
    ['no certificate', { channelCredentials: () => credentials.createSsl(ca) }],
    ['no TLS', {}],
  ])('%s does not get in', async (_, options) => {
    const first = await startNode(1, tls('node-1'));
    const outsider = await startNode(2, options);
    outsider.transport.setPeers([{ id: ONE, address: first.address, attributes: {} }]);
    await vi.waitFor(() => expect(outsider.recorder.unreachablePeers.length).toBeGreaterThan(2), WAIT);
    expect(outsider.transport.stats(ONE)?.connected).toBe(false);
    expect(first.recorder.received).toEqual([]);
  });
});
