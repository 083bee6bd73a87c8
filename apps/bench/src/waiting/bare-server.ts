/** `bare-server.ts CERTS BUNDLE`: holds the waits of nodes with node:http2 alone, until SIGUSR2. It prints its port. */
import { constants } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { print } from '../report.ts';

const [certs = '', bundlePath = ''] = process.argv.slice(2);
const bundle = readFileSync(bundlePath);
const waiting: ServerHttp2Stream[] = [];
let hasChanged = false;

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
  if (headers[':path'] === '/boot/self/changes') {
    hasChanged = false;
    waiting.push(stream);
  } else if (hasChanged || headers['if-none-match'] === '""') {
    stream.respond({ ':status': 200 });
    stream.end(bundle);
  } else stream.respond({ ':status': 304 }, { endStream: true });
});
process.on('SIGUSR2', () => {
  hasChanged = true;
  for (const stream of waiting.splice(0)) stream.respond({ ':status': 412 }, { endStream: true });
});
server.listen(0, '127.0.0.1', () => print(String((server.address() as AddressInfo).port)));
