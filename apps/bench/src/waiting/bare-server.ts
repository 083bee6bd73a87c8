/** `bare-server.ts CERTS BODIES`: holds the waits of nodes with node:http2 alone, and answers them at SIGUSR2. It prints its port. */
import { constants } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { print } from '../report.ts';

const [certs = '', bodies = ''] = process.argv.slice(2);
const bundle = readFileSync(`${bodies}/boot/self/bundle`);
const change = readFileSync(`${bodies}/boot/self/changes`);
const waiting: ServerHttp2Stream[] = [];

function send(stream: ServerHttp2Stream, body: Buffer): void {
  stream.respond({ ':status': 200, 'content-length': body.length });
  stream.end(body);
}

const server = createSecureServer({
  cert: readFileSync(`${certs}/member-1/server.pem`),
  key: readFileSync(`${certs}/member-1/server.key`),
  ca: readFileSync(`${certs}/client-ca.pem`),
  requestCert: true,
  maxDeflateDynamicTableSize: 0,
  minVersion: 'TLSv1.3',
  secureOptions: constants.SSL_OP_NO_TICKET,
});
server.on('stream', (stream: ServerHttp2Stream, headers) => {
  stream.on('error', () => undefined);
  if (headers[':path'] === '/boot/self/changes') waiting.push(stream);
  else send(stream, bundle);
});
process.on('SIGUSR2', () => {
  for (const stream of waiting.splice(0)) send(stream, change);
});
server.listen(0, '127.0.0.1', () => print(String((server.address() as AddressInfo).port)));
