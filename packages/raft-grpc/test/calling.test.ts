import { createServer, type AddressInfo } from 'node:net';
import { toNodeId } from '@pact-journal/raft-core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import { resolveOptions } from '../src/options.ts';
import { openClient } from '../src/outbound/calling.ts';
import { PeerCaller } from '../src/outbound/peer-caller.ts';
import { startNode, stopAll } from './support/cluster.ts';

it(
  'a connection for calls tries again about every second while its peer is down',
  withClock(async (clock) => {
    let attempts = 0;
    const down = createServer((socket) => {
      attempts += 1;
      socket.destroy();
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void down.close());
    await new Promise((resolve) => down.once('listening', resolve));
    const address = `127.0.0.1:${(down.address() as AddressInfo).port}`;
    const options = resolveOptions({ id: toNodeId(1), clusterId: 'calls', listen: '127.0.0.1:1' });
    const client = openClient(options, { id: toNodeId(2), address });
    onTestFinished(() => client.close());
    // With the defaults of gRPC, the tenth attempt follows after almost two minutes.
    await clock.advanceUntil(() => {
      client.getChannel().getConnectivityState(true);
      expect(attempts).toBeGreaterThanOrEqual(10);
    });
    expect(clock.elapsedMs).toBeLessThan(20_000);
  }),
);

it('each call gets its own answer, also after calls that failed, timed out or were aborted', async () => {
  const held: (() => void)[] = [];
  const { address } = await startNode(2, {
    answerCall: async (_, data) => {
      if (data[0] === 0) throw new Error('no such call');
      if (data[0] === 1) await new Promise<void>((resolve) => held.push(resolve));
      return data;
    },
  });
  onTestFinished(stopAll);
  const caller = new PeerCaller({ id: toNodeId(1), clusterId: 'test' });
  onTestFinished(() => caller.close());
  const call = async (byte: number, ms = 60_000, { signal } = new AbortController()): Promise<unknown> =>
    (await caller.call({ id: toNodeId(2), address }, Uint8Array.of(byte), ms, signal))[0];
  const bytes = Array.from({ length: 20 }, (_, at) => at + 2);
  expect(await Promise.all(bytes.map((byte) => call(byte)))).toEqual(bytes);

  const abort = new AbortController();
  const aborted = call(1, 60_000, abort);
  await vi.waitFor(() => expect(held).toHaveLength(1), { timeout: 40_000 });
  abort.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'aborted' });
  await expect(call(1, 20)).rejects.toMatchObject({ code: 'unavailable' });
  await expect(call(0)).rejects.toThrow('no such call');
  for (const answer of held) answer();
  expect(await Promise.all(bytes.map((byte) => call(byte)))).toEqual(bytes);
});
