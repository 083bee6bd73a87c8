/** In a wave of connections, workers have the connections of a secured member. Its rules must still hold. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { connect, type ClientHttp2Session } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { stream as wire } from '@pact-journal/journal-proto';
import { loadZstd } from '@pact-journal/zstd';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { loadConfig } from '../../../apps/journal-server/src/config/index.ts';
import { workerCount } from '../../../apps/journal-server/src/server/boots/workers.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { newKeyRequest } from '../../support/server/enrolling.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { startWorker, workerIds } from '../../support/server/workers.ts';

let cluster: SecuredCluster;
let lastAddress = 0;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ flags: { 'max-workers': '1' } });
  await admin('node', 'register', 'node-2', '--mac', '02:00:00:00:00:02');
  await admin('set', 'kernel', 'vm.swappiness', '1', '--vcluster', 'ml', '--create');
  await admin('node', 'assign', 'node-[1-2]', 'ml', '--create');
});
afterAll(() => cluster.stop());

async function admin(...args: string[]): Promise<void> {
  const result = await runHere([`--endpoint=${cluster.localSocket(1)}`, ...args]);
  expect(result, result.stderr).toMatchObject({ code: 0 });
}

/** The file is large enough for a worker to keep it. */
const declare = (word: string) =>
  admin('set', 'files', '/etc/motd', '--content', `${word}\n`.repeat(5_000), '--vcluster', 'ml');

const port = () => Number(cluster.only.grpc.split(':')[1]);
const newAddress = () => `127.0.8.${(lastAddress += 1)}`;

/** Opens enough connections that the next one is a part of a wave. Returns an address for it. */
async function wave(): Promise<string> {
  const from = { host: '127.0.0.1', port: port(), localAddress: newAddress() };
  await Promise.all(
    Array.from({ length: 150 }, async () => {
      const socket = connectTcp(from);
      await once(socket, 'connect');
      socket.destroy();
    }),
  );
  return newAddress();
}

async function inWave(identity: object): Promise<ClientHttp2Session> {
  const options = { ...cluster.tls(identity), localAddress: await wave() };
  const session = connect(`https://${cluster.only.grpc}`, options).on('error', () => undefined);
  await once(session, 'connect');
  return session;
}

async function get(session: ClientHttp2Session, path: string): Promise<[number, string]> {
  const stream = session.request({ ':path': path });
  const [headers] = await once(stream, 'response');
  return [headers[':status'], await text(stream)];
}

/** Returns each kind of boot, without the time of day. */
async function allBoots(session: ClientHttp2Session): Promise<unknown[]> {
  const ask = async (sent: object, body?: Buffer) => {
    const stream = session.request({ ...sent }).end(body);
    const [headers] = await once(stream, 'response');
    return {
      status: headers[':status'],
      etag: headers.etag,
      size: headers['content-length'],
      body: await buffer(stream),
    };
  };
  const answers: unknown[] = [];
  for (const ending of ['.tar', '.tar.zst', '.tar.gz', '.cpio.gz', '/bundle']) {
    const path = { ':path': `/boot/self${ending}` };
    const whole = await ask(path);
    const known = await ask({ ...path, 'if-none-match': whole.etag });
    expect([whole.status, known.status]).toEqual([200, 304]);
    answers.push(
      whole,
      known,
      await ask({ ...path, ':method': 'HEAD' }),
      await ask({ ...path, 'pact-cache': 'yes' }),
    );
  }
  for (const file of ['meta-data', 'user-data', 'network-config'])
    answers.push(await ask({ ':path': `/boot/self/${file}` }));
  const { path, requestSerialize, responseDeserialize } = wire.BootConfigServiceDefinition.streamBootConfig;
  const request = requestSerialize({ nodeId: 'node-1', vclusterId: 'ml' });
  const grpc = { ':path': path, ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const { body } = await ask(grpc, Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]));
  const chunks = [];
  for (let at = 0; at < body.length; at += 5 + body.readUInt32BE(at + 1))
    chunks.push(responseDeserialize(body.subarray(at + 5, at + 5 + body.readUInt32BE(at + 1))));
  expect(chunks).toHaveLength(3);
  return [...answers, ...chunks.slice(0, -1)];
}

