import { createServer } from 'node:net';
import type { AddressInfo, Server as NetServer, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { SecureContextOptions, Server as TlsServer, TLSSocket } from 'node:tls';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { ServiceDefinition } from '@grpc/grpc-js';
import { RaftGrpcError } from '../errors.ts';
import { RaftTransportServiceDefinition } from '../gen/raft/v1/raft.ts';
import type { ResolvedTransportOptions } from '../options.ts';
import { answerCall, answerCalls } from './call-service.ts';
import { readCommitted } from './committed-service.ts';
import type { InboundHost } from './host.ts';
import { serveMessages } from './message-stream.ts';
import { describeSnapshot, readSnapshot } from './snapshot-service.ts';
import { sizeWindows } from './windows.ts';

/** Messages arrive as bytes, so that a malformed one is counted. grpc-js would throw. */
const definition = {
  ...RaftTransportServiceDefinition,
  send: { ...RaftTransportServiceDefinition.send, requestDeserialize: (bytes: Buffer): Buffer => bytes },
} satisfies ServiceDefinition;

/**
 * Length of the queue of connections that wait to be accepted. If it is full, a new peer tries again after a second.
 */
const BACKLOG = 4_096;

/** A listening server for peers. */
export interface PeerServer {
  /** The port that it listens on. */
  readonly port: number;
  /** Uses these certificates for new connections. Requires `serverTls`. */
  renewTls(context: SecureContextOptions): void;
  /** Closes all calls and connections at once. */
  shutDown(): void;
}

/** Fails with `addressInUse` or `listenFailed`. */
export async function listen(host: InboundHost): Promise<PeerServer> {
  const { options } = host;
  /** The local end of each connection, by its remote end. */
  const localEnds = new Map<string, string>();
  const service = createService(host, localEnds);
  const injector = service.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createListener(options, (socket) => {
    const remote = `${String(socket.remoteAddress)}:${String(socket.remotePort)}`;
    localEnds.set(remote, `${String(socket.localAddress)}:${String(socket.localPort)}`);
    socket.once('close', () => localEnds.delete(remote));
    injector.injectConnection(socket);
  });
  const port = await bind(listener, options.listen);
  const leaveWindows = sizeWindows(port, options.limits.windowBytes, options.timings.keepaliveTimeoutMs);
  return {
    port,
    renewTls: (context) => {
      if ('setSecureContext' in listener) listener.setSecureContext(context);
    },
    shutDown: () => {
      leaveWindows();
      listener.close();
      options.connectionGuard?.close();
      service.forceShutdown();
    },
  };
}

function createService(host: InboundHost, localEnds: ReadonlyMap<string, string>): Server {
  const { limits, timings } = host.options;
  const server = new Server({
    'grpc.max_receive_message_length': limits.maxFrameBytes,
    'grpc.max_send_message_length': limits.maxFrameBytes,
    'grpc.keepalive_time_ms': timings.keepaliveMs,
    'grpc.keepalive_timeout_ms': timings.keepaliveTimeoutMs,
    'grpc-node.max_session_memory': limits.maxSessionMemoryMib,
    'grpc.max_concurrent_streams': 64,
  });
  const methods = {
    send: serveMessages.bind(undefined, host, localEnds),
    describeSnapshot: describeSnapshot.bind(undefined, host),
    readSnapshot: readSnapshot.bind(undefined, host),
    readCommitted: readCommitted.bind(undefined, host),
    call: answerCall.bind(undefined, host),
    calls: answerCalls.bind(undefined, host),
  };
  server.addService(definition, methods);
  return server;
}

/** Creates a listener outside of grpc-js, so that connections are limited before their TLS handshake. */
function createListener(
  { serverTls, connectionGuard, onHandshakeFailure, limits, timings }: ResolvedTransportOptions,
  onConnection: (socket: Socket) => void,
): NetServer | TlsServer {
  const verifies = serverTls?.requestCert === true && serverTls.rejectUnauthorized !== false;
  const onSecureConnection = (socket: TLSSocket): void => {
    const problem = verifies ? certificateProblem(socket) : undefined;
    if (problem === undefined) return onConnection(socket);
    onHandshakeFailure?.(problem, socket);
    socket.destroy();
  };
  const listener =
    serverTls === undefined
      ? createServer(onConnection)
      : createTlsServer(
          {
            handshakeTimeout: timings.handshakeTimeoutMs,
            ...serverTls,
            // Node would close the connection first. Its address and its certificate would then not be known.
            ...(verifies ? { rejectUnauthorized: false } : {}),
            ALPNProtocols: ['h2'],
          },
          onSecureConnection,
        );
  listener.on('tlsClientError', (error: Error, socket: TLSSocket) => {
    if (!isProbe(error, socket)) onHandshakeFailure?.(error, socket);
  });
  if (connectionGuard === undefined) listener.maxConnections = limits.maxConnections;
  else connectionGuard.receive(listener);
  return listener;
}

/** A member that tests whether this process runs closes its connection without a byte. Only the TCP socket counts those. */
const isProbe = (
  { code }: NodeJS.ErrnoException,
  socket: TLSSocket & { readonly _parent?: Socket },
): boolean => code === 'ECONNRESET' && socket._parent?.bytesRead === 0;

/**
 * Returns why the client has no valid certificate, or undefined if it has one. A resumed session without a certificate counts
 * as authorized in Node, so the certificate must exist.
 */
function certificateProblem(socket: TLSSocket): Error | undefined {
  if (socket.authorized && socket.getPeerX509Certificate() !== undefined) return undefined;
  const code = String(socket.authorizationError ?? 'CERT_MISSING');
  return Object.assign(new Error(`the client has no valid certificate: ${code}`), { code });
}

async function bind(listener: NetServer, address: string): Promise<number> {
  const at = address.lastIndexOf(':');
  const [host, port] = [address.slice(0, at).replace(/^\[(.*)\]$/, '$1'), Number(address.slice(at + 1))];
  await new Promise<void>((resolve, reject) => {
    listener.once('error', (error) => reject(listenError(address, error)));
    listener.listen({ host, port, exclusive: true, backlog: BACKLOG }, resolve);
  });
  // The client repeats a connection that could not be accepted.
  listener.on('error', () => undefined);
  return (listener.address() as AddressInfo).port;
}

function listenError(address: string, cause: Error): RaftGrpcError {
  if (cause.message.includes('EADDRINUSE')) {
    const port = address.slice(address.lastIndexOf(':') + 1);
    return new RaftGrpcError(
      'addressInUse',
      `listening for Raft peers on ${address}: port ${port} is taken by another process; stop it or choose another port`,
      cause,
    );
  }
  return new RaftGrpcError('listenFailed', `listening for Raft peers on ${address}: ${cause.message}`, cause);
}
