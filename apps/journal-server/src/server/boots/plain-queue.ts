/** Lets connections wait while the port without TLS is full. Otherwise they would push out other booting nodes. */
import type { Socket } from 'node:net';
import type { ConnectionAcceptorOptions } from '@pact-journal/rpc-server';

type Elsewhere = NonNullable<ConnectionAcceptorOptions['elsewhere']>;
type Arrival = Parameters<Elsewhere['offer']>[1];

const CHECK_MS = 10;

/** The queue always advances, because the port closes silent and stalled connections. */
export class PlainQueue implements Elsewhere {
  readonly #maxWaiting: number;
  /** Oldest first. */
  readonly #waiting = new Set<Socket>();
  #timer: NodeJS.Timeout | undefined;

  /** Each waiting connection needs a file descriptor. */
  constructor(maxWaiting: number) {
    this.#maxWaiting = maxWaiting;
  }

  offer(socket: Socket, port: Arrival): boolean {
    this.#advance(port);
    if (!port.isFull()) return false;
    this.#waiting.add(socket);
    this.#advance(port);
    this.#timer ??= setInterval(() => this.#advance(port), CHECK_MS).unref();
    return true;
  }

  /** Drops the waiting connections. */
  close(): void {
    for (const socket of this.#waiting) socket.destroy();
    this.#waiting.clear();
  }

  #advance(port: Arrival): void {
    for (const socket of this.#waiting) {
      // If too many wait, the oldest one replaces an unproven connection. So a flood cannot hold up the queue.
      if (port.isFull() && this.#waiting.size <= this.#maxWaiting) return;
      this.#waiting.delete(socket);
      if (port.admit(socket)) port.serve(socket);
    }
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
