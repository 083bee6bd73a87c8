import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { drain } from '../src/registers/http.ts';

it('a stopping replica responds on a connection that was idle, and then closes it', async () => {
  const server = createServer({ keepAliveTimeout: 60_000 }, (_, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const ask = async (): Promise<string> => {
    socket.write('GET / HTTP/1.1\r\nhost: test\r\n\r\n');
    return String(await Promise.race([once(socket, 'data'), once(socket, 'end')]));
  };
  expect(await ask()).toMatch(/200 OK.*connection: keep-alive/isu);
  const drained = drain(server);
  expect(await ask()).toMatch(/200 OK.*connection: close/isu);
  await drained;
});

it('the manifest uses absolute names, and delays SIGTERM until the endpoint is removed', () => {
  const manifest = readFileSync(new URL('../src/registers/kubernetes.yaml', import.meta.url), 'utf8');
  expect(manifest).toMatch(/RAFT_ADDRESS.*\n.*\.svc\.cluster\.local\.:7001/u);
  // CoreDNS caches a pod's old address for 30 seconds.
  expect(Number(/preStop: \{ sleep: \{ seconds: (\d+)/u.exec(manifest)?.[1])).toBeGreaterThan(30);
});
