/** TCP proxies on loopback between the members. Each member has its own address. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Target } from './target.ts';

interface Link {
  /** `SOURCE>DESTINATION` */
  readonly route: string;
  readonly sockets: readonly [Socket, Socket];
}

export class Network {
  /** Runs at the same time use different addresses, so the ports can be fixed. */
  readonly #prefix = `127.${randomInt(1, 255)}.${randomInt(256)}`;
  readonly #servers = new Map<number, readonly Server[]>();
  readonly #links = new Set<Link>();
  readonly #cutRoutes = new Set<string>();

  readonly hostOf = (id: number): string => `${this.#prefix}.${id % 250}`;

  /** Starts the proxies of a member. */
  async add(id: number, ports: Target['ports']): Promise<void> {
    const host = this.hostOf(id);
    const servers = ports.map(({ own, proxy }) =>
      createServer({ noDelay: true }, (socket) => this.#forward(socket, host, own)).listen(proxy, host),
    );
    this.#servers.set(id, servers);
    await Promise.all(servers.map((server) => once(server, 'listening')));
  }

  remove(id: number): void {
    for (const server of this.#servers.get(id) ?? []) server.close();
    this.#servers.delete(id);
  }

  /** Holds back all data of the connections that `from` opens to `to`. */
  cut(from: number, to: number): void {
    const route = `${this.hostOf(from)}>${this.hostOf(to)}`;
    this.#cutRoutes.add(route);
    for (const link of this.#links) if (link.route === route) for (const end of link.sockets) end.unpipe();
  }

  /** Ends all cuts. The data that was held back arrives late, or is lost with its connection. */
  heal(held: 'late' | 'lost'): void {
    for (const link of this.#links) {
      if (!this.#cutRoutes.has(link.route)) continue;
      if (held === 'late') open(link);
      else for (const end of link.sockets) end.destroy();
    }
    this.#cutRoutes.clear();
  }

  close(): void {
    for (const id of this.#servers.keys()) this.remove(id);
    for (const { sockets } of this.#links) for (const end of sockets) end.destroy();
  }

  #forward(caller: Socket, host: string, port: number): void {
    const link: Link = {
      route: `${caller.remoteAddress ?? ''}>${host}`,
      sockets: [caller, connect({ host, port, noDelay: true })],
    };
    const close = (): void => {
      this.#links.delete(link);
      for (const end of link.sockets) end.destroy();
    };
    for (const end of link.sockets) end.on('error', close).on('close', close);
    this.#links.add(link);
    if (!this.#cutRoutes.has(link.route)) open(link);
  }
}

function open({ sockets: [caller, member] }: Link): void {
  caller.pipe(member).pipe(caller);
}
