/** The TLS of both ports, the files that it accepts, and the files that `certs` writes. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { stat, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type ConnectionOptions, type Server } from 'node:tls';
import { Client } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CertsFolder } from '../src/certs/folder.ts';
import { issueNodeCertificate, openIssuer, requestedKey } from '../src/certs/node-certificate.ts';
import { issueUser } from '../src/certs/users.ts';
import { authenticates } from '../src/options.ts';
import { newKeyRequest } from './key-request.ts';
import { aPort, aSecurity, AUTHORITIES, issue, MEMBER_1, OPEN_PATH } from './secured-port.ts';

const MEMBER_2 = await issue('members', ['pact://site/member/2']);
const FALSE_MEMBER = await issue('nodes', ['pact://site/member/1']);

it('each of the three kinds of credentials turns authentication on', () => {
  const isOn = (issuer: string, clientCa: string, userCa: string) =>
    authenticates({ auth: { issuer }, tls: { clientCa, userCa } } as never);
  expect([isOn('a', '', ''), isOn('', 'a', ''), isOn('', '', 'a')]).toEqual([true, true, true]);
  expect(isOn('', '', '')).toBe(false);
});

describe('the files of a member are refused', () => {
  const { members, nodes } = AUTHORITIES;

  it.each([
    ['if compute nodes and members share an authority', { 'nodes.pem': nodes.cert + members.cert }, 'same'],
    ['if users and compute nodes share an authority', { 'users.pem': nodes.cert }, 'same authority'],
    ['if users and members share an authority', { 'users.pem': members.cert }, 'same authority'],
    ['with the key of another certificate', { 'peer.key': MEMBER_2.key }, 'is not the key'],
    ['if they are for another member', { 'peer.pem': MEMBER_2.cert, 'peer.key': MEMBER_2.key }, 'member 2'],
    [
      'if another authority has issued them',
      { 'peer.pem': FALSE_MEMBER.cert, 'peer.key': FALSE_MEMBER.key },
      'not from an authority',
    ],
  ])('%s', async (_, files, reason) => {
    await expect(aSecurity({ files })).rejects.toThrow(reason);
  });
});

describe('the client port', () => {
  it('needs TLS 1.3', async () => {
    const { open } = await aPort();
    await expect(open(undefined, { maxVersion: 'TLSv1.2' }).call()).rejects.toThrow();
  });

  it('refuses the nodes of an authority that was removed from its file', async () => {
    const { file, open, security } = await aPort();
    const identity = await issue('nodes', ['pact://site/node/n1']);
    expect(await open(identity).call()).toBe('node:n1');
    await writeFile(file('nodes.pem'), AUTHORITIES.unknown.cert);
    await security.reloadCertificates();
    expect(await open(identity).call()).toBe('certificateUntrusted');
  });

  it('keeps its authorities if a reload would let compute nodes pass for users', async () => {
    const { file, open, security } = await aPort();
    const uris = ['pact://site/user/ada', 'pact://site/role/pact-platform-admin'];
    await writeFile(file('users.pem'), AUTHORITIES.nodes.cert);
    await security.reloadCertificates();
    expect(await open(await issue('users', uris)).call()).toMatch(/^user:/u);
    expect(await open(await issue('nodes', uris)).call()).toMatch(/^certificate/u);
  });

  it.each([
    [1, 'member:1'],
    [2, expect.stringContaining('belongs to member 1, not to member 2')],
  ])('of member 1 gets a call for member %i only if that is its ID', async (memberId, expected: unknown) => {
    const { port, security } = await aPort();
    const { credentials, options } = security.memberChannel(memberId);
    const client = new Client(`127.0.0.1:${port}`, credentials, { ...options, 'grpc.enable_http_proxy': 0 });
    onTestFinished(() => client.close());
    const outcome = await new Promise((resolve) =>
      client.makeUnaryRequest(
        OPEN_PATH,
        (text: string) => Buffer.from(text),
        String,
        '',
        (error, caller) => resolve(caller ?? error?.message),
      ),
    );
    expect(outcome).toEqual(expected);
  });
});

describe('the Raft port', () => {
  /** Starts the server, and returns `accepted` or `refused` for a client with these options. */
  async function handshake(server: Server, options: ConnectionOptions): Promise<string> {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = connect(port, '127.0.0.1', {
      ca: AUTHORITIES.members.cert,
      checkServerIdentity: () => undefined,
      ...options,
    }).on('error', () => undefined);
    onTestFinished(() => {
      client.destroy();
      server.close();
    });
    return await new Promise((resolve) => {
      server.once('secureConnection', () => resolve('accepted'));
      server.once('tlsClientError', () => resolve('refused'));
    });
  }

  it.each<[string, ConnectionOptions, string]>([
    ['accepts a member', MEMBER_2, 'accepted'],
    ['refuses a member with TLS 1.2', { ...MEMBER_2, maxVersion: 'TLSv1.2' }, 'refused'],
    ['refuses a client without a certificate', {}, 'refused'],
    ['refuses a certificate from the authority of compute nodes', FALSE_MEMBER, 'refused'],
  ])('%s', async (_, options, expected) => {
    const { security } = await aSecurity();
    expect(await handshake(createServer(security.peerTransport().serverTls ?? {}), options)).toBe(expected);
  });

  it('refuses the members of an authority that was removed from its file', async () => {
    const { members, unknown } = AUTHORITIES;
    const former = await issue('unknown', ['pact://site/member/2']);
    const { file, security } = await aSecurity({ files: { 'members.pem': members.cert + unknown.cert } });
    const server = createServer(security.peerTransport().serverTls ?? {});
    security.renewsPeer({ renewTls: (context) => server.setSecureContext(context) });
    await writeFile(file('members.pem'), members.cert);
    await security.reloadCertificates();
    expect(await handshake(server, former)).toBe('refused');
  });

  it('accepts a sender only with the certificate for its ID and for this cluster', async () => {
    const { verifyPeer } = (await aSecurity()).security.peerTransport();
    const problemOf = (subjectAltName: string | undefined) =>
      verifyPeer?.({ nodeId: 1, subjectAltName } as never);
    expect(problemOf(new X509Certificate(MEMBER_1.cert).subjectAltName)).toBeUndefined();
    for (const name of ['URI:pact://site/member/2', 'URI:pact://other/member/1', 'URI:pact://site/node/1'])
      expect(problemOf(name), name).toContain('certificate');
    expect(problemOf(undefined)).toContain('certificate');
  });
});

