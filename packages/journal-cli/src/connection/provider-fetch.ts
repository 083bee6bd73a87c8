/** Sends the requests of openid-client with the authorities and the proxy of this machine. */
import { send } from '@pact-journal/outgoing-http/internal/requests';
import type { CustomFetch } from 'openid-client';

/** Shorter than the limit of openid-client, whose error does not name the time. */
const TIMEOUT_MS = 20_000;
const RESPONSE_SIZE_BYTES_MAX = 512 * 1024;

export const providerFetch: CustomFetch = async (url, { method, headers, body, signal }) => {
  const response = await send({
    url,
    method,
    headers,
    ...(body instanceof URLSearchParams && { body: body.toString() }),
    // A code or a refresh token can be valid only once.
    retries: method === 'GET' ? 2 : 0,
    // Node itself reads this variable.
    authority: { file: '', setting: 'NODE_EXTRA_CA_CERTS' },
    timeoutMs: TIMEOUT_MS,
    maxResponseBytes: RESPONSE_SIZE_BYTES_MAX,
    signal,
  });
  if (response.isCut) throw new Error('the response is too large');
  return new Response(response.body.length === 0 ? null : response.body, response);
};
