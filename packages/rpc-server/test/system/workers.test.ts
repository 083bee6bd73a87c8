/** What only happens with workers. through-workers.test.ts has the behavior that stays the same. */
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { expect, it, vi } from 'vitest';
import { withClock } from '../../../../tests/support/clock.ts';
import type { GetRequest } from '../../src/index.ts';
import { PREFACE } from '../../src/testing/index.ts';
import { Worker } from '../../src/workers/worker.ts';
import { cleanups, FOLLOW_PATH, IN_WORKER, start } from '../support/server.ts';
import { answerOf, framed, post, session } from '../support/wire-client.ts';

const REQUEST = framed(Buffer.from('x'));
/** The headers of the HTTP/2 frames, in hexadecimal. Eight bytes follow each. */
const [PING_HEADER, PONG_HEADER] = ['000008060000000000', '000008060100000000'];

const statusOf = async (address: string) => (await post(session(address), REQUEST)).trailers['grpc-status'];

/** The processes that this one has started. */
const children = (): number[] =>
  readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

const onLinux = it.runIf(process.platform === 'linux');

it('a few connections stay in the server, and a wave starts workers', async () => {
  const { address, server } = await start({ workers: { ...IN_WORKER, waveSize: 4, maxWorkers: 2 } });
  expect([await statusOf(address), await statusOf(address)]).toEqual(['0', '0']);
  expect(server.workerStats().running).toBe(0);
  const statuses = await Promise.all(Array.from({ length: 200 }, () => statusOf(address)));
  expect(new Set(statuses)).toEqual(new Set(['0']));
  expect(server.workerStats()).toEqual({ running: 2, waiting: 0 });
});

onLinux('connections beyond the limit wait for a worker, and a preferred address passes them', async () => {
  const isPreferred = (address: string) => address === '127.0.0.2';
  const workers = { ...IN_WORKER, waveSize: 1, maxWaiting: 100, isPreferred };
  // While time stands still, the wave does not end, and the queue keeps waiting for a place.
  const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  cleanups.push(() => now.mockRestore());
  const { address, server } = await start({ workers, maxConnections: 15 });
  const once = async (): Promise<unknown> => {
    const opened = session(address);
    return (await post(opened, REQUEST).finally(() => opened.destroy())).trailers['grpc-status'];
  };
  await Promise.all([once(), once(), once()]);
  const [worker = 0] = children();
  process.kill(worker, 'SIGSTOP');
  const statuses = Promise.all(Array.from({ length: 60 }, once));
  await expect.poll(() => server.workerStats().waiting).toBeGreaterThan(50);
  const from = { port: Number(address.split(':')[1]), host: '127.0.0.1', localAddress: '127.0.0.2' };
  const preferred = session(address, { createConnection: () => connect(from) });
  expect((await post(preferred, REQUEST)).trailers['grpc-status']).toBe('0');
  process.kill(worker, 'SIGCONT');
  expect(new Set(await statuses)).toEqual(new Set(['0']));
  expect(server.stats().connectionsRefused).toBe(0);
});

it('in a full port, new connections replace those that wait, and not those whose turn has come', async () => {
  const { address, server } = await start({ workers: IN_WORKER, maxConnections: 16 });
  const port = Number(address.split(':')[1]);
  await post(session(address), REQUEST);
  const room = vi.spyOn(Worker.prototype, 'room', 'get').mockReturnValue(0);
  cleanups.push(() => room.mockRestore());
  const arrive = async (at: number) => {
    const count = () => server.workerStats().waiting + server.stats().connectionsRefused;
    const before = count();
    const socket = connect({ port, host: '127.0.0.1', localAddress: `127.0.1.${at}` }).on('error', () => {});
    cleanups.push(() => socket.destroy());
    await vi.waitUntil(() => count() > before, { interval: 2, timeout: 60_000 });
    return socket.resume();
  };
  const first = await arrive(1);
  for (let at = 2; at < 10; at += 1) await arrive(at);
  // The worker takes the first one, which then needs a while for its request.
  const take = vi.spyOn(Worker.prototype, 'take');
  cleanups.push(() => take.mockRestore());
  room.mockImplementation(() => (take.mock.calls.length === 0 ? 1 : 0));
  connect({ port, host: '127.0.0.1', localAddress: '127.0.2.1' }).on('error', () => {});
  await vi.waitUntil(() => take.mock.calls.length > 0, 60_000);
  for (let at = 10; server.stats().connectionsRefused < 5; at += 1) await arrive(at);
  expect(take.mock.calls.map(([{ destroyed, remotePort }]) => [destroyed, remotePort])).toEqual([
    [false, first.localPort],
  ]);
});

