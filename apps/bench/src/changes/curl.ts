/** Counts the bytes that the curl of `pact-node watch` sends and receives. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { WaitingNode, type NodeIdentity } from './nodes.ts';

/** Returns the bytes above TCP from the end of the first check to the end of the second one. This takes 90 s. */
export async function bytesPerCheck(
  port: number,
  folder: string,
  ca: string,
  identity: NodeIdentity,
): Promise<number> {
  const node = new WaitingNode(port, 0, identity);
  const stamp = await node.fetch();
  node.close();
  let bytes = 0;
  const proxy = createServer((client) => {
    const member = connect(port, '127.0.0.1');
    for (const socket of [client, member])
      socket.on('data', ({ length }) => (bytes += length)).on('error', () => socket.destroy());
    client.pipe(member).pipe(client);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const pem = join(folder, 'node.pem');
  writeFileSync(pem, identity.cert + identity.key);
  const url = `https://localhost:${String((proxy.address() as AddressInfo).port)}/boot/self/changes?[1-2]`;
  const headers = ['--header', `if-match: ${stamp}`, '--header', 'pact-applied: 0'];
  const options = [
    '--silent',
    '--noproxy',
    '*',
    '--cacert',
    ca,
    '--cert',
    pem,
    '--write-out',
    '%{stderr}%{http_code}\\n',
  ];
  const curl = spawn('curl', [...options, ...headers, url]);
  const counts: number[] = [];
  for await (const line of createInterface(curl.stderr)) {
    if (line !== '204') throw new Error(`curl: expected the status 204, but got ${line}`);
    counts.push(bytes);
  }
  proxy.close();
  return (counts[1] ?? NaN) - (counts[0] ?? NaN);
}
