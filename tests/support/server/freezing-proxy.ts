/** Forwards connections to a member until it simulates that the member hangs. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export class FreezingProxy {
  readonly #server: Server;
  readonly #sockets: Socket[] = [];
  #isFrozen = false;
  /** Number of accepted connections. */
  connections = 0;

  private constructor(target: string) {
    const [host, port] = target.split(':');
    this.#server = createServer((client) => {
      this.connections += 1;
      this.#add(client);
      if (this.#isFrozen) return;
      const member = connect({ host, port: Number(port) });
      this.#add(member);
      client.pipe(member).pipe(client);
      client.once('close', () => member.destroy());
      member.once('close', () => client.destroy());
    });
  }

  static async start(target: string): Promise<FreezingProxy> {
    const proxy = new FreezingProxy(target);
    proxy.#server.listen(0, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  /** From now on, connections stay open and new ones are accepted, but no data arrives, as after SIGSTOP. */
  freeze(): void {
    this.#isFrozen = true;
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #add(socket: Socket): void {
    this.#sockets.push(socket);
    socket.on('error', () => undefined);
  }
}