onLinux(
  'workers hold more connections than the server has places, and the server can still close them',
  async () => {
    const workers = { ...IN_WORKER, maxReleased: 40, maxPerWorker: 30 };
    const { address, server } = await start({ workers, maxConnections: 16 });
    const opened: ReturnType<typeof session>[] = [];
    const before = readdirSync('/proc/self/fd').length;
    for (let at = 0; at < 45; at += 1) {
      const next = session(address);
      opened.push(next);
      expect((await post(next, REQUEST)).trailers['grpc-status']).toBe('0');
    }
    expect([server.stats().connections, server.workerStats().running]).toEqual([45, 2]);
    // The clients have 45 descriptors, and each worker has three pipes.
    expect(readdirSync('/proc/self/fd').length - before).toBeLessThanOrEqual(45 + 16 + 6);
    server.closeConnections(({ remoteAddress }) => remoteAddress === '127.0.0.1');
    await expect.poll(() => opened.every(({ destroyed }) => destroyed), { timeout: 60_000 }).toBe(true);
    expect(await statusOf(address)).toBe('0');
  },
);

it('the connections of workers leave all places to the next wave', async () => {
  const { address, server } = await start({ workers: { ...IN_WORKER, maxReleased: 40 }, maxConnections: 15 });
  for (let at = 0; at < 10; at += 1) await statusOf(address);
  const room = vi.spyOn(Worker.prototype, 'room', 'get').mockReturnValue(0);
  const wave = Array.from({ length: 15 }, () =>
    connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => {}),
  );
  cleanups.push(
    () => room.mockRestore(),
    () => wave.forEach((socket) => socket.destroy()),
  );
  await expect.poll(() => server.workerStats().waiting).toBe(15);
  expect(server.stats().connectionsRefused).toBe(0);
});

onLinux('the server helps a worker that gets no processor time', async () => {
  const { address, server } = await start({ workers: { ...IN_WORKER, maxWaiting: 1_000, patienceMs: 50 } });
  await statusOf(address);
  const [worker = 0] = children();
  process.kill(worker, 'SIGSTOP');
  const silent = Array.from({ length: 300 }, () => connect(Number(address.split(':')[1]), '127.0.0.1'));
  cleanups.push(() => silent.forEach((socket) => socket.destroy()));
  await Promise.all(silent.map((socket) => new Promise((resolve) => socket.once('connect', resolve))));
  expect(await statusOf(address)).toBe('0');
  expect(server.workerStats()).toEqual({ running: 1, waiting: 0 });
  process.kill(worker, 'SIGCONT');
});

it('the server serves a wave while its worker is slow to start', async () => {
  const program = 'data:text/javascript,await new Promise(() => undefined)';
  const { address, server } = await start({ workers: { ...IN_WORKER, program, patienceMs: 50 } });
  expect(await statusOf(address)).toBe('0');
  expect(server.workerStats()).toEqual({ running: 1, waiting: 0 });
});

onLinux('a dead worker ends its calls, and is replaced', async () => {
  const failures: string[] = [];
  const served = await start({ workers: { ...IN_WORKER, onFailure: (why) => failures.push(why) } });
  const following = post(session(served.address), REQUEST, { ':path': FOLLOW_PATH });
  await expect.poll(() => served.open).toBe(1);
  for (const pid of children()) process.kill(pid, 'SIGKILL');
  expect((await following).trailers).toEqual({});
  expect(await statusOf(served.address)).toBe('0');
  expect([failures, served.server.workerStats().running]).toEqual([['SIGKILL'], 1]);
  await expect.poll(() => served.open).toBe(0);
  await served.server.close(0);
  expect(children()).toEqual([]);
});

onLinux('a worker that hangs without new connections is replaced', async () => {
  const failures: string[] = [];
  const served = await start({ workers: { ...IN_WORKER, onFailure: (why) => failures.push(why) } });
  vi.useFakeTimers({ toFake: ['setInterval'] });
  cleanups.push(() => vi.useRealTimers());
  for (let checks = 0; checks < 10; checks += 1) {
    expect(await statusOf(served.address)).toBe('0');
    vi.advanceTimersByTime(5_000);
  }
  const opened = session(served.address);
  await post(opened, REQUEST);
  expect(failures).toEqual([]);
  for (const pid of children()) process.kill(pid, 'SIGSTOP');
  vi.advanceTimersByTime(35_000);
  vi.useRealTimers();
  await expect.poll(() => [failures, opened.destroyed]).toEqual([['SIGKILL'], true]);
  expect(await statusOf(served.address)).toBe('0');
});