it('a worker builds the same boots as the member', async () => {
  await declare('first');
  await admin('set', 'kernel', 'vm.swappiness', '2', '--node', 'node-1');
  await admin('set', 'network', 'eth0', 'ip=10.0.0.1/24', '--node', 'node-1');
  await admin('set', 'services', 'sshd', 'masked', '--node', 'node-1');
  await admin('set', 'files', '/etc/own', '--content', 'own\n', '--node', 'node-1');
  const identity = cluster.identity('node-node-1/client');
  const calm = connect(`https://${cluster.only.grpc}`, cluster.tls(identity));
  const compress = vi.spyOn(loadZstd(), 'compress');
  const expected = await allBoots(calm);
  expect(compress).toHaveBeenCalled();
  await startWorker(wave);
  const session = await inWave(identity);
  compress.mockClear();
  expect(await allBoots(session)).toEqual(expected);
  expect(compress).not.toHaveBeenCalled();
  compress.mockRestore();
  for (const each of [calm, session]) each.close();
});

const requestOn = async ({ socket }: ClientHttp2Session) => {
  const binding = (socket as TLSSocket).exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0));
  return (await newKeyRequest(binding.toString('hex'))).csr;
};

it('an enrollment identifies only the connection whose binding the new key has signed', async () => {
  const mac = '02:00:00:00:00:07';
  await admin('node', 'register', 'node-7', '--mac', mac);
  const [own, other] = [await inWave({}), await inWave({})];
  const enroll = async (session: ClientHttp2Session, csr: Buffer): Promise<unknown> => {
    const sent = session.request({ ':method': 'POST', ':path': '/boot/enroll', 'mac-address': mac });
    const [headers] = await once(sent.end(csr).resume(), 'response');
    return [headers[':status'], headers['pact-bound'], (await get(session, '/boot/self/bundle'))[0]];
  };
  const csr = await requestOn(own);
  expect(await enroll(own, csr)).toEqual([200, 'yes', 200]);
  expect((await get(own, '/boot/node-1/bundle'))[0]).toBe(403);
  // A copy gets the certificate again, which is of no use without the key.
  expect(await enroll(other, csr)).toEqual([200, undefined, 401]);
  expect(await enroll(other, await requestOn(other))).toEqual([409, undefined, 401]);
  other.destroy();
  const closed = new Promise((resolve) => own.once('close', resolve));
  await admin('node', 'decommission', 'node-7', '--force');
  await closed;
});

it('a copy of an older enrollment does not replace the certificate, even from a privileged port', async () => {
  const [mac, localAddress] = ['02:00:00:00:00:08', newAddress()];
  await admin('node', 'register', 'node-8', '--mac', mac);
  // A closed connection keeps its port for a minute, also into the next run.
  let localPort = 600 + (Math.floor(Date.now() / 5_000) % 100) * 4;
  const enroll = async (copy?: Buffer) => {
    const from = process.getuid?.() === 0 ? { localAddress, localPort: (localPort += 1) } : {};
    const session = connect(`https://${cluster.only.grpc}`, { ...cluster.tls({}), ...from });
    await once(session, 'connect');
    const csr = copy ?? (await requestOn(session));
    const sent = session.request({ ':method': 'POST', ':path': '/boot/enroll', 'mac-address': mac });
    const [headers] = await once(sent.end(csr).resume(), 'response');
    return { session, csr, status: headers[':status'] };
  };
  const first = await enroll();
  const second = await enroll();
  // Only root can prove that it is the node, so a user's second key is refused.
  const isRoot = process.getuid?.() === 0;
  const [present, older] = isRoot ? [second, first] : [first, second];
  const copy = await enroll(older.csr);
  expect([present.status, copy.status]).toEqual([200, 409]);
  expect((await get(copy.session, '/boot/self/bundle'))[0]).toBe(401);
  expect((await get(present.session, '/boot/self/bundle'))[0]).toBe(200);
  for (const { session } of [first, second, copy]) session.close();
});

