/** Open calls end when the credentials of their caller do. */
import { status } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import type { Admit } from '../src/index.ts';
import { FOLLOW_PATH, start } from './support/server.ts';
import { answerOf, framed, post, session } from './support/wire-client.ts';

/** Far below the limits of the calls, so only the end of the credentials can end them in time. */
const admit: Admit = () => ({ type: 'admitted', identity: 'user', expiresAtMs: Date.now() + 20 });
const HOUR_MS = 3_600_000;
const EMPTY = framed(Buffer.alloc(0));

it.each([undefined, HOUR_MS])(
  'a stream with the limit %s ends when its credentials expire',
  async (limitMs) => {
    const { address } = await start({ admit }, limitMs);
    const { headers, trailers } = await post(session(address), EMPTY, { ':path': FOLLOW_PATH });
    expect({ ...headers, ...trailers }['grpc-status']).toBe(String(status.UNAUTHENTICATED));
  },
);

it('an HTTP request that waits ends when its credentials expire', async () => {
  const get = { prefix: '/files/', maxDurationMs: HOUR_MS, handle: () => undefined };
  const { address } = await start({ admit, get });
  const { headers } = await answerOf(session(address).request({ ':path': '/files/a' }));
  expect(headers[':status']).not.toBe(200);
});

it('a call is refused if its admission fails after a wait', async () => {
  const served = await start({ admit: () => Promise.reject(new Error('a bug')) });
  const { headers } = await post(session(served.address), EMPTY);
  expect([headers['grpc-status'], served.begun]).toEqual([String(status.INTERNAL), 0]);
});

it('the server closes only the selected connections', async () => {
  const { address, server } = await start();
  const [revoked, other] = [session(address), session(address)];
  await Promise.all([post(revoked, EMPTY), post(other, EMPTY)]);
  const { localPort } = revoked.socket;
  const closed = new Promise((resolve) => revoked.once('close', resolve));
  server.closeConnections(({ remotePort }) => remotePort === localPort);
  await closed;
  expect((await post(other, EMPTY)).trailers['grpc-status']).toBe(String(status.OK));
});