it('a worker that relays calls stays, although its answers to the checks are late', async () => {
  const failures: string[] = [];
  const { address } = await start({ workers: { ...IN_WORKER, onFailure: (why) => failures.push(why) } });
  vi.useFakeTimers({ toFake: ['setInterval'] });
  const opened = session(address);
  await post(opened, REQUEST);
  const tell = vi.spyOn(Worker.prototype, 'tell').mockReturnValue();
  cleanups.push(() => tell.mockRestore(), vi.useRealTimers);
  for (let checks = 0; checks < 10; checks += 1) {
    vi.advanceTimersByTime(5_000);
    expect((await post(opened, REQUEST)).trailers['grpc-status']).toBe('0');
  }
  expect([tell.mock.calls.length, failures]).toEqual([10, []]);
});

it(
  'a worker sends no pings while its server is silent',
  withClock(async (clock) => {
    const { address } = await start({ workers: IN_WORKER, keepAliveIntervalMs: 100 });
    const opened = session(address);
    await post(opened, REQUEST);
    let pings = 0;
    opened.on('ping', () => (pings += 1));
    const tell = vi.spyOn(Worker.prototype, 'tell').mockReturnValue();
    cleanups.push(() => tell.mockRestore());
    await clock.advanceUntil(() => expect(pings).toBeGreaterThan(0));
    for (let seconds = 0; seconds < 11; seconds += 1) await clock.advance(1_000);
    pings = 0;
    await clock.advance(3_000);
    expect(pings).toBe(0);
    tell.mockRestore();
    await clock.advanceUntil(() => expect(pings).toBeGreaterThan(0));
    expect((await post(opened, REQUEST)).trailers['grpc-status']).toBe('0');
  }),
);

for (const [who, options] of Object.entries({ 'the server': {}, 'a worker': { workers: IN_WORKER } }))
  it(
    `${who} does not count its own pause against the answer to a ping`,
    withClock(async (clock) => {
      const { address } = await start({ ...options, keepAliveIntervalMs: 100, keepAliveTimeoutMs: 1_000 });
      const [host, port] = address.split(':');
      const client = connect(Number(port), host).on('error', () => undefined);
      cleanups.push(() => client.destroy());
      let received = '';
      client.setEncoding('hex').on('data', (data: string) => (received += data));
      const pings = (): string[] => received.split(PING_HEADER).slice(1);
      client.write(PREFACE);
      await clock.advanceUntil(() => expect(pings()).toHaveLength(1));
      await clock.pause(1_500);
      await clock.advance(100);
      expect(client.destroyed).toBe(false);
      client.write(PONG_HEADER + (pings()[0] ?? '').slice(0, 16), 'hex');
      await clock.advanceUntil(() => expect(pings()).toHaveLength(2));
    }),
  );

it('the server serves a wave itself if no worker can start', async () => {
  vi.stubEnv('NODE_OPTIONS', '--no-such-option');
  cleanups.push(() => vi.unstubAllEnvs());
  const failures: string[] = [];
  const { address } = await start({ workers: { ...IN_WORKER, onFailure: (why) => failures.push(why) } });
  expect([await statusOf(address), await statusOf(address)]).toEqual(['0', '0']);
  expect(failures).toEqual([expect.stringContaining('--no-such-option')]);
});

it('a worker sends the pieces that the server names, although it has stored others', async () => {
  const memory = Buffer.concat(['a', 'b', 'c'].map((letter) => Buffer.alloc(50_000, letter)));
  const pieceAt = (at: number) => memory.subarray(at * 50_000, (at + 1) * 50_000);
  const order = [0, 0, 0, 1, 1, 0, 2, 1, 2, 2];
  const handle = (request: GetRequest) => request.respond(200, {}, [pieceAt(Number(request.path.slice(1)))]);
  const { address } = await start({
    workers: IN_WORKER,
    get: { prefix: '/', maxDurationMs: 30_000, handle },
  });
  const opened = session(address);
  for (const at of order) {
    const { body } = await answerOf(opened.request({ ':path': `/${at}` }));
    expect(body.equals(pieceAt(at))).toBe(true);
  }
});