it('a node gets each commit at once, and only its own configuration, until its worker dies', async () => {
  const session = await inWave(cluster.identity('node-node-1/client'));
  for (const word of ['second', 'latest']) {
    await declare(word);
    for (let boot = 0; boot < 3; boot += 1)
      expect(await get(session, '/boot/self.tar')).toEqual([200, expect.stringContaining(word)]);
  }
  expect((await get(session, '/boot/node-2.tar'))[0]).toBe(403);
  expect(await (await fetch(`http://${cluster.only.metrics}/metrics`)).text()).toMatch(
    /^pact_journal_workers 1$/mu,
  );

  for (const pid of workerIds()) process.kill(pid, 'SIGKILL');
  await expect.poll(() => session.destroyed).toBe(true);
  const next = await inWave(cluster.identity('node-node-1/client'));
  expect((await get(next, '/boot/self.tar'))[0]).toBe(200);
  expect(workerIds()).toHaveLength(1);
  expect(cluster.only.log.join()).toContain('a worker for connections has ended');
  next.close();
});

it('certificates of other authorities are refused, and do not make a client a member', async () => {
  const issue = async (authority: 'server-ca' | 'client-ca', uri: string) =>
    (await cluster.authority(authority)).issue({ commonName: 'x', uris: [uri], usages: ['client'] });
  const refused = [
    [{}, 'requires authentication'],
    [await issue('server-ca', 'pact://secured/node/node-1'), 'unknown authority'],
    [await issue('client-ca', 'pact://secured/member/1'), 'does not identify a node'],
  ] as const;
  for (const [identity, reason] of refused) {
    const session = await inWave(identity);
    expect(await get(session, '/boot/node-1.tar')).toEqual([401, expect.stringContaining(reason)]);
    session.close();
  }
});

it('a decommissioned node loses its connection', async () => {
  const identity = cluster.identity('node-node-2/client');
  const session = await inWave(identity);
  expect((await get(session, '/boot/self.tar'))[0]).toBe(200);
  await admin('node', 'decommission', 'node-2', '--force');
  await expect.poll(() => session.destroyed).toBe(true);
  const next = await inWave(identity);
  expect((await get(next, '/boot/self.tar'))[0]).toBe(403);
  next.close();
});

it('wget and curl boot with HTTP/1, also in a wave', async (context) => {
  needs(context, 'curl', 'wget');
  await declare('plain');
  const [ca, client] = [cluster.file('server-ca.pem'), cluster.file('node-node-1/client')];
  const commands = (from: string) => [
    [
      'wget',
      '-qO-',
      '--no-proxy',
      `--bind-address=${from}`,
      `--ca-certificate=${ca}`,
      `--certificate=${client}.pem`,
      `--private-key=${client}.key`,
    ],
    ...['--http1.1', '--http1.0'].map((version) => [
      'curl',
      '-fsS',
      version,
      '--noproxy',
      '*',
      '--interface',
      from,
      '--cacert',
      ca,
      '--cert',
      `${client}.pem`,
      '--key',
      `${client}.key`,
    ]),
  ];
  for (const address of [() => Promise.resolve('127.0.0.1'), wave])
    for (const [program = '', ...args] of commands(await address())) {
      const { stdout } = await promisify(execFile)(program, [
        ...args,
        `https://localhost:${port()}/boot/self.tar`,
      ]);
      expect(stdout).toContain('plain\n'.repeat(5_000));
    }
});

it('a member uses all cores up to its limit, and half of them next to lattice-server', async () => {
  const count = async (cores: number, flags = {}) =>
    workerCount((await loadConfig({ environment: {}, flags })).config, cores);
  const counts = [count(8), count(128), count(8, { mode: 'co-located' }), count(8, { 'max-workers': '0' })];
  expect(await Promise.all(counts)).toEqual([8, 16, 4, 0]);
});
