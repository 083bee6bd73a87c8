/** Tests connections before they are accepted, with real sockets on loopback. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { AcceptQueue } from '../src/connections/accept-queue.ts';
import { FairQueue } from '../src/fair-queue.ts';
import { busy } from './support/busy.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

async function start(options: { readonly patienceMs?: number; readonly workMs?: number } = {}): Promise<{
  readonly acceptQueue: AcceptQueue;
  readonly taken: Socket[];
  readonly accepted: () => number;
  readonly knock: () => Promise<Socket>;
}> {
  const taken: Socket[] = [];
  const acceptQueue = new AcceptQueue(new FairQueue(), options.patienceMs ?? 60_000, (socket) => {
    busy(options.workMs ?? 0);
    taken.push(socket);
  });
  let accepted = 0;
  const server = createServer((socket) => {
    accepted += 1;
    cleanups.push(() => socket.destroy());
    acceptQueue.add(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => server.close());
  const { port } = server.address() as AddressInfo;
  const knock = async (): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    cleanups.push(() => socket.destroy());
    await once(socket, 'connect');
    return socket;
  };
  return { acceptQueue, taken, accepted: () => accepted, knock };
}

describe('a new connection', () => {
  it('is accepted with its first data when the client has sent some', async () => {
    const { taken, accepted, knock } = await start();
    const silent = await knock();
    const talking = await knock();
    talking.write('hello');
    await expect.poll(() => taken.length).toBe(1);
    expect(String(taken[0]?.read())).toBe('hello');
    expect(accepted()).toBe(2);
    silent.write('me too');
    await expect.poll(() => taken.length).toBe(2);
  });

  it('leaves time for other work when many arrive together', async () => {
    const { taken, knock } = await start({ workMs: 3 });
    const sockets = await Promise.all(Array.from({ length: 30 }, knock));
    for (const socket of sockets) socket.write('hello');
    let most = 0;
    for (let before = 0; taken.length < sockets.length; before = taken.length) {
      await new Promise(setImmediate);
      most = Math.max(most, taken.length - before);
    }
    expect(most, 'taken up in one turn').toBeLessThan(4);
  });

  it('is dropped if the client sends nothing in time, or disconnects', async () => {
    const { taken, accepted, knock } = await start({ patienceMs: 50 });
    const silent = await knock();
    await new Promise((resolve) => silent.once('close', resolve));
    const leaving = await knock();
    leaving.end();
    await new Promise((resolve) => leaving.once('close', resolve));
    (await knock()).resetAndDestroy();
    await expect.poll(accepted).toBe(3);
    expect(taken).toEqual([]);
  });

  it('waits for its turn longer than it may be silent', async () => {
    const add = vi.spyOn(AcceptQueue.prototype, 'add');
    const run = vi.spyOn(FairQueue.prototype, 'run').mockImplementation(() => undefined);
    cleanups.push(() => void vi.restoreAllMocks());
    const { taken, accepted, knock } = await start();
    const sockets = await Promise.all(Array.from({ length: 25 }, async () => (await knock()).write('hello')));
    await expect.poll(() => run.mock.calls.length).toBe(sockets.length);
    // No clock can advance the native timers, so check that they are off while the sockets wait.
    expect(add.mock.calls.map(([socket]) => socket.timeout)).toEqual(sockets.map(() => 0));
    for (const [, work] of run.mock.calls) await work();
    expect(taken).toHaveLength(sockets.length);
    expect(accepted()).toBe(sockets.length);
  });

  it('is dropped when the server closes, even if it waits for its turn', async () => {
    const { acceptQueue, taken, accepted, knock } = await start({ workMs: 3 });
    const sockets = await Promise.all(Array.from({ length: 10 }, knock));
    await expect.poll(accepted).toBe(10);
    const closed = Promise.all(
      sockets.slice(1).map((socket) => new Promise((resolve) => socket.once('close', resolve))),
    );
    sockets[0]?.write('hello');
    await expect.poll(() => taken.length).toBe(1);
    acceptQueue.close();
    await closed;
    expect(taken).toHaveLength(1);
  });
});
