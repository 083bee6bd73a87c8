import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import { isAuthError } from '@pact-journal/journal-auth/internal/access';
import type { FleetHost } from '../host.ts';

/** The arguments of `respond`. */
export type HttpResponse = Parameters<HttpExchange['respond']>;

/** Answers a request of a client without gRPC. Metrics and logs count it as a call of the method with this path. Returns true, like a route that has answered. */
export function answerAs(
  path: string,
  exchange: HttpExchange,
  answer: Promise<HttpResponse>,
  { rpc, observer, timers }: Pick<FleetHost, 'observer' | 'rpc' | 'timers'>,
): true {
  const startedMs = timers.now();
  answer.then(
    (response) => {
      observer(path, status.OK, timers.now() - startedMs);
      exchange.respond(...response);
    },
    (error: unknown) => {
      const known = isAuthError(error) ? error : rpc.failure(error, path);
      observer(path, known.code, timers.now() - startedMs);
      const retryAfterMs = known.trailers[RETRY_AFTER_KEY];
      respondStatus(exchange, known, retryAfterMs === undefined ? undefined : Number(retryAfterMs));
    },
  );
  return true;
}
