import { once } from 'node:events';
import { Agent, request as send, type IncomingMessage, type RequestOptions } from 'node:http';
import { connect, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { respondStatus, RpcError, type GetRequest, type RpcServerOptions } from '../src/index.ts';
import { cleanups, READ_PATH, start } from './support/server.ts';

async function startFiles(handle: (request: GetRequest) => void, options: Partial<RpcServerOptions> = {}) {
  const { address, server } = await start({
    get: { prefix: '/files/', maxDurationMs: 600_000, handle },
    ...options,
  });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  cleanups.push(() => agent.destroy());
  const ask = async (path: string, more: RequestOptions = {}, body?: Buffer) => {
    const request = send(`http://${address}${path}`, { agent, ...more }).end(body);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const { statusCode, headers } = response;
    return { statusCode, headers, body: await buffer(response), isReused: request.reusedSocket };
  };
  const raw = (data: string) => {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
    cleanups.push(() => socket.destroy());
    socket.write(data);
    return socket;
  };
  return { ask, raw, server };
}

it('GET, HEAD and POST work on one connection', async () => {
  const piece = Buffer.alloc(300_000, 'x');
  const { ask } = await startFiles((request) => {
    void request.body(piece.length).then((body) => {
      request.respond(200, { 'content-length': String(body.length + piece.length) }, [body, piece]);
    });
  });
  expect((await ask('/files/a')).body.equals(piece)).toBe(true);
  const head = await ask('/files/a', { method: 'HEAD' });
  expect([head.headers['content-length'], head.body.length, head.isReused]).toEqual(['300000', 0, true]);
  const sent = Buffer.alloc(200_000, 'y');
  const posted = await ask('/files/a', { method: 'POST' }, sent);
  expect([posted.body.equals(Buffer.concat([sent, piece])), posted.isReused]).toEqual([true, true]);
});

it('a refused request gets the reason, and loses its connection', async () => {
  const { ask } = await startFiles(() => expect.fail('it was admitted'), {
    admit: () => ({ type: 'refused', status: new RpcError(7, 'not for you') }),
  });
  const { statusCode, headers, body } = await ask('/files/a');
  expect([statusCode, headers.connection, String(body)]).toEqual([403, 'close', 'not for you\n']);
});

it('a body above the limit is refused with the reason', async () => {
  const { ask } = await startFiles((request) => {
    request.body(4).catch((error: RpcError) => respondStatus(request, error));
  });
  const { body, statusCode } = await ask('/files/a', { method: 'POST' }, Buffer.from('a long body'));
  expect([statusCode, String(body)]).toEqual([413, 'the request message has more than 4 bytes\n']);
});

it('gRPC needs HTTP/2', async () => {
  const { ask } = await startFiles(() => undefined);
  const { statusCode } = await ask(READ_PATH, {
    method: 'POST',
    headers: { 'content-type': 'application/grpc' },
  });
  expect(statusCode).toBe(505);
});

it('a connection has one request at a time', async () => {
  let begun = 0;
  const { raw } = await startFiles(() => (begun += 1));
  expect(await text(raw('GET /files/a HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(20))).catch(() => '')).toBe('');
  expect(begun).toBeLessThanOrEqual(1);
});

it('the next request may arrive before the server has seen the end of its response', async () => {
  const large = Buffer.alloc(32 * 1024 * 1024);
  const { raw } = await startFiles((request) => {
    const body = request.path === '/files/large' ? large : Buffer.from('the second body');
    request.respond(200, { 'content-length': String(body.length) }, [body]);
  });
  const socket = raw('GET /files/large HTTP/1.1\r\nhost: x\r\n\r\n');
  await once(socket, 'readable');
  socket.write('GET /files/small HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n');
  const received = await buffer(socket);
  expect([received.length > large.length, String(received.subarray(-15))]).toEqual([true, 'the second body']);
});

it('a request ends when its client leaves, or is closed by the server', async () => {
  let open = 0;
  const { raw, server } = await startFiles((request) => {
    open += 1;
    request.onceClosed(() => (open -= 1));
  });
  for (const end of [(socket: Socket) => socket.destroy(), () => server.closeConnections(() => true)]) {
    const socket = raw('GET /files/a HTTP/1.1\r\nhost: x\r\n\r\n').pause();
    await expect.poll(() => open).toBe(1);
    end(socket);
    await expect.poll(() => open).toBe(0);
  }
});

it('a request ends when its client stops reading', async () => {
  let isClosed = false;
  const handle = (request: GetRequest): void => {
    request.onceClosed(() => (isClosed = true));
    request.respond(200, {}, [Buffer.alloc(32 * 1024 * 1024)]);
  };
  // No fake clock can advance a socket's timer. Nothing races it here, and no other limit can end the request.
  const { raw } = await startFiles(handle, { stallTimeoutMs: 50 });
  raw('GET /files/a HTTP/1.1\r\nhost: x\r\n\r\n').pause();
  await expect.poll(() => isClosed).toBe(true);
});
