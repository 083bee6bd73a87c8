/** Gets tokens from the OpenID provider of a journal. */
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';
import * as openid from 'openid-client';
import { isLoopback, tokenParameters } from '@pact-journal/rpc-server/internal/network';
import { CliError } from '../errors.ts';
import { providerError } from './provider-errors.ts';
import { providerFetch } from './provider-fetch.ts';
import type { Login } from './saved-logins.ts';

/** The response of `/auth/discovery`. */
export interface ProviderFacts {
  readonly idp_url: string;
  readonly client_id: string;
  readonly scopes: readonly string[];
  readonly issuer?: string;
  readonly audience?: string;
}

type Tokens = Pick<Login, 'access_token' | 'expires_at_ms' | 'refresh_token'>;

/** How long a login in the browser may take. */
const LOGIN_TIMEOUT_MS = 10 * 60_000;
/** Used if the provider does not name the lifetime of the token. */
const DEFAULT_LIFETIME_S = 300;

/** Logs in with the browser of this machine. `show` is called with the address to open. */
export async function loginWithBrowser(facts: ProviderFacts, show: (url: string) => void): Promise<Tokens> {
  const config = await configureFor(facts);
  const redirect = createServer().listen(0, '127.0.0.1');
  await once(redirect, 'listening');
  const address = redirect.address();
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
  const redirectUri = `http://127.0.0.1:${String(port)}/callback`;
  const [pkceCodeVerifier, expectedState] = [openid.randomPKCECodeVerifier(), openid.randomState()];
  try {
    const callback = nextCallback(redirect, redirectUri);
    const parameters = {
      ...requested(facts),
      redirect_uri: redirectUri,
      code_challenge: await openid.calculatePKCECodeChallenge(pkceCodeVerifier),
      code_challenge_method: 'S256',
      state: expectedState,
    };
    show(openid.buildAuthorizationUrl(config, parameters).href);
    const { url, response } = await callback;
    try {
      const checks = { pkceCodeVerifier, expectedState };
      const tokens = tokensOf(await openid.authorizationCodeGrant(config, url, checks));
      await showPage(response, 'You are logged in. You can close this window and return to the terminal.');
      return tokens;
    } catch (error) {
      await showPage(response, `The login failed: ${providerError(error)}`);
      throw error;
    }
  } finally {
    redirect.close();
    redirect.closeAllConnections();
  }
}

/** Logs in with the browser of another machine. `show` is called with the address to open, and the code to enter. */
export async function loginWithCode(
  facts: ProviderFacts,
  show: (url: string, code: string) => void,
): Promise<Tokens> {
  const config = await configureFor(facts);
  if (config.serverMetadata().device_authorization_endpoint === undefined)
    throw new CliError('refused', `${facts.idp_url} does not offer codes: log in without --device`);
  // Keycloak requires PKCE here too if the client has it turned on.
  const code_verifier = openid.randomPKCECodeVerifier();
  const challenge = {
    code_challenge: await openid.calculatePKCECodeChallenge(code_verifier),
    code_challenge_method: 'S256',
  };
  const hasPkce = config.serverMetadata().supportsPKCE();
  const parameters = { ...requested(facts), ...(hasPkce ? challenge : {}) };
  const device = await openid.initiateDeviceAuthorization(config, parameters);
  show(device.verification_uri_complete ?? device.verification_uri, device.user_code);
  return tokensOf(
    await openid.pollDeviceAuthorizationGrant(config, device, hasPkce ? { code_verifier } : {}),
  );
}

/** Gets a new token. Rejects if the provider has ended the login. */
export async function refresh({ client_id, issuer, refresh_token = '' }: Login): Promise<Tokens> {
  const config = await configure(issuer, client_id);
  const requestedMs = Date.now();
  const tokens = tokensOf(await openid.refreshTokenGrant(config, refresh_token), requestedMs);
  return { refresh_token, ...tokens };
}

/** Ends a login at the provider, if the provider supports this. */
export async function revoke({ access_token, client_id, issuer, refresh_token }: Login): Promise<void> {
  const config = await configure(issuer, client_id);
  if (config.serverMetadata().revocation_endpoint === undefined) return;
  await openid.tokenRevocation(config, refresh_token ?? access_token);
}

/** Throws if the servers have a wrong issuer, because they would refuse every token of this provider. */
async function configureFor({ client_id, idp_url, issuer }: ProviderFacts): Promise<openid.Configuration> {
  const config = await configure(issuer ?? idp_url, client_id);
  const actual = config.serverMetadata().issuer;
  if (issuer === undefined || issuer === actual) return config;
  const what = `the servers expect tokens of ${JSON.stringify(issuer)}, but the provider is ${JSON.stringify(actual)}`;
  throw new CliError('refused', `${what}: set auth.issuer to this text on each member`);
}

async function configure(issuer: string, clientId: string): Promise<openid.Configuration> {
  // With the full address, the library accepts every issuer in the document. `configureFor` explains a wrong one.
  const url = new URL(`${issuer.replace(/\/$/u, '')}/.well-known/openid-configuration`);
  // Tokens must not cross a network without TLS.
  const isLocal = url.protocol === 'http:' && isLoopback(url.hostname);
  return openid.discovery(url, clientId, undefined, openid.None(), {
    execute: isLocal ? [openid.allowInsecureRequests] : [],
    [openid.customFetch]: providerFetch,
  });
}

const requested = ({ audience, scopes }: ProviderFacts): Record<string, string> =>
  tokenParameters(scopes, audience);

/** Providers round the start of a token down to a whole second, so it can end a second before its stated lifetime. */
function tokensOf(tokens: openid.TokenEndpointResponse, requestedMs = Date.now()): Tokens {
  const { access_token, expires_in = DEFAULT_LIFETIME_S, refresh_token } = tokens;
  return {
    access_token,
    ...(refresh_token === undefined ? {} : { refresh_token }),
    expires_at_ms: requestedMs + (expires_in - 1) * 1_000,
  };
}

interface Callback {
  /** The address to which the provider has redirected the browser. */
  readonly url: URL;
  /** The browser waits for it. */
  readonly response: ServerResponse;
}

function nextCallback(server: Server, redirectUri: string): Promise<Callback> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new CliError('refused', 'the login took too long: try again'));
    }, LOGIN_TIMEOUT_MS);
    server.once('close', () => {
      clearTimeout(timer);
    });
    server.on('request', ({ url = '/' }, response) => {
      const found = new URL(url, redirectUri);
      if (found.pathname === '/callback') resolve({ url: found, response });
      else response.writeHead(404, { connection: 'close' }).end();
    });
  });
}

async function showPage(response: ServerResponse, text: string): Promise<void> {
  response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8', connection: 'close' });
  response.end(`${text}\n`);
  // The person can have closed the browser.
  await finished(response).catch(() => undefined);
}
