import type { Socket } from 'node:net';

/** How many connections a listener may have open. */
export interface ConnectionLimits {
  /** The limit for all addresses together. */
  readonly maxConnections: number;
  /** The limit for one address. */
  readonly maxConnectionsPerAddress: number;
  /** Returns true if only the limit for all addresses applies to this one. @internal */
  readonly isGateway?: ((address: string) => boolean) | undefined;
}

interface Address {
  open: number;
  /** Undefined instead of an empty set, because each waiting node has its own address. */
  unproven: Set<Socket> | undefined;
}

/**
 * Limits the open connections of a listener, in total and per address. A connection is unproven until its client has
 * shown that it may use the listener. If there is no room, a new connection replaces the oldest unproven one. So idle
 * connections cannot block new ones, and connections in use are never replaced.
 */
export class ConnectionLimiter {
  readonly #limits: ConnectionLimits;
  readonly #drop: (socket: Socket) => void;
  /** Oldest first. The age starts again with `renew`. */
  readonly #unproven = new Set<Socket>();
  readonly #addresses = new Map<string, Address>();
  readonly #open = new Map<Socket, string>();
  /** They count only for their addresses. */
  readonly #released = new Set<Socket>();
  #refused = 0;

  /** `drop` closes a replaced connection. */
  constructor(limits: ConnectionLimits, drop: (socket: Socket) => void) {
    this.#limits = limits;
    this.#drop = drop;
  }

  /** The number of connections that were refused or replaced. */
  get refused(): number {
    return this.#refused;
  }

  /** The number of places that proven connections have not taken. */
  get placesForUnproven(): number {
    return this.#limits.maxConnections - this.#taken + this.#unproven.size;
  }

  get isFull(): boolean {
    return this.#taken >= this.#limits.maxConnections;
  }

  get isHalfFull(): boolean {
    return 2 * this.#taken >= this.#limits.maxConnections;
  }

  get #taken(): number {
    return this.#open.size - this.#released.size;
  }

  /** Frees the place of a proven connection, unless `most` have been freed. */
  releases(socket: Socket, most: number): boolean {
    if (this.#released.size >= most || !this.#open.has(socket)) return false;
    this.#released.add(socket);
    return true;
  }

  has(socket: Socket): boolean {
    return this.#open.has(socket);
  }

  /** Returns false if there is no room. Otherwise counts the connection until it is closed. */
  admits(socket: Socket): boolean {
    const name = socket.remoteAddress ?? '';
    const { maxConnections, maxConnectionsPerAddress, isGateway } = this.#limits;
    const known = this.#addresses.get(name);
    if (known !== undefined && known.open >= maxConnectionsPerAddress && isGateway?.(name) !== true) {
      if (!this.#replaceOldest(known.unproven ?? [])) return false;
    } else if (this.#taken >= maxConnections && !this.#replaceOldest(this.#unproven)) return false;
    const address = this.#addresses.get(name) ?? { open: 0, unproven: undefined };
    this.#addresses.set(name, address);
    address.open += 1;
    (address.unproven ??= new Set()).add(socket);
    this.#unproven.add(socket);
    this.#open.set(socket, name);
    socket.on('close', () => this.#forget(socket));
    return true;
  }

  /** Call this when the wait of a connection ends. Otherwise, a long queue would lose each connection during its handshake. */
  renew(socket: Socket): void {
    if (this.#unproven.delete(socket)) this.#unproven.add(socket);
    const ofAddress = this.#addresses.get(this.#open.get(socket) ?? '')?.unproven;
    if (ofAddress?.delete(socket) === true) ofAddress.add(socket);
  }

  /** Marks the connection as proven, so that it is not replaced. */
  proven(socket: Socket): void {
    this.#unproven.delete(socket);
    const address = this.#addresses.get(this.#open.get(socket) ?? '');
    address?.unproven?.delete(socket);
    if (address?.unproven?.size === 0) address.unproven = undefined;
  }

  #replaceOldest(candidates: Iterable<Socket>): boolean {
    this.#refused += 1;
    const [oldest] = candidates;
    if (oldest === undefined) return false;
    this.#forget(oldest);
    this.#drop(oldest);
    return true;
  }

  #forget(socket: Socket): void {
    const name = this.#open.get(socket);
    if (name === undefined) return;
    this.proven(socket);
    this.#open.delete(socket);
    this.#released.delete(socket);
    const address = this.#addresses.get(name);
    if (address === undefined) return;
    address.open -= 1;
    if (address.open === 0) this.#addresses.delete(name);
  }
}
