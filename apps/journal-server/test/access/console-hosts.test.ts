/** Without authentication, a web site must not read the console by pointing its own name at the member. */
import { expect, it } from 'vitest';
import { loadConfig } from '../../src/config/index.ts';
import { Console } from '../../src/server/console/console.ts';

const { config } = await loadConfig({
  environment: {},
  flags: { 'node-id': '1', 'data-dir': '/nonexistent' },
});
const members = [{ grpc: 'head.example.org:9443', raft: '', metrics: '' }];

it.each([
  ['127.0.0.1:9091', 200],
  ['localhost', 200],
  ['head.example.org:9091', 200],
  ['other.example.net', 403],
  ['localhost.example.net:9091', 403],
])('a request for the host %s gets the status %i', async (host, status) => {
  const page = new Console({ config, facts: () => ({ members }) } as never);
  expect(await page.answer({ url: '/api/login', headers: { host } } as never)).toMatchObject({ status });
});
