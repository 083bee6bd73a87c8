import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT, type JWTPayload } from 'jose';
import { afterAll, expect, it } from 'vitest';
import { createTokenVerifier, isAuthError } from '../src/index.ts';

const { publicKey, privateKey } = await generateKeyPair('ES256');
const keys = [await exportJWK(publicKey)];
const provider = createServer(({ url }, response) =>
  response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` })),
);
await once(provider.listen(0, '127.0.0.1'), 'listening');
const issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
const verifier = createTokenVerifier({ issuer, audience: 'pact' });
afterAll(() => {
  verifier.close();
  provider.close();
});

const token = (claims: JWTPayload, key = privateKey): Promise<string> =>
  new SignJWT({ iss: issuer, aud: 'pact', sub: 'ada', exp: Date.now() / 1_000 + 600, ...claims })
    .setProtectedHeader({ alg: 'ES256' })
    .sign(key);

it('a token names a user with roles, or a compute node', async () => {
  const user = await verifier.verify(await token({ pact_role: 'pact-ops-ml' }));
  expect(user).toMatchObject({ kind: 'user', principal: 'ada', roles: ['pact-ops-ml'] });
  const node = await verifier.verify(await token({ pact_node_id: 'n1' }));
  expect(node).toMatchObject({ kind: 'node', nodeId: 'n1' });
});

it.each([
  ['tokenAudience', () => token({ aud: 'other' })],
  ['tokenIssuer', () => token({ iss: 'other' })],
  ['tokenExpired', () => token({ exp: 1 })],
  ['tokenSignature', async () => token({}, (await generateKeyPair('ES256')).privateKey)],
])('an invalid token is refused with the reason %s', async (reason, make) => {
  const error = await verifier.verify(await make()).catch((thrown: unknown) => thrown);
  expect(isAuthError(error) && error.reason).toBe(reason);
});
