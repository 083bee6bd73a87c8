import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import { createMessage, toNodeId, toTerm } from '@pact-journal/raft-core';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { GrpcTransport, isRaftGrpcError } from '../src/index.ts';
import { append, freeAddress, heartbeat, Recorder, Relay, startNode, stopAll } from './support/cluster.ts';

const ONE = toNodeId(1);
const TWO = toNodeId(2);
const WAIT = { timeout: 60_000, interval: 5 };

afterEach(stopAll);

function member(id: number, address: string) {
  return { id: toNodeId(id), address, attributes: {} };
}

describe('connections', () => {
  it('receive a large append without waiting', async () => {
    const sessions = new Set<ServerHttp2Session>();
    const onStream = (message: unknown): void => {
      const { session } = (message as { stream: ServerHttp2Stream }).stream;
      if (session !== undefined) sessions.add(session as ServerHttp2Session);
    };
    subscribe('http2.server.stream.created', onStream);
    const second = await startNode(2, { limits: { windowBytes: 3_000_000 } });
    const first = await startNode(1);
    first.transport.setPeers([member(2, second.address)]);
    await vi.waitFor(() => expect(first.transport.stats(TWO)?.connected).toBe(true), WAIT);
    unsubscribe('http2.server.stream.created', onStream);

    const ofSecond = [...sessions].filter(({ socket }) => second.address.endsWith(`:${socket.localPort}`));
    expect(ofSecond).toHaveLength(2);
    for (const session of ofSecond) {
      await vi.waitFor(() => expect(session.localSettings.initialWindowSize).toBe(3_000_000), WAIT);
      expect(session.state.effectiveLocalWindowSize).toBe(3_000_000);
    }
  });

  it('are restored after a failure, and messages arrive in order', async () => {
    const second = await startNode(2);
    const relay = await Relay.to(second.address);
    const first = await startNode(1);
    first.transport.setPeers([member(2, relay.address)]);
    await vi.waitFor(() => expect(first.transport.stats(TWO)?.connected).toBe(true), WAIT);

    let index = 0;
    for (let round = 1; round <= 3; round += 1) {
      first.transport.send(TWO, [append((index += 1)), append((index += 1))]);
      await vi.waitFor(() => expect(second.recorder.indexes()).toContain(index), WAIT);
      relay.cut();
      // Both lanes have noticed, and are up again.
      await vi.waitFor(() => {
        expect(first.transport.stats(TWO)?.reconnects).toBeGreaterThanOrEqual(2 * round);
        expect(first.transport.stats(TWO)?.connected).toBe(true);
      }, WAIT);
      expect(first.recorder.unreachablePeers.length).toBeGreaterThanOrEqual(2 * round);
    }
    const arrived = second.recorder.indexes();
    expect(arrived).toEqual([...arrived].sort((a, b) => a - b));
  });

  it('carry the time of day again and again', async () => {
    let timeMs = 1_000;
    const second = await startNode(2);
    const first = await startNode(1, {
      timeOfDayMs: () => (timeMs += 1),
      timings: { timeOfDayIntervalMs: 10 },
    });
    first.transport.setPeers([member(2, second.address)]);
    await vi.waitFor(() => {
      const times = second.events.flatMap((event) => (event.type === 'peerTime' ? [event.timeMs] : []));
      expect(times.length).toBeGreaterThan(5);
      expect(times.at(-1)).toBeGreaterThan(times[0] ?? 0);
    }, WAIT);
    // Each lane has connected once, so the later times came over the same connections.
    expect(first.transport.stats(TWO)).toMatchObject({ connected: true, reconnects: 0 });
    first.transport.send(TWO, [append(1)]);
    await vi.waitFor(() => expect(second.recorder.indexes()).toEqual([1]), WAIT);
  });

  it('are opened at once to a peer that connects', async () => {
    const address = await freeAddress();
    const first = await startNode(1, { timings: { backoffMinMs: 3_600_000, backoffMaxMs: 3_600_000 } });
    first.transport.setPeers([member(2, address)]);
    await vi.waitFor(() => expect(first.recorder.unreachablePeers).toEqual([TWO, TWO]), WAIT);

    const second = await startNode(2, { listen: address });
    second.transport.setPeers([member(1, first.address)]);
    await vi.waitFor(() => expect(first.transport.stats(TWO)?.connected).toBe(true), WAIT);
  });

  it('use the address in the handshake for an unknown member', async () => {
    const joining = await startNode(2);
    const leader = await startNode(1);
    leader.transport.setPeers([member(2, joining.address)]);
    leader.transport.send(TWO, [append(1)]);
    await vi.waitFor(() => expect(joining.recorder.indexes()).toEqual([1]), WAIT);

    joining.transport.send(ONE, [createMessage({ type: 'MsgAppResp', to: ONE, from: TWO, term: toTerm(1) })]);
    await vi.waitFor(() => expect(leader.recorder.received).toHaveLength(1), WAIT);
  });

  it('use the new address of a member', async () => {
    const first = await startNode(1);
    const old = await startNode(2);
    first.transport.setPeers([member(2, old.address)]);
    first.transport.send(TWO, [append(1)]);
    await vi.waitFor(() => expect(old.recorder.indexes()).toEqual([1]), WAIT);
    await old.transport.stop();
    const moved = await startNode(2);
    first.transport.setPeers([member(2, moved.address)]);
    first.transport.send(TWO, [append(2)]);
    await vi.waitFor(() => expect(moved.recorder.indexes()).toEqual([2]), WAIT);
  });

  it('send queued messages before they close', async () => {
    const second = await startNode(2);
    const third = await startNode(3);
    // A stop that waited for this limit would outlast the test.
    const first = await startNode(1, { timings: { drainMs: 3_600_000 } });
    first.transport.setPeers([member(2, second.address), member(3, third.address)]);
    await vi.waitFor(() => expect(first.transport.stats(TWO)?.connected).toBe(true), WAIT);
    await vi.waitFor(() => expect(first.transport.stats(toNodeId(3))?.connected).toBe(true), WAIT);
    first.transport.send(TWO, [append(7)]);
    first.transport.setPeers([member(3, third.address)]);
    await vi.waitFor(() => expect(second.recorder.indexes()).toEqual([7]), WAIT);
    expect(first.transport.stats(TWO)).toBeUndefined();

    first.transport.send(toNodeId(3), [
      createMessage({ type: 'MsgTimeoutNow', to: toNodeId(3), from: ONE, term: toTerm(1) }),
    ]);
    await first.transport.stop();
    await vi.waitFor(() => expect(third.recorder.received).toHaveLength(1), WAIT);
  });
});

