/** Tests what happens to a client that floods, and that other clients are still served. */
import { randomBytes } from 'node:crypto';
import { on, once } from 'node:events';
import { get as httpGet, type IncomingMessage } from 'node:http';
import { constants } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { describe, expect, it } from 'vitest';
import { withClock } from '../../../../tests/support/clock.ts';
import { AddressRateLimiter } from '../../src/connections/address-rate-limiter.ts';
import type { AddressLimits } from '../../src/index.ts';
import { CallHeaders, headersFrames, PREFACE, resetFrame } from '../../src/testing/index.ts';
import { CHAT_PATH, cleanups, FOLLOW_PATH, READ_PATH, start, unary } from '../support/server.ts';
import { framed, post, session } from '../support/wire-client.ts';

const CALL = { ':method': 'POST', ':path': READ_PATH, 'content-type': 'application/grpc' } as const;
const REQUEST = framed(Buffer.from('x'));
const ADDRESS: AddressLimits = {
  maxConnections: 100,
  connectionsPerSecond: 1,
  connectionsBurst: 100,
  penaltyMs: 60_000,
};

/** Connects, and returns whether the connection was still open after the server's answer. */
async function knock(address: string): Promise<boolean> {
  const opened = session(address);
  return Promise.race([
    once(opened, 'remoteSettings').then(() => true),
    new Promise<boolean>((resolve) => opened.once('close', () => resolve(false))),
  ]);
}

async function served(opened: ClientHttp2Session): Promise<void> {
  expect((await post(opened, REQUEST)).trailers['grpc-status']).toBe('0');
}

/**
 * Opens this many boots and resets each in the next frame (CVE-2023-44487), so that the server reads thousands at once.
 */
function openedAndReset(streams: number, code: number): Buffer {
  const headers = new CallHeaders('x', CHAT_PATH, 'none');
  const frames: Buffer[] = [];
  for (let id = 1; id < 2 * streams; id += 2)
    frames.push(headersFrames(id, id === 1 ? headers.first : headers.again), resetFrame(id, code));
  return Buffer.concat(frames);
}

/** Returns the next PING frame of the server. */
async function pingOn(socket: Socket): Promise<Buffer> {
  let received = Buffer.alloc(0);
  for await (const [piece] of on(socket, 'data') as AsyncIterable<[Buffer]>) {
    received = Buffer.concat([received, piece]);
    while (received.length >= 9 && received.length >= 9 + received.readUIntBE(0, 3)) {
      const end = 9 + received.readUIntBE(0, 3);
      if (received[3] === 6) return received.subarray(0, end);
      received = received.subarray(end);
    }
  }
  throw new Error('the server has closed the connection');
}

function goawayOf(opened: ClientHttp2Session): Promise<number> {
  return new Promise((resolve) => opened.once('goaway', resolve));
}

