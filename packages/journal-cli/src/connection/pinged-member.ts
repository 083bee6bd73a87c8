/** Notices within seconds that a member hangs. */
import type { ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

/** The time between two pings. */
const PING_EVERY_MS = 2_000;
/** A member can be busy for a moment, for example while thousands of nodes boot. */
const PING_TIMEOUT_MS = 4_000;

/**
 * A member and the connections to it. The operating system of a member that hangs keeps them open, so a client would wait
 * forever. If the member does not answer a ping, this ends all of them.
 */
export class PingedMember {
  /** False if new connections use another member. Then the pings end with the last connection. */
  isCurrent = true;
  readonly #connections = new Set<Socket>();
  readonly #openSession: () => Promise<ClientHttp2Session>;
  readonly #onFailure: () => void;
  #session: ClientHttp2Session;

  private constructor(
    session: ClientHttp2Session,
    openSession: () => Promise<ClientHttp2Session>,
    onFailure: () => void,
  ) {
    this.#session = session;
    this.#openSession = openSession;
    this.#onFailure = onFailure;
  }

  /** Rejects if the member does not respond. `onFailure` is called once if it stops responding later. */
  static async open(
    openSession: () => Promise<ClientHttp2Session>,
    onFailure: () => void,
  ): Promise<PingedMember> {
    const member = new PingedMember(await openSession(), openSession, onFailure);
    void member.#watch();
    return member;
  }

  add(connection: Socket): void {
    this.#connections.add(connection);
    connection.once('close', () => this.#connections.delete(connection));
  }

  close(): void {
    this.isCurrent = false;
    for (const connection of this.#connections) connection.destroy();
    this.#session.destroy();
  }

  async #watch(): Promise<void> {
    while (this.isCurrent || this.#connections.size > 0) {
      if (await answersPing(this.#session)) await pause(PING_EVERY_MS, undefined, { ref: false });
      else if (!(await this.#reopen())) {
        const wasCurrent = this.isCurrent;
        this.close();
        if (wasCurrent) this.#onFailure();
        return;
      }
    }
    this.#session.destroy();
  }

  /** A member closes a connection without calls after some time. Returns false if it no longer responds. */
  async #reopen(): Promise<boolean> {
    if (!this.#session.closed) return false;
    const session = await this.#openSession().catch(() => undefined);
    if (session !== undefined) this.#session = session;
    return session !== undefined;
  }
}

function answersPing(session: ClientHttp2Session): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isAnswered: boolean): void => {
      clearTimeout(timer);
      session.off('close', onClose);
      resolve(isAnswered);
    };
    const onClose = (): void => end(false);
    const timer = setTimeout(end, PING_TIMEOUT_MS, false).unref();
    session.once('close', onClose);
    if (session.closed || !session.ping((error) => end(error === null))) end(false);
  });
}
