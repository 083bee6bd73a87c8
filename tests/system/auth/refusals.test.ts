/** Tests invalid credentials. Each must be refused with the correct code and reason, and counted. */
import { createHmac, createPublicKey, randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Metadata, status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { memberUri, nodeUri } from '@pact-journal/journal-auth/internal/tls';
import type { AuthReason } from '@pact-journal/journal-auth/internal/access';
import { TokenVerifier, type TokenVerifierOptions } from '@pact-journal/journal-auth/internal/tokens';
import { Authority, type Issued, type Subject } from '@pact-journal/journal-auth/internal/certs';
import { signingKey, type SigningKey } from '../../support/server/openid-provider.ts';
import { callPath, clientOf, type Ended } from '../../support/server/raw-call.ts';
import { bearer, CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';

const STATUS = journal.ClusterServiceDefinition.getStatus.path;
const GET_NODE = journal.NodeServiceDefinition.getNode;
const ADMIN = { pact_role: ['pact-platform-admin'] };
const HOUR_MS = 3_600_000;

let cluster: SecuredCluster;
let strange: SigningKey;
let elliptic: SigningKey;
let impostor: SigningKey;
let lesser: SigningKey;
let strangers: Authority;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  strange = await signingKey('strange');
  elliptic = await signingKey('elliptic', 'ES256');
  impostor = await signingKey('first', 'RS256');
  lesser = await signingKey('first', 'RS384');
  strangers = await Authority.create('strangers', 2);
  expect(await withToken(await cluster.provider.token(ADMIN))).toMatchObject({ code: status.OK });
});
afterAll(async () => {
  await cluster.stop();
});

async function call(metadata: Metadata, identity: Partial<Issued> = {}): Promise<Ended> {
  const client = clientOf(cluster.only.grpc, cluster.channel(identity));
  try {
    return await callPath(client, STATUS, undefined, metadata);
  } finally {
    client.close();
  }
}

const withToken = (token: string): Promise<Ended> => call(bearer(token));

function withHeader(value: string): Promise<Ended> {
  const metadata = new Metadata();
  metadata.set('authorization', value);
  return call(metadata);
}

/** Returns valid claims. Used for tokens that jose refuses to sign. */
const claims = (): Record<string, unknown> => ({
  ...ADMIN,
  iss: cluster.provider.issuer,
  aud: 'pact-journal',
  sub: 'alice@example.org',
  exp: Math.floor(Date.now() / 1_000) + 600,
});
const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const unsigned = (header: object, signature = ''): string => `${part(header)}.${part(claims())}.${signature}`;

function hmac(algorithm: 'HS256' | 'HS512', secret: string | Buffer): string {
  const signed = `${part({ alg: algorithm, kid: cluster.provider.key.kid, typ: 'JWT' })}.${part(claims())}`;
  const digest = createHmac(algorithm === 'HS256' ? 'sha256' : 'sha512', secret).update(signed);
  return `${signed}.${digest.digest('base64url')}`;
}

async function publicPem(): Promise<string> {
  const { kty = '', n = '', e = '' } = cluster.provider.key.publicJwk;
  const key = createPublicKey({ key: { kty, n, e }, format: 'jwk' });
  return Promise.resolve(key.export({ type: 'spki', format: 'pem' }).toString());
}

async function tampered(change: (parts: string[]) => void): Promise<string> {
  const parts = (await cluster.provider.token(ADMIN)).split('.');
  change(parts);
  return parts.join('.');
}

const token = (
  more: Record<string, unknown> = {},
  options: Parameters<SecuredCluster['provider']['token']>[1] = {},
): Promise<string> => cluster.provider.token({ ...ADMIN, ...more }, options);

/** Returns a verifier with the same settings as the server, but with other keys. */
const verifierWith = (keys: TokenVerifierOptions['keys']): TokenVerifier =>
  new TokenVerifier({
    issuer: cluster.provider.issuer,
    audience: 'pact-journal',
    algorithms: ['RS256'],
    clockSkewMs: 0,
    rolesClaim: 'pact_role',
    nodeClaim: 'pact_node_id',
    keys,
  });

type Case = readonly [what: string, credential: () => Promise<string>, reason: AuthReason];