describe('new certificates', () => {
  it('of users have exactly their roles, and a key that only its owner can read', async () => {
    const { file } = await aSecurity();
    const folder = new CertsFolder(file('certs'));
    const plan = { clusterId: 'site', name: 'ada', days: 1, keepsExisting: true };
    await issueUser(folder, AUTHORITIES.users, { ...plan, roles: ['pact-platform-admin'] });
    const lesser = await issueUser(folder, AUTHORITIES.users, { ...plan, roles: ['pact-viewer-ml'] });
    const certificate = new X509Certificate((await folder.read('user-ada/client.pem')) ?? '');
    expect(certificate.subjectAltName).toBe('URI:pact://site/user/ada, URI:pact://site/role/pact-viewer-ml');
    expect(certificate.ca).toBe(false);
    expect(certificate.validToDate.getTime()).toBeLessThanOrEqual(Date.now() + 86_400_000);
    expect(lesser.otherRolesUntil).toBeInstanceOf(Date);
    expect((await stat(file('certs/user-ada/client.key'))).mode & 0o777).toBe(0o600);
  });

  it('of compute nodes need a request that its key has signed, and cannot issue others', async () => {
    const { csr } = await newKeyRequest('one');
    const changed = Buffer.from(csr.toString('latin1').replace('one', 'two'), 'latin1');
    expect(() => requestedKey(changed)).toThrow('is not signed with its own key');
    const cert = issueNodeCertificate(openIssuer(AUTHORITIES.enrolling), {
      commonName: 'n1',
      uri: 'pact://site/node/n1',
      serial: '55',
      notBeforeMs: 0,
      notAfterMs: 1000,
      publicKey: requestedKey(csr),
    });
    expect(new X509Certificate(cert)).toMatchObject({ ca: false, validToDate: new Date(1000) });
  });
});
