import type { AddressInfo, Socket } from 'node:net';
import type { CallConnection } from './calls/call-stream.ts';
import { Dispatcher } from './calls/dispatcher.ts';
import { ConnectionAcceptor, peerName } from './connections/connection-acceptor.ts';
import { Front, type FrontListener, type FrontSettings } from './connections/front.ts';
import type { RpcServerOptions, RpcServerStats, TlsExtras, TlsOptions } from './options.ts';
import { WorkerPool } from './workers/pool.ts';

/** The kernel lowers this to net.core.somaxconn. */
const BACKLOG = 65_535;
/** How long a client without a place has to read its refusal, in ms. */
const FAREWELL_MS = 1_000;

/**
 * A gRPC server on node:http2. It decides about each call before it reads the request, and limits what each connection
 * and caller can use.
 */
export class RpcServer<Identity = unknown> {
  readonly #acceptor: ConnectionAcceptor;
  readonly #front: Front;
  readonly #workers: WorkerPool | undefined;
  /** For the connections with an admitted call: true if it has a place. */
  readonly #kept = new WeakMap<CallConnection, boolean>();
  #floods = 0;
  #stalls = 0;

  constructor(options: RpcServerOptions<Identity>) {
    const settings = settingsOf(options);
    const dispatcher = new Dispatcher(options, settings.maxSessionMemoryBytes, (each) => this.#keeps(each));
    const listener: FrontListener = {
      onCall: (stream, headers) => dispatcher.begin(stream, headers),
      onHandshakeFailure: (error, socket) => options.onHandshakeFailure?.(error, socket),
      onFlood: ({ remoteAddress }, reason) => {
        options.onFlood?.(remoteAddress ?? '', reason);
        if (reason === 'stalled') this.#stalls += 1;
        if (reason !== 'flood') return;
        this.#floods += 1;
        this.#acceptor.flooded(remoteAddress);
      },
    };
    const { perAddress, workers } = options;
    this.#workers = workers && new WorkerPool(workers, settings, listener);
    this.#acceptor = new ConnectionAcceptor({
      maxConnections: options.maxConnections ?? 32_768,
      ...(perAddress === undefined
        ? {}
        : { maxConnectionsPerAddress: perAddress.maxConnections, rates: perAddress }),
      queuesBeyondRate: perAddress?.queuesBeyondRate,
      isGateway: perAddress?.isGateway,
      handshakeTimeoutMs: settings.timings.greetingMs,
      onRefused: options.onConnectionRefused,
      elsewhere: this.#workers,
    });
    this.#front = new Front(settings, this.#acceptor, listener);
  }

  /** Listens on a TCP port. Rejects if the address cannot be bound. */
  async listen(host: string, port: number): Promise<AddressInfo> {
    await this.#listen({ host, port });
    const address = this.#front.server.address();
    if (address === null || typeof address === 'string')
      throw new Error('assertion failed: a TCP listener has an address');
    return address;
  }

  /** Listens on a Unix socket. Rejects if the path cannot be bound. */
  listenLocal(path: string): Promise<void> {
    return this.#listen({ path });
  }

  /**
   * Stops accepting connections, and waits at most `graceMs` for open calls. Then drops the remaining connections. You
   * can call it twice.
   */
  async close(graceMs = 5_000): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#front.server.close(() => resolve()));
    this.#front.close();
    this.#workers?.close();
    const timer = setTimeout(() => {
      this.closeConnections(() => true);
      this.#acceptor.drop();
    }, graceMs);
    await closed;
    clearTimeout(timer);
    await this.#workers?.stop();
  }

  /** Uses these certificates for new connections. Open connections keep the old ones. Only for a server with `tls`. */
  renewTls(tls: Pick<TlsOptions, 'key' | 'cert' | 'ca' | 'minVersion'>): void {
    this.renewAllTls(tls, undefined);
  }

  /** Like `renewTls`, and also replaces `tlsExtras`. @internal */
  renewAllTls(
    tls: Pick<TlsOptions, 'key' | 'cert' | 'ca' | 'minVersion'>,
    extras: TlsExtras | undefined,
  ): void {
    this.#front.renewTls(tls, extras);
    this.#workers?.renewTls(tls, extras);
  }

  /** Closes connections at once, with all of their calls. `isMeant` gets the socket that `admit` gets too. */
  closeConnections(isMeant: (socket: Socket) => boolean): void {
    this.#front.destroy(isMeant);
    for (const socket of this.#workers?.sockets() ?? []) if (isMeant(socket)) socket.destroy();
  }

  stats(): RpcServerStats {
    return {
      connections: this.#front.connections + (this.#workers?.connections ?? 0),
      connectionsRefused: this.#acceptor.refused,
      floods: this.#floods,
      stalls: this.#stalls,
    };
  }

  /** The running workers, and the connections that wait for one. @internal */
  workerStats(): { readonly running: number; readonly waiting: number } {
    return { running: this.#workers?.running ?? 0, waiting: this.#workers?.waiting ?? 0 };
  }

  #keeps(connection: CallConnection): boolean {
    const known = this.#kept.get(connection);
    if (known !== undefined) return known;
    const [name, hasPlace] = [peerName(connection.socket), !this.#acceptor.isReserveReached];
    this.#kept.set(connection, hasPlace);
    if (hasPlace) {
      this.#acceptor.proven(name);
      this.#workers?.proven(connection);
    } else setTimeout(() => connection.destroyed || this.#acceptor.drop(name), FAREWELL_MS).unref();
    return hasPlace;
  }

  async #listen(where: { readonly host: string; readonly port: number } | { readonly path: string }) {
    const { server } = this.#front;
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ ...where, backlog: BACKLOG }, () => {
        server.off('error', reject);
        server.on('error', () => undefined); // The client repeats a connection that was not accepted.
        resolve();
      });
    });
  }
}

export function settingsOf<Identity>(options: RpcServerOptions<Identity>): FrontSettings {
  return {
    tls: options.tls,
    tlsExtras: options.tlsExtras,
    servesHttp1: options.publicPages !== undefined || options.get !== undefined,
    timings: {
      intervalMs: options.keepAliveIntervalMs ?? 30_000,
      timeoutMs: options.keepAliveTimeoutMs ?? 20_000,
      greetingMs: options.handshakeTimeoutMs ?? 10_000,
      idleMs: options.idleTimeoutMs ?? 900_000,
    },
    maxStreams: options.maxStreamsPerConnection ?? 256,
    maxSessionMemoryBytes: options.maxSessionMemoryBytes ?? 64 * 1024 * 1024,
    maxHeaderBytes: options.maxHeaderBytes ?? 16 * 1024,
    stallTimeoutMs: options.stallTimeoutMs ?? 30_000,
  };
}
