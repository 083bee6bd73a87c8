/** Raises an alarm while this member sees no leader. */
import type { RaftNode } from '@pact-journal/raft-core';
import type { Alarm } from '../alarms/alarms.ts';
import { section } from '../alarms/runbook.ts';

/** An election is faster than this if enough members run. In milliseconds. */
const ELECTION_MS = 10_000;

export interface Voters {
  readonly leaderId: number;
  readonly voters: readonly number[];
  /** The voters that do not respond to this member, with the addresses of their Raft ports. */
  readonly missing: readonly { readonly id: number; readonly address: string }[];
  /** The address at which the others reach this member. */
  readonly ownAddress: string;
  /** True if another cluster has taken the place of this member's: an older one, or a restored copy. */
  readonly hasGivenWay?: boolean;
}

export class LeaderWatch {
  readonly #voters: () => Voters;
  #sinceMs = Date.now();

  constructor(node: Pick<RaftNode<unknown>, 'on'>, voters: () => Voters) {
    this.#voters = voters;
    node.on('leaderChange', ({ leaderId }) => {
      if (leaderId === 0) this.#sinceMs = Date.now();
    });
  }

  /** Returns the alarm at once if too few voters respond, and otherwise if an election takes too long. */
  alarms(nowMs: number): readonly Alarm[] {
    const { leaderId, voters, missing, ownAddress, hasGivenWay = false } = this.#voters();
    // This member has not joined yet, or has stopped for good. Other alarms report that.
    if (voters.length === 0 || hasGivenWay) return [];
    const needed = Math.floor(voters.length / 2) + 1;
    const isLost = voters.length - missing.length < needed;
    if (leaderId !== 0 || (!isLost && nowMs - this.#sinceMs < ELECTION_MS)) return [];
    // Without a leader, this member cannot find out whether the others have one.
    const message = isLost
      ? `this member cannot commit: ${named(missing.map(({ id }) => id))} not respond, and ${String(needed)} of ${String(voters.length)} voters are needed: start them again. If they run, open ${missing.map(({ address }) => address).join(' and ')} in the firewall. Start with ${section('A member is cut off')}; if their data is lost, follow ${section('Most members are lost')}`
      : `this member cannot commit: the other voters respond, but it receives no messages of a leader. If they have a leader, they cannot connect to this member: open ${ownAddress} in the firewall. Otherwise, check their logs for warnings. See ${section('A member is cut off')}`;
    return [{ code: 'noLeader', message, since: new Date(this.#sinceMs) }];
  }
}

function named(ids: readonly number[]): string {
  const [last, ...others] = ids.toReversed();
  return others.length === 0
    ? `member ${String(last)} does`
    : `members ${others.toReversed().join(', ')} and ${String(last)} do`;
}
