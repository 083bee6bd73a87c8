import { once } from 'node:events';
import type { ClientHttp2Session, ClientHttp2Stream, OutgoingHttpHeaders } from 'node:http2';
import { constants } from 'node:http2';
import { connect } from 'node:net';
import { Client, credentials, Metadata, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import { LOCAL_POOL, withClock } from '../../../tests/support/clock.ts';
import type { Admit, DuplexMethod, RpcServerOptions } from '../src/index.ts';
import { CallHeaders, dataFrame, headersFrames, PREFACE, resetFrame } from '../src/testing/index.ts';
import { Echo } from './support/echo.ts';
import { cleanups, start } from './support/server.ts';
import type { Served as Server } from './support/server.ts';
import { answerOf, framed, post, session } from './support/wire-client.ts';

const PATH = '/test.Test/Echo';
const MESSAGE_BYTES_MAX = 1_000_000;
const OK = { code: status.OK, message: '', trailers: {} };

interface Served {
  readonly replica: Server;
  readonly calls: Echo[];
  /** The call that was opened last. */
  echo(): Promise<Echo>;
}

async function serve(
  options: Partial<RpcServerOptions> = {},
  opened: (echo: Echo) => void = () => undefined,
  windowBytes?: number,
): Promise<Served> {
  const calls: Echo[] = [];
  const method: DuplexMethod = {
    type: 'duplex',
    maxMessageBytes: MESSAGE_BYTES_MAX,
    ...(windowBytes === undefined ? {} : { windowBytes }),
    open: (incoming, call) => {
      const echo = new Echo(incoming, call);
      calls.push(echo);
      opened(echo);
      return echo;
    },
  };
  const replica = await start({ ...options, methods: { [PATH]: method } });
  const echo = async (): Promise<Echo> => {
    await expect.poll(() => calls.length, { interval: 2 }).toBeGreaterThan(0);
    return calls[calls.length - 1] as Echo;
  };
  return { replica, calls, echo };
}

const asIs = (bytes: Buffer): Buffer => bytes;

function grpcCall(
  address: string,
  options: { readonly deadline?: number } = {},
  metadata: Record<string, string> = {},
): ClientDuplexStream<Buffer, Buffer> {
  const client = new Client(address, credentials.createInsecure(), LOCAL_POOL);
  cleanups.push(() => client.close());
  const sent = new Metadata();
  for (const [key, value] of Object.entries(metadata)) sent.set(key, value);
  return client.makeBidiStreamRequest(PATH, asIs, asIs, sent, options);
}

async function failureOf(call: ClientDuplexStream<Buffer, Buffer>): Promise<ServiceError> {
  call.on('data', () => undefined);
  const [error] = (await once(call, 'error')) as [ServiceError];
  return error;
}

function rawCall(opened: ClientHttp2Session, over: OutgoingHttpHeaders = {}): ClientHttp2Stream {
  const request = opened.request({
    ':method': 'POST',
    ':path': PATH,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...over,
  });
  request.on('error', () => undefined);
  return request;
}

const texts = (messages: readonly Buffer[]): string[] => messages.map((message) => message.toString());
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('a method with streams in both directions', () => {
  it('answers grpc-js clients that send one message at a time, or all at once', async () => {
    const { replica } = await serve();
    const call = grpcCall(replica.address);
    const got: Buffer[] = [];
    call.on('data', (message: Buffer) => got.push(message));
    for (let count = 0; count < 100; count += 1) {
      call.write(Buffer.from(`m${String(count)}`));
      await expect.poll(() => got.length, { interval: 1 }).toBe(count + 1);
    }
    const large = Buffer.alloc(MESSAGE_BYTES_MAX, 'x');
    for (const message of [large, Buffer.alloc(0), Buffer.from('last')]) call.write(message);
    call.end();
    const [end] = (await once(call, 'status')) as [{ code: number }];
    expect(end.code).toBe(status.OK);
    expect(got).toHaveLength(103);
    expect(got[99]?.toString()).toBe('m99');
    expect(got[100]?.equals(large)).toBe(true);
    expect(texts(got.slice(101))).toEqual(['', 'last']);
  });

  it('finds the messages at any division of the bytes', async () => {
    const { replica, echo, calls } = await serve();
    const opened = session(replica.address);
    const body = Buffer.concat([
      framed(Buffer.from('ab')),
      framed(Buffer.alloc(0)),
      framed(Buffer.from('cdefg')),
    ]);
    for (let cut = 1; cut < body.length; cut += 1) {
      const request = rawCall(opened);
      const answer = answerOf(request);
      request.write(body.subarray(0, cut));
      const seen = calls.length;
      await expect.poll(() => calls.length, { interval: 1 }).toBeGreaterThanOrEqual(seen);
      await nextTurn();
      request.end(body.subarray(cut));
      const { body: echoed, trailers } = await answer;
      expect(trailers['grpc-status']).toBe('0');
      expect(echoed.equals(body)).toBe(true);
      expect(texts((await echo()).messages)).toEqual(['ab', '', 'cdefg']);
    }
    // Sends each byte in a separate DATA frame.
    const request = rawCall(opened);
    const answer = answerOf(request);
    for (const byte of body) {
      request.write(Buffer.of(byte));
      await nextTurn();
    }
    request.end();
    expect((await answer).body.equals(body)).toBe(true);
    expect(texts((await echo()).messages)).toEqual(['ab', '', 'cdefg']);
  });

  it('gets one message at a time if it pauses, even if they arrived in one frame', async () => {
    const { replica, echo } = await serve({}, (one) => {
      one.answer = (message) => {
        one.call.pause();
        return message;
      };
    });
    const request = rawCall(session(replica.address));
    const answer = answerOf(request);
    const names = Array.from({ length: 50 }, (_, count) => `m${String(count)}`);
    const body = Buffer.concat(names.map((name) => framed(Buffer.from(name))));
    request.end(body);
    const one = await echo();
    for (let count = 1; count <= names.length; count += 1) {
      await expect.poll(() => one.messages.length, { interval: 1 }).toBe(count);
      await nextTurn();
      expect(one.messages).toHaveLength(count);
      expect(one.halfClosed).toBe(false);
      one.call.resume();
    }
    expect((await answer).body.equals(body)).toBe(true);
    expect(texts(one.messages)).toEqual(names);
  });

  it('sets the receive window, or leaves it at 64 KiB', async () => {
    for (const windowBytes of [undefined, 500_000]) {
      const { replica, echo } = await serve({}, () => undefined, windowBytes);
      const opened = session(replica.address);
      const request = rawCall(opened);
      await echo();
      const sizeBytes = windowBytes ?? 65_535;
      await expect.poll(() => opened.remoteSettings.initialWindowSize, { interval: 2 }).toBe(sizeBytes);
      expect(opened.state.remoteWindowSize).toBe(sizeBytes);
      request.close();
    }
  });

  it('makes the client wait while it is paused', async () => {
    const { replica, echo } = await serve({}, (one) => {
      one.answer = () => undefined;
    });
    const request = rawCall(session(replica.address));
    request.write(framed(Buffer.from('first')));
    const one = await echo();
    await expect.poll(() => one.messages.length).toBe(1);
    one.call.pause();
    const large = framed(Buffer.alloc(MESSAGE_BYTES_MAX));
    let sent = 0;
    for (let count = 0; count < 20; count += 1) request.write(large, () => (sent += 1));
    // The other calls succeed meanwhile, so this one had time to succeed too.
    for (let count = 0; count < 20; count += 1)
      await post(session(replica.address), framed(Buffer.from('x')));
    expect(one.messages).toHaveLength(1);
    expect(sent).toBeLessThan(3);
    one.call.resume();
    await expect.poll(() => one.messages.length, { timeout: 60_000 }).toBe(21);
    request.close(constants.NGHTTP2_CANCEL);
  });

  it('sends the remaining responses to a half-closed client', async () => {
    const { replica, echo } = await serve({}, (one) => {
      one.answer = () => undefined;
      one.endsItself = false;
    });
    const call = grpcCall(replica.address);
    const got: Buffer[] = [];
    call.on('data', (message: Buffer) => got.push(message));
    call.write(Buffer.from('question'));
    call.end();
    const one = await echo();
    await expect.poll(() => one.halfClosed).toBe(true);
    for (const answer of ['one', 'two']) {
      one.call.write(Buffer.from(answer));
      await expect.poll(() => got.at(-1)?.toString()).toBe(answer);
    }
    const ended = once(call, 'status') as Promise<[{ code: number }]>;
    one.call.end(OK);
    expect((await ended)[0].code).toBe(status.OK);
    expect(one.over).toEqual([]);
  });

  it('ends a call with a status while the client still sends, and makes it stop', async () => {
    const { replica, echo, calls } = await serve();
    const call = grpcCall(replica.address);
    const failed = failureOf(call);
    call.write(Buffer.from('x'));
    const one = await echo();
    await expect.poll(() => one.messages.length).toBe(1);
    const trailers = { 'x-why': 'because' };
    one.call.end({ code: status.FAILED_PRECONDITION, message: 'nö: 100 %', trailers });
    const error = await failed;
    expect(error).toMatchObject({ code: status.FAILED_PRECONDITION, details: 'nö: 100 %' });
    expect(error.metadata.get('x-why')).toEqual(['because']);

    // The server sends trailers, then a reset without an error. This is also true if it has sent no response yet.
    for (const answered of [true, false]) {
      const before = calls.length;
      const request = rawCall(session(replica.address));
      const answer = answerOf(request);
      request.write(framed(Buffer.from('y')).subarray(0, answered ? 6 : 3));
      await expect.poll(() => calls.length).toBe(before + 1);
      const other = await echo();
      if (answered) await expect.poll(() => other.messages.length).toBe(1);
      other.call.end({ code: status.UNAVAILABLE, message: 'stopping', trailers: {} });
      const { headers, trailers: last, rstCode } = await answer;
      expect({ ...headers, ...last }).toMatchObject({ 'grpc-status': '14', 'grpc-message': 'stopping' });
      expect(rstCode).toBe(constants.NGHTTP2_NO_ERROR);
      expect(other.over).toEqual([]);
      expect(other.call.write(Buffer.from('late'))).toBe(true);
    }
  });

  it('is informed in every state when the client disconnects', async () => {
    const { replica, calls } = await serve();
    const [host, port] = replica.address.split(':');
    for (const leave of ['reset', 'lost'] as const) {
      for (const paused of [false, true]) {
        const before = calls.length;
        const socket = connect(Number(port), host);
        cleanups.push(() => socket.destroy());
        socket.on('error', () => undefined).on('data', () => undefined);
        // Sends a complete message and the beginning of another one.
        socket.write(
          Buffer.concat([
            PREFACE,
            headersFrames(1, new CallHeaders('x', PATH, 'none').first),
            dataFrame(1, framed(Buffer.from('x'))),
          ]),
        );
        await expect.poll(() => calls[before]?.messages.length, { interval: 2 }).toBe(1);
        const one = calls[before] as Echo;
        if (paused) one.call.pause();
        socket.write(dataFrame(1, framed(Buffer.alloc(300)).subarray(0, 200)));
        if (leave === 'reset') socket.write(resetFrame(1));
        else socket.resetAndDestroy();
        await expect.poll(() => one.over).toEqual([status.CANCELLED]);
        expect(one.halfClosed).toBe(false);
        expect(one.call.write(Buffer.from('late'))).toBe(true);
        one.call.end(OK);
        one.call.resume();
        socket.destroy();
      }
    }
    expect(calls.map(({ over }) => over)).toEqual([[1], [1], [1], [1]]);
    expect(calls.map(({ messages }) => messages.length)).toEqual([1, 1, 1, 1]);
    // The server keeps none of them, so the listener closes at once.
    await replica.server.close(30_000);
  });

  it(
    'ends a call at its deadline, even if it is paused',
    withClock(async (clock) => {
      const { replica, calls } = await serve();
      for (const paused of [false, true]) {
        const request = rawCall(session(replica.address), { 'grpc-timeout': '150m' });
        const answer = answerOf(request);
        request.write(framed(Buffer.from('x')));
        const count = paused ? 2 : 1;
        await clock.waitFor(() => expect(calls[count - 1]?.messages.length).toBe(1));
        if (paused) calls[count - 1]?.call.pause();
        expect((await clock.settlesAfter(answer, 150, 50)).trailers['grpc-status']).toBe(
          String(status.DEADLINE_EXCEEDED),
        );
        expect(calls[count - 1]?.over).toEqual([status.DEADLINE_EXCEEDED]);
      }
      const failure = failureOf(grpcCall(replica.address, { deadline: Date.now() + 150 }));
      await clock.waitFor(() => expect(calls).toHaveLength(3));
      const client = await clock.settlesAfter(failure, 150, 50);
      expect(client.code).toBe(status.DEADLINE_EXCEEDED);
      const malformed = await answerOf(rawCall(session(replica.address), { 'grpc-timeout': 'soon' }).end());
      expect(malformed.headers['grpc-status']).toBe(String(status.INVALID_ARGUMENT));
      // A client with node:http2 half-closes the calls that it cancels.
      await clock.waitFor(() =>
        expect(calls[2]?.halfClosed === true || calls[2]?.over.length === 1).toBe(true),
      );
      expect(calls).toHaveLength(3);
    }),
  );

  it('refuses messages that are too large, compressed or incomplete', async () => {
    const { replica, echo } = await serve();
    const opened = session(replica.address);
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(MESSAGE_BYTES_MAX + 1, 1);
    const whole = framed(Buffer.from('x'));
    for (const [bytes, ends, code] of [
      [Buffer.concat([whole, prefix]), false, status.RESOURCE_EXHAUSTED],
      [Buffer.concat([whole, framed(Buffer.from('x'), 1)]), false, status.UNIMPLEMENTED],
      [Buffer.concat([whole, whole.subarray(0, 5)]), true, status.INVALID_ARGUMENT],
      [Buffer.concat([whole, whole.subarray(0, 3)]), true, status.INVALID_ARGUMENT],
    ] as const) {
      const request = rawCall(opened);
      const answer = answerOf(request);
      request.write(bytes);
      if (ends) request.end();
      const { trailers, rstCode } = await answer;
      expect(trailers['grpc-status']).toBe(String(code));
      expect(rstCode).toBe(constants.NGHTTP2_NO_ERROR);
      expect(await echo()).toMatchObject({ over: [code], halfClosed: false });
      expect((await echo()).messages).toHaveLength(1);
    }
  });

  it('limits the memory for a client that does not read, without delaying others', async () => {
    const memory = 2_000_000;
    const { replica, echo, calls } = await serve(
      { maxSessionMemoryBytes: memory, stallTimeoutMs: 60_000 },
      (one) => {
        one.answer = () => undefined;
      },
    );
    const request = rawCall(session(replica.address));
    request.pause();
    request.write(framed(Buffer.from('x')));
    const one = await echo();
    const answer = Buffer.alloc(100_000);
    let written = 0;
    while (one.over.length === 0 && written < 20 * memory) {
      one.call.write(answer);
      written += answer.length;
      await nextTurn();
    }
    expect(one.over).toEqual([status.RESOURCE_EXHAUSTED]);
    // The kernel and the window of the client took the data that was not counted.
    expect(written).toBeLessThan(memory + 10_000_000);

    const polite = grpcCall(replica.address);
    const got: Buffer[] = [];
    polite.on('data', (message: Buffer) => got.push(message));
    polite.write(Buffer.from('y'));
    await expect.poll(() => calls.length).toBe(2);
    const other = calls[1] as Echo;
    other.call.write(answer);
    await expect.poll(() => got.length).toBe(1);
    polite.end();
    await once(polite, 'end');
  });

  it('is informed when the queue has room again', async () => {
    const { replica, echo } = await serve({}, (one) => {
      one.answer = () => Buffer.alloc(900_000);
    });
    const request = rawCall(session(replica.address, { settings: { initialWindowSize: 65_535 } }));
    request.pause();
    request.write(framed(Buffer.from('x')));
    const one = await echo();
    await expect.poll(() => one.messages.length).toBe(1);
    expect(one.hasRoom).toBe(false);
    expect(one.drains).toBe(0);
    const answer = answerOf(request);
    request.resume();
    await expect.poll(() => one.drains).toBe(1);
    request.end();
    expect((await answer).body).toHaveLength(900_005);
  });

  it(
    'closes the connection of a client that never reads',
    withClock(async (clock) => {
      const { replica, calls } = await serve({ stallTimeoutMs: 200 }, (one) => {
        one.answer = () => Buffer.alloc(900_000);
      });
      const opened = session(replica.address);
      const request = rawCall(opened);
      request.pause();
      request.write(framed(Buffer.from('x')));
      const closed = new Promise((resolve) => opened.once('close', resolve));
      await clock.waitFor(() => expect(calls[0]?.messages).toHaveLength(1));
      await clock.settlesAfter(closed, 200, 50);
      await clock.waitFor(() => expect(calls[0]?.over).toEqual([status.CANCELLED]));
      await clock.waitFor(() => expect(replica.server.stats()).toMatchObject({ stalls: 1, connections: 0 }));
    }),
  );

  it(
    'ends when the credentials of the call expire',
    withClock(async (clock) => {
      const admit: Admit = ({ headers }) => ({
        type: 'admitted',
        identity: 'user',
        expiresAtMs: headers['x-short'] === undefined ? Infinity : Date.now() + 100,
      });
      const { replica, calls } = await serve({ admit });
      const short = grpcCall(replica.address, {}, { 'x-short': 'yes' });
      short.write(Buffer.from('x'));
      const lasting = grpcCall(replica.address);
      lasting.on('data', () => undefined);
      lasting.write(Buffer.from('y'));
      const failure = failureOf(short);
      await clock.waitFor(() => expect(calls).toHaveLength(2));
      expect((await clock.settlesAfter(failure, 100, 500)).code).toBe(status.UNAUTHENTICATED);
      const ended = calls.find(({ incoming }) => incoming.headers['x-short'] !== undefined);
      expect(ended?.incoming.identity).toBe('user');
      expect(ended?.over).toEqual([status.UNAUTHENTICATED]);
      expect(calls.find((one) => one !== ended)?.over).toEqual([]);
      lasting.end();
      await once(lasting, 'end');
    }),
  );

  it('does not begin for a refused caller', async () => {
    const refusal = { code: status.PERMISSION_DENIED, message: 'not you', trailers: {} };
    const { replica, calls } = await serve({ admit: () => ({ type: 'refused', status: refusal }) });
    const error = await failureOf(grpcCall(replica.address));
    expect(error).toMatchObject({ code: status.PERMISSION_DENIED, details: 'not you' });
    expect(calls).toEqual([]);
  });

  it('can finish while the listener closes, until the grace period ends', async () => {
    const { replica, calls } = await serve();
    const finishing = grpcCall(replica.address);
    const staying = rawCall(session(replica.address));
    const got: Buffer[] = [];
    finishing.on('data', (message: Buffer) => got.push(message));
    finishing.write(Buffer.from('a'));
    staying.write(framed(Buffer.from('b')));
    await expect.poll(() => calls.flatMap(({ messages }) => texts(messages)).sort()).toEqual(['a', 'b']);
    const closed = replica.server.close(1_000);
    finishing.write(Buffer.from('c'));
    await expect.poll(() => texts(got)).toEqual(['a', 'c']);
    finishing.end();
    await once(finishing, 'end');
    await closed;
    expect(calls.map(({ over }) => over).sort()).toEqual([[], [status.CANCELLED]]);
  });

  it('accepts compressed messages, and refuses invalid calls', async () => {
    const { replica, echo } = await serve();
    const client = new Client(replica.address, credentials.createInsecure(), {
      'grpc.default_compression_algorithm': 2,
    });
    cleanups.push(() => client.close());
    const call = client.makeBidiStreamRequest(PATH, asIs, asIs);
    const got = once(call, 'data') as Promise<[Buffer]>;
    call.write(Buffer.alloc(100_000, 'x'));
    expect((await got)[0]).toHaveLength(100_000);
    expect((await echo()).incoming.headers['grpc-encoding']).toBe('gzip');
    const failed = failureOf(call);
    call.write(Buffer.alloc(MESSAGE_BYTES_MAX + 1));
    expect((await failed).code).toBe(status.RESOURCE_EXHAUSTED);
    const opened = session(replica.address);
    const wrong = await answerOf(rawCall(opened, { 'content-type': 'text/plain' }).end());
    expect(wrong.headers[':status']).toBe(415);
  });
});
