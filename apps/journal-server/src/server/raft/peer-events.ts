/** Logs refused connections between members, and raises an alarm for them. */
import type { TransportEvent } from '@pact-journal/raft-grpc';
import { RepeatLog } from '@pact-journal/journal-auth/internal/helpers';
import type { Alarms } from '../alarms/alarms.ts';
import type { Logger } from '../lifecycle/log.ts';

const CODE = 'peerRefused';
/** Limits the memory, because callers can claim any id. */
const PEERS_MAX = 64;

export class PeerEventLog {
  readonly #alarms: Alarms;
  readonly #log: Logger;
  /** The reason per peer. Connections are tried every second, so only new reasons are logged. */
  readonly #reasons = new Map<number, string>();

  readonly #connected = new Set<number>();
  readonly #lines: RepeatLog;

  constructor(alarms: Alarms, log: Logger) {
    this.#alarms = alarms;
    this.#log = log;
    this.#lines = new RepeatLog(log);
  }

  /** Call it with every event on the connections to other members. */
  observe(event: TransportEvent): void {
    const { type: _type, ...details } = event;
    switch (event.type) {
      case 'connected':
        // Each peer has several connections.
        if (!this.#connected.has(event.peer)) this.#log.info(details, 'connected to a member');
        this.#connected.add(event.peer);
        this.#forget(event.peer);
        return;
      case 'disconnected':
        if (event.refused) this.#refused(event.peer, event.reason, 'the connection to a member was refused');
        else if (this.#connected.delete(event.peer))
          this.#log.warn(details, 'lost the connection to a member');
        else this.#log.debug(details, 'no connection to a member');
        return;
      case 'callerRefused':
        if (event.kind === 'version')
          this.#refused(
            event.claimed,
            event.reason,
            'refused a member that is not compatible with this one',
            event.from,
          );
        else
          this.#lines.warn(
            `${event.kind} ${withoutPort(event.from)}`,
            details,
            'refused a connection to the Raft port',
          );
        return;
      case 'peerTime':
        return;
      case 'messageRefused':
        this.#lines.warn(`${event.reason} ${String(event.peer)}`, details, 'refused a message of a member');
    }
  }

  /** Forgets peers that are no longer members. */
  keepOnly(members: readonly { readonly id: number }[]): void {
    const ids = new Set(members.map(({ id }) => id));
    for (const peer of [...this.#reasons.keys()]) if (!ids.has(peer)) this.#forget(peer);
  }

  #forget(peer: number): void {
    if (this.#reasons.delete(peer)) this.#raise();
  }

  #refused(peer: number, reason: string, what: string, from?: string): void {
    if (this.#reasons.get(peer) === reason) return;
    if (this.#reasons.size >= PEERS_MAX && !this.#reasons.has(peer)) return;
    this.#reasons.set(peer, reason);
    this.#log.warn({ peer, from, reason }, what);
    this.#raise();
  }

  #raise(): void {
    if (this.#reasons.size === 0) return this.#alarms.clear(CODE);
    const words = [...this.#reasons].map(([peer, reason]) => `member ${String(peer)}: ${reason}`);
    this.#alarms.raise(CODE, words.join('; '));
  }
}

/** Each connection of a client has another port. */
function withoutPort(address: string): string {
  return address.slice(0, address.lastIndexOf(':'));
}
