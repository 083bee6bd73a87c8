/**
 * Logs in the users of the console, with the Authorization Code flow and PKCE. The browser gets a code from the OpenID
 * provider. This member exchanges it for a token, because providers often refuse requests from web pages.
 */
import { status } from '@grpc/grpc-js';
import { RpcError } from '@pact-journal/rpc-server';
import { readDocument } from '@pact-journal/journal-auth/internal/tokens';
import * as openid from 'openid-client';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { tokenParameters } from '@pact-journal/rpc-server/internal/network';
import { invalid } from '@pact-journal/journal/internal/member';
import type { ServerConfig } from '../../config/index.ts';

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
  #provider: Promise<openid.Configuration> | undefined;

  constructor(auth: Auth) {
    this.#auth = auth;
  }

  async facts(): Promise<LoginFacts> {
    const { audience, clientId, issuer, scopes } = this.#auth;
    if (issuer === '') return {};
    const { authorization_endpoint } = (await this.#discover()).serverMetadata();
    if (authorization_endpoint === undefined) throw invalid(`${issuer} has no authorization_endpoint`);
    return {
      authorization_endpoint,
      parameters: {
        client_id: clientId,
        response_type: 'code',
        ...tokenParameters(
          scopes.filter((scope) => scope !== 'offline_access'),
          audience,
        ),
      },
    };
  }

  /** Returns tokens for the code that the browser got, or for its refresh token. `sent` is a form. */
  async exchange(
    sent: string,
  ): Promise<{ readonly access_token: string; readonly refresh_token: string | undefined }> {
    const form = new URLSearchParams();
    const given = new URLSearchParams(sent);
    const grant = given.has('refresh_token') ? 'refresh_token' : 'authorization_code';
    for (const name of grant === 'refresh_token' ? [grant] : ['code', 'code_verifier', 'redirect_uri']) {
      const value = given.get(name);
      if (value === null) throw invalid(`${name}: is missing`);
      form.set(name, value);
    }
    const provider = await this.#discover();
    const tokens = await openid.genericGrantRequest(provider, grant, form).catch(failed);
    return { access_token: tokens.access_token, refresh_token: tokens.refresh_token };
  }

  #discover(): Promise<openid.Configuration> {
    if (this.#provider === undefined) {
      this.#provider = discover(this.#auth).catch(failed);
      setTimeout(() => {
        this.#provider = undefined;
      }, DOCUMENT_MS).unref();
    }
    return this.#provider;
  }
}

/** The requests use `auth.issuer_ca`, and have the same limits as the requests for the provider's keys. */
async function discover({ clientId, issuer, issuerCa }: Auth): Promise<openid.Configuration> {
  const url = new URL(`${issuer.replace(/\/$/u, '')}/.well-known/openid-configuration`);
  return openid.discovery(url, clientId, undefined, openid.None(), {
    execute: url.protocol === 'http:' ? [openid.allowInsecureRequests] : [],
    [openid.customFetch]: async (address, { body }) =>
      Response.json(
        await readDocument(address, issuerCa, body instanceof URLSearchParams ? body : undefined),
      ),
  });
}

function failed(error: unknown): never {
  // The library wraps the error that has the details.
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  throw new RpcError(status.UNAVAILABLE, `cannot log in: ${reasonOf(cause)}`);
}