describe('an address', () => {
  it('can open new connections in place of silent ones, and keeps the ones in use', async () => {
    const { address, server } = await start({ perAddress: { ...ADDRESS, maxConnections: 3 } });
    const used = session(address);
    await served(used);
    const silent = Array.from({ length: 10 }, () => connect(Number(address.split(':')[1]), '127.0.0.1'));
    cleanups.push(() => silent.forEach((socket) => socket.destroy()));
    await Promise.all(silent.map((socket) => once(socket, 'connect')));
    const others = [session(address), session(address)];
    for (const other of others) await served(other);
    expect(server.stats().connectionsRefused).toBeGreaterThanOrEqual(10);
    // All places are now in use.
    await expect.poll(() => knock(address)).toBe(false);
    for (const each of [used, ...others]) await served(each);
    others[0]?.destroy();
    await expect.poll(() => knock(address)).toBe(true);
  });

  it('cannot exceed its burst and its rate, and keeps its open connections', async () => {
    const { address, server } = await start({
      perAddress: { ...ADDRESS, connectionsBurst: 5, connectionsPerSecond: 0.001 },
    });
    const first = session(address);
    await served(first);
    for (let count = 0; count < 4; count += 1) expect(await knock(address)).toBe(true);
    const outcomes = await Promise.all(Array.from({ length: 16 }, () => knock(address)));
    expect(outcomes).toContain(false);
    expect(server.stats().connectionsRefused).toBeGreaterThanOrEqual(10);
    await served(first);
  });

  it('can be shared by many more valid clients than its burst, who wait for their turn', async () => {
    const perAddress = { ...ADDRESS, connectionsBurst: 2, queuesBeyondRate: true };
    const { address, server } = await start({ perAddress });
    await Promise.all(Array.from({ length: 90 }, () => served(session(address))));
    expect(server.stats().connectionsRefused).toBe(0);
  });

  it('has no separate limits if it is a gateway', async () => {
    const perAddress = { ...ADDRESS, maxConnections: 3, connectionsBurst: 2, isGateway: () => true };
    const { address, server } = await start({ perAddress });
    await Promise.all(Array.from({ length: 30 }, () => served(session(address))));
    expect(server.stats().connectionsRefused).toBe(0);
  });

  it(
    'is refused late if there is room, and otherwise without a socket',
    withClock(async (clock) => {
      const { address, server } = await start({ perAddress: { ...ADDRESS, connectionsBurst: 5 } });
      const outcome = (): Promise<string> =>
        new Promise((resolve) => {
          const socket = connect(Number(address.split(':')[1]), '127.0.0.1').resume();
          cleanups.push(() => socket.destroy());
          socket.once('error', () => resolve('reset')).once('close', () => resolve('closed'));
        });
      const outcomes: string[] = [];
      for (let count = 0; count < 300; count += 1) void outcome().then((each) => outcomes.push(each));
      // node:net closes connections for which it creates no socket. Waiting ones are reset.
      await clock.waitFor(() =>
        expect(outcomes).toEqual(Array.from({ length: 300 - 5 - 256 }, () => 'closed')),
      );
      expect(server.stats().connectionsRefused).toBe(295);
      await clock.advance(1_000);
      await clock.waitFor(() => expect(outcomes.filter((each) => each === 'reset')).toHaveLength(256));
    }),
  );

  it('is forgotten when its record has settled', () => {
    const rateLimiter = new AddressRateLimiter({ ...ADDRESS, penaltyMs: 1_000 });
    const visit = (address: string, nowMs: number): boolean => rateLimiter.admits(address, nowMs);
    for (let host = 0; host < 4_096; host += 1)
      expect(visit(`10.0.${host >> 8}.${host & 255}`, 0)).toBe(true);
    rateLimiter.flooded('10.1.0.0', 0);
    expect(visit('10.1.0.0', 999)).toBe(false);
    expect(visit('10.1.0.0', 1_001)).toBe(true);
    for (let host = 0; host < 8_192; host += 1) visit(`10.2.${host >> 8}.${host & 255}`, 200_000);
    expect(rateLimiter.addresses).toBeLessThanOrEqual(8_192 + 1);
  });
});

describe('an address that floods', () => {
  const refusedUntil = (rateLimiter: AddressRateLimiter, fromMs: number): number => {
    for (let nowMs = fromMs; ; nowMs += 500) if (rateLimiter.admits('a', nowMs)) return nowMs;
  };

  it('is refused twice as long each time it continues, and shorter after a pause', () => {
    const rateLimiter = new AddressRateLimiter({ ...ADDRESS, penaltyMs: 1_000 });
    rateLimiter.flooded('a', 0);
    rateLimiter.flooded('a', 10); // another connection of the same flood
    expect(refusedUntil(rateLimiter, 0)).toBe(1_000);
    rateLimiter.flooded('a', 1_500);
    expect(refusedUntil(rateLimiter, 1_500)).toBe(3_500);
    rateLimiter.flooded('a', 5_000);
    expect(refusedUntil(rateLimiter, 5_000)).toBe(9_000);
    rateLimiter.flooded('a', 20_000);
    expect(refusedUntil(rateLimiter, 20_000)).toBe(21_000);
    for (let nowMs = 30_000; nowMs < 3_000_000;) {
      rateLimiter.flooded('a', nowMs);
      const endMs = refusedUntil(rateLimiter, nowMs);
      expect(endMs - nowMs).toBeLessThanOrEqual(300_000);
      nowMs = endMs;
    }
  });
});

