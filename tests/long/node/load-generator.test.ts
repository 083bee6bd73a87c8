/** The benchmark of a power cut must send what a diskless node sends. A recorder stands between both and a member. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createSecureServer, type ServerHttp2Stream, type IncomingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { expect, it, onTestFinished } from 'vitest';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, run } from '../../system/node/image.ts';

const NODE = 'n000001';
const HARDWARE = {
  '/sys/class/net/eth0/address': '02:00:00:00:00:01',
  '/sys/class/net/eth0/device': '',
  '/sys/class/dmi/id/board_serial': NODE,
  '/sys/devices/system/cpu/cpu0/topology/thread_siblings_list': '0',
  '/sys/devices/system/cpu/cpu1/topology/thread_siblings_list': '1',
  '/proc/meminfo': 'MemTotal: 512000000 kB',
  '/proc/cpuinfo': 'model name : EPYC',
  '/proc/sys/kernel/osrelease': '6.1.0',
  '/proc/sys/kernel/random/boot_id': '01234567-89ab-cdef-0123-456789abcdef',
  '/etc/os-release': 'ID=debian\nVERSION_ID=12',
};

async function startRecorder(cluster: SecuredCluster) {
  const member = connect(
    `https://${cluster.only.grpc}`,
    cluster.tls(cluster.identity(`node-${NODE}/client`)),
  );
  const issuer = openIssuer(cluster.identity('client-ca'));
  const connections: { path: unknown; headers: object; body: string; certificates: number }[][] = [];
  const server = createSecureServer({
    ...cluster.identity('member-1/server'),
    requestCert: true,
    rejectUnauthorized: false,
  });
  server.on('session', (session) => {
    const requests: (typeof connections)[number] = [];
    connections.push(requests);
    const socket = session.socket as TLSSocket;
    const peer = socket.getPeerCertificate(true);
    const certificates = [peer.raw, peer.issuerCertificate].filter(Boolean).length;
    const binding = socket
      .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
      .toString('hex');
    const serve = async (stream: ServerHttp2Stream, given: IncomingHttpHeaders) => {
      const sent = await buffer(stream.iterator({ destroyOnReturn: false }));
      const path = given[':path'];
      const headers = Object.fromEntries(Object.entries(given).filter(([name]) => name !== 'content-length'));
      const csr = Buffer.from(String(sent).replaceAll(/-----.*/gu, ''), 'base64');
      requests.push({
        path,
        headers,
        certificates,
        body: csr.includes(binding) ? 'a bound request' : String(sent),
      });
      if (path === '/boot/self/changes') return;
      if (path === '/boot/enroll') {
        const times = { notBeforeMs: 0, notAfterMs: Date.now() + 3e8 };
        const subject = {
          commonName: NODE,
          uri: 'pact:',
          serial: '11',
          publicKey: requestedKey(csr),
          ...times,
        };
        stream.respond({ 'pact-bound': 'yes' });
        return void stream.end(issueNodeCertificate(issuer, subject) + issuer.cert);
      }
      const passed = member.request(headers, { endStream: false }).end(sent);
      stream.respond((await once(passed, 'response'))[0] as IncomingHttpHeaders);
      passed.pipe(stream);
    };
    session.on('ping', () => requests.push({ path: 'PING', headers: {}, body: '', certificates }));
    session.on(
      'stream',
      (stream, headers) =>
        void serve(
          stream.on('error', () => undefined),
          headers,
        ),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    member.destroy();
    server.close();
  });
  return { connections, port: (server.address() as AddressInfo).port };
}

it('a diskless node needs two connections, and the load generator sends the same', async (context) => {
  needs(context, 'go');
  const cluster = await SecuredCluster.start({ computeNodes: [NODE] });
  onTestFinished(() => cluster.stop());
  await admin(cluster, 'node', 'assign', NODE, 'cpu', '--create');
  await admin(cluster, 'policy', 'set', 'cpu', '--set', 'enforcement_mode=enforce');
  await admin(cluster, 'set', 'files', '/etc/motd', '--content', 'hello', '--vcluster', 'cpu');
  // The node's version is then older than the sequence of its bundle.
  await admin(cluster, 'node', 'assign', 'other', 'gpu', '--create');
  await admin(cluster, 'set', 'files', '/etc/motd', '--content', 'hello', '--vcluster', 'gpu');
  const { connections, port } = await startRecorder(cluster);
  const image = new Image(cluster, NODE);
  rmSync(image.at('/etc/pact/node.pem'));
  image.put('/etc/pact/node.conf', `MEMBERS="127.0.0.1:${port}"\n`);
  for (const [path, text] of Object.entries(HARDWARE)) image.put(path, `${text}\n`);
  const paths = () => connections.map((requests) => requests.map(({ path }) => path));
  const expected = [
    ['/boot/enroll', '/boot/self/bundle'],
    ['/boot/self/report', '/boot/self/changes'],
  ];

  for (const command of ['fetch', 'boot']) expect(await image.run(command)).toMatchObject({ code: 0 });
  image.watch();
  await expect.poll(paths, { timeout: 60_000 }).toEqual(expected);
  await image.stop();
  expect(image.read('/etc/motd')).toBe('hello');
  const real = connections.splice(0);

  const program = image.at('/generator');
  const cwd = join(import.meta.dirname, '../../../apps/bench/src/power-cut/generator');
  const built = await run('sh', ['-c', 'cd "$0" && go build -buildvcs=false -o "$1"', cwd, program], {
    CGO_ENABLED: '0',
  });
  expect(built).toMatchObject({ code: 0 });
  const load = { boot: 'sequence', ports: [port], nodes: 1, concurrency: 1 };
  const jobs = ['rekey', 'storm'].map((action) => JSON.stringify({ action, ...load })).join('\n');
  const { output } = await run('sh', ['-c', 'echo "$0" | "$@"', jobs, program, cluster.file(''), '1']);
  expect(output).toContain('"booted":1');
  await expect.poll(() => connections).toEqual(real);
}, 240_000);
