/** Forwards connections to a member that responds, and adds TLS if the client has none. */
import { once } from 'node:events';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { connect as connectTcp, createServer, isIP, type Server, type Socket } from 'node:net';
import { connect as connectTls, type SecureContextOptions, type TLSSocket } from 'node:tls';
import { formatAddress, type Address } from '@pact-journal/rpc-server/internal/network';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { PingedMember } from './pinged-member.ts';

const CONNECTIONS_MAX = 1_024;
const CONNECT_TIMEOUT_MS = 3_000;
/** How long a connection may be silent before the operating system checks whether the other side still exists. */
const KEEP_ALIVE_MS = 5_000;
/** The first byte of a GET request. A client with HTTP/2 begins with `PRI`. */
const LETTER_G = 0x47;
/** The first byte of a client with TLS. */
const TLS_HANDSHAKE = 0x16;

export interface TunnelOptions {
  /** The members. The tunnel uses one of them until it fails. */
  readonly endpoints: readonly Address[];
  readonly tls: SecureContextOptions;
  /** Called when no member, or another one, can be reached. */
  readonly onProblem: (text: string) => void;
}

export class Tunnel {
  readonly #options: TunnelOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** The position of the endpoint that is used, or tried next. */
  #current = 0;
  /** Resolves with the member for new connections, or with undefined if none responds. */
  #member: Promise<PingedMember | undefined> | undefined;

  constructor(options: TunnelOptions) {
    this.#options = options;
    this.#server = createServer((client) => void this.#forward(client));
    this.#server.maxConnections = CONNECTIONS_MAX;
  }

  /** Rejects if the address cannot be bound. Returns the port. */
  async listen({ host, port }: Address): Promise<number> {
    this.#server.listen({ host, port });
    await once(this.#server, 'listening');
    const address = this.#server.address();
    return typeof address === 'object' ? (address?.port ?? port) : port;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    void this.#member?.then((member) => member?.close());
  }

  async #forward(client: Socket): Promise<void> {
    this.#add(client);
    const first = await firstByte(client);
    const server = first === undefined ? undefined : await this.#connect(first);
    if (server === undefined || client.destroyed) {
      server?.destroy();
      client.destroy();
      return;
    }
    this.#add(server);
    // If one side fails, the other one must notice: gRPC clients then connect again.
    client.once('close', () => server.destroy());
    server.once('close', () => client.destroy());
    client.pipe(server).pipe(client);
  }

  /** Returns a connection to a member, or undefined if none responds. */
  async #connect(first: number): Promise<Socket | undefined> {
    const { endpoints } = this.#options;
    for (let tries = 0; tries < endpoints.length; tries += 1) {
      const member = await (this.#member ??= this.#find());
      const address = endpoints[this.#current];
      if (member === undefined || address === undefined) return undefined;
      try {
        const socket = await this.#openFor(first, address);
        member.add(socket);
        return socket;
      } catch (error) {
        if (member.isCurrent) this.#leave(member, reasonOf(error));
      }
    }
    return undefined;
  }

  /** The tunnel cannot read the data of a client with TLS. So the client can use its own certificate. */
  #openFor(first: number, { host, port }: Address): Promise<Socket> {
    if (first === TLS_HANDSHAKE) return connected(connectTcp({ host, port }), 'connect');
    // The server needs to know the version of HTTP during the TLS handshake.
    return this.#dial({ host, port }, first === LETTER_G ? 'http/1.1' : 'h2');
  }

  /** Returns the first member that responds, beginning with the current one. */
  async #find(): Promise<PingedMember | undefined> {
    const { endpoints, onProblem } = this.#options;
    const reasons: string[] = [];
    for (let tries = 0; tries < endpoints.length; tries += 1) {
      const address = endpoints[this.#current];
      if (address === undefined) break;
      try {
        const member: PingedMember = await PingedMember.open(
          () => this.#openSession(address),
          () => this.#leave(member, 'no response'),
        );
        if (reasons.length > 0) onProblem(`${reasons.join('; ')}: using ${formatAddress(address)}`);
        return member;
      } catch (error) {
        reasons.push(`${formatAddress(address)}: ${reasonOf(error)}`);
        this.#current = (this.#current + 1) % endpoints.length;
      }
    }
    onProblem(`cannot reach the journal (${reasons.join('; ')})`);
    this.#member = undefined;
    return undefined;
  }

  /** The next connection uses another member. */
  #leave(member: PingedMember, reason: string): void {
    const { endpoints, onProblem } = this.#options;
    const address = endpoints[this.#current];
    if (address !== undefined) onProblem(`${formatAddress(address)}: ${reason}: leaving this member`);
    member.isCurrent = false;
    this.#current = (this.#current + 1) % endpoints.length;
    this.#member = undefined;
  }

  async #openSession(address: Address): Promise<ClientHttp2Session> {
    const socket = await this.#dial(address, 'h2');
    const session = connectHttp2(`https://${formatAddress(address)}`, { createConnection: () => socket });
    return session.on('error', () => undefined);
  }

  #dial({ host, port }: Address, protocol: string): Promise<TLSSocket> {
    const { tls } = this.#options;
    const name = isIP(host) === 0 ? { servername: host } : {};
    const socket = connectTls({ ...tls, ...name, host, port, ALPNProtocols: [protocol] });
    return connected(socket, 'secureConnect');
  }

  #add(socket: Socket): void {
    this.#sockets.add(socket);
    socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('error', () => socket.destroy()).once('close', () => this.#sockets.delete(socket));
  }
}

/** Returns the first byte without removing it, or undefined if the client closes the connection or sends nothing. */
async function firstByte(socket: Socket): Promise<number | undefined> {
  await once(socket, 'readable', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) }).catch(() => undefined);
  const data = socket.read() as Buffer | null;
  if (data !== null) socket.unshift(data);
  return data?.[0];
}

async function connected<Connection extends Socket>(socket: Connection, event: string): Promise<Connection> {
  try {
    await once(socket, event, { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
  } catch (error) {
    socket.on('error', () => undefined).destroy();
    throw error;
  }
  return socket;
}
