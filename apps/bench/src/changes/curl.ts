/** Counts the bytes that the curl of `pact-node watch` sends and receives. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

/**
 * Returns the bytes above TCP from the end of the first check to the end of the second one. This takes 90 s. `certs` is a
 * folder of `certs init` with a certificate for the node.
 */
export async function bytesPerCheck(port: number, certs: string, node: string): Promise<number> {
  const own = join(certs, `node-${node}`);
  const identity = ['--cert', join(own, 'client.pem'), '--key', join(own, 'client.key')];
  const options = ['--silent', '--noproxy', '*', '--cacert', join(certs, 'server-ca.pem'), ...identity];
  const bundle = `https://localhost:${String(port)}/boot/self/bundle`;
  const onlyHeaders = ['--fail', '--dump-header', '-', '--output', '/dev/null'];
  const { stdout } = await promisify(execFile)('curl', [...options, ...onlyHeaders, bundle]);
  const stamp = `"${/^etag: "[^.]*\.(.*)"/mu.exec(stdout)?.[1] ?? ''}"`;
  let bytes = 0;
  const proxy = createServer((client) => {
    const member = connect(port, '127.0.0.1');
    for (const socket of [client, member])
      socket.on('data', ({ length }) => (bytes += length)).on('error', () => socket.destroy());
    client.pipe(member).pipe(client);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const url = `https://localhost:${String((proxy.address() as AddressInfo).port)}/boot/self/changes?[1-2]`;
  const headers = ['--header', `if-match: ${stamp}`, '--header', 'pact-applied: 0'];
  const curl = spawn('curl', [...options, '--write-out', '%{stderr}%{http_code}\\n', ...headers, url]);
  const counts: number[] = [];
  for await (const line of createInterface(curl.stderr)) {
    if (line !== '204') throw new Error(`curl: expected the status 204, but got ${line}`);
    counts.push(bytes);
  }
  proxy.close();
  return (counts[1] ?? NaN) - (counts[0] ?? NaN);
}
