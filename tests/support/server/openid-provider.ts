/** Runs an OpenID provider (`oidc-provider`) on loopback. Tests have its keys and can sign any token. */
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT, type CryptoKey, type JWK, type JWTPayload } from 'jose';
import { Provider, type Configuration } from 'oidc-provider';

export const AUDIENCE = 'pact-journal';

export interface SigningKey {
  readonly kid: string;
  readonly algorithm: string;
  readonly privateKey: CryptoKey;
  readonly publicJwk: JWK;
  readonly privateJwk: JWK;
}

export async function signingKey(kid: string, algorithm = 'RS256'): Promise<SigningKey> {
  const { publicKey, privateKey } = await generateKeyPair(algorithm, { extractable: true });
  const [publicJwk, privateJwk] = [await exportJWK(publicKey), await exportJWK(privateKey)];
  const about = { kid, alg: algorithm, use: 'sig' };
  return {
    kid,
    algorithm,
    privateKey,
    publicJwk: { ...publicJwk, ...about },
    privateJwk: { ...privateJwk, ...about },
  };
}

export interface TokenOptions {
  readonly key?: SigningKey;
  readonly issuer?: string;
  readonly audience?: string | readonly string[];
  readonly subject?: string;
  /** Seconds from now. */
  readonly expiresIn?: number;
  readonly notBefore?: number;
  readonly header?: Readonly<Record<string, unknown>>;
}

/** Serves discovery and keys, and issues tokens to clients. */
export class OpenIdProvider {
  readonly issuer: string;
  key: SigningKey;
  /** Number of requests for the keys. */
  keyRequests = 0;
  /** The audience and the lifetime of the tokens that the provider issues. */
  readonly issued = { audience: AUDIENCE, seconds: 3_600 };
  /** Receives all requests in place of the provider. `proceed` passes one on. */
  fault: ((response: ServerResponse, proceed: () => void) => void) | undefined;
  readonly #server: Server;
  #provider: Provider;

  private constructor(server: Server, issuer: string, key: SigningKey) {
    this.#server = server;
    this.issuer = issuer;
    this.key = key;
    this.#provider = providerOf(issuer, [key], this.issued);
    server.on('request', (request, response) => {
      if (request.url === '/jwks') this.keyRequests += 1;
      const proceed = (): void => void this.#provider.callback()(request, response);
      if (this.fault === undefined) proceed();
      else this.fault(response, proceed);
    });
  }

  static async start(): Promise<OpenIdProvider> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    return new OpenIdProvider(server, `http://127.0.0.1:${String(port)}`, await signingKey('first'));
  }

  /** Replaces all keys. */
  rotate(...keys: readonly [SigningKey, ...SigningKey[]]): void {
    this.key = keys[0];
    this.#provider = providerOf(this.issuer, keys, this.issued);
  }

  /** Creates a token. Every part of it can be wrong. */
  token(claims: JWTPayload, options: TokenOptions = {}): Promise<string> {
    const {
      key = this.key,
      subject = 'alice@example.org',
      expiresIn = 600,
      notBefore,
      header = {},
    } = options;
    const now = Math.floor(Date.now() / 1_000);
    const audience = options.audience ?? AUDIENCE;
    const jwt = new SignJWT(claims)
      .setProtectedHeader({ alg: key.algorithm, kid: key.kid, typ: 'at+jwt', ...header })
      .setIssuer(options.issuer ?? this.issuer)
      .setAudience(typeof audience === 'string' ? audience : [...audience])
      .setSubject(subject)
      .setIssuedAt(now)
      .setExpirationTime(now + expiresIn);
    if (notBefore !== undefined) jwt.setNotBefore(now + notBefore);
    return jwt.sign(key.privateKey);
  }

  /** Gets a token for a client from the provider (grant type `client_credentials`). */
  async issuedToken(clientId: string): Promise<string> {
    const response = await fetch(`${this.issuer}/token`, {
      method: 'POST',
      headers: {
        'content-type': 'application/x-www-form-urlencoded',
        authorization: `Basic ${Buffer.from(`${clientId}:secret-of-${clientId}`).toString('base64')}`,
      },
      body: new URLSearchParams({ grant_type: 'client_credentials', resource: 'urn:pact-journal' }),
    });
    const answer = (await response.json()) as { readonly access_token?: string };
    if (answer.access_token === undefined) throw new Error(`no token: ${JSON.stringify(answer)}`);
    return answer.access_token;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

function providerOf(issuer: string, keys: readonly SigningKey[], issued: OpenIdProvider['issued']): Provider {
  const configuration: Configuration = {
    jwks: { keys: keys.map(({ privateJwk }) => privateJwk) },
    clients: [
      ...['pact-platform-admin', 'pact-viewer-ml'].map((client_id) => ({
        client_id,
        client_secret: `secret-of-${client_id}`,
        grant_types: ['client_credentials'],
        redirect_uris: [],
        response_types: [],
      })),
      {
        client_id: 'pact-cli',
        application_type: 'native',
        token_endpoint_auth_method: 'none',
        grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
        redirect_uris: ['http://127.0.0.1/callback', 'http://127.0.0.1/'],
      },
    ],
    issueRefreshToken: () => true,
    features: {
      clientCredentials: { enabled: true },
      deviceFlow: { enabled: true },
      // Everyone can log in with any name and password.
      devInteractions: { enabled: true },
      revocation: { enabled: true },
      resourceIndicators: {
        enabled: true,
        defaultResource: () => 'urn:pact-journal',
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({
          scope: '',
          audience: issued.audience,
          accessTokenTTL: issued.seconds,
          accessTokenFormat: 'jwt',
          jwt: { sign: { alg: 'RS256' } },
        }),
      },
    },
    // In this test, the name of a person or client is the role.
    extraTokenClaims: (_context, token) => ({
      pact_role: ['accountId' in token ? token.accountId : token.clientId],
    }),
  };
  return new Provider(issuer, configuration);
}
