import { BlockList, Socket } from 'node:net';
import type { Server } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { FairQueue } from '../fair-queue.ts';
import { AcceptQueue } from './accept-queue.ts';
import { AddressRateLimiter } from './address-rate-limiter.ts';
import type { AddressRates } from './address-rate-limiter.ts';
import { ConnectionLimiter } from './connection-limiter.ts';
import { RateQueue } from './rate-queue.ts';
import { Tarpit } from './tarpit.ts';

export interface ConnectionAcceptorOptions {
  /**
   * Connections that are open at the same time. Refused connections that wait for their reset count. Each needs a file
   * descriptor.
   */
  readonly maxConnections: number;
  /** Connections that one address may have open at the same time. Default: `maxConnections`. */
  readonly maxConnectionsPerAddress?: number;
  /** How long a connection may send nothing, in ms. */
  readonly handshakeTimeoutMs: number;
  /** How fast one address may open connections. Default: no limit. */
  readonly rates?: AddressRates | undefined;
  /** Returns whether `rates` do not apply to an address. Default: they apply to all. */
  readonly isExempt?: (address: string) => boolean;
  /** Returns true for an address that many clients share. No limit per address applies to it. @internal */
  readonly isGateway?: ((address: string) => boolean) | undefined;
  /** Called with the address of each connection that is refused or replaced. Must not throw. */
  readonly onRefused?: ((address: string | undefined) => void) | undefined;
  /** True if another process limits the number of connections. @internal */
  readonly isCountedElsewhere?: boolean;
  /** Default 1. @internal */
  readonly handshakesPerTurn?: number;
  /** See `AddressLimits`. @internal */
  readonly queuesBeyondRate?: boolean | undefined;
  /** @internal */
  readonly elsewhere?: Elsewhere | undefined;
}

/** Serves some connections in another process. They still count here, and destroying their socket closes them. */
export interface Elsewhere {
  /** Returns false if this process must serve the connection. Nothing has been read from it. */
  offer(socket: Socket, acceptor: Arrival): boolean;
}

export interface Arrival {
  /** Returns true if `admit` would replace another connection, or refuse. */
  isFull(): boolean;
  isHalfFull(): boolean;
  /** Counts the connection as open, or as new if it already counts. Returns false if there is no room, and refuses it then. */
  admit(socket: Socket): boolean;
  /** Returns true if the connection no longer takes a place. The caller must then close its file descriptor. */
  releases(socket: Socket, most: number): boolean;
  /** Serves an admitted connection in this process. */
  serve(socket: Socket): void;
}

/**
 * A TLS handshake takes about a millisecond, so by default only one begins per turn of the event loop. These limits protect
 * the memory from clients that leave handshakes unfinished.
 */
const HANDSHAKES = { sliceMs: Infinity, maxUnderWay: 512, maxUnderWayPerCaller: 128 };

/** A connection that was not refused. */
interface OpenConnection {
  readonly socket: Socket;
  /** Call this when the TLS handshake has ended. Undefined while there is no handshake. */
  endHandshake: (() => void) | undefined;
  proven: boolean;
}

/**
 * Accepts the connections of a TCP, TLS or HTTP server before the server gets them. A refused connection costs neither
 * a handshake nor a session. The server gets the other connections a few at a time, so a wave of connections does not
 * block the event loop. Unproven connections are replaced by new ones if there is no room: see
 * {@link ConnectionLimiter}.
 */
export class ConnectionAcceptor {
  readonly #options: ConnectionAcceptorOptions;
  readonly #rateLimiter: AddressRateLimiter | undefined;
  readonly #rateQueue: RateQueue | undefined;
  readonly #limiter: ConnectionLimiter;
  readonly #tarpit: Tarpit;
  readonly #connections = new Map<string, OpenConnection>();
  #acceptQueue: AcceptQueue | undefined;
  #localConnections = 0;