const TOKENS: readonly Case[] = [
  // Not a token.
  ['an empty JSON', () => Promise.resolve('e30.e30.e30'), 'tokenMalformed'],
  ['one part', () => Promise.resolve('abc'), 'tokenMalformed'],
  ['two parts', () => tampered((parts) => parts.pop()), 'tokenMalformed'],
  ['four parts', () => tampered((parts) => parts.push('abc')), 'tokenMalformed'],
  ['no signature', () => tampered((parts) => (parts[2] = '')), 'tokenSignature'],
  ['a header that is not JSON', () => tampered((parts) => (parts[0] = 'abc')), 'tokenMalformed'],
  ['a payload that is a number', () => tampered((parts) => (parts[1] = part(7))), 'tokenSignature'],
  ['random bytes', () => Promise.resolve(randomBytes(300).toString('base64url')), 'tokenMalformed'],
  // Signatures.
  ['alg none', () => Promise.resolve(unsigned({ alg: 'none' })), 'tokenAlgorithm'],
  ['alg None', () => Promise.resolve(unsigned({ alg: 'None' })), 'tokenAlgorithm'],
  ['alg none with a signature', () => Promise.resolve(unsigned({ alg: 'none' }, 'abc')), 'tokenAlgorithm'],
  ['no alg', () => Promise.resolve(unsigned({ typ: 'JWT' }, 'abc')), 'tokenMalformed'],
  ['HMAC with the public key as PEM', async () => hmac('HS256', await publicPem()), 'tokenAlgorithm'],
  [
    'HMAC with the modulus',
    () => Promise.resolve(hmac('HS256', cluster.provider.key.publicJwk.n ?? '')),
    'tokenAlgorithm',
  ],
  ['HMAC with an empty secret', () => Promise.resolve(hmac('HS512', '')), 'tokenAlgorithm'],
  ['an algorithm that is not in the list', () => token({}, { key: lesser }), 'tokenAlgorithm'],
  [
    'a changed payload',
    () => tampered((parts) => (parts[1] = part({ ...claims(), sub: 'root' }))),
    'tokenSignature',
  ],
  [
    'a changed header',
    () => tampered((parts) => (parts[0] = part({ alg: 'RS256', kid: 'first' }))),
    'tokenSignature',
  ],
  [
    'the signature of another token',
    async () => {
      const [, , other = ''] = (await token({ more: 1 })).split('.');
      return tampered((parts) => (parts[2] = other));
    },
    'tokenSignature',
  ],
  ['a different key with the same name', () => token({}, { key: impostor }), 'tokenSignature'],
  ['an unknown key', () => token({}, { key: strange }), 'tokenKeyUnknown'],
  ['a key of a different type', () => token({}, { key: elliptic }), 'tokenKeyUnknown'],
  [
    'a known name with a key of a different type',
    () => token({}, { key: elliptic, header: { kid: 'first' } }),
    'tokenKeyUnknown',
  ],
  [
    'its own key in the header',
    () => token({}, { key: strange, header: { jwk: strange.publicJwk, kid: 'strange' } }),
    'tokenKeyUnknown',
  ],
  [
    'an address of keys in the header',
    () => token({}, { key: strange, header: { jku: `${cluster.provider.issuer}/evil` } }),
    'tokenKeyUnknown',
  ],
  [
    'an address of certificates in the header',
    () => token({}, { key: strange, header: { x5u: 'https://evil.example/x5u' } }),
    'tokenKeyUnknown',
  ],
  [
    'an unknown critical header',
    () =>
      token({}, { header: { crit: ['exp2'], exp2: 1 } }).catch(() =>
        Promise.resolve(unsigned({ alg: 'RS256', kid: 'first', crit: ['exp2'], exp2: 1 }, 'abc')),
      ),
    'tokenMalformed',
  ],
  // Issuer, audience and time.
  ['another issuer', () => token({}, { issuer: 'https://login.example' }), 'tokenIssuer'],
  ['an issuer with a slash', () => token({}, { issuer: `${cluster.provider.issuer}/` }), 'tokenIssuer'],
  [
    'an issuer in capitals',
    () => token({}, { issuer: cluster.provider.issuer.toUpperCase() }),
    'tokenIssuer',
  ],
  ['another audience', () => token({}, { audience: 'lattice' }), 'tokenAudience'],
  ['other audiences', () => token({}, { audience: ['lattice', 'pact'] }), 'tokenAudience'],
  ['an empty audience', () => token({}, { audience: [] }), 'tokenAudience'],
  ['an audience with the same prefix', () => token({}, { audience: 'pact-journal-2' }), 'tokenAudience'],
  ['expired an hour ago', () => token({}, { expiresIn: -3_600 }), 'tokenExpired'],
  ['expired for longer than the skew', () => token({}, { expiresIn: -40 }), 'tokenExpired'],
  ['not valid for an hour', () => token({}, { notBefore: 3_600 }), 'tokenNotYetValid'],
  ['not valid for longer than the skew', () => token({}, { notBefore: 40 }), 'tokenNotYetValid'],
  ['an expiry that is text', () => signed({ exp: 'tomorrow' }), 'tokenClaims'],
  ['no expiry', () => signed({ exp: undefined }), 'tokenClaims'],
  ['a not-before that is text', () => signed({ nbf: 'yesterday' }), 'tokenClaims'],
  ['no issuer', () => signed({ iss: undefined }), 'tokenIssuer'],
  ['no audience', () => signed({ aud: undefined }), 'tokenAudience'],
  ['no subject', () => signed({ sub: undefined }), 'tokenClaims'],
  // Claims about the caller.
  ['an empty subject', () => signed({ sub: '' }), 'tokenClaims'],
  ['a subject of 300 characters', () => token({}, { subject: 'x'.repeat(300) }), 'tokenClaims'],
  ['a subject on two lines', () => token({}, { subject: 'a\nb' }), 'tokenClaims'],
  ["the journal's own name as subject", () => token({}, { subject: 'system:journal' }), 'tokenClaims'],
  ["a node's name as subject", () => token({}, { subject: 'node:node-1' }), 'tokenClaims'],
  ["a member's name as subject", () => token({}, { subject: 'Member:1' }), 'tokenClaims'],
  ['a role that is a number', () => token({ pact_role: 7 }), 'tokenClaims'],
  ['a role that is an object', () => token({ pact_role: { admin: true } }), 'tokenClaims'],
  ['a list with a number', () => token({ pact_role: ['pact-platform-admin', 7] }), 'tokenClaims'],
  [
    'a kind of principal that every object has',
    () => token({ pact_principal_type: 'constructor' }),
    'tokenClaims',
  ],
  ['an unknown kind of principal', () => token({ pact_principal_type: 'robot' }), 'tokenClaims'],
  ["a node's name that is none", () => token({ pact_node_id: '../node-1' }), 'tokenClaims'],
  ["a list as a node's name", () => token({ pact_node_id: ['node-1'] }), 'tokenClaims'],
];

