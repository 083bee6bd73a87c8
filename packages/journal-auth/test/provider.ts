/** An OpenID provider on the loopback interface, which signs any claims. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT, type JWTHeaderParameters, type JWTPayload } from 'jose';
import { onTestFinished } from 'vitest';

export async function aKey(kid: string) {
  const { privateKey, publicKey } = await generateKeyPair('ES256');
  return { kid, privateKey, published: { ...(await exportJWK(publicKey)), kid } };
}

export async function aProvider() {
  const server = createServer(({ url }, response) => {
    const about = { issuer, jwks_uri: `${issuer}/keys`, ...provider.about };
    if (url === '/moved') response.writeHead(302, { location: '/keys' });
    response.end(JSON.stringify(url === '/keys' || url === '/moved' ? { keys: provider.published } : about));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  onTestFinished(() => server.close().closeAllConnections());
  const first = await aKey('first');
  const provider = {
    issuer,
    /** Replaces fields of the discovery document. */
    about: {},
    published: [first.published] as object[],
    token: (claims: JWTPayload = {}, key = first, header: Partial<JWTHeaderParameters> = {}) =>
      new SignJWT({
        iss: issuer,
        aud: 'pact',
        sub: 'ada',
        exp: Math.floor(Date.now() / 1000) + 600,
        pact_role: 'pact-ops-ml',
        ...claims,
      })
        .setProtectedHeader({ alg: 'ES256', kid: key.kid, ...header })
        .sign(key.privateKey),
  };
  return provider;
}
