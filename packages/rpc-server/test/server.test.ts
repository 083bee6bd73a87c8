import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials, status } from '@grpc/grpc-js';
import type { Metadata, ServiceError } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import { LOCAL_POOL, withClock } from '../../../tests/support/clock.ts';
import { OK, RpcError, RpcServer } from '../src/index.ts';
import type { RpcMethods } from '../src/index.ts';
import { framed } from '../src/calls/frames.ts';
import { PREFACE } from '../src/testing/index.ts';
import { CHAT_PATH, cleanups, READ_PATH, start, unary } from './support/server.ts';
import { answerOf, post, session } from './support/wire-client.ts';

const asIs = (bytes: Buffer): Buffer => bytes;
const REQUEST = framed(Buffer.from('x'));
const ECHO_PATH = '/test.Test/Echo';

const methods: RpcMethods<string> = {
  [ECHO_PATH]: unary(undefined, 4_000_000),
  '/test.Test/Who': unary((_, { identity, address }) => Buffer.from(JSON.stringify({ identity, address }))),
  '/test.Test/Fail': unary(() => {
    throw new RpcError(status.FAILED_PRECONDITION, 'nö: 100 %', { 'x-why': 'because' });
  }),
  '/test.Test/Wait': unary(() => new Promise(() => undefined)),
  '/test.Test/Defect': unary(() => Promise.reject(new Error('secret'))),
};

function grpcClient(address: string, options = {}): Client {
  const client = new Client(address, credentials.createInsecure(), options);
  cleanups.push(() => client.close());
  return client;
}

function call(
  client: Client,
  path: string,
  message = Buffer.from('x'),
): Promise<{ readonly message: Buffer | undefined; readonly error: ServiceError | null }> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, asIs, asIs, message, (error, answer) =>
      resolve({ message: answer, error }),
    );
  });
}

describe('a unary call', () => {
  it('returns the response of its method, or a status with trailers', async () => {
    const { address } = await start({ methods });
    const client = grpcClient(address);
    const big = Buffer.alloc(3_000_000, 'x');
    expect((await call(client, ECHO_PATH, big)).message?.equals(big)).toBe(true);
    const { error } = await call(client, '/test.Test/Fail');
    expect(error).toMatchObject({ code: status.FAILED_PRECONDITION, details: 'nö: 100 %' });
    expect((error?.metadata as Metadata).get('x-why')).toEqual(['because']);
    for (const path of ['/test.Test/Missing', '/constructor'])
      expect((await call(client, path)).error?.code).toBe(status.UNIMPLEMENTED);
    expect((await call(client, ECHO_PATH, Buffer.alloc(5_000_000))).error?.code).toBe(
      status.RESOURCE_EXHAUSTED,
    );
    expect((await call(client, '/test.Test/Defect')).error).toMatchObject({
      code: status.INTERNAL,
      details: 'internal error',
    });
  });

  it('accepts gzip and deflate, up to the size limit', async () => {
    const { address } = await start({ methods });
    const large = Buffer.alloc(3_000_000, 'x');
    for (const algorithm of [1, 2]) {
      const client = grpcClient(address, { 'grpc.default_compression_algorithm': algorithm });
      expect((await call(client, ECHO_PATH, large)).message?.equals(large)).toBe(true);
      expect((await call(client, ECHO_PATH, Buffer.alloc(4_000_001))).error?.code).toBe(
        status.RESOURCE_EXHAUSTED,
      );
    }
    const unknown = await post(session(address), framed(REQUEST).fill(1, 0, 1), {
      ':path': ECHO_PATH,
      'grpc-encoding': 'snappy',
    });
    expect(unknown.headers).toMatchObject({
      'grpc-status': String(status.UNIMPLEMENTED),
      'grpc-accept-encoding': 'identity,deflate,gzip',
    });
  });

  it('gives the method the identity and the address of the caller', async () => {
    const { address } = await start({
      methods,
      admit: ({ headers }) => ({
        type: 'admitted',
        identity: `known as ${headers['authorization'] ?? ''}`,
        expiresAtMs: Infinity,
      }),
    });
    const { body } = await post(session(address), REQUEST, {
      ':path': '/test.Test/Who',
      authorization: 'alice',
    });
    expect(JSON.parse(body.subarray(5).toString())).toMatchObject({
      identity: 'known as alice',
      address: '127.0.0.1',
    });
  });

  it(
    'informs the method when the client disconnects or the deadline passes',
    withClock(async (clock) => {
      const cancelled: string[] = [];
      const { address } = await start({
        methods: {
          '/test.Test/Wait': unary((message, waiting) => {
            waiting.onCancel(() => cancelled.push(message.toString()));
            return new Promise(() => undefined);
          }),
          '/test.Test/Answer': unary((message, answered) => {
            answered.onCancel(() => cancelled.push('answered'));
            return message;
          }),
        },
      });
      const opened = session(address);
      await post(opened, REQUEST, { ':path': '/test.Test/Answer' });
      const late = { ':path': '/test.Test/Wait', 'grpc-timeout': '50m' };
      await clock.settlesAfter(post(opened, framed(Buffer.from('late')), late), 50, 50);
      await clock.waitFor(() => expect(cancelled).toEqual(['late']));
      const gone = post(opened, framed(Buffer.from('gone')), { ':path': '/test.Test/Wait' });
      await new Promise((resolve) => opened.ping(resolve));
      opened.destroy();
      await gone;
      await clock.waitFor(() => expect(cancelled).toEqual(['late', 'gone']));
    }),
  );
});

