/** Tests endpoints of other servers. */
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Server as NetServer } from 'node:net';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { afterEach, expect, test } from 'vitest';
import { failureLine, runHere } from '../../../packages/journal-cli/test/run-cli.ts';

const COMMANDS = [['status'], ['log'], ['commit', '--global', '-f', '-'], ['boot', 'n1', '--vcluster', 'v']];
const closing: (() => void)[] = [];

afterEach(() => {
  for (const close of closing.splice(0)) close();
});

async function listen(server: NetServer): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closing.push(() => server.close());
  return `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

test.each([
  ['a web server', () => createHttpServer((_request, response) => response.end('hello'))],
  [
    'a server with another protocol',
    () => createServer((socket) => socket.on('error', () => undefined).end('SSH-2.0-server\r\n')),
  ],
])('%s is reported as a wrong endpoint', async (_what, create) => {
  const endpoint = await listen(create());
  for (const args of COMMANDS) {
    const result = await runHere([...args, '--endpoint', endpoint], { stdin: '{"kernel":[]}' });
    const line = failureLine(result);
    expect(line).toContain(`${endpoint} responds, but is not a gRPC server`);
    expect(line).toContain('use the gRPC port, which is 9443 by default');
    expect(line).not.toMatch(/no server listens|start the journal|Protocol error/u);
    expect(result).toMatchObject({ code: 3, stdout: '' });
  }
});

test('a gRPC server with other services is reported, with the unknown call', async () => {
  const server = new Server();
  closing.push(() => server.forceShutdown());
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  const endpoint = `127.0.0.1:${String(port)}`;
  for (const args of COMMANDS) {
    const result = await runHere([...args, '--endpoint', endpoint], { stdin: '{"kernel":[]}' });
    expect(failureLine(result)).toMatch(
      new RegExp(
        `${endpoint} does not implement the method /pact\\..*the library.* no journal: .*use the gRPC port`,
        'u',
      ),
    );
    expect(result).toMatchObject({ code: 4, stdout: '' });
  }
});
