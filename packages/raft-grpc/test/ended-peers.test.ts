/** The transport reports the end of a peer only if the peer's own port refuses connections. */
import { toNodeId } from '@pact-journal/raft-core';
import { afterEach, expect, it, vi } from 'vitest';
import { hasEnded, isDirect } from '../src/outbound/end-probe.ts';
import { freeAddress, Relay, startNode, stopAll } from './support/cluster.ts';

const PATIENT = { timeout: 60_000 };
afterEach(stopAll);

it('reports a peer that has ended, but not one whose proxy has', async () => {
  const [own, behindProxy, direct] = [await startNode(1), await startNode(2), await startNode(3)];
  const proxy = await Relay.to(behindProxy.address);
  const reports = vi.spyOn(own.recorder, 'unreachable');
  const ended = () => reports.mock.calls.filter((call) => call.length > 1);
  const peers = [proxy, direct].map(({ address }, at) => ({ id: toNodeId(2 + at), address, attributes: {} }));
  own.transport.setPeers(peers);
  await expect.poll(() => peers.every(({ id }) => own.transport.stats(id)?.connected), PATIENT).toBe(true);
  await proxy.stop();
  await expect.poll(() => own.recorder.unreachablePeers.length, PATIENT).toBeGreaterThan(8);
  await direct.transport.stop();
  await expect.poll(ended, PATIENT).toEqual([[3, 'ended']]);
});

it('reports the end of a peer after its last message, however late that arrives', async () => {
  const [own, peer] = [await startNode(1), await startNode(2)];
  const reports = vi.spyOn(own.recorder, 'unreachable');
  const ended = () => reports.mock.calls.filter((call) => call.length > 1);
  // It stands for the kernel of the ended process, which still sends on the connections of that process.
  const kernel = await startNode(2, { advertise: peer.address });
  kernel.transport.setPeers([{ id: toNodeId(1), address: own.address, attributes: {} }]);
  own.transport.setPeers([{ id: toNodeId(2), address: peer.address, attributes: {} }]);
  const isConnected = () => [own.transport.stats(toNodeId(2)), kernel.transport.stats(toNodeId(1))];
  await expect.poll(() => isConnected().every((each) => each?.connected), PATIENT).toBe(true);
  await peer.transport.stop();
  await expect.poll(() => own.recorder.unreachablePeers.length, PATIENT).toBeGreaterThan(8);
  expect(ended()).toEqual([]);
  await kernel.transport.stop();
  await expect.poll(ended, PATIENT).toEqual([[2, 'ended']]);
});

it('a peer has not ended while it listens or still sends', async () => {
  const [{ address }, unused] = [await startNode(1), await freeAddress()];
  const results = [
    hasEnded(address, () => true),
    hasEnded(unused, () => false),
    hasEnded(unused, () => true),
  ];
  expect(await Promise.all(results)).toEqual([false, false, true]);
});

it.each([
  ['127.0.0.1:9444', '::ffff:127.0.0.1:9444', '::ffff:127.0.0.1', true],
  ['127.0.0.1:9444', '127.0.0.2:9444', '127.0.0.1', false],
  ['127.0.0.1:9444', '127.0.0.1:9445', '127.0.0.1', false],
  // A sidecar calls the original address.
  ['127.0.0.1:9444', '127.0.0.1:9444', '127.0.0.6', false],
  ['127.0.0.1:0', '127.0.0.1:0', '127.0.0.1', false],
  ['', '', '', false],
])('a call to "%s" that "%s" has accepted from "%s" is direct: %s', (called, acceptedAt, acceptedFrom, is) =>
  expect(isDirect(called, { acceptedAt, acceptedFrom })).resolves.toBe(is),
);
