/** Reads documents of an OpenID provider, possibly with a certificate of the site's own authority. */
import { isHttpError, send } from '@pact-journal/outgoing-http/internal/requests';
import { innermostReason } from '@pact-journal/utilities/internal/system';

const REQUEST_TIMEOUT_MS = 5_000;
const DOCUMENT_SIZE_BYTES_MAX = 512 * 1024;

/** The provider responds, but a setting of this server is wrong. The message names the setting. */
export class ProviderSettingError extends Error {
  override readonly name = 'ProviderSettingError';
}

/**
 * Returns the JSON object at the URL. `caFile` is a PEM file with additional authorities, or an empty string. Rejects
 * with one line that explains the cause, and names the setting if the certificate is the problem. With a `form`, sends
 * it first.
 */
export async function readDocument(
  address: string,
  caFile: string,
  form?: URLSearchParams,
): Promise<Readonly<Record<string, unknown>>> {
  const text = await read(address, caFile, form).catch((error: unknown) => {
    const Failure = isHttpError(error, 'untrusted') ? ProviderSettingError : Error;
    throw new Failure(`cannot read ${address}: ${innermostReason(error)}`, { cause: error });
  });
  const value: unknown = JSON.parse(text);
  if (typeof value !== 'object' || value === null) throw new Error(`${address} does not answer an object`);
  return Object.fromEntries(Object.entries(value));
}

async function read(url: string, caFile: string, form: URLSearchParams | undefined): Promise<string> {
  const sent = form === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' };
  const { status, body, isCut } = await send({
    url,
    ...(form === undefined ? { method: 'GET', retries: 2 } : { method: 'POST', body: form.toString() }),
    headers: { accept: 'application/json', ...sent },
    authority: { file: caFile, setting: 'auth.issuer_ca' },
    timeoutMs: REQUEST_TIMEOUT_MS,
    maxResponseBytes: DOCUMENT_SIZE_BYTES_MAX,
  });
  // A redirect could lead to keys of an attacker.
  if (status !== 200) throw new Error(`the response is HTTP ${String(status)}`);
  if (isCut) throw new Error('the response is too large');
  return body.toString('utf8');
}
