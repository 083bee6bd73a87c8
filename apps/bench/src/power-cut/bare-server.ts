/**
 * `bare-server.ts CERTS BODIES`: responds like `nginx.ts`, with node:http2 alone and one process per core. So it shows the limit
 * of any server in Node. It reads the files at its start, and then prints its port.
 */
import cluster from 'node:cluster';
import { constants } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { availableParallelism } from 'node:os';
import { join, relative } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { print } from '../report.ts';

const WITHOUT_CERTIFICATE = new Set(['/boot/enroll', '/boot/self/bundle']);
const WITHOUT_BODY = new Set(['/boot/self/report', '/boot/self/changes']);

function readBodies(folder: string): ReadonlyMap<string, Buffer> {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((item) => item.isFile())
    .map((item) => join(item.parentPath, item.name));
  return new Map(files.map((file) => [`/${relative(folder, file)}`, readFileSync(file)]));
}

function respond(stream: ServerHttp2Stream, path: string, body: Buffer | undefined): void {
  const isVerified = (stream.session?.socket as TLSSocket | undefined)?.authorized === true;
  if (!isVerified && !WITHOUT_CERTIFICATE.has(path)) stream.respond({ ':status': 401 }, { endStream: true });
  else if (WITHOUT_BODY.has(path)) stream.respond({ ':status': 204 }, { endStream: true });
  else if (body === undefined) stream.respond({ ':status': 404 }, { endStream: true });
  else {
    stream.respond({ ':status': 200, 'content-length': body.length });
    stream.end(body);
  }
}

function serve(certs: string, bodies: ReadonlyMap<string, Buffer>): void {
  const server = createSecureServer({
    cert: readFileSync(`${certs}/member-1/server.pem`),
    key: readFileSync(`${certs}/member-1/server.key`),
    ca: readFileSync(`${certs}/client-ca.pem`),
    requestCert: true,
    rejectUnauthorized: false,
    honorCipherOrder: false,
    maxDeflateDynamicTableSize: 0,
    minVersion: 'TLSv1.3',
    secureOptions: constants.SSL_OP_NO_TICKET,
  });
  server.on('stream', (stream: ServerHttp2Stream, { ':path': path = '' }) => {
    // The load generator counts the failures.
    stream.on('error', () => undefined).resume();
    respond(stream, path, bodies.get(path));
  });
  server.listen({ host: '127.0.0.1', port: 0, backlog: 65_535 });
}

const [certs = '', bodies = ''] = process.argv.slice(2);
if (cluster.isPrimary) {
  // Each process accepts its own connections, as in nginx. They all get the same port, and end with this process.
  cluster.schedulingPolicy = cluster.SCHED_NONE;
  const started = Array.from({ length: availableParallelism() }, () => once(cluster.fork(), 'listening'));
  const [[address]] = (await Promise.all(started)) as [[AddressInfo]];
  print(String(address.port));
} else serve(certs, readBodies(bodies));
