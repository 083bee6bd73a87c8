import type { Member, NodeId, RaftStatus } from '@pact-journal/raft-core';
import type { TransportEvent } from '@pact-journal/raft-grpc';
import { isLoopback } from './network/listener.ts';
import { withAdvice } from './network/security.ts';
import type { Credentials } from './network/security.ts';

/** Strangers can cause warnings. */
const WARNINGS_MAX = 100;

/** Remembers why other members refuse this one. Reports each new reason as a warning. */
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
      this.#warn(`no connection to member ${event.peer}: ${reason}`);
    } else if (event.type === 'callerRefused' && event.kind === 'node')
      this.#warn(`refused a connection of member ${event.claimed}: ${event.reason}`);
  }

  /** Returns the reasons, each with the member that has it. */
  list(): readonly string[] {
    return [...this.#reasons].map(([id, reason]) => `no connection to member ${id}: ${reason}`);
  }

  isUnreachable(member: NodeId): boolean {
    return this.#tried.has(member);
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

/** Explains why a member knows no leader, and what to do. */
export function explainMissingLeader(
  { participation, confState }: RaftStatus,
  refusals: Refusals,
  restores: boolean,
): string {
  const { waiting, recovering, bootstrapMismatch, otherGroup } = participation;
  if (waiting === 'duplicate') return explainDuplicate(otherGroup);
  const refused = refusals.list().join('; ');
  const unresponsive = participation.unresponsive.filter((id) => !refused.includes(`to member ${id}:`));
  const isLost = waiting === 'dataLost';
  const reasons = [
    refused,
    bootstrapMismatch.length > 0 &&
      `${list(bootstrapMismatch)} started with another option members or restoreFrom; use the same everywhere`,
    otherGroup.length > 0 &&
      `the data of ${list(otherGroup)} belongs to another group; use another directory, or an empty one${restores ? ' without the option restoreFrom' : ''}`,
    (isLost || recovering.length > 0) &&
      `${[isLost ? 'this member' : '', recovering.length > 0 ? list(recovering) : ''].filter(Boolean).join(' and ')} lost the data, and too few others have it`,
    unresponsive.length > 0 &&
      `${waiting === 'bootstrapping' ? 'a new group starts when all members run; ' : ''}start ${list(unresponsive)}, or check the address`,
    (isLost || recovering.length > 0) &&
      unresponsive.length === 0 &&
      `if the data is lost for ever, call node.acceptDataLoss() on ${isLost ? 'a member that has data' : 'this member'}`,
    describeLostMajority(confState.voters, refusals),
    refusals.tried(),
  ];
  return ['there is no leader', ...reasons.filter(Boolean)].join('; ');
}

function describeLostMajority(voters: readonly NodeId[], refusals: Refusals): string | undefined {
  const lost = voters.filter((id) => refusals.isUnreachable(id));
  if (lost.length === 0 || 2 * lost.length < voters.length) return undefined;
  return (
    `${lost.length} of ${voters.length} voters are unreachable, so there is no majority: bring back ${list(lost)}, for example by scaling up again; ` +
    'if their directories are gone, start them with empty ones, and then call node.acceptDataLoss() on a member that has data'
  );
}

/** Returns undefined unless this member lists itself on loopback, and others elsewhere. */
export function describeLoopback(
  own: Pick<Member, 'address'>,
  members: readonly Pick<Member, 'address'>[],
): string | undefined {
  if (!isLoopback(own.address) || members.every(({ address }) => isLoopback(address))) return undefined;
  return `other hosts cannot reach this member, because its own address is ${own.address}: list it with the address that they use`;
}

export function explainDuplicate(olderGroup: readonly NodeId[]): string {
  return (
    `this member has stopped serving: it is in a second group that began with an empty directory, and the older group of ${list(olderGroup)} still exists; ` +
    'stop it, move its directory away, list all members in the option members, and start it again; the directory keeps the writes of the second group'
  );
}

export function list(ids: readonly NodeId[]): string {
  return `member ${ids.join(' and member ')}`;
}
