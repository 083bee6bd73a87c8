import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import { isAuthError } from '@pact-journal/journal-auth/internal/access';
import type { CallObserver, RpcHost } from './rpc.ts';

/** The arguments of `respond`. */
export type HttpResponse = Parameters<HttpExchange['respond']>;

export interface HttpResponseContext {
  readonly rpc: Pick<RpcHost, 'failure'>;
  readonly observer: CallObserver;
}

/** Answers a request of a client without gRPC. Metrics and logs count it as a call of the method with this path. */
export function answerAs(
  path: string,
  exchange: HttpExchange,
  answer: Promise<HttpResponse>,
  { rpc, observer }: HttpResponseContext,
): void {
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
}