/** Signs claims that jose refuses to sign, with the correct key. */
async function signed(more: Record<string, unknown>): Promise<string> {
  const { CompactSign } = await import('jose');
  const { key } = cluster.provider;
  return new CompactSign(Buffer.from(JSON.stringify({ ...claims(), ...more })))
    .setProtectedHeader({ alg: key.algorithm, kid: key.kid })
    .sign(key.privateKey);
}

const HEADERS: readonly (readonly [string, string, AuthReason])[] = [
  ['only the scheme', 'Bearer', 'malformedCredentials'],
  ['another scheme', 'Basic YWxpY2U6c2VjcmV0', 'malformedCredentials'],
  ['no space after the scheme', 'Bearerabc', 'malformedCredentials'],
  ['a token with a space', 'Bearer abc def', 'malformedCredentials'],
  ['characters that are not allowed in a token', 'Bearer a"b', 'malformedCredentials'],
];

const node = (over: Partial<Subject> = {}): Subject => ({
  commonName: 'node-1',
  uris: [nodeUri(CLUSTER_ID, 'node-1')],
  usages: ['client'],
  ...over,
});
type Signer = 'client-ca' | 'server-ca' | 'peer-ca' | 'strangers';

const CERTIFICATES: readonly (readonly [string, Signer, Subject, AuthReason])[] = [
  ['of strangers', 'strangers', node(), 'certificateUntrusted'],
  ["of the servers' authority", 'server-ca', node(), 'certificateUntrusted'],
  ["of the members' authority", 'peer-ca', node(), 'certificateUntrusted'],
  ["a member's", 'peer-ca', node({ uris: [memberUri(CLUSTER_ID, 1)] }), 'certificateUntrusted'],
  [
    'that has expired',
    'client-ca',
    node({ notBeforeMs: Date.now() - 2 * HOUR_MS, notAfterMs: Date.now() - HOUR_MS }),
    'certificateExpired',
  ],
  [
    'that is not valid yet',
    'client-ca',
    node({ notBeforeMs: Date.now() + HOUR_MS }),
    'certificateNotYetValid',
  ],
  ['for servers', 'client-ca', node({ usages: ['server'] }), 'certificatePurpose'],
  [
    'with the name of a person',
    'client-ca',
    { commonName: 'Ada Lovelace', usages: ['client'] },
    'certificateUnbound',
  ],
  [
    'from the journal of another cluster',
    'client-ca',
    { commonName: 'pact-service-agent/node-1@other', usages: ['client'] },
    'certificateForeign',
  ],
  [
    'with the SPIFFE ID of another program',
    'client-ca',
    node({ uris: ['spiffe://example.org/database/node-1'], dns: ['node-1'] }),
    'certificateUnbound',
  ],
  ['with only an address', 'client-ca', node({ uris: [], ips: ['10.0.0.1'] }), 'certificateUnbound'],
  ['of a member', 'client-ca', node({ uris: [memberUri(CLUSTER_ID, 1)] }), 'certificateUnbound'],
  [
    'with the name of a user',
    'client-ca',
    node({ uris: [`pact://${CLUSTER_ID}/user/root`] }),
    'certificateUnbound',
  ],
  [
    'with a path too long',
    'client-ca',
    node({ uris: [`pact://${CLUSTER_ID}/node/node-1/x`] }),
    'certificateUnbound',
  ],
  [
    'of a node without a name',
    'client-ca',
    node({ uris: [`pact://${CLUSTER_ID}/node/`] }),
    'certificateUnbound',
  ],
  [
    'of a node with a slash in its name',
    'client-ca',
    node({ uris: [`pact://${CLUSTER_ID}/node/a%2Fb`] }),
    'certificateUnbound',
  ],
  ['of another cluster', 'client-ca', node({ uris: [nodeUri('other', 'node-1')] }), 'certificateForeign'],
  [
    'of two nodes',
    'client-ca',
    node({ uris: [nodeUri(CLUSTER_ID, 'node-1'), nodeUri(CLUSTER_ID, 'node-2')] }),
    'certificateAmbiguous',
  ],
  ['of two hosts', 'client-ca', node({ uris: [], dns: ['node-1', 'node-2'] }), 'certificateAmbiguous'],
  ['of every host', 'client-ca', node({ uris: [], dns: ['*.example.org'] }), 'certificateUnbound'],
];

