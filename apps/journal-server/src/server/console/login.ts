/**
 * Logs in the users of the console, with the Authorization Code flow and PKCE. The browser gets a code from the OpenID
 * provider. This member exchanges it for a token, because providers often refuse requests from web pages.
 */
import { status } from '@grpc/grpc-js';
import { RpcError } from '@pact-journal/rpc-server';
import { readDocument } from '@pact-journal/journal-auth/internal/auth';
import type { ServerConfig } from '../../config/index.ts';
import { invalid } from '../services/context.ts';

type Auth = ServerConfig['auth'];

/** What the page needs to ask the provider for a code. */
export interface LoginFacts {
  /** Undefined if the journal has no provider. */
  readonly authorization_endpoint?: string;
  readonly parameters?: Readonly<Record<string, string>>;
}

/** Everyone can request a login, so the provider gets only one request in this time, in milliseconds. */
const DOCUMENT_MS = 60_000;

export class ProviderLogin {
  readonly #auth: Auth;
  #document: Promise<Readonly<Record<string, unknown>>> | undefined;

  constructor(auth: Auth) {
    this.#auth = auth;
  }

  async facts(): Promise<LoginFacts> {
    const { audience, clientId, issuer, scopes } = this.#auth;
    if (issuer === '') return {};
    return {
      authorization_endpoint: await this.#endpoint('authorization_endpoint'),
      parameters: {
        client_id: clientId,
        response_type: 'code',
        scope: scopes.filter((scope) => scope !== 'offline_access').join(' '),
        // Some providers need `audience` and others need `resource` (RFC 8707) to issue a token for the journal.
        audience,
        ...(URL.canParse(audience) ? { resource: audience } : {}),
      },
    };
  }

  /** Returns a token for the code that the browser got. `sent` is a form. */
  async exchange(sent: string): Promise<{ readonly access_token: string }> {
    const { clientId, issuerCa } = this.#auth;
    const form = new URLSearchParams({ grant_type: 'authorization_code', client_id: clientId });
    const given = new URLSearchParams(sent);
    for (const name of ['code', 'code_verifier', 'redirect_uri']) {
      const value = given.get(name);
      if (value === null) throw invalid(`${name}: is missing`);
      form.set(name, value);
    }
    const tokens = await readDocument(await this.#endpoint('token_endpoint'), issuerCa, form).catch(failed);
    const { access_token: token } = tokens;
    if (typeof token !== 'string') throw invalid('the OpenID provider returned no access token');
    return { access_token: token };
  }

  async #endpoint(name: 'authorization_endpoint' | 'token_endpoint'): Promise<string> {
    const { issuer, issuerCa } = this.#auth;
    if (this.#document === undefined) {
      const address = `${issuer.replace(/\/$/u, '')}/.well-known/openid-configuration`;
      this.#document = readDocument(address, issuerCa).catch(failed);
      setTimeout(() => {
        this.#document = undefined;
      }, DOCUMENT_MS).unref();
    }
    const address = (await this.#document)[name];
    if (typeof address !== 'string') throw invalid(`${issuer} has no ${name}`);
    return address;
  }
}

function failed(error: unknown): never {
  const reason = error instanceof Error ? error.message : String(error);
  throw new RpcError(status.UNAVAILABLE, `cannot log in: ${reason}`);
}
