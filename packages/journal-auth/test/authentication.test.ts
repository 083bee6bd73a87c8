/** How the client port identifies a caller by its certificate, its token and its metadata. */
import { X509Certificate } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { enrollment, journal } from '@pact-journal/journal-proto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ON_BEHALF_KEY } from '../src/authenticator.ts';
import { encodeCaller, type Caller } from '../src/caller.ts';
import type { Issued, Subject } from '../src/certs/authority.ts';
import { keyHashOf } from '../src/certs/node-certificate.ts';
import { MEMBER_SERVER_NAME } from '../src/tls/certificates.ts';
import { aKey, aProvider } from './provider.ts';
import { aPort, AUTHORITIES, issue, MEMBER_1, OPEN_PATH, type Enrollment } from './secured-port.ts';

const HOUR_MS = 3_600_000;
const N1 = 'pact://site/node/n1';
const ADA = 'pact://site/user/ada';
const ADMIN = 'pact://site/role/pact-platform-admin';
const EXPIRED = { notBeforeMs: Date.now() - 2 * HOUR_MS, notAfterMs: Date.now() - HOUR_MS };
const EARLY = { notBeforeMs: Date.now() + HOUR_MS };
const ENROLLED = { commonName: 'pact-service-agent/n1@site' };
const AS_MEMBER = { servername: MEMBER_SERVER_NAME };

const OF_NODE = await issue('nodes', [N1]);
const OF_USER = await issue('users', [ADA, ADMIN]);
const OF_ENROLLED = await issue('enrolling', [N1], ENROLLED);
const BY_CERTIFICATE = 'user:cert:ada Human pact-platform-admin';
const BY_TOKEN = 'user:ada Human pact-ops-ml';

const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

function issuedOf({ cert }: Issued) {
  const { publicKey, serialNumber } = new X509Certificate(cert);
  const keyHash = keyHashOf(publicKey.export({ format: 'der', type: 'spki' }));
  return { serial: serialNumber.toLowerCase(), keyHash };
}

function recordOf({ serial, keyHash } = issuedOf(OF_ENROLLED), state = 'Active'): Enrollment {
  return { state, certificates: [{ serial, key_hash: keyHash, expires_at: '' }] } as unknown as Enrollment;
}

function skipTo(timeMs: number): void {
  const now = vi.spyOn(Date, 'now').mockReturnValue(timeMs);
  onTestFinished(() => now.mockRestore());
}