const asked = new Map<AuthReason, number>();
const counts = (reason: AuthReason): void => void asked.set(reason, (asked.get(reason) ?? 0) + 1);

describe('is UNAUTHENTICATED', () => {
  it.each(TOKENS)('a token with %s', async (_what, credential, reason) => {
    counts(reason);
    expect(await withToken(await credential())).toMatchObject({ code: status.UNAUTHENTICATED, reason });
  });

  it.each(HEADERS)('a header with %s', async (_what, value, reason) => {
    counts(reason);
    expect(await withHeader(value)).toMatchObject({ code: status.UNAUTHENTICATED, reason });
  });

  it.each(CERTIFICATES)('a certificate %s', async (_what, signer, subject, reason) => {
    counts(reason);
    const authority = signer === 'strangers' ? strangers : await cluster.authority(signer);
    const issued = await authority.issue(subject);
    expect(await call(new Metadata(), issued)).toMatchObject({ code: status.UNAUTHENTICATED, reason });
    // A valid token does not help.
    counts(reason);
    expect(await call(bearer(await cluster.provider.token(ADMIN)), issued)).toMatchObject({ reason });
  });

  it('a call without credentials', async () => {
    counts('missingCredentials');
    expect(await call(new Metadata())).toMatchObject({
      code: status.UNAUTHENTICATED,
      reason: 'missingCredentials',
    });
  });

  it('every refusal was counted by its reason, and the log contains no credentials', async () => {
    const failures = await cluster.failures();
    for (const [reason, count] of asked) expect(failures[reason], reason).toBe(count);
    expect(TOKENS.length + HEADERS.length + CERTIFICATES.length).toBeGreaterThanOrEqual(60);
    const log = cluster.only.log.join('');
    expect(log).toContain('refused a call');
    expect(log).not.toMatch(/eyJ[A-Za-z0-9_-]{10}|PRIVATE KEY|Bearer /);
  });
});

describe('valid credentials are accepted', () => {
  it('within the allowed clock skew', async () => {
    for (const options of [{ expiresIn: -20 }, { notBefore: 20 }])
      expect(await withToken(await token({}, options))).toMatchObject({ code: status.OK });
  });

  it('of a node, by the URI or the DNS name of its certificate, or by a token that is bound to it', async () => {
    const request = GET_NODE.requestSerialize({ nodeId: 'node-1' });
    const authority = await cluster.authority('client-ca');
    const identities = [
      await authority.issue(node()),
      await authority.issue(node({ uris: [], dns: ['node-1'] })),
      undefined,
    ];
    for (const identity of identities) {
      const client = clientOf(cluster.only.grpc, cluster.channel(identity));
      const metadata =
        identity === undefined ? bearer(await token({ pact_node_id: 'node-1' })) : new Metadata();
      // The node does not exist yet. A caller that gets this error was accepted.
      expect(await callPath(client, GET_NODE.path, request, metadata)).toMatchObject({
        code: status.NOT_FOUND,
      });
      const { path, requestSerialize } = journal.NodeServiceDefinition.updateNodeState;
      const other = requestSerialize({ nodeId: 'node-2', configState: 'Committed' });
      expect(await callPath(client, path, other, metadata)).toMatchObject({
        code: status.PERMISSION_DENIED,
        reason: 'scopeForbidden',
      });
      client.close();
    }
  });

  it("but not a node's token on the machine of another node", async () => {
    const other = await call(
      bearer(await token({ pact_node_id: 'node-2' })),
      cluster.identity('node-node-1/client'),
    );
    expect(other).toMatchObject({ code: status.UNAUTHENTICATED, reason: 'certificateAmbiguous' });
  });
});

