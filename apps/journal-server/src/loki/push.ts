/** Sends one request to the push API of Loki. */
import { readFile } from 'node:fs/promises';
import { innermostReason } from '@pact-journal/rpc-server/internal/network';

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
  readonly timeoutMs: number;
}

/** The result of a request. */
export type PushOutcome =
  | { readonly kind: 'accepted'; readonly code: string }
  /** Try again, but not before `waitMs`. */
  | { readonly kind: 'later'; readonly code: string; readonly reason: string; readonly waitMs: number }
  /** Loki refuses one of the entries permanently. */
  | { readonly kind: 'refused'; readonly code: string; readonly reason: string };

const REASON_LENGTH_MAX = 300;
/** Maximum pause that Loki can request, in milliseconds. */
const WAIT_MS_MAX = 300_000;
/** Invalid requests, entries that are too old or out of order, and bodies that are too large. */
const REFUSED = [400, 413, 422];

/** Never rejects. After an abort, it is unknown whether Loki has the entries. */
export async function push(target: LokiTarget, body: string, signal: AbortSignal): Promise<PushOutcome> {
  try {
    const response = await fetch(`${target.url.replace(/\/+$/, '')}/loki/api/v1/push`, {
      method: 'POST',
      headers: await headersFor(target),
      body,
      // A redirect could send the credentials to another server.
      redirect: 'manual',
      signal: AbortSignal.any([signal, AbortSignal.timeout(target.timeoutMs)]),
    });
    return await outcomeOf(response);
  } catch (error) {
    return {
      kind: 'later',
      code: 'unreachable',
      reason: innermostReason(error).slice(0, REASON_LENGTH_MAX),
      waitMs: 0,
    };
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

async function outcomeOf(response: Response): Promise<PushOutcome> {
  const code = String(response.status);
  const said = await beginningOf(response);
  if (response.ok) return { kind: 'accepted', code };
  const reason = `HTTP ${code}${said === '' ? '' : `: ${said}`}`;
  // Loki accepts an entry with a future time later.
  if (REFUSED.includes(response.status) && !/too new|too far in (the )?future/i.test(said))
    return { kind: 'refused', code, reason };
  return { kind: 'later', code, reason, waitMs: retryAfterMs(response.headers.get('retry-after')) };
}

/** Returns the first line of the response, for the log. */
async function beginningOf({ body }: Response): Promise<string> {
  if (body === null) return '';
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of body) {
    text += decoder.decode(chunk as Uint8Array, { stream: true });
    if (text.length >= REASON_LENGTH_MAX) break;
  }
  return text.slice(0, REASON_LENGTH_MAX).replaceAll(/\s+/g, ' ').trim();
}

/** Parses seconds or a date (RFC 9110, 10.2.3). */
function retryAfterMs(value: string | null): number {
  if (value === null) return 0;
  const ms = /^\d+$/.test(value.trim()) ? Number(value) * 1_000 : Date.parse(value) - Date.now();
  return Number.isNaN(ms) ? 0 : Math.min(WAIT_MS_MAX, Math.max(0, ms));
}
