import type { Member, NodeId, RaftStatus } from '@pact-journal/raft-core';
import type { TransportEvent } from '@pact-journal/raft-grpc';
import { isLoopback } from './network/listener.ts';
import { withAdvice } from './network/security.ts';
import type { Credentials } from './network/security.ts';

/** Strangers can cause warnings. */
const WARNINGS_MAX = 100;

/** Remembers why other members refuse this one. Warns of each caller that this member refuses. */
export class Refusals {
  readonly #reasons = new Map<NodeId, string>();
  readonly #reported = new Set<string>();
  readonly #onWarning: (message: string) => void;
  /** The addresses at which a member did not answer. */
  readonly #tried = new Map<NodeId, Set<string>>();
  readonly #options: Credentials;

  constructor(onWarning: (message: string) => void, options: Credentials) {
    this.#onWarning = onWarning;
    this.#options = options;
  }

  observe(event: TransportEvent): void {
    if (event.type === 'connected') this.#tried.delete(event.peer);
    else if (event.type === 'disconnected')
      this.#tried.set(event.peer, (this.#tried.get(event.peer) ?? new Set<string>()).add(event.address));
    if (event.type === 'connected') this.#reasons.delete(event.peer);
    else if (event.type === 'disconnected' && event.refused) {
      const reason = withAdvice(event.reason.replace(/^[A-Z_]+: /, ''), this.#options);
      this.#reasons.set(event.peer, reason);
    } else if (event.type === 'callerRefused' && event.kind === 'node')
      this.#warn(`refused a connection of member ${event.claimed}: ${event.reason}`);
  }

  /** Returns the reasons, each with the member that has it. A removed member no longer counts. */
  list({ leaderId, members }: RaftStatus): readonly string[] {
    return [...this.#reasons]
      .filter(([id]) => leaderId === 0 || members.some((member) => member.id === id))
      .map(([id, reason]) => `no connection to member ${id}: ${reason}`);
  }

  has(member: NodeId): boolean {
    return this.#reasons.has(member);
  }

  /** Returns the addresses that did not answer, or an empty text. */
  tried(): string {
    const all = [...this.#tried].map(([id, addresses]) => `member ${id} at ${[...addresses].join(' and ')}`);
    return all.length === 0 ? '' : `tried ${all.toSorted().join(', ')}`;
  }

  #warn(message: string): void {
    if (this.#reported.has(message) || this.#reported.size >= WARNINGS_MAX) return;
    this.#reported.add(message);
    this.#onWarning(message);
  }
}

/** Returns undefined unless this member lists itself on loopback, and others elsewhere. */
export function describeLoopback(
  own: Pick<Member, 'address'>,
  members: readonly Pick<Member, 'address'>[],
): string | undefined {
  if (!isLoopback(own.address) || members.every(({ address }) => isLoopback(address))) return undefined;
  return `other hosts cannot reach this member, because its own address is ${own.address}: list it with the address that they use`;
}