describe('a caller is rejected with a reason if it is', () => {
  it('a node of another cluster', async () => {
    const here = await startNode(1);
    const stranger = await startNode(2, { clusterId: 'elsewhere' });
    stranger.transport.setPeers([member(1, here.address)]);
    stranger.transport.send(ONE, [heartbeat(1, 2, 1)]);
    await vi.waitFor(
      () => expect(stranger.transport.stats(ONE)?.lastError).toContain('cluster "elsewhere"'),
      WAIT,
    );
    expect(stranger.transport.stats(ONE)?.lastError).toContain('node 1 of cluster "test"');
    await vi.waitFor(() => expect(here.transport.refusedCallers.cluster).toBeGreaterThan(0), WAIT);
    expect(here.events).toContainEqual(
      expect.objectContaining({ type: 'callerRefused', claimed: 2, kind: 'cluster' }),
    );
    expect(here.recorder.received).toEqual([]);

    const attempt = stranger.transport.fetchSnapshot(
      ONE,
      1 as never,
      1 as never,
      new AbortController().signal,
    );
    await expect(attempt).rejects.toMatchObject({
      code: 'refused',
      message: expect.stringContaining('elsewhere'),
    });
  });

  it('a node with an incompatible version, newer or older', async () => {
    const old = { version: '1.2.9', oldestPeer: '1.1.0' };
    const young = { version: '1.4.0', oldestPeer: '1.3.0' };
    for (const [first, second] of [
      [old, young],
      [young, old],
    ] as const) {
      const here = await startNode(1, { release: first });
      const other = await startNode(2, { release: second });
      other.transport.setPeers([member(1, here.address)]);
      const words = /runs version 1\.4\.0, which is compatible with 1\.3\.0 and later.* runs 1\.2\.9/;
      await vi.waitFor(() => expect(other.transport.stats(ONE)?.lastError).toMatch(words), WAIT);
      expect(here.transport.refusedCallers.version).toBeGreaterThan(0);
      expect(here.recorder.received).toEqual([]);
      await stopAll();
    }
  });

  it('not a node with a compatible version; each side then knows the version of the other', async () => {
    const here = await startNode(1, { release: { version: '1.4.0', oldestPeer: '1.3.0' } });
    const other = await startNode(2, { release: { version: '1.3.7', oldestPeer: '1.2.0' } });
    here.transport.setPeers([member(2, other.address)]);
    other.transport.setPeers([member(1, here.address)]);
    await vi.waitFor(() => {
      expect(other.transport.stats(ONE)).toMatchObject({ connected: true, softwareVersion: '1.4.0' });
      expect(here.transport.stats(TWO)).toMatchObject({ connected: true, softwareVersion: '1.3.7' });
    }, WAIT);
  });

  it('a node that wants to reach another one', async () => {
    const here = await startNode(1);
    const lost = await startNode(2);
    lost.transport.setPeers([member(3, here.address)]);
    await vi.waitFor(
      () => expect(lost.transport.stats(toNodeId(3))?.lastError).toContain('this is node 1, not node 3'),
      WAIT,
    );
  });

  it('a second process with the id of a connected one, until that is gone', async () => {
    const server = await startNode(1);
    const peers = [{ id: toNodeId(1), address: server.address, attributes: {} }];
    const [first, second] = [await startNode(2), await startNode(2)];
    first.transport.setPeers(peers);
    await vi.waitFor(
      () => expect(first.events).toContainEqual(expect.objectContaining({ type: 'connected' })),
      WAIT,
    );
    second.transport.setPeers(peers);
    const reason = `node 2 is connected from ${first.address}; stop that process, or give this one its own id`;
    await vi.waitFor(() => expect(second.transport.stats(toNodeId(1))?.lastError).toContain(reason), WAIT);
    expect(second.events).not.toContainEqual(expect.objectContaining({ type: 'connected' }));
    await first.transport.stop();
    await vi.waitFor(
      () => expect(second.events).toContainEqual(expect.objectContaining({ type: 'connected' })),
      WAIT,
    );
  });

  it('a node that `verifyPeer` rejects', async () => {
    const seen: unknown[] = [];
    const here = await startNode(1, {
      verifyPeer: (peer) => {
        seen.push(peer);
        return `the certificate is not node ${peer.nodeId}'s`;
      },
    });
    const caller = await startNode(2);
    caller.transport.setPeers([member(1, here.address)]);
    await vi.waitFor(
      () =>
        expect(caller.transport.stats(ONE)?.lastError).toBe(
          "PERMISSION_DENIED: the certificate is not node 2's",
        ),
      WAIT,
    );
    expect(seen[0]).toEqual({ nodeId: 2, subjectAltName: undefined, commonName: undefined });
  });
});

describe('listening', () => {
  it('fails with an error that names the port if it is in use', async () => {
    const first = await startNode(1);
    const port = String(first.transport.boundPort);
    const second = new GrpcTransport({ id: TWO, clusterId: 'test', listen: `127.0.0.1:${port}` });
    const failure = await second.start(new Recorder()).catch((error: unknown) => error);
    expect(isRaftGrpcError(failure, 'addressInUse')).toBe(true);
    expect((failure as Error).message).toContain(`port ${port} is taken`);
    await second.stop();
  });

  it('rejects invalid options', () => {
    const options = { id: ONE, clusterId: 'test', listen: '127.0.0.1:0' };
    const wrong = [
      { ...options, id: toNodeId(0) },
      { ...options, clusterId: '' },
      { ...options, listen: '9444' },
      { ...options, limits: { batchBytes: 0 } },
      { ...options, limits: { maxEntryBytes: 100_000_000 } },
    ];
    for (const attempt of wrong)
      expect(() => new GrpcTransport(attempt)).toThrow(expect.objectContaining({ code: 'invalidOption' }));
  });
});
