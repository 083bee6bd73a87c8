/** Sends one request to the push API of Loki. */
import { readFile } from 'node:fs/promises';
import {
  excerptOf,
  isWebPage,
  retryAfterMs,
  send,
  type ServiceResponse,
} from '@pact-journal/outgoing-http/internal/requests';
import { reasonOf } from '@pact-journal/utilities/internal/system';

/** The URL and the credentials. Secrets are read from files for each request, so they can change. */
export interface LokiTarget {
  /** Without the path of the API. */
  readonly url: string;
  /** Sent as `X-Scope-OrgID`, unless it is empty. */
  readonly tenant: string;
  /** For basic authentication, with `passwordFile`. Can be empty. */
  readonly username: string;
  readonly passwordFile: string;
  /** File with a bearer token. Can be empty. */
  readonly tokenFile: string;
  /** PEM file with another authority. Can be empty. */
  readonly ca: string;
  readonly timeoutMs: number;
}

/** The result of a request. `code` is the HTTP status, or `unreachable`. */
export type PushOutcome = {
  readonly code: string;
  readonly reason: string;
  /** The time of Loki, in milliseconds since 1970, if its response has one. */
  readonly nowMs?: number;
} & (
  | { readonly kind: 'accepted' }
  /** Try again, but not before `waitMs`. */
  | { readonly kind: 'later'; readonly waitMs: number }
  /** One of the entries is too old for Loki, or too far behind the newest entry of its stream. */
  | { readonly kind: 'tooOld' | 'behind' }
  /** One of the entries lies too far in the future. */
  | { readonly kind: 'tooNew' }
  /** One of the lines is longer than the limit of Loki. */
  | { readonly kind: 'tooLong'; readonly limitBytes: number }
);

/** Other statuses from 200 to 299 are no confirmation. For example, Loki discards the data of a blocked tenant with 260. */
const CONFIRMATIONS = [200, 204];

/** Never rejects. After an abort, it is unknown whether Loki has the entries. */
export async function push(target: LokiTarget, body: string, signal?: AbortSignal): Promise<PushOutcome> {
  try {
    const response = await send({
      url: `${target.url.replace(/\/+$/, '')}/loki/api/v1/push`,
      method: 'POST',
      headers: await headersFor(target),
      body,
      authority: { file: target.ca, setting: 'loki.ca' },
      timeoutMs: target.timeoutMs,
      maxResponseBytes: 4_096,
      signal,
    });
    return outcomeOf(response);
  } catch (error) {
    return { kind: 'later', code: 'unreachable', reason: reasonOf(error), waitMs: 0 };
  }
}

async function headersFor({
  tenant,
  username,
  passwordFile,
  tokenFile,
}: LokiTarget): Promise<Record<string, string>> {
  const headers: Record<string, string> = { 'content-type': 'application/json' };
  if (tenant !== '') headers['x-scope-orgid'] = tenant;
  if (tokenFile !== '') headers['authorization'] = `Bearer ${await secretIn(tokenFile)}`;
  else if (username !== '') {
    const pair = Buffer.from(`${username}:${await secretIn(passwordFile)}`).toString('base64');
    headers['authorization'] = `Basic ${pair}`;
  }
  return headers;
}

async function secretIn(file: string): Promise<string> {
  return (await readFile(file, 'utf8')).trimEnd();
}

/** Only the text tells a refused entry from a refused request. Both have the status 400. */
function outcomeOf(response: ServiceResponse): PushOutcome {
  const nowMs = Date.parse(response.headers['date'] ?? '');
  const facts = { code: String(response.status), reason: excerptOf(response), ...(nowMs > 0 && { nowMs }) };
  if (CONFIRMATIONS.includes(response.status) && !isWebPage(response)) return { kind: 'accepted', ...facts };
  const said = response.status === 400 ? response.body.toString() : '';
  const limit = /max entry size '?(\d+)/i.exec(said)?.[1];
  if (limit !== undefined) return { kind: 'tooLong', limitBytes: Number(limit), ...facts };
  if (/timestamp too old/i.test(said)) return { kind: 'tooOld', ...facts };
  if (/timestamp too new/i.test(said)) return { kind: 'tooNew', ...facts };
  if (/entry (?:too far behind|out of order)/i.test(said)) return { kind: 'behind', ...facts };
  return { kind: 'later', waitMs: retryAfterMs(response), ...facts };
}
