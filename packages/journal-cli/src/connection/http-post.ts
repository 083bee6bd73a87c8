/** Sends a request to an HTTP route of the members, with the same credentials as a gRPC call. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { text } from 'node:stream/consumers';
import type { SecureContextOptions } from 'node:tls';
import { REQUEST_ID_KEY } from '@pact-journal/journal-proto';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { tlsOptions } from './channel.ts';
import { usualEndpoints } from './journal.ts';
import { tokenSourceOf } from './token.ts';

const CONNECT_TIMEOUT_MS = 5_000;
const RESPONSE_TIMEOUT_MS = 60_000;

/** Tries each member once, and returns the body of the first successful response. A request ID makes the retries idempotent. */
export async function postToMember(context: CliContext, path: string, body: string): Promise<string> {
  const endpoints = usualEndpoints(context.globals).filter((each) => !each.startsWith('unix:'));
  if (endpoints.length === 0)
    throw new CliError(
      'usage',
      'the local socket does not support this command: pass --endpoint HOST:PORT, with a certificate or a token',
    );
  const tls = await tlsOptions(context.globals.tls);
  const token = await (await tokenSourceOf(context))?.();
  const headers = {
    ':method': 'POST',
    ':path': path,
    'content-length': Buffer.byteLength(body),
    [REQUEST_ID_KEY]: randomUUID(),
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
  const failures: string[] = [];
  for (const endpoint of endpoints) {
    const [status, response] = await post(endpoint, tls, headers, body).catch(
      (error: unknown) => [503, reasonOf(error)] as const,
    );
    if (status === 200) return response;
    if (status < 500 && status !== 429) throw new CliError('refused', response);
    failures.push(`${endpoint}: ${response}`);
  }
  throw new CliError(
    'unreachable',
    `no member has confirmed the request (${failures.join('; ')}): try again`,
  );
}

async function post(
  endpoint: string,
  tls: SecureContextOptions | undefined,
  headers: OutgoingHttpHeaders,
  body: string,
): Promise<readonly [status: number, body: string]> {
  const session = connect(`${tls === undefined ? 'http' : 'https'}://${endpoint}`, tls);
  try {
    await once(session, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    const stream = session.request(headers, { signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS) });
    session.on('error', (error: Error) => stream.destroy(error));
    let status = 503;
    stream.once('response', (response: IncomingHttpHeaders) => (status = Number(response[':status'])));
    const response = await text(stream.end(body));
    return [status, response.trim() || 'no response'];
  } finally {
    session.destroy();
  }
}