describe('a new token', () => {
  it('is verified once for many calls at the same time, and again after a refusal', async () => {
    let verified = 0;
    const verifier = verifierWith({
      key: () => {
        verified += 1;
        return Promise.resolve(cluster.provider.key.publicJwk);
      },
    });
    const good = await token();
    const callers = await Promise.all(Array.from({ length: 100 }, async () => verifier.verify(good)));
    expect(new Set(callers).size).toBe(1);
    expect(verified).toBe(1);
    const bad = await token({}, { audience: 'lattice' });
    for (const expected of [2, 3]) {
      const outcomes = await Promise.allSettled(
        Array.from({ length: 100 }, async () => verifier.verify(bad)),
      );
      expect(outcomes.every(({ status: outcome }) => outcome === 'rejected')).toBe(true);
      expect(verified).toBe(expected);
    }
  });
});

describe('keys', () => {
  it('are read again for an unknown key, but at most once per interval', async () => {
    const { IssuerKeys } = await import('@pact-journal/journal-auth/internal/tokens');
    let forgotten = 0;
    const keys = new IssuerKeys({
      issuer: cluster.provider.issuer,
      cooldownMs: 200,
      onFailure: () => undefined,
      onChange: () => (forgotten += 1),
    });
    const verifier = verifierWith(keys);
    const before = await token();
    await verifier.verify(before);
    const [next, requests] = [await signingKey('second'), cluster.provider.keyRequests];
    cluster.provider.rotate(next);
    await expect
      .poll(async () => {
        const result: unknown = await Promise.resolve(verifier.verify(await token())).catch(() => undefined);
        return result;
      })
      .toMatchObject({ kind: 'user' });
    expect(forgotten).toBe(1);
    expect(cluster.provider.keyRequests - requests).toBe(1);
    // Many tokens with unknown keys cause only one request per interval.
    const flood = await Promise.all(Array.from({ length: 50 }, () => token({}, { key: strange })));
    const asking = cluster.provider.keyRequests;
    await Promise.allSettled(flood.map(async (each) => verifier.verify(each)));
    expect(cluster.provider.keyRequests - asking).toBeLessThanOrEqual(1);
    await expect(Promise.resolve(verifier.verify(flood[0] ?? ''))).rejects.toMatchObject({
      reason: 'tokenKeyUnknown',
    });
  });

  it.each([
    ['the issuer does not respond', undefined, 'the OpenID provider does not respond: try again later'],
    [
      'the issuer has a different name',
      { issuer: 'https://other.example', jwks_uri: 'https://other.example/jwks' },
      'the issuer of the provider is "https://other.example": set auth.issuer to this text',
    ],
    ['the keys have an address without TLS', { jwks_uri: 'http://10.255.255.1/jwks' }, ''],
    ['the response is not JSON', 'hello', ''],
  ])('cannot be read if %s, and the call fails with UNAVAILABLE', async (_why, document, message) => {
    const { IssuerKeys } = await import('@pact-journal/journal-auth/internal/tokens');
    const server = createServer((_request, response) => {
      if (document === undefined) return void response.destroy();
      response.end(
        typeof document === 'string' ? document : JSON.stringify({ issuer: address, ...document }),
      );
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const reasons: string[] = [];
    const keys = new IssuerKeys({
      issuer: address,
      onFailure: (reason) => reasons.push(reason),
      onChange: () => undefined,
    });
    const asking = keys.key({ alg: 'RS256' }, { payload: '', signature: '' });
    await expect(Promise.resolve(asking)).rejects.toMatchObject({
      reason: 'issuerUnavailable',
      code: status.UNAVAILABLE,
      message: expect.stringContaining(message) as string,
    });
    expect(reasons).toHaveLength(1);
    await new Promise((resolve) => server.close(resolve));
  });
});