describe('a certificate', () => {
  type Case = readonly [expected: string, uris: readonly string[], more?: Partial<Subject>];

  it.each<[keyof typeof AUTHORITIES, readonly Case[]]>([
    [
      'nodes',
      [
        ['node:n1', [N1], { dns: ['n2'] }],
        ['node:n1', ['pact://former/node/n1']],
        ['node:n1', ['spiffe://example.org/node/n1']],
        ['node:n1', [], { dns: ['n1'], commonName: 'n2' }],
        ['node:n1', [], { commonName: 'n1' }],
        ['certificateForeign', ['pact://other/node/n1']],
        ['certificateForeign', [], { commonName: 'pact-service-agent/n1@other' }],
        ['certificateAmbiguous', [N1, 'pact://site/node/n2']],
        ['certificateAmbiguous', [], { dns: ['n1', 'n2'] }],
        ['certificateAmbiguous', [N1], { dns: ['a, URI:pact://site/node/n2'] }],
        ['certificateUnbound', ['spiffe://example.org/jobs/n1']],
        ['certificateUnbound', [], { dns: ['*.example.org'] }],
        ['certificateUnbound', ['pact://site/member/2']],
        ['certificateUnbound', [ADA]],
        ['certificatePurpose', [N1], { usages: ['server'] }],
        ['certificateExpired', [N1], EXPIRED],
        ['certificateNotYetValid', [N1], EARLY],
      ],
    ],
    [
      'users',
      [
        [BY_CERTIFICATE, [ADA, ADMIN]],
        ['user:cert:ada Service pact-service-ai', [ADA, 'pact://site/role/pact-service-ai']],
        ['noRole', [ADA]],
        ['certificateForeign', ['pact://other/user/ada', ADMIN]],
        ['certificateForeign', [ADA, 'pact://other/role/pact-platform-admin']],
        ['certificateUnbound', ['pact://site/user/a%0Ab', ADMIN]],
        ['certificateUnbound', [N1]],
        ['certificateExpired', [ADA, ADMIN], EXPIRED],
      ],
    ],
    [
      'members',
      [
        ['member:2', ['pact://site/member/2']],
        ['certificateForeign', ['pact://former/member/2']],
        ['certificateUnbound', ['pact://site/member/0']],
        ['certificateUnbound', [N1]],
      ],
    ],
    [
      'enrolling',
      [
        ['certificateReplaced', [N1]],
        ['certificateUnbound', [ADA]],
        ['certificateUnbound', ['pact://site/member/2']],
        ['certificateExpired', [N1], EXPIRED],
        ['certificateNotYetValid', [N1], EARLY],
      ],
    ],
    ['unknown', [['certificateUntrusted', [N1], ENROLLED]]],
  ])('of the authority "%s" identifies only what that authority may certify', async (by, cases) => {
    const { open } = await aPort();
    for (const [expected, uris, more] of cases) {
      const connection = open(await issue(by, uris, more), by === 'members' ? AS_MEMBER : {});
      expect(await connection.call(), JSON.stringify([uris, more])).toBe(expected);
    }
  });

  it('expires while its connection stays open, even next to a valid token', async () => {
    const { issuer, token } = await aProvider();
    const { open } = await aPort({ issuer });
    const { call } = open(await issue('nodes', [N1], { notAfterMs: Date.now() + HOUR_MS }));
    const headers = bearer(await token({ exp: Date.now() / 1000 + 86_400 }));
    expect([await call(), await call(headers)]).toEqual(['node:n1', BY_TOKEN]);
    skipTo(Date.now() + HOUR_MS);
    expect([await call(), await call(headers)]).toEqual(['certificateExpired', 'certificateExpired']);
  });

  it.each([
    ['without an authority for compute nodes', { clientCa: '' }, undefined],
    ['on a connection between members', {}, MEMBER_SERVER_NAME],
  ])('that passes the handshake is no compute node %s', async (_, tls, serverName) => {
    const { admit } = await aPort({ tls });
    const certificate = new X509Certificate(OF_NODE.cert);
    const peer = { certificate, serverName, verificationError: undefined, isIssuedBy: () => false };
    expect(await admit?.({ path: OPEN_PATH, headers: {}, socket: new Socket(), peer })).toMatchObject({
      status: { reason: 'certificateUntrusted' },
    });
  });
});

describe('the certificate of an enrolled node', () => {
  it('is valid only while the registry has its serial and its key', async () => {
    const { journal: state, open, security } = await aPort();
    const { call } = open(OF_ENROLLED);
    const issued = issuedOf(OF_ENROLLED);
    for (const [record, expected] of [
      [recordOf(), 'node:n1'],
      [recordOf({ ...issued, serial: '01' }), 'certificateReplaced'],
      [recordOf({ ...issued, keyHash: '01' }), 'certificateReplaced'],
      [recordOf(issued, 'Revoked'), 'nodeRevoked'],
    ] as const) {
      state.nodes.set('n1', record);
      expect(await call()).toBe(expected);
      const isCurrent = security.isCurrent({ kind: 'node', nodeId: 'n1', expiresAtMs: Infinity, issued });
      expect(isCurrent).toBe(expected === 'node:n1');
    }
  });

  it.each([
    ['accepted if the member then has its record', recordOf(), 'node:n1'],
    ['refused if the member then has its revocation', recordOf(undefined, 'Revoked'), 'nodeRevoked'],
    ['refused if the member cannot catch up', undefined, 'memberBehind'],
  ])('waits for a member that is behind, and is %s', async (_, record, expected) => {
    const { journal: state, open } = await aPort();
    state.catchUp = () =>
      record ? Promise.resolve(state.nodes.set('n1', record)) : Promise.reject(new Error('no majority'));
    expect(await open(OF_ENROLLED).call()).toBe(expected);
  });

  it('is checked against the registry after the member has learned its authority', async () => {
    const { journal: state, open, security } = await aPort();
    const { authorities } = state;
    state.authorities = [];
    security.nameAuthorities();
    state.catchUp = () => Promise.resolve((state.authorities = authorities));
    expect(await open(OF_ENROLLED).call()).toBe('certificateReplaced');
  });

  it('identifies only the connection that it was bound to, while it is valid', async () => {
    const { admit, journal: state, security } = await aPort();
    const bound = new Socket();
    const issued = issuedOf(OF_ENROLLED);
    const typeOn = async (socket: Socket) => (await admit?.({ path: OPEN_PATH, headers: {}, socket }))?.type;
    state.nodes.set('n1', recordOf());
    security.bind(bound, { kind: 'node', nodeId: 'n1', expiresAtMs: Infinity, issued });
    expect([await typeOn(bound), await typeOn(new Socket())]).toEqual(['admitted', 'refused']);
    state.nodes.clear();
    expect(await typeOn(bound)).toBe('refused');
  });
});

