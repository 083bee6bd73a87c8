/** Lets connections wait while the port without TLS is full. Otherwise they would push out other booting nodes. */
import type { Socket } from 'node:net';
import type { Arrival, Elsewhere } from './connection-acceptor.ts';

const CHECK_MS = 10;

/** The queue always advances, because the port closes silent and stalled connections. */
export class PlainQueue implements Elsewhere {
  readonly #maxWaiting: number;
  readonly #workers: Elsewhere | undefined;
  /** Oldest first. */
  readonly #waiting = new Set<Socket>();
  #timer: NodeJS.Timeout | undefined;

  /** Each waiting connection needs a file descriptor. */
  constructor(maxWaiting: number, workers: Elsewhere | undefined) {
    this.#workers = workers;
    this.#maxWaiting = maxWaiting;
  }

  offer(socket: Socket, port: Arrival): boolean {
    this.#advance(port);
    if (!port.isFull()) return this.#workers?.offer(socket, port) === true;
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
      if (port.admit(socket) && this.#workers?.offer(socket, port) !== true) port.serve(socket);
    }
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
