import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { credentials, status } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import type { ClientHttp2Stream, OutgoingHttpHeaders } from 'node:http2';
import { describe, expect, it } from 'vitest';
import { withClock } from '../../../../tests/support/clock.ts';
import { stream } from '@pact-journal/journal-proto';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { BootClient, BootStreamError } from '../../src/index.ts';
import type { Admit } from '@pact-journal/rpc-server';
import type { BootCall, BootCallEnd } from '../../src/index.ts';
import {
  answerOf,
  BOOT_PATH,
  bootRequest,
  cleanups,
  framed,
  post,
  session,
  start,
} from '../support/wire-client.ts';
import type { Answer } from '../support/wire-client.ts';

describe('a boot over HTTP/2', () => {
  it('has the headers, messages and trailers of gRPC', async () => {
    const { address } = await start();
    const { headers, trailers, body } = await post(session(address), framed(bootRequest()));
    expect(headers).toMatchObject({
      ':status': 200,
      'content-type': 'application/grpc+proto',
    });
    expect(headers['grpc-status']).toBeUndefined();
    expect(trailers['grpc-status']).toBe('0');
    let count = 0;
    for (let offset = 0; offset < body.length; count += 1) {
      expect(body[offset]).toBe(0);
      offset += 5 + body.readUInt32BE(offset + 1);
      expect(offset).toBeLessThanOrEqual(body.length);
    }
    expect(count).toBe(3);
  });

  it('accepts a request in any pieces', async () => {
    const { address } = await start();
    const opened = session(address);
    const request = opened.request({
      ':method': 'POST',
      ':path': BOOT_PATH,
      'content-type': 'application/grpc+proto',
    });
    const answer = answerOf(request);
    for (const byte of framed(bootRequest())) {
      request.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    request.end();
    expect((await answer).trailers['grpc-status']).toBe('0');
  });

  it('refuses an invalid call with an HTTP status', async () => {
    const { address } = await start();
    const opened = session(address);
    const body = framed(bootRequest());
    expect((await post(opened, body, { 'content-type': 'application/json' })).headers[':status']).toBe(415);
    expect((await post(opened, body, { 'content-type': 'application/grpc-web' })).headers[':status']).toBe(
      415,
    );
    expect((await post(opened, undefined, { ':method': 'GET' })).headers[':status']).toBe(405);
  });

  it.each<[string, Buffer | undefined, OutgoingHttpHeaders, status]>([
    ['no message', undefined, {}, status.UNIMPLEMENTED],
    ['an empty body', Buffer.alloc(0), {}, status.UNIMPLEMENTED],
    ['two messages', Buffer.concat([framed(bootRequest()), framed(bootRequest())]), {}, status.UNIMPLEMENTED],
    ['a broken compression', framed(bootRequest(), 1), { 'grpc-encoding': 'gzip' }, status.INVALID_ARGUMENT],
    ['an unknown compression', framed(bootRequest(), 1), { 'grpc-encoding': 'lz' }, status.UNIMPLEMENTED],
    ['a message that is cut off', framed(bootRequest()).subarray(0, 9), {}, status.INVALID_ARGUMENT],
    ['a prefix that is cut off', Buffer.from([0, 0]), {}, status.INVALID_ARGUMENT],
    ['a message that is no protobuf', framed(Buffer.from([0xff, 0xff, 0xff])), {}, status.INVALID_ARGUMENT],
    ['a node id of 10 KB', framed(bootRequest('n'.repeat(10_240))), {}, status.INVALID_ARGUMENT],
    ['a message above the limit', framed(bootRequest('n'.repeat(100_000))), {}, status.RESOURCE_EXHAUSTED],
    [
      'a length that only pretends',
      Buffer.from([0, 0x7f, 0xff, 0xff, 0xff, 1]),
      {},
      status.RESOURCE_EXHAUSTED,
    ],
    ['a malformed deadline', framed(bootRequest()), { 'grpc-timeout': 'soon' }, status.INVALID_ARGUMENT],
  ])('refuses %s by gRPC status, and keeps the connection', async (_, body, over, code) => {
    const replica = await start();
    const opened = session(replica.address);
    const { headers, trailers } = await post(opened, body, over);
    expect({ ...headers, ...trailers }).toMatchObject({ ':status': 200, 'grpc-status': String(code) });
    expect({ ...headers, ...trailers }['grpc-message']).toBeTruthy();
    expect((await post(opened, framed(bootRequest()))).trailers['grpc-status']).toBe('0');
    expect(replica.bootServer.stats().bootsActive).toBe(0);
  });

  it(
    'ends at the deadline even if the client does not end it',
    withClock(async (clock) => {
      const { address, bootServer } = await start();
      const answer = post(session(address), framed(bootRequest()), {
        'grpc-timeout': '100m',
        'x-pact-min-sequence': '9',
      });
      await clock.waitFor(() => expect(bootServer.stats().bootsActive).toBe(1));
      const { trailers } = await clock.settlesAfter(answer, 100, 50);
      expect(trailers['grpc-status']).toBe(String(status.DEADLINE_EXCEEDED));
      expect(bootServer.stats().bootsActive).toBe(0);
    }),
  );

  it(
    'ends for clients that do not read or disconnect, with limited memory',
    withClock(async (clock) => {
      const replica = await start({ limits: { bootDurationMsMax: 400 } });
      for (let index = 0; index < 4; index += 1) {
        const value = Buffer.from(crypto.getRandomValues(new Uint8Array(60_000))).toString('hex');
        for (let part = 0; part < 12; part += 1)
          replica.append(aCommit(vcluster('ml'), { kernel: { [`k${index}-${part}`]: value + part } }));
      }
      await replica.currentOverlay('ml');
      const before = process.memoryUsage();
      const opened = session(replica.address);
      const readers = Array.from({ length: 100 }, () => {
        const request = opened.request({
          ':method': 'POST',
          ':path': BOOT_PATH,
          'content-type': 'application/grpc',
        });
        request.end(framed(bootRequest()));
        return request; // the client never reads, so the window stays closed
      });
      const closed = readers.map((request) =>
        once(
          request.on('error', () => undefined),
          'close',
        ),
      );
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(100));
      const during = process.memoryUsage();
      expect(during.arrayBuffers - before.arrayBuffers).toBeLessThan(60_000_000);
      await clock.advance(399);
      expect(replica.bootServer.stats().bootsActive).toBe(100);
      await clock.advance(51);
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(0));
      await Promise.all(closed);
      const gone = session(replica.address);
      const request = gone.request({
        ':method': 'POST',
        ':path': BOOT_PATH,
        'content-type': 'application/grpc',
        'x-pact-min-sequence': '999',
      });
      request.on('error', () => undefined).end(framed(bootRequest()));
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(1));
      gone.destroy();
      await clock.waitFor(() => expect(replica.bootServer.stats().bootsActive).toBe(0));
    }),
  );

  it('answers or refuses 20,000 at once, and keeps none in memory', async () => {
    const replica = await start({ limits: { bootStreamsMax: 1_000 } });
    const outcomes: Record<string, number> = {};
    const sessions = Array.from({ length: 20 }, () => session(replica.address));
    await Promise.all(sessions.map((opened) => once(opened, 'remoteSettings')));
    await Promise.all(
      sessions.flatMap((opened) =>
        Array.from({ length: 1_000 }, async () => {
          const { headers, trailers } = await post(opened, framed(bootRequest()));
          const code = trailers['grpc-status'] ?? headers['grpc-status'] ?? 'none';
          outcomes[String(code)] = (outcomes[String(code)] ?? 0) + 1;
        }),
      ),
    );
    expect(Object.keys(outcomes).filter((code) => !['0', '8'].includes(code))).toEqual([]);
    expect((outcomes['0'] ?? 0) + (outcomes['8'] ?? 0)).toBe(20_000);
    expect(outcomes['0']).toBeGreaterThanOrEqual(1_000);
    expect(replica.bootServer.stats()).toMatchObject({ bootsActive: 0, bootsRefused: outcomes['8'] ?? 0 });
  });

  it('works on a connection with many large unread overlays', async () => {
    const replica = await start();
    for (let part = 0; part < 10; part += 1) {
      const value = randomBytes(90_000).toString('base64');
      replica.append(aCommit(vcluster('ml'), { kernel: { [`random${part}`]: value } }));
    }
    await post(session(replica.address), framed(bootRequest())); // from now on, the overlay exists
    // No stream may send data, so the server must queue all messages of the boots.
    const opened = session(replica.address, { settings: { initialWindowSize: 0 } });
    await once(opened, 'localSettings');
    const boot = (): ClientHttp2Stream => {
      const request = opened.request({
        ':method': 'POST',
        ':path': BOOT_PATH,
        'content-type': 'application/grpc',
      });
      request.end(framed(bootRequest()));
      return request;
    };
    const answers: Promise<Answer>[] = [];
    // By default, node:http2 refuses new streams when it counts more than 10 MB.
    for (let count = 0; count < 30; count += 1) {
      const request = boot();
      answers.push(answerOf(request));
      await once(request, 'response');
    }
    opened.settings({ initialWindowSize: 2 ** 31 - 1 });
    opened.setLocalWindowSize(2 ** 31 - 1);
    for (const { trailers, body } of await Promise.all(answers)) {
      expect(trailers['grpc-status']).toBe('0');
      expect(body.length).toBeGreaterThan(900_000);
    }
  });

  it('calls authorize first, and onCallEnd at the end', async () => {
    const ends: BootCallEnd[] = [];
    const asked: BootCall[] = [];
    const admit: Admit = ({ headers }) => ({
      type: 'admitted',
      identity: headers.authorization,
      expiresAtMs: Infinity,
    });
    const authorize = (call: BootCall): void => {
      asked.push(call);
      if (call.identity === undefined) throw new BootStreamError('unauthenticated', 'who are you?');
      if (call.identity !== `Bearer ${call.nodeId}`)
        throw new BootStreamError('permissionDenied', 'not your node');
    };
    const replica = await start({
      server: { admit },
      methods: { authorize, onCallEnd: (end) => ends.push(end) },
    });
    const boot = (token?: string): Promise<unknown> => {
      const client = new BootClient({
        endpoints: [replica.address],
        ...(token === undefined ? {} : { token }),
      });
      cleanups.push(() => client.close());
      return client.boot({ nodeId: 'n1', vclusterId: 'ml' });
    };
    await expect(boot()).rejects.toMatchObject({ code: 'unauthenticated' });
    await expect(boot('n2')).rejects.toMatchObject({ code: 'permissionDenied' });
    await expect(boot('n1')).resolves.toMatchObject({ vclusterId: 'ml' });
    expect(asked[0]).toMatchObject({ method: 'StreamBootConfig', nodeId: 'n1', vclusterId: 'ml' });
    await expect.poll(() => ends.map(({ statusCode }) => statusCode)).toEqual([16, 7, 0]);
  });

  it('finishes while the server closes, which refuses new ones and ends subscriptions', async () => {
    const replica = await start();
    const opened = session(replica.address);
    const boot = post(opened, framed(bootRequest()), { 'x-pact-min-sequence': '1' });
    const client = new stream.BootConfigServiceClient(replica.address, credentials.createInsecure());
    cleanups.push(() => client.close());
    const subscription = client.subscribeConfigUpdates({ nodeId: 'n1', vclusterId: 'ml', fromSequence: 0 });
    const ended = once(subscription, 'error') as Promise<[ServiceError]>;
    await expect.poll(() => replica.bootServer.stats()).toMatchObject({ bootsActive: 1, subscribers: 1 });
    subscription.on('data', () => undefined);
    const stopped = replica.stop(5_000);
    const [error] = await ended;
    expect(error.code).toBe(status.UNAVAILABLE);
    replica.append(aCommit(vcluster('ml'), { kernel: { a: '2' } }));
    expect((await boot).trailers['grpc-status']).toBe('0');
    await stopped;
    await expect(once(connect(Number(replica.address.split(':')[1])), 'connect')).rejects.toMatchObject({
      code: 'ECONNREFUSED',
    });
  });

  it('waits if 512 of its caller are being sent, without delaying other callers', async () => {
    const admit: Admit = ({ headers }) => ({
      type: 'admitted',
      identity: undefined,
      expiresAtMs: Infinity,
      share: headers['authorization'],
    });
    const { address, bootServer } = await start({ server: { admit } });
    const begunOf = [0, 0, 0];
    const begun = (): number => begunOf.reduce((sum, each) => sum + each, 0);
    const readers = begunOf.map(() => session(address, { settings: { initialWindowSize: 0 } }));
    for (const [at, reader] of readers.entries()) {
      await once(reader, 'localSettings');
      for (let count = 0; count < 200; count += 1) {
        const request = reader
          .request({
            ':method': 'POST',
            ':path': BOOT_PATH,
            'content-type': 'application/grpc',
            authorization: 'mallory',
          })
          .on('error', () => undefined);
        request.on('response', () => (begunOf[at] = (begunOf[at] ?? 0) + 1)).end(framed(bootRequest()));
      }
    }
    await expect.poll(begun).toBe(512);
    const other = await post(session(address), framed(bootRequest()), { authorization: 'alice' });
    expect(other.trailers['grpc-status']).toBe('0');
    expect(begun()).toBe(512);
    readers[0]?.destroy(); // and its waiting boots
    await expect.poll(() => begunOf.slice(1)).toEqual([200, 200]);
    for (const reader of readers) reader.destroy();
    await expect.poll(() => bootServer.stats().bootsActive).toBe(0);
  });
});