describe('a revocation', () => {
  it('closes the connections of its node or its user, and refuses new ones', async () => {
    const { journal: state, open, security } = await aPort();
    const [node, user, member] = [open(OF_NODE), open(OF_USER), open(MEMBER_1, AS_MEMBER)];
    await Promise.all([node.call(), user.call(), member.call()]);
    state.nodes.set('n1', recordOf(undefined, 'Revoked'));
    security.endRevoked();
    await node.closed;
    expect([await open(OF_NODE).call(), await user.call()]).toEqual(['nodeRevoked', BY_CERTIFICATE]);
    state.revokedUsers.add('cert:ada');
    security.endRevoked();
    await user.closed;
    expect([await open(OF_USER).call(), await member.call()]).toEqual(['certificateRevoked', 'member:1']);
  });

  it('of a node covers its token too', async () => {
    const { issuer, token } = await aProvider();
    const { journal: state, open } = await aPort({ issuer });
    state.nodes.set('n1', recordOf(undefined, 'Revoked'));
    expect(await open().call(bearer(await token({ pact_node_id: 'n1' })))).toBe('nodeRevoked');
  });

  it('of the authority for users closes their connections, and refuses new ones', async () => {
    const { file, open, security } = await aPort();
    const user = open(OF_USER);
    await user.call();
    await writeFile(file('users.pem'), AUTHORITIES.unknown.cert);
    await security.reloadCertificates();
    await user.closed;
    expect(await open(OF_USER).call()).toBe('certificateUntrusted');
  });
});

