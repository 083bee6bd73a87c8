import type { ServerHttp2Session } from 'node:http2';

interface Peer {
  /** When the next ping is due, in milliseconds of performance.now. */
  dueMs: number;
  /** How long the last ping has had no answer. Each sweep adds its interval, so a pause of this process does not count. */
  unansweredMs: number | undefined;
  /** Whether the client has sent its first frames. */
  greeted: boolean;
  readonly greetingDueMs: number;
  openStreams: number;
  /** Since when the connection has no open stream, in milliseconds of performance.now. */
  idleSinceMs: number;
  /** When the server drops an idle connection that it has closed and the client has not. */
  dropMs: number | undefined;
}

/** All in ms. */
export interface KeepAliveTimings {
  /** The time between two pings. */
  readonly intervalMs: number;
  /** How long the answer to a ping may take. */
  readonly timeoutMs: number;
  /** How long the first frames of a new connection may take. */
  readonly greetingMs: number;
  /** How long a connection may be open without a stream. */
  readonly idleMs: number;
}

/**
 * Pings connections and drops those that do not answer, because a client that loses power does not close its
 * connections. Also drops connections that send no first frames, and closes idle ones.
 */
export class KeepAlive {
  readonly #timings: KeepAliveTimings;
  readonly #drop: (session: ServerHttp2Session) => void;
  readonly #peers = new Map<ServerHttp2Session, Peer>();
  readonly #isPaused: () => boolean;
  #timer: NodeJS.Timeout | undefined;

  /** `drop` ends the connection of a closed session. Otherwise node:http2 waits until the client closes its side. */
  constructor(
    timings: KeepAliveTimings,
    drop: (session: ServerHttp2Session) => void,
    isPaused: () => boolean,
  ) {
    this.#isPaused = isPaused;
    this.#timings = timings;
    this.#drop = drop;
  }

  add(session: ServerHttp2Session): void {
    const { intervalMs, timeoutMs, greetingMs, idleMs } = this.#timings;
    const nowMs = performance.now();
    const peer: Peer = {
      dueMs: nowMs + intervalMs,
      unansweredMs: undefined,
      greeted: false,
      greetingDueMs: nowMs + greetingMs,
      openStreams: 0,
      idleSinceMs: nowMs,
      dropMs: undefined,
    };
    this.#peers.set(session, peer);
    session.once('remoteSettings', () => {
      peer.greeted = true;
    });
    const sweepMs = Math.min(intervalMs, timeoutMs, greetingMs, idleMs) / 4;
    this.#timer ??= setInterval(() => this.#sweep(sweepMs), sweepMs).unref();
  }

  opened(session: ServerHttp2Session): void {
    const peer = this.#peers.get(session);
    if (peer !== undefined) peer.openStreams += 1;
  }

  closed(session: ServerHttp2Session): void {
    const peer = this.#peers.get(session);
    if (peer === undefined) return;
    peer.openStreams -= 1;
    peer.idleSinceMs = performance.now();
  }

  delete(session: ServerHttp2Session): void {
    this.#peers.delete(session);
    if (this.#peers.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #sweep(sweepMs: number): void {
    if (this.#isPaused()) return;
    const nowMs = performance.now();
    for (const [session, peer] of this.#peers) {
      if (!peer.greeted && peer.greetingDueMs <= nowMs) session.destroy();
      else if (peer.openStreams === 0 && peer.idleSinceMs + this.#timings.idleMs <= nowMs)
        this.#end(session, peer, nowMs);
      if (peer.dueMs > nowMs) continue;
      if (peer.unansweredMs === undefined) this.#ping(session, peer);
      else if ((peer.unansweredMs += sweepMs) >= this.#timings.timeoutMs) session.destroy();
    }
  }

  #end(session: ServerHttp2Session, peer: Peer, nowMs: number): void {
    if (peer.dropMs === undefined) {
      peer.dropMs = nowMs + this.#timings.timeoutMs;
      session.close();
    } else if (peer.dropMs <= nowMs) this.#drop(session);
  }

  #ping(session: ServerHttp2Session, peer: Peer): void {
    if (session.destroyed) return;
    peer.unansweredMs = 0;
    const sent = session.ping(() => {
      peer.unansweredMs = undefined;
      peer.dueMs = performance.now() + this.#timings.intervalMs;
    });
    if (!sent) session.destroy();
  }
}
