import { isIP } from 'node:net';

export const splitAddress = (address: string): readonly [host: string, port: string] => [
  address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/u, '$1'),
  address.slice(address.lastIndexOf(':') + 1),
];

/**
 * Returns the IP address of `socket` with the port of `advertised`. Returns undefined if `advertised` needs no DNS, or if the
 * socket is on loopback, where a proxy can have opened it.
 */
export function directAddress(socket: string, advertised: string): string | undefined {
  const ip = splitAddress(socket)[0].replace(/^::ffff:/u, '');
  const [host, port] = splitAddress(advertised);
  if (host === '' || isIP(host) !== 0 || isIP(ip) === 0 || /^(?:127\.|::1$)/u.test(ip)) return undefined;
  return isIP(ip) === 6 ? `[${ip}]:${port}` : `${ip}:${port}`;
}

/**
 * Chooses where to connect to a peer. The control lane tries the candidates in turn, and the other connections follow it.
 *
 * The candidates are the peer's addresses, and the IP address from which it has last called. So a missing or stale DNS record
 * does not separate members that have met. The handshake and TLS check the peer on either way.
 */
export class PeerRoute {
  readonly #addresses: readonly string[];
  readonly #calledFrom: () => string | undefined;
  #turn = 0;
  #direct: string | undefined;
  /** The IP address and the port to which the control lane is connected. */
  #socket: string | undefined;

  constructor(addresses: readonly string[], calledFrom: () => string | undefined) {
    this.#addresses = [...new Set(addresses)];
    this.#calledFrom = calledFrom;
    this.#direct = calledFrom();
  }

  get address(): string {
    return this.#addresses[this.#turn % this.#addresses.length] ?? '';
  }

  /** The IP address and the port to use instead of resolving `address`. */
  get direct(): string | undefined {
    const known = this.#calledFrom();
    const isProven = this.#socket !== undefined && directAddress(this.#socket, this.address) === known;
    return this.#direct ?? (isProven ? known : undefined);
  }

  get hasAlternatives(): boolean {
    return this.#addresses.length > 1 || this.#calledFrom() !== undefined;
  }

  connected(socket: string): void {
    this.#socket = socket;
  }

  /** Moves to the next candidate. An address that has worked gets another attempt first. */
  failed(): void {
    if (this.#socket === undefined && this.#direct === undefined) this.#turn += 1;
    const known = this.#calledFrom();
    this.#direct = this.#direct === known ? undefined : known;
    this.#socket = undefined;
  }
}