  constructor(options: ConnectionAcceptorOptions) {
    const { rates, maxConnections, maxConnectionsPerAddress = Infinity } = options;
    this.#options = options;
    this.#tarpit = new Tarpit(maxConnections);
    const limits = { maxConnections: maxConnections - this.#tarpit.waitingMax, maxConnectionsPerAddress };
    this.#limiter = new ConnectionLimiter({ ...limits, isGateway: options.isGateway }, (socket) => {
      options.onRefused?.(socket.remoteAddress);
      socket.destroy();
    });
    this.#rateLimiter = rates === undefined ? undefined : new AddressRateLimiter(rates);
    if (options.queuesBeyondRate !== true || this.#rateLimiter === undefined) return;
    this.#rateQueue = new RateQueue({
      limiter: this.#rateLimiter,
      maxWaitingPerAddress: Math.min(maxConnectionsPerAddress, limits.maxConnections),
      onTurn: (socket) => this.#pass(socket),
      onRefused: (socket) => this.#refuse(socket),
    });
  }

  /**
   * Takes over the connections of the server. Call it before the server listens, and after the server has its own event
   * listeners.
   */
  receive(server: Server): void {
    const { handshakeTimeoutMs, handshakesPerTurn: maxPerTurn = 1 } = this.#options;
    const isTls = server instanceof TlsServer;
    const listeners = server.listeners('connection');
    const accept = (socket: Socket): void => {
      for (const listener of listeners) Reflect.apply(listener, server, [socket]);
    };
    this.#acceptQueue = isTls
      ? new AcceptQueue(new FairQueue({ ...HANDSHAKES, maxPerTurn }), handshakeTimeoutMs, (socket) => {
          // In a long queue, many clients have given up. Their handshakes would delay the others.
          if (hasLeft(socket)) return void socket.destroy();
          this.#limiter.renew(socket);
          const end = this.#handshake(socket);
          accept(socket);
          return end;
        })
      : new AcceptQueue(new FairQueue(), handshakeTimeoutMs, accept);
    // node:net checks this list before it creates a socket. Node before 22.13 ignores it.
    const check = (address: string): boolean => {
      if (this.#tarpit.delays() || this.#queue(address)?.takes(address) === true) return false;
      const refuses = this.#rates(address)?.refuses(address) === true;
      if (refuses) this.#options.onRefused?.(address);
      return refuses;
    };
    Object.assign(server, { blockList: Object.assign(new BlockList(), { check }) });
    if ((this.#options.elsewhere ?? this.#rateQueue) !== undefined)
      Object.assign(server, { pauseOnConnect: true });
    server.removeAllListeners('connection');
    server.on('connection', (socket: Socket) => this.#onConnection(socket));
    if (isTls)
      server.on('secureConnection', (socket: Socket) =>
        this.#connections.get(peerName(socket))?.endHandshake?.(),
      );
  }

  /** The number of connections that were refused or replaced. */
  get refused(): number {
    return this.#limiter.refused + (this.#rateLimiter?.refused ?? 0);
  }

  /** Marks the client at `peer` as proven: it may use this listener, and its connection is not replaced. */
  proven(peer: string): void {
    const connection = this.#connections.get(peer);
    if (connection === undefined || connection.proven) return;
    connection.proven = true;
    this.#limiter.proven(connection.socket);
    this.#rateQueue?.proven(connection.socket.remoteAddress ?? '');
  }

  /**
   * Returns true if no further connection should become proven. The last places stay free, so that a full server can still
   * tell clients when to return.
   * @internal
   */
  get isReserveReached(): boolean {
    return this.#limiter.placesForUnproven <= this.#tarpit.waitingMax;
  }

  /** Reports that a connection of this address flooded and was closed. */
  flooded(address: string | undefined): void {
    this.#rateLimiter?.flooded(address);
  }

  /** Drops the connections that are not accepted yet, and connections in their TLS handshake. */
  close(): void {
    this.#acceptQueue?.close();
    this.#rateQueue?.close();
    this.#tarpit.close();
    for (const { socket, endHandshake } of this.#connections.values())
      if (endHandshake !== undefined) socket.destroy();
  }

  /** Drops one connection, or all of them, even if the client does not close its side. */
  drop(peer?: string): void {
    const connections = peer === undefined ? [...this.#connections.values()] : [this.#connections.get(peer)];
    for (const connection of connections) connection?.socket.destroy();
  }

  #onConnection(socket: Socket): void {
    const { remoteAddress = '' } = socket;
    const queue = this.#queue(remoteAddress);
    if (queue?.takes(remoteAddress) === true) {
      if (this.#arrival.admit(socket)) queue.add(remoteAddress, socket);
    } else if (this.#rates(remoteAddress)?.admits(remoteAddress) === false) this.#refuse(socket);
    else this.#pass(socket);
  }

  #pass(socket: Socket): void {
    if (this.#options.elsewhere?.offer(socket, this.#arrival) === true) return;
    if (this.#arrival.admit(socket)) this.#arrival.serve(socket);
  }

  readonly #arrival: Arrival = {
    isFull: () => this.#limiter.isFull,
    isHalfFull: () => this.#limiter.isHalfFull,
    releases: (socket, most) => this.#limiter.releases(socket, most),
    admit: (socket) => {
      this.#limiter.renew(socket);
      if (this.#limiter.has(socket)) return true;
      const hasRoom = this.#options.isCountedElsewhere === true || this.#limiter.admits(socket);
      if (hasRoom) this.#register(socket);
      else this.#refuse(socket);
      return hasRoom;
    },
    serve: (socket) => this.#acceptQueue?.add(socket),
  };

  #refuse(socket: Socket): void {
    this.#options.onRefused?.(socket.remoteAddress);
    socket.read(0); // a paused socket would not notice that its client leaves
    this.#tarpit.add(socket);
  }

  #rates(address = ''): AddressRateLimiter | undefined {
    const { isExempt, isGateway } = this.#options;
    return isExempt?.(address) === true || isGateway?.(address) === true ? undefined : this.#rateLimiter;
  }

  #queue(address: string): RateQueue | undefined {
    return this.#rates(address) && this.#rateQueue;
  }

  #register(socket: Socket): void {
    // Connections of a Unix socket have no address, so a number identifies them.
    if (socket.remoteAddress === undefined)
      Object.defineProperty(socket, 'remotePort', { value: (this.#localConnections += 1) });
    const name = peerName(socket);
    const connection: OpenConnection = { socket, endHandshake: undefined, proven: false };
    this.#connections.set(name, connection);
    socket.on('close', () => {
      if (this.#connections.get(name) === connection) this.#connections.delete(name);
      connection.endHandshake?.();
    });
  }

  /** Resolves when the handshake has succeeded or the connection is closed. */
  #handshake(socket: Socket): Promise<void> {
    return new Promise((resolve) => {
      const connection = this.#connections.get(peerName(socket));
      if (connection === undefined) return resolve();
      connection.endHandshake = () => {
        connection.endHandshake = undefined;
        resolve();
      };
    });
  }
}

/** Returns true if the client has closed its side. `readableEnded` only shows this after all data is read. */
function hasLeft(socket: Socket): boolean {
  const state = Reflect.get(socket, '_readableState') as { readonly ended?: boolean } | undefined;
  return state?.ended === true;
}

/**
 * Returns the address of a client whose TLS handshake has failed. If the client has closed the connection, only the TCP
 * connection below still has the address.
 */
export function addressOf(socket: Socket): string | undefined {
  return socket.remoteAddress ?? tcpSocketOf(socket).remoteAddress;
}

/** Returns the TCP connection below a TLS connection, or else the socket itself. */
export function tcpSocketOf(socket: Socket): Socket {
  // The socket of a session is a proxy, for which `in` does not work.
  const below: unknown = Reflect.get(socket, '_parent');
  return below instanceof Socket ? below : socket;
}

/** Returns `host:port` of the client. A TCP connection and the TLS connection on top of it have the same name. */
export function peerName({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress ?? ''}:${String(remotePort ?? '')}`;
}
