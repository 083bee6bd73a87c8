/** Sends one request to an outside service. */
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { doubled, untilAborted } from '@pact-journal/utilities/internal/timing';
import { trustOf, type ExtraAuthority } from './authorities.ts';
import { keepConnection, takeConnection, type Connection, type Destination } from './connections.ts';
import { HttpError, isHttpError, toHttpError } from './errors.ts';
import { proxyFor } from './proxy.ts';
import { retryAfterMs, type ServiceResponse } from './response.ts';

export interface HttpRequest {
  readonly url: string;
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | undefined;
  readonly authority: ExtraAuthority;
  /** Covers all attempts, from the connection to the last byte of the response. */
  readonly timeoutMs: number;
  /** If true, `timeoutMs` starts again whenever data moves. Use it for large objects. */
  readonly isTimeoutIdle?: boolean;
  readonly maxResponseBytes: number;
  /** More attempts after a broken connection, or HTTP 502 to 504. The default is 0. Only for idempotent requests. */
  readonly retries?: number;
  readonly signal?: AbortSignal | undefined;
}

const GATEWAY_ERRORS = [502, 503, 504];
const FIRST_PAUSE_MS = 100;
/** The progress of an upload is visible after each piece. */
const PIECE_BYTES = 64 * 1024;

/**
 * Resolves with a response of any status. Never follows a redirect, because it could send credentials to another server.
 * Rejects with {@link HttpError}, or with the reason of `signal`.
 */
export async function send(request: HttpRequest): Promise<ServiceResponse> {
  const { timeoutMs, isTimeoutIdle = false, retries = 0, signal } = request;
  signal?.throwIfAborted();
  const ending = new AbortController();
  const abort = (): void => ending.abort(signal?.reason);
  const timer = setTimeout(() => {
    ending.abort(new HttpError('timeout', `no response within ${String(timeoutMs / 1_000)} s`));
  }, timeoutMs);
  const onProgress = (): void => void (isTimeoutIdle && timer.refresh());
  signal?.addEventListener('abort', abort);
  try {
    for (let retry = 0; ; retry += 1) {
      const pauseMs = doubled(retry + 1, FIRST_PAUSE_MS);
      try {
        const response = await attempt(request, ending.signal, onProgress);
        const isFinal = !GATEWAY_ERRORS.includes(response.status) || retryAfterMs(response) > pauseMs;
        if (isFinal || retry === retries) return response;
      } catch (error) {
        if (!isHttpError(error, 'broken') || retry === retries) throw error;
      }
      await untilAborted(sleep(pauseMs), ending.signal);
    }
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  }
}

async function attempt(
  request: HttpRequest,
  signal: AbortSignal,
  onProgress: () => void,
): Promise<ServiceResponse> {
  const url = new URL(request.url);
  const proxy = proxyFor(url, process.env);
  let connection: Connection | undefined;
  try {
    const taking = destinationOf(url, proxy, request.authority).then(takeConnection);
    connection = await untilAborted<Connection>(taking, signal);
    const response = await untilAborted(exchange(connection.dispatcher, url, request, onProgress), signal);
    if (response.isCut) connection.close();
    else keepConnection(connection);
    return response;
  } catch (error) {
    connection?.close();
    request.signal?.throwIfAborted();
    const { code, message } = toHttpError(error, request.authority.setting);
    throw new HttpError(code, proxy === undefined ? message : `through the proxy ${proxy.host}: ${message}`);
  }
}

async function destinationOf(
  url: URL,
  proxy: URL | undefined,
  authority: ExtraAuthority,
): Promise<Destination> {
  const usesTls = url.protocol === 'https:' || proxy?.protocol === 'https:';
  return { origin: url.origin, proxy, trust: usesTls ? await trustOf(authority) : undefined };
}

async function exchange(
  dispatcher: Connection['dispatcher'],
  url: URL,
  { method, headers, body, maxResponseBytes }: HttpRequest,
  onProgress: () => void,
): Promise<ServiceResponse> {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  const isLarge = bytes !== undefined && bytes.length > PIECE_BYTES;
  const response = await dispatcher.request({
    origin: url.origin,
    path: url.pathname + url.search,
    method,
    headers: { ...headers, ...(isLarge && { 'content-length': String(bytes.length) }) },
    body: isLarge ? Readable.from(piecesOf(bytes, onProgress), { objectMode: false }) : (bytes ?? null),
    headersTimeout: 0,
    bodyTimeout: 0,
  });
  onProgress();
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of response.body as AsyncIterable<Buffer>) {
    onProgress();
    pieces.push(piece);
    sizeBytes += piece.length;
    if (sizeBytes > maxResponseBytes) break;
  }
  const fields = Object.entries(response.headers).map(([name, value]) => [name, String(value)] as const);
  return {
    status: response.statusCode,
    headers: Object.fromEntries(fields),
    body: Buffer.concat(pieces, Math.min(sizeBytes, maxResponseBytes)),
    isCut: sizeBytes > maxResponseBytes,
  };
}

function* piecesOf(bytes: Uint8Array, onProgress: () => void): Generator<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += PIECE_BYTES) {
    onProgress();
    yield bytes.subarray(offset, offset + PIECE_BYTES);
  }
}
