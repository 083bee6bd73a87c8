/** Asks a journal for its OpenID provider. */
import { once } from 'node:events';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getWithTls } from 'node:https';
import { parseAddress } from '@pact-journal/rpc-server/internal/network';
import type { GlobalOptions } from '../context.ts';
import { CliError } from '../errors.ts';
import { tlsOptions } from './channel.ts';
import type { ProviderFacts } from './openid.ts';

const TIMEOUT_MS = 5_000;

/** Asks all servers at once, and returns the first response. Fails if the journal has no provider. */
export async function providerOf({ endpoints, tls }: GlobalOptions): Promise<ProviderFacts> {
  const options = await tlsOptions(tls);
  const reasons: string[] = [];
  const ask = async (endpoint: string): Promise<ProviderFacts> => {
    const address = parseAddress(endpoint);
    if (address === undefined) throw new CliError('usage', `${endpoint} needs no login: root can use it`);
    const request = {
      ...address,
      path: '/auth/discovery',
      agent: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    };
    try {
      const sent = options === undefined ? getPlain(request) : getWithTls({ ...request, ...options });
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      return checked(JSON.parse(await textOf(response)), endpoint);
    } catch (error) {
      if (!(error instanceof CliError))
        reasons.push(`${endpoint}: ${error instanceof Error ? error.message : String(error)}`);
      throw error;
    }
  };
  try {
    return await Promise.any(endpoints.map(ask));
  } catch (error) {
    const refusal = (error as AggregateError).errors.find((one) => one instanceof CliError);
    if (refusal !== undefined) throw refusal;
    const hint = 'if the server uses TLS, pass --ca FILE';
    throw new CliError('unreachable', `cannot ask for the OpenID provider (${reasons.join('; ')}): ${hint}`, {
      cause: error,
    });
  }
}

function checked(facts: unknown, endpoint: string): ProviderFacts {
  const { idp_url, client_id, scopes } = facts as Partial<ProviderFacts>;
  if (typeof idp_url === 'string' && typeof client_id === 'string' && Array.isArray(scopes) && idp_url !== '')
    return facts as ProviderFacts;
  throw new CliError(
    'refused',
    `${endpoint} has no OpenID provider: it needs no login, or auth.issuer is not set`,
  );
}

async function textOf(response: IncomingMessage): Promise<string> {
  let text = '';
  for await (const piece of response.setEncoding('utf8')) text += String(piece);
  return text;
}
