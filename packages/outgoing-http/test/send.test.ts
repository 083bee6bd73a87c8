// @isolated: undici has one timer for the whole process, which may be created on the fake clock.
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import type { ServiceResponse } from '../src/response.ts';
import { send, type HttpRequest } from '../src/send.ts';

/** Returns the address, and the connections in the order of their arrival. */
async function listen(server: Server): Promise<{ readonly host: string; readonly sockets: Socket[] }> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
    vi.unstubAllEnvs();
  });
  return { host: `127.0.0.1:${String((server.address() as AddressInfo).port)}`, sockets };
}

const serve = async (listener: RequestListener): Promise<string> =>
  `http://${(await listen(createServer(listener))).host}`;

const get = (url: string, more: Partial<HttpRequest> = {}): Promise<ServiceResponse> =>
  send({
    url,
    method: 'GET',
    authority: { file: '', setting: 'the setting' },
    timeoutMs: 30_000,
    maxResponseBytes: 2 ** 20,
    ...more,
  });

test('requests share a connection, and a large body arrives whole', async () => {
  const { host, sockets } = await listen(
    createServer((request, response) => void buffer(request).then((body) => response.end(body))),
  );
  for (const body of ['small', 'large'.repeat(100_000)])
    expect((await get(`http://${host}`, { method: 'POST', body })).body.toString()).toBe(body);
  expect(sockets).toHaveLength(1);
});

test('a redirect is not followed, and a long response is cut', async () => {
  const url = await serve((_request, response) =>
    response.writeHead(302, { location: '/' }).end('0123456789'),
  );
  const { status, body, isCut } = await get(url, { maxResponseBytes: 4 });
  expect([status, body.toString(), isCut]).toEqual([302, '0123', true]);
});

test(
  'the deadline covers a body that never ends',
  withClock(async (clock) => {
    let isAnswering = false;
    const url = await serve((_request, response) => {
      isAnswering = true;
      const timer = setInterval(() => response.write('.'), 10);
      response.once('close', () => clearInterval(timer));
    });
    const request = get(url, { timeoutMs: 200 });
    await clock.waitFor(() => expect(isAnswering).toBe(true));
    await clock.advance(100);
    await expect(clock.settlesAfter(request, 100)).rejects.toMatchObject({ code: 'timeout' });
  }),
);

test(
  'an idle limit allows a slow response, until it stops',
  withClock(async (clock) => {
    let pieces = 0;
    let isAnswering = false;
    const url = await serve((_request, response) => {
      isAnswering = true;
      const timer = setInterval(() => (++pieces > 60 ? clearInterval(timer) : response.write('.')), 20);
    });
    const request = get(url, { timeoutMs: 1_000, isTimeoutIdle: true });
    await clock.waitFor(() => expect(isAnswering).toBe(true));
    for (let piece = 0; piece < 60; piece += 1) await clock.advance(20);
    await expect(clock.settlesAfter(request, 1_000)).rejects.toMatchObject({ code: 'timeout' });
    expect(pieces).toBe(61);
  }),
);

test.each(['service', 'proxy'])(
  'a request closes its connection to a %s that never responds',
  async (silent) => {
    const server = createTcpServer((socket) => socket.resume());
    const { host } = await listen(server);
    vi.stubEnv('no_proxy', 'elsewhere');
    vi.stubEnv('https_proxy', '');
    vi.stubEnv('HTTPS_PROXY', silent === 'proxy' ? host : '');
    const canceled = new AbortController();
    const sending = get(`https://${host}`, { signal: canceled.signal });
    const [socket] = (await once(server, 'connection')) as [Socket];
    canceled.abort(new Error('enough'));
    await expect(sending).rejects.toThrow('enough');
    await expect.poll(() => socket.closed).toBe(true);
  },
);

test('a broken response and a gateway error are repeated only on request', async () => {
  let requests = 0;
  const url = await serve((_request, response) => {
    requests += 1;
    if (requests <= 2) response.write('half', () => response.destroy());
    else response.writeHead(requests === 3 ? 503 : 200).end('whole');
  });
  await expect(get(url)).rejects.toMatchObject({ code: 'broken' });
  expect(await get(url, { retries: 2 })).toMatchObject({ status: 200, body: Buffer.from('whole') });
  expect(requests).toBe(4);
});

test('a request without TLS goes to the proxy with its whole URL and the password of the proxy', async () => {
  const { host } = await listen(
    createServer(({ url, headers }, response) =>
      response.end([url, headers['proxy-authorization']].join(' ')),
    ),
  );
  vi.stubEnv('no_proxy', 'elsewhere');
  vi.stubEnv('http_proxy', `http://me:secret@${host}`);
  const { body } = await get('http://loki.invalid/push?a=1');
  expect(body.toString()).toBe(`http://loki.invalid/push?a=1 Basic ${btoa('me:secret')}`);
});

test('the errors name a port without TLS, and a wrong file of authorities', async () => {
  const url = (await serve((_request, response) => response.end())).replace('http', 'https');
  vi.stubEnv('no_proxy', '*');
  await expect(get(url)).rejects.toThrow('the port does not use TLS');
  const trusting = (file: string): Promise<ServiceResponse> =>
    get(url, { authority: { file, setting: 'a.ca' } });
  await expect(trusting(`${import.meta.dirname}/missing`)).rejects.toThrow('cannot read the file of a.ca');
  await expect(trusting(`${import.meta.dirname}/../README.md`)).rejects.toThrow('contains no certificate');
});
