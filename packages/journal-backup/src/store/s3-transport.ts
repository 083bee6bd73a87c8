/** Sends the requests of the AWS SDK through the HTTP layer of the journal. */
import { Readable } from 'node:stream';
import { isHttpError, send, type ExtraAuthority } from '@pact-journal/outgoing-http/internal/requests';
import { BackupError } from '../errors.ts';

/** Enough for a listing or an error. A request for an object can allow more. */
const RESPONSE_SIZE_BYTES_MAX = 16 * 1024 * 1024;

/** A signed request of the SDK. */
interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Readonly<Record<string, string | readonly string[] | null>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

interface SdkResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Readable;
}

/** The SDK passes the second argument of its `send` to the transport. */
export interface TransportOptions {
  /** The SDK also allows an older kind of signal. */
  readonly abortSignal?: unknown;
  readonly maxObjectBytes?: number;
}

export class S3Transport {
  readonly #authority: ExtraAuthority;
  readonly #timeoutMs: number;
  readonly #closed: AbortSignal;

  /** `timeoutMs` is the time limit without any data. `closed` cancels all requests. */
  constructor(authority: ExtraAuthority, timeoutMs: number, closed: AbortSignal) {
    this.#authority = authority;
    this.#timeoutMs = timeoutMs;
    this.#closed = closed;
  }

  async handle(
    request: SdkRequest,
    { abortSignal, maxObjectBytes = 0 }: TransportOptions = {},
  ): Promise<{ readonly response: SdkResponse }> {
    const { method, headers, body } = request;
    const maxResponseBytes = Math.max(maxObjectBytes, RESPONSE_SIZE_BYTES_MAX);
    const response = await send({
      url: urlOf(request),
      method,
      headers,
      body,
      authority: this.#authority,
      timeoutMs: this.#timeoutMs,
      isTimeoutIdle: true,
      maxResponseBytes,
      signal: abortSignal instanceof AbortSignal ? abortSignal : this.#closed,
    }).catch((error: unknown) => {
      throw forSdk(error);
    });
    if (response.isCut)
      throw new BackupError('damaged', `${request.path}: is larger than ${String(maxResponseBytes)} bytes`);
    const stream = Readable.from([response.body], { objectMode: false });
    return { response: { statusCode: response.status, headers: response.headers, body: stream } };
  }
}

function urlOf({ protocol, hostname, port, path, query = {} }: SdkRequest): string {
  const parameters = Object.entries(query).flatMap(([name, values]) =>
    [values ?? ''].flat().map((value) => `${encodeURIComponent(name)}=${encodeURIComponent(value)}`),
  );
  return `${protocol}//${hostname}${port === undefined ? '' : `:${String(port)}`}${path}?${parameters.sort().join('&')}`;
}

/** The SDK decides by the name of an error whether it repeats the request. */
function forSdk(error: unknown): unknown {
  if (!isHttpError(error))
    return Object.assign(new Error('the request was canceled', { cause: error }), { name: 'AbortError' });
  if (error.code !== 'timeout' && error.code !== 'broken') return error;
  return Object.assign(new Error(error.message), { name: 'TimeoutError' });
}