describe('a connection', () => {
  it.each([
    ['CANCEL', constants.NGHTTP2_CANCEL],
    ['INTERNAL_ERROR', constants.NGHTTP2_INTERNAL_ERROR],
  ])(
    'is closed if it opens and resets (%s) streams in a loop, and its address is refused',
    async (_, code) => {
      const { address, server } = await start({ perAddress: ADDRESS, maxStreamsPerConnection: 50 });
      const bystander = session(address);
      await served(bystander);
      const flooder = session(address);
      await once(flooder, 'remoteSettings');
      const goaway = goawayOf(flooder);
      let opened = 0;
      while (!flooder.destroyed && !flooder.closed && opened < 400) {
        const requests = Array.from({ length: 8 }, () => flooder.request(CALL).on('error', () => undefined));
        opened += requests.length;
        // After one round trip, the server has all of them.
        await Promise.race([
          new Promise((resolve) => flooder.ping(resolve)),
          new Promise((resolve) => flooder.once('close', resolve)),
        ]);
        for (const request of requests) request.close(code);
      }
      expect(await goaway).toBe(constants.NGHTTP2_ENHANCE_YOUR_CALM);
      expect(opened).toBeLessThan(400);
      await expect.poll(() => server.stats().floods).toBe(1);
      expect(await knock(address)).toBe(false);
      await served(bystander);
    },
  );

  it(
    'does not flood if the server resets the streams',
    withClock(async (clock) => {
      const target = await start({ perAddress: ADDRESS, maxStreamsPerConnection: 5 });
      const { address, server } = target;
      target.answer = randomBytes(900_000);
      const slow = session(address, { settings: { initialWindowSize: 0 } });
      await once(slow, 'remoteSettings');
      const boot = (): Promise<number> =>
        new Promise((resolve) => {
          const request = slow.request({ ...CALL, 'grpc-timeout': '10m' }).on('error', () => undefined);
          request.once('close', () => resolve(request.rstCode)).end(REQUEST);
        });
      for (let round = 0; round < 5; round += 1) {
        const codes = await clock.run(Promise.all(Array.from({ length: 5 }, boot)));
        expect(codes).toEqual(Array.from({ length: 5 }, () => constants.NGHTTP2_CANCEL));
      }
      expect(server.stats().floods).toBe(0);
    }),
  );

  it.each([
    ['CANCEL', constants.NGHTTP2_CANCEL],
    ['NO_ERROR', constants.NGHTTP2_NO_ERROR],
  ])('is closed early if it resets (%s) streams in the packets that open them', async (_, code) => {
    const target = await start({ perAddress: ADDRESS, maxStreamsPerConnection: 50 });
    const { address, server } = target;
    const bystander = session(address);
    await served(bystander);
    const flooder = connect(Number(address.split(':')[1]), '127.0.0.1').resume();
    flooder.on('error', () => undefined).write(Buffer.concat([PREFACE, openedAndReset(20_000, code)]));
    await new Promise((resolve) => flooder.once('close', resolve));
    await expect.poll(() => server.stats().floods).toBe(1);
    // These are the call of the other client, and the first few of the flood.
    expect(target.begun).toBeLessThan(50);
    await expect.poll(() => target.open).toBe(0);
    expect(await knock(address)).toBe(false);
    await served(bystander);
  });

  it('can open all of its streams at once', async () => {
    const { address, server } = await start({ perAddress: ADDRESS, maxStreamsPerConnection: 50 });
    const opened = session(address);
    await once(opened, 'remoteSettings');
    await Promise.all(Array.from({ length: 50 }, () => served(opened)));
    expect(server.stats().floods).toBe(0);
  });

  it('can cancel all of its calls at once', async () => {
    const { address, server } = await start({ perAddress: ADDRESS, maxStreamsPerConnection: 50 });
    const opened = session(address);
    await once(opened, 'remoteSettings');
    const requests = Array.from({ length: 40 }, () => opened.request(CALL).on('error', () => undefined));
    await new Promise((resolve) => opened.ping(resolve));
    for (const request of requests) request.close(constants.NGHTTP2_CANCEL);
    await served(opened);
    expect(server.stats().floods).toBe(0);
  });

  it.each([
    ['many calls with headers that are too large floods', 40, 1],
    ['one such call is ended, and nothing is held against its address', 1, 0],
  ])('with %s', async (_, calls, floods) => {
    const { address, server } = await start({ perAddress: ADDRESS, maxHeaderBytes: 4_096 });
    const bystander = session(address);
    await served(bystander);
    const opened = session(address, { maxSendHeaderBlockLength: 1024 * 1024 });
    await once(opened, 'remoteSettings');
    const goaway = goawayOf(opened);
    const big = Object.fromEntries(Array.from({ length: 60 }, (_each, at) => [`x-${at}`, 'y'.repeat(1_000)]));
    for (let count = 0; count < calls; count += 1)
      opened.request({ ...CALL, ...big }).on('error', () => undefined);
    expect(await goaway).toBe(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    await expect.poll(() => server.stats().floods).toBe(floods);
    expect(await knock(address)).toBe(floods === 0);
    await served(bystander);
  });

  it('stays open if a header arrives in two pieces', async () => {
    const target = await start({ perAddress: ADDRESS });
    const { address, server } = target;
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
    cleanups.push(() => socket.destroy());
    const headers = new CallHeaders('x', CHAT_PATH, 'none');
    const first = headersFrames(1, headers.first);
    socket.write(Buffer.concat([PREFACE, first.subarray(0, 20)]));
    // The server has noticed that a call has begun but has not arrived.
    const ping = await pingOn(socket);
    ping[4] = 1; // the answer
    socket.write(Buffer.concat([first.subarray(20), ping]));
    await expect.poll(() => target.begun).toBe(1);
    socket.write(headersFrames(3, headers.again));
    await expect.poll(() => target.begun).toBe(2);
    expect(server.stats()).toMatchObject({ connections: 1, floods: 0 });
  });

  it('has limited calls and memory if it reads nothing, and others are served', async () => {
    const target = await start({ maxSessionMemoryBytes: 1024 * 1024, maxStreamsPerConnection: 4 });
    const { address } = target;
    target.answer = randomBytes(900_000);
    const bystander = session(address);
    await served(bystander);
    const reader = session(address, { settings: { initialWindowSize: 0 } });
    await once(reader, 'localSettings');
    const before = process.memoryUsage().arrayBuffers;
    const ends = Array.from({ length: 40 }, async () => {
      const request = reader.request(CALL).on('error', () => undefined);
      request.end(REQUEST);
      await new Promise((resolve) => request.once('close', resolve));
      return request.rstCode;
    });
    await expect.poll(() => target.open).toBe(4);
    await served(bystander);
    await expect.poll(() => target.open).toBe(4);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(16 * 1024 * 1024);
    reader.destroy();
    await Promise.allSettled(ends);
    await expect.poll(() => target.open).toBe(0);
  });

  it(
    'is closed if its client does not read, but not if it reads slowly or waits',
    withClock(async (clock) => {
      const target = await start({ stallTimeoutMs: 400 });
      const { address, server } = target;
      target.answer = randomBytes(900_000);
      const subscriber = session(address);
      const updates = subscriber.request({ ...CALL, ':path': FOLLOW_PATH });
      updates.end(REQUEST);
      const slow = session(address, { settings: { initialWindowSize: 1_024 * 1_024 } });
      await once(slow, 'localSettings');
      const slowBoot = slow.request(CALL).on('error', () => undefined);
      slowBoot.end(REQUEST);
      let received = 0;
      // Reads 40 KiB in a quarter of the timeout.
      const sips = setInterval(() => {
        const piece: unknown = slowBoot.read(40 * 1_024);
        if (Buffer.isBuffer(piece)) received += piece.length;
      }, 100);
      cleanups.push(() => clearInterval(sips));
      const reader = session(address, { settings: { initialWindowSize: 0 } });
      await once(reader, 'localSettings');
      const closed = new Promise((resolve) => reader.once('close', resolve));
      reader
        .request(CALL)
        .on('error', () => undefined)
        .end(REQUEST);
      await clock.run(closed);
      expect(clock.elapsedMs).toBeGreaterThanOrEqual(400);
      await clock.waitFor(() => expect(server.stats().stalls).toBe(1));
      await clock.advanceUntil(() => expect(received).toBeGreaterThan(500_000));
      await clock.waitFor(() => expect(server.stats()).toMatchObject({ stalls: 1, connections: 2 }));
      expect(subscriber.destroyed).toBe(false);
      expect(target.open).toBeLessThanOrEqual(1);
    }),
  );

  it('has limited memory for incomplete requests and unread responses', async () => {
    const mebibyte = 1024 * 1024;
    const answer = Buffer.alloc(mebibyte);
    const { address } = await start({
      maxSessionMemoryBytes: 8 * mebibyte,
      methods: { '/test/Large': unary(() => answer, 4 * mebibyte) },
    });
    const statusOf = (request: ClientHttp2Stream): Promise<unknown> =>
      new Promise((resolve) => {
        request.on('error', () => undefined);
        request.on('response', (headers) => {
          if (headers['grpc-status'] !== undefined) resolve(headers['grpc-status']);
        });
        request.on('close', () => resolve(undefined));
      });
    const calling = { ...CALL, ':path': '/test/Large' };

    const reader = session(address, { settings: { initialWindowSize: 0 } });
    await once(reader, 'localSettings');
    const before = process.memoryUsage().arrayBuffers;
    const ask = () => reader.request(calling).end(framed(Buffer.alloc(1)));
    // Waiting requests count too, so eight responses fit only before the others arrive.
    const fitting = Array.from({ length: 8 }, ask);
    const answers = fitting.map(statusOf);
    await Promise.all(fitting.map((request) => once(request, 'response')));
    answers.push(...Array.from({ length: 32 }, ask).map(statusOf));
    const refused: unknown[] = [];
    for (const answer of answers) void answer.then((code) => refused.push(code));
    await expect.poll(() => refused.length).toBe(32);
    expect(new Set(refused)).toEqual(new Set(['8']));
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(24 * mebibyte);
    reader.destroy();
    await Promise.all(answers);

    const writer = session(address);
    const begun = Array.from({ length: 6 }, () => {
      const request = writer.request(calling);
      request.write(framed(Buffer.alloc(3 * mebibyte)).subarray(0, 2 * mebibyte));
      return request;
    });
    const codes: unknown[] = [];
    for (const request of begun) void statusOf(request).then((code) => codes.push(code));
    await expect.poll(() => codes).toEqual(expect.arrayContaining(['8']));
    // This client gets its response, and so do all others.
    const other = session(address, { settings: { initialWindowSize: 4 * mebibyte } });
    expect(
      (await post(other, framed(Buffer.alloc(1)), { ':path': '/test/Large' })).trailers['grpc-status'],
    ).toBe('0');
    writer.destroy();
  });

  /** Connects and never closes the connection. */
  function clinging(address: string): void {
    const port = Number(address.split(':')[1]);
    const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => undefined);
    cleanups.push(() => client.destroy());
    client.resume().write(PREFACE);
  }

  it('does not prevent the server from stopping if the client keeps it open', async () => {
    const { address, server } = await start();
    clinging(address);
    await expect.poll(() => server.stats().connections).toBe(1);
    await server.close(100);
    await expect.poll(() => server.stats().connections).toBe(0);
  });

  it(
    'is dropped if it is idle and the client keeps it open',
    withClock(async (clock) => {
      const { address, server } = await start({
        idleTimeoutMs: 50,
        keepAliveTimeoutMs: 100,
        perAddress: { ...ADDRESS, maxConnections: 1 },
      });
      clinging(address);
      await clock.waitFor(() => expect(server.stats().connections).toBe(1));
      await clock.advance(149);
      expect(server.stats().connections).toBe(1);
      await clock.advance(26);
      await clock.waitFor(() => expect(server.stats().connections).toBe(0));
      expect(await knock(address)).toBe(true);
    }),
  );

  it('does not delay the stop of the server by flooding', async () => {
    const { address, server } = await start();
    const opened = session(address, { maxSendHeaderBlockLength: 1024 * 1024 });
    await once(opened, 'remoteSettings');
    const big = Object.fromEntries(Array.from({ length: 60 }, (_each, at) => [`x-${at}`, 'y'.repeat(1_000)]));
    for (let count = 0; count < 8; count += 1)
      opened.request({ ...CALL, ...big }).on('error', () => undefined);
    await new Promise((resolve) => opened.ping(resolve));
    await server.close(100);
    await expect.poll(() => server.stats().connections).toBe(0);
  });
});

it(
  'a full server tells new clients when to return, and serves them when a place is free',
  withClock(async (clock) => {
    const get = { prefix: '/files/', maxDurationMs: 10_000, handle: () => undefined };
    const { address, server } = await start({ maxConnections: 32, get });
    const kept = Array.from({ length: 28 }, () => session(address));
    await Promise.all(kept.map(served));
    const { headers } = await post(session(address), REQUEST);
    expect([headers['grpc-status'], Number(headers['retry-after-ms']) > 0]).toEqual(['8', true]);
    const [response] = (await once(httpGet(`http://${address}/files/a`, { agent: false }), 'response')) as [
      IncomingMessage,
    ];
    response.resume();
    expect([response.statusCode, Number(response.headers['retry-after']) > 0]).toEqual([503, true]);
    kept.pop()?.destroy();
    await clock.advanceUntil(() => expect(server.stats().connections).toBe(27));
    await served(session(address));
  }),
);
