import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import { isAuthError } from '@pact-journal/journal-auth/internal/access';
import type { JournalMember } from '@pact-journal/journal/internal/member';

/** The arguments of `respond`. */
export type HttpResponse = Parameters<HttpExchange['respond']>;

/** Answers a request of a client without gRPC. Metrics and logs count it as a call of the method with this path. Returns true, like a route that has answered. */
export function answerAs(
  path: string,
  exchange: HttpExchange,
  answer: Promise<HttpResponse>,
  { rpc, observer }: Pick<JournalMember, 'observer' | 'rpc'>,
): true {
  const startedMs = performance.now();
  answer.then(
    (response) => {
      observer(path, status.OK, performance.now() - startedMs);
      exchange.respond(...response);
    },
    (error: unknown) => {
      const known = isAuthError(error) ? error : rpc.failure(error, path);
      observer(path, known.code, performance.now() - startedMs);
      const retryAfterMs = known.trailers[RETRY_AFTER_KEY];
      respondStatus(exchange, known, retryAfterMs === undefined ? undefined : Number(retryAfterMs));
    },
  );
  return true;
}
