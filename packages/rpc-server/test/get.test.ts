import { constants } from 'node:http2';
import { expect, it, vi } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import { httpStatusOf, respondStatus, RpcError } from '../src/index.ts';
import type { GetRequest } from '../src/index.ts';
import { start } from './support/server.ts';
import { answerOf, post, session } from './support/wire-client.ts';
import type { Answer } from './support/wire-client.ts';

const get = (address: string, path: string): Promise<Answer> =>
  answerOf(session(address).request({ ':path': path }));

it('a client without gRPC gets an answer in many pieces', async () => {
  const piece = Buffer.alloc(300_000, 'x');
  const handle = (request: GetRequest): void =>
    request.respond(200, { 'content-type': 'text/plain' }, [piece, Buffer.from(request.path), piece]);
  const { address } = await start({ get: { prefix: '/files/', maxDurationMs: 10_000, handle } });
  const { headers, body } = await get(address, '/files/a?b');
  expect(headers[':status']).toBe(200);
  expect(body.equals(Buffer.concat([piece, Buffer.from('/files/a'), piece]))).toBe(true);
  expect((await get(address, '/other')).headers[':status']).toBe(405);
});

it('HEAD gets the headers of GET', async () => {
  const handle = (request: GetRequest): void =>
    request.respond(200, { 'content-length': '4' }, [Buffer.from('text')]);
  const { address } = await start({ get: { prefix: '/files/', maxDurationMs: 10_000, handle } });
  const request = session(address).request({ ':path': '/files/a', ':method': 'HEAD' });
  const { headers, body } = await answerOf(request);
  expect([headers[':status'], headers['content-length'], body.length]).toEqual([200, '4', 0]);
});

it('a refused request gets the HTTP status and the reason', async () => {
  const { address } = await start({
    get: { prefix: '/files/', maxDurationMs: 10_000, handle: () => expect.fail('it was admitted') },
    admit: () => ({ type: 'refused', status: new RpcError(7, 'not for you') }),
  });
  const { headers, body } = await get(address, '/files/a');
  expect(headers[':status']).toBe(403);
  expect(String(body)).toBe('not for you\n');
});

it('only errors of the server have the HTTP status 500', () => {
  const codes = Array.from({ length: 17 }, (_, code) => code);
  // UNKNOWN, INTERNAL and DATA_LOSS
  expect(codes.filter((code) => httpStatusOf(code) === 500)).toEqual([2, 13, 15]);
  expect([6, 9, 10].map(httpStatusOf)).toEqual([409, 409, 409]);
});

it('a POST request has a body, up to a limit', async () => {
  const handle = (request: GetRequest): void => {
    request.body(4).then(
      (body) => request.respond(200, {}, [Buffer.from(request.method), body]),
      (error: unknown) => respondStatus(request, error as RpcError),
    );
  };
  const { address } = await start({ get: { prefix: '/files/', maxDurationMs: 10_000, handle } });
  const answerTo = (text: string): Promise<Answer> =>
    post(session(address), Buffer.from(text), { ':path': '/files/a', 'content-type': 'text/plain' });
  expect(String((await answerTo('body')).body)).toBe('POSTbody');
  const { headers, body } = await answerTo('a long body');
  expect([headers[':status'], String(body)]).toEqual([413, 'the request message has more than 4 bytes\n']);
});

it(
  'a request that takes too long is reset',
  withClock(async (clock) => {
    const handle = vi.fn();
    const { address } = await start({ get: { prefix: '/', maxDurationMs: 50, handle } });
    const answer = get(address, '/slow');
    await clock.waitFor(() => expect(handle).toHaveBeenCalled());
    expect((await clock.run(answer)).rstCode).toBe(constants.NGHTTP2_CANCEL);
  }),
);
