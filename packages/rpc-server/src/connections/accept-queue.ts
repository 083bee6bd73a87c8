import type { Socket } from 'node:net';
import type { FairQueue } from '../fair-queue.ts';

/**
 * Holds connections until their client has sent data and it is the turn of their address. So a thousand nodes that
 * connect at the same time do not block the event loop.
 */
export class AcceptQueue {
  readonly #waiting = new Set<Socket>();
  readonly #queue: FairQueue;
  readonly #patienceMs: number;
  readonly #accept: (socket: Socket) => void | Promise<void>;

  /** `patienceMs`: how long a client may send nothing. `accept` must not throw: see {@link FairQueue.run}. */
  constructor(queue: FairQueue, patienceMs: number, accept: (socket: Socket) => void | Promise<void>) {
    this.#queue = queue;
    this.#patienceMs = patienceMs;
    this.#accept = accept;
  }

  add(socket: Socket): void {
    this.#waiting.add(socket);
    const drop = (): void => void socket.destroy();
    const forget = (): void => void this.#waiting.delete(socket);
    socket.once('error', drop).once('close', forget).setTimeout(this.#patienceMs, drop);
    socket.once('readable', () => {
      if (socket.readableLength === 0) return drop(); // the client has closed its side
      socket.setTimeout(0, drop); // from now on, the client waits for the server
      this.#queue.run(socket.remoteAddress, () => {
        if (!this.#waiting.delete(socket) || socket.destroyed) return;
        socket.off('error', drop).off('close', forget);
        return this.#accept(socket);
      });
    });
  }

  /** Drops all waiting connections. */
  close(): void {
    for (const socket of this.#waiting) socket.destroy();
  }
}