describe('a token', () => {
  it('counts for its own call, and not for later calls of the connection', async () => {
    const { issuer, token } = await aProvider();
    const { call } = (await aPort({ issuer })).open();
    const signed = await token();
    for (const [headers, expected] of [
      [bearer(signed), BY_TOKEN],
      [bearer(signed), BY_TOKEN],
      [{}, 'missingCredentials'],
      [bearer('a.b.c'), 'tokenMalformed'],
      [{ authorization: `Basic ${signed}` }, 'malformedCredentials'],
      [bearer(await token({ pact_role: 'gardener' })), 'noRole'],
    ] as const)
      expect(await call(headers)).toBe(expected);
  });

  it('ends with its time or with its key, although its connection has used it before', async () => {
    const provider = await aProvider();
    const { open } = await aPort({ issuer: provider.issuer });
    const [first, second] = [open(), open()];
    const old = bearer(await provider.token());
    expect([await first.call(old), await first.call(old)]).toEqual([BY_TOKEN, BY_TOKEN]);
    const key = await aKey('next');
    provider.published = [key.published];
    const next = bearer(await provider.token({}, key));
    // The keys change during the first call, so only the third one finds the token in the cache.
    for (let count = 0; count < 3; count += 1) expect(await second.call(next)).toBe(BY_TOKEN);
    expect(await first.call(old)).toBe('tokenKeyUnknown');
    skipTo(Date.now() + HOUR_MS);
    expect(await second.call(next)).toBe('tokenExpired');
  });

  it('gives its end to the streams that it opens', async () => {
    const { issuer, token } = await aProvider();
    const { admit } = await aPort({ issuer });
    const exp = Math.floor(Date.now() / 1000) + 600;
    const headers = bearer(await token({ exp }));
    expect(await admit?.({ path: OPEN_PATH, headers, socket: new Socket() })).toMatchObject({
      expiresAtMs: exp * 1000,
    });
  });

  it('of a node is refused on the machine of another node', async () => {
    const { issuer, token } = await aProvider();
    const { call } = (await aPort({ issuer })).open(OF_NODE);
    const foreign = bearer(await token({ pact_node_id: 'n2' }));
    expect([await call(foreign), await call(foreign)]).toEqual([
      'certificateAmbiguous',
      'certificateAmbiguous',
    ]);
    expect(await call(bearer(await token({ pact_node_id: 'n1' })))).toBe('node:n1');
  });

  it('cannot renew the certificate of a node', async () => {
    const { issuer, token } = await aProvider();
    const { call } = (await aPort({ issuer })).open();
    const { path } = enrollment.EnrollmentServiceDefinition.renewCert;
    const headers = bearer(await token({ pact_node_id: 'n1' }));
    expect(await call({ ...headers, ':path': path })).toBe('missingCredentials');
  });

  it('is refused without a provider', async () => {
    expect(await (await aPort()).open(OF_NODE).call(bearer('a.b.c'))).toBe('tokensNotAccepted');
  });
});

describe('a forwarded call', () => {
  const forwarded = (caller: Caller) => ({ [ON_BEHALF_KEY]: encodeCaller(caller) });
  const EVE = {
    kind: 'user',
    principal: 'cert:eve',
    principalType: 'Human',
    roles: ['pact-platform-admin'],
    expiresAtMs: Number.MAX_SAFE_INTEGER,
  } as const;

  it('is accepted only from a member', async () => {
    const { open } = await aPort();
    expect(await open(MEMBER_1, AS_MEMBER).call(forwarded(EVE))).toBe(
      'user:cert:eve Human pact-platform-admin',
    );
    for (const identity of [undefined, OF_NODE, OF_USER])
      expect(await open(identity).call(forwarded(EVE))).toBe('callerForged');
  });

  it('is checked again, because the other member can be behind', async () => {
    const { journal: state, open } = await aPort();
    const { call } = open(MEMBER_1, AS_MEMBER);
    expect(await call(forwarded({ ...EVE, expiresAtMs: 1 }))).toBe('tokenExpired');
    expect(await call(forwarded({ kind: 'unauthenticated', expiresAtMs: EVE.expiresAtMs }))).toBe(
      'callerForged',
    );
    state.revokedUsers.add(EVE.principal);
    expect(await call(forwarded(EVE))).toBe('certificateRevoked');
  });
});

describe('a method', () => {
  it('is refused each time if the caller must not use it, or if it has no row', async () => {
    const { call } = (await aPort()).open(OF_NODE);
    const removal = { ':path': journal.ClusterServiceDefinition.removeMember.path };
    expect([await call(), await call(removal), await call(removal), await call({ ':path': '/new' })]).toEqual(
      ['node:n1', 'roleInsufficient', 'roleInsufficient', 'methodUnknown'],
    );
  });

  it('has a limit on the open calls of one caller, over all its connections', async () => {
    const { admit } = await aPort({ maxStreamsPerIdentity: 1 });
    const { path } = enrollment.EnrollmentServiceDefinition.enroll;
    const begin = () => admit?.({ path, headers: {}, socket: new Socket() });
    const first = await begin();
    expect(first).toMatchObject({ identity: { kind: 'stranger' } });
    expect(await begin()).toMatchObject({ status: { reason: 'tooManyStreams' } });
    if (first?.type === 'admitted') first.release?.();
    expect(await begin()).toMatchObject({ type: 'admitted' });
  });
});
