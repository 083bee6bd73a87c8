/** A server for HTTP/1.1 without TLS, with one request per connection. Workers serve its waves of connections. */
import { once } from 'node:events';
import { GetRequest } from './calls/get.ts';
import { IncompleteRequests } from './calls/request.ts';
import {
  ConnectionAcceptor,
  peerName,
  type ConnectionAcceptorOptions,
} from './connections/connection-acceptor.ts';
import { Front, type FrontListener } from './connections/front.ts';
import { PlainQueue } from './connections/plain-queue.ts';
import type { WorkerOptions } from './options.ts';
import { settingsOf } from './rpc-server.ts';
import { WorkerPool } from './workers/pool.ts';

export interface PlainServerOptions extends ConnectionAcceptorOptions {
  /** Connections that can wait for a place. */
  readonly maxWaiting: number;
  readonly maxHeaderBytes: number;
  /** How long a request may take, in ms. */
  readonly maxDurationMs: number;
  readonly workers: WorkerOptions | undefined;
  /** Gets the requests of all methods. After `proven`, no other connection replaces this one. Must not throw. */
  readonly handle: (request: GetRequest, proven: () => void) => void;
}

/** Maximum number of connections that wait to be accepted. */
const BACKLOG = 4_096;

/** Returns the function that closes the port. Rejects with the system error if it cannot listen. */
export async function listenWithoutTls(
  { host, port }: { readonly host: string; readonly port: number },
  options: PlainServerOptions,
): Promise<() => Promise<void>> {
  const { handshakeTimeoutMs, maxHeaderBytes } = options;
  const settings = {
    ...settingsOf({ methods: {}, handshakeTimeoutMs, maxHeaderBytes }),
    servesHttp1: true,
    isPlain: true,
  };
  const context = { identity: undefined, incomplete: new IncompleteRequests() };
  const listener: FrontListener = {
    onCall: (stream, headers) => {
      const socket = stream.session?.socket;
      if (socket === undefined) return;
      const request = new GetRequest(stream, headers, context);
      const late = setTimeout(() => socket.destroy(), options.maxDurationMs).unref();
      request.onceClosed(() => clearTimeout(late));
      options.handle(request, () => acceptor.proven(peerName(socket)));
    },
    onFlood: () => undefined,
    onHandshakeFailure: () => undefined,
  };
  // The workers get only connections that have a place.
  const workers =
    options.workers && new WorkerPool({ ...options.workers, maxWaiting: 0 }, settings, listener);
  const queue = new PlainQueue(options.maxWaiting, workers);
  const acceptor = new ConnectionAcceptor({ ...options, elsewhere: queue });
  const front = new Front(settings, acceptor, listener);
  await once(front.server.listen({ host, port, backlog: BACKLOG }), 'listening');
  front.server.on('error', () => undefined); // The client repeats a connection that was not accepted.
  return async () => {
    const closed = new Promise((resolve) => front.server.close(resolve));
    for (const part of [queue, front, workers]) part?.close();
    acceptor.drop();
    await closed;
    await workers?.stop();
  };
}
