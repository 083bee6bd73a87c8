import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import type { PublicPages } from '../src/index.ts';
import { start } from './support/server.ts';
import { answerOf, session } from './support/wire-client.ts';

const publicPages: PublicPages = new Map([['/page', () => ({ contentType: 'text/plain', body: 'for all' })]]);
const nobody = () => expect.fail('the page does not need a caller');

it('clients with HTTP/1.1 and HTTP/2 get a public page without being admitted', async () => {
  const { address } = await start({ publicPages, admit: nobody });
  const response = await fetch(`http://${address}/page?x`);
  expect([response.status, await response.text()]).toEqual([200, 'for all']);
  expect(response.headers.get('connection')).toBe('close');
  const { headers, body } = await answerOf(session(address).request({ ':path': '/page' }));
  expect([headers[':status'], String(body)]).toEqual([200, 'for all']);
});

it('HTTP/1.1 serves nothing else, and reports the request', async () => {
  const refused: string[] = [];
  const { address } = await start({ publicPages, onNotGrpc: (method) => void refused.push(method) });
  const response = await fetch(`http://${address}/other`);
  expect([response.status, await response.text()]).toEqual([505, 'use HTTP/2 for this request\n']);
  expect(refused).toEqual(['GET']);
});

it(
  'a client with HTTP/1.1 loses its connection if its request never ends',
  withClock(async (clock) => {
    const { address } = await start({ publicPages });
    const [host, port] = address.split(':');
    const slow = connect(Number(port), host, () => slow.write('GET /page HTTP/1.1\r\nx: '));
    const trickle = setInterval(() => slow.write('y'), 500);
    let answer = '';
    slow.on('error', () => undefined).on('data', (data) => (answer += String(data)));
    await clock.run(new Promise((resolve) => slow.once('close', resolve)));
    expect(clock.elapsedMs).toBeGreaterThanOrEqual(5_000);
    expect(clock.elapsedMs).toBeLessThan(6_000);
    clearInterval(trickle);
    expect(answer).not.toContain('for all');
  }),
);
