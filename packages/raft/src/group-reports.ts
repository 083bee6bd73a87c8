import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import type { CheckedOptions } from './options.ts';

/** An election takes one to two seconds. */
const LEADERLESS_MAX_MS = 5_000;

/** Lets a client report once per outage that the group has no leader. */
export class OutageReport {
  readonly #explain: () => string;
  readonly #warn: (message: string) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(explain: () => string, warn: (message: string) => void) {
    this.#explain = explain;
    this.#warn = warn;
  }

  /** Call it when this process has learned whether there is a leader, and with true when it stops. */
  note(hasLeader: boolean): void {
    if (hasLeader) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      return;
    }
    this.#timer ??= setTimeout(() => {
      this.#warn(`all calls have been waiting for ${LEADERLESS_MAX_MS / 1000} seconds: ${this.#explain()}`);
    }, LEADERLESS_MAX_MS).unref();
  }
}

/** Reports why a member needs a second snapshot. */
export function reportSkips(
  node: Pick<RaftNode<unknown>, 'id' | 'on'>,
  warn: (message: string) => void,
): void {
  node.on('snapshotTransfer', ({ from, index, skipsFrom }) => {
    if (skipsFrom !== undefined)
      warn(
        `member ${node.id} skips to the snapshot of entry ${index}, because member ${from} no longer has the log after entry ${skipsFrom}; if this repeats, raise logRetentionMaxEntries and logRetentionBytes in nodeOptions`,
      );
  });
}

/** Reports each new member. */
export function reportMembers(
  node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>,
  { members: configured, replicas }: Pick<CheckedOptions, 'members' | 'replicas'>,
  warn: (message: string) => void,
): void {
  const { members: atStart, lastIndex } = node.status();
  const isConfigured = (id: NodeId): boolean =>
    replicas !== undefined || configured.some((member) => member.id === id);
  let known = new Set(atStart.map(({ id }) => id));
  node.on('membershipChange', ({ index, members }) => {
    // The first members that a node gets are the founders, or those that it joins.
    const isNews = index > lastIndex && known.size > 0;
    for (const { id, address } of members) {
      if (!isNews || known.has(id) || id === node.id) continue;
      const remark = isConfigured(id) ? '' : '; it is not in the option members of this process';
      warn(`member ${id} at ${address} has joined the group${remark}`);
    }
    known = new Set(members.map(({ id }) => id));
  });
}