it('a stream makes its method wait for a slow client, and reports when the client disconnects', async () => {
  let sentBytes = 0;
  let over = false;
  const { address } = await start({
    methods: {
      [ECHO_PATH]: unary(),
      '/test.Test/Flood': {
        type: 'serverStream',
        maxMessageBytes: 10,
        open: async (_message, _call, response) => {
          while (!response.closed) {
            sentBytes += 100_000;
            if (!response.write([framed(Buffer.alloc(100_000))])) await response.drained();
          }
          over = true;
          response.end(OK);
        },
      },
    },
  });
  const client = grpcClient(address);
  const flood = client.makeServerStreamRequest('/test.Test/Flood', asIs, asIs, Buffer.from('x'));
  flood.on('error', () => undefined);
  flood.once('data', () => flood.pause());
  await once(flood, 'pause');
  // The method writes whenever the queue has room. Other calls on the connection give it time to do so.
  for (let last = -1; last !== sentBytes;) {
    last = sentBytes;
    for (let turn = 0; turn < 30; turn += 1) await call(client, ECHO_PATH);
    expect(sentBytes).toBeLessThan(8_000_000);
  }
  flood.cancel();
  await expect.poll(() => over).toBe(true);
});

describe('the listener', () => {
  it('ignores connections that do not use HTTP/2', async () => {
    const { address } = await start();
    const [host, port] = address.split(':');
    for (const rubbish of [
      'GET / HTTP/1.1\r\nhost: x\r\n\r\n',
      '\0\0\0\0',
      'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nrubbish-rubbish',
    ]) {
      const socket = connect(Number(port), host);
      socket.on('error', () => undefined).on('data', () => undefined);
      socket.end(rubbish);
      await new Promise((resolve) => socket.once('close', resolve));
    }
    expect((await post(session(address), REQUEST)).trailers['grpc-status']).toBe('0');
  });

  it('survives invalid requests, and clients that disconnect at any time', async () => {
    const { address } = await start({ methods });
    const opened = session(address);
    const tunnel = opened.request({ ':method': 'CONNECT', ':authority': 'elsewhere:443' });
    tunnel.end();
    expect((await answerOf(tunnel)).headers[':status']).toBe(405);
    const odd = await post(opened, undefined, { ':method': 'GET', ':path': '/' });
    expect(odd.headers[':status']).toBe(405);
    for (const path of [READ_PATH, ECHO_PATH, CHAT_PATH, '/nowhere']) {
      for (let turns = 0; turns < 12; turns += 1) {
        const leaving = connectHttp2(`http://${address}`).on('error', () => undefined);
        const request = leaving.request({
          ':method': 'POST',
          ':path': path,
          'content-type': 'application/grpc',
        });
        request.on('error', () => undefined).end(REQUEST);
        await once(leaving, 'connect');
        for (let turn = 0; turn < turns; turn += 1) await new Promise((resolve) => setImmediate(resolve));
        if (turns % 2 === 0) request.close();
        else leaving.destroy();
        leaving.destroy();
      }
    }
    expect((await post(opened, REQUEST)).trailers['grpc-status']).toBe('0');
  });

  it(
    'drops a client that does not answer a ping',
    withClock(async (clock) => {
      const { address, server } = await start({ keepAliveIntervalMs: 50, keepAliveTimeoutMs: 100 });
      const [host, port] = address.split(':');
      const mute = connect(Number(port), host);
      mute.on('error', () => undefined).on('data', () => undefined);
      mute.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
      mute.write(Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0])); // empty SETTINGS
      const alive = session(address);
      await clock.waitFor(() => expect(server.stats().connections).toBe(2));
      await clock.run(new Promise((resolve) => mute.once('close', resolve)));
      expect(clock.elapsedMs).toBeGreaterThanOrEqual(150);
      expect(clock.elapsedMs).toBeLessThan(300);
      expect((await post(alive, REQUEST)).trailers['grpc-status']).toBe('0');
      await clock.waitFor(() => expect(server.stats().connections).toBe(1));
      expect(alive.destroyed).toBe(false);
    }),
  );

  it(
    'can be a Unix socket, and drops its idle connections one by one',
    withClock(async (clock) => {
      const directory = await mkdtemp(join(tmpdir(), 'rpc-server-'));
      cleanups.push(() => rm(directory, { recursive: true }));
      const path = join(directory, 'socket');
      const server = new RpcServer({ methods, idleTimeoutMs: 200, keepAliveTimeoutMs: 100 });
      await server.listenLocal(path);
      cleanups.push(() => server.close(0));
      const clinging = connect({ path, allowHalfOpen: true }).on('error', () => undefined);
      cleanups.push(() => clinging.destroy());
      clinging.resume().write(PREFACE);
      await clock.waitFor(() => expect(server.stats().connections).toBe(1));
      const client = grpcClient(`unix:${path}`, LOCAL_POOL);
      void call(client, '/test.Test/Wait');
      await clock.waitFor(() => expect(server.stats().connections).toBe(2));
      await clock.advance(299);
      expect(server.stats().connections).toBe(2);
      await clock.advance(26);
      await clock.waitFor(() => expect(server.stats().connections).toBe(1));
      expect((await call(client, ECHO_PATH)).message?.toString()).toBe('x');
    }),
  );
});
