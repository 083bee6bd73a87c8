/** Limits the size and the number of items of requests. Each service names its methods that need more. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { decodeRequest, REQUEST_NUMBERS_MAX } from '@pact-journal/journal-proto';

/** For queries, and for commands with a few short texts. */
export const SMALL_REQUEST_BYTES_MAX = 64 * 1024;

/** For requests about an entry, an operation, a policy or a list of nodes. */
export const LARGE_REQUEST_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Maximum number of values in a message without an entry. It allows a policy with 50,000 texts, or a query about a
 * change of 12,000 items.
 */
export const SMALL_REQUEST_NUMBERS_MAX = 100_000;

interface RequestLimits {
  /**
   * `large`: an entry, an operation, a policy or a list of nodes, which have at most 3.5 MiB. `largest`: the configured size,
   * so that a later check can explain what to do. `file`: a content of that size, with its path and its author.
   */
  readonly size?: 'large' | 'largest' | 'file';
  /** The request can contain entries, or name thousands of nodes. */
  readonly hasManyItems?: true;
}

interface LimitedMethod {
  readonly path: string;
  readonly limits?: RequestLimits;
}

/** Returns the methods of a service, with higher limits for some of them. */
export function withLimits<Service extends Readonly<Record<keyof Service, LimitedMethod>>>(
  service: Service,
  limits: { readonly [Name in keyof Service]?: RequestLimits },
): Service {
  const limited = { ...service };
  for (const name in limits) limited[name] = { ...service[name], limits: limits[name] };
  return limited;
}

export function requestBytesMax({ limits: { size } = {} }: LimitedMethod, maxMessageSize: number): number {
  if (size === 'file') return maxMessageSize + SMALL_REQUEST_BYTES_MAX;
  if (size === 'largest') return maxMessageSize;
  return Math.min(maxMessageSize, size === 'large' ? LARGE_REQUEST_BYTES_MAX : SMALL_REQUEST_BYTES_MAX);
}

/** Decodes a request. Throws `TooManyItemsError`, or the error of the decoder if the request is invalid. */
export function decodeLimited<Request>(
  method: LimitedMethod & Pick<MethodDefinition<Request, unknown>, 'requestDeserialize'>,
  bytes: Buffer,
): Request {
  const numbersMax = method.limits?.hasManyItems ? REQUEST_NUMBERS_MAX : SMALL_REQUEST_NUMBERS_MAX;
  return decodeRequest(method, bytes, numbersMax);
}
