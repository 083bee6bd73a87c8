/** Reads documents of an OpenID provider, possibly with a certificate of the site's own authority. */
import { readFile } from 'node:fs/promises';
import { request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { getCACertificates } from 'node:tls';
import { innermostReason, UNKNOWN_AUTHORITY } from '@pact-journal/rpc-server/internal/network';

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
    const failure = `cannot read ${address}: ${explained(error)}`;
    if (!UNKNOWN_AUTHORITY.test(failure)) throw new Error(failure, { cause: error });
    const remedy = 'set auth.issuer_ca to the authority of its certificate';
    throw new ProviderSettingError(`${failure}: ${remedy}`, { cause: error });
  });
  const value: unknown = JSON.parse(text);
  if (typeof value !== 'object' || value === null) throw new Error(`${address} does not answer an object`);
  return Object.fromEntries(Object.entries(value));
}

async function read(address: string, caFile: string, form: URLSearchParams | undefined): Promise<string> {
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const sent = form === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' };
  const method = form === undefined ? 'GET' : 'POST';
  const options = { method, headers: { accept: 'application/json', ...sent }, signal, agent: false };
  const ca = caFile === '' ? undefined : [...getCACertificates('default'), await readFile(caFile, 'utf8')];
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = address.startsWith('https:')
      ? requestHttps(address, { ...options, ...(ca === undefined ? {} : { ca }) }, resolve)
      : requestHttp(address, options, resolve);
    request.on('error', reject);
    request.end(form?.toString());
  });
  // Do not follow redirects, because they could lead to keys of an attacker.
  if (response.statusCode !== 200) {
    response.destroy();
    throw new Error(`the response is HTTP ${String(response.statusCode)}`);
  }
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of response as AsyncIterable<Buffer>) {
    sizeBytes += piece.length;
    if (sizeBytes > DOCUMENT_SIZE_BYTES_MAX) throw new Error('the response is too large');
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString('utf8');
}

function explained(error: unknown): string {
  if (error instanceof Error && error.name === 'AbortError')
    return `no response within ${String(REQUEST_TIMEOUT_MS / 1_000)} s`;
  // Node adds a hint for its own command line.
  return innermostReason(error).replace(/; if the root CA is installed locally.*$/u, '');
}
