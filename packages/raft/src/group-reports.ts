import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import { describeFailure } from './calls/waiting.ts';
import type { CheckedOptions } from './options.ts';

/** An election takes one to two seconds. */
const LEADERLESS_MAX_MS = 5_000;

/** Reports once per outage that the group has no leader. */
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

/**
 * Reports why a snapshot cannot be copied, once per transfer, and why a second one is needed. Returns a function that
 * describes the present transfer, or returns undefined if there is none.
 */
export function reportTransfers(
  node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>,
  warn: (message: string) => void,
): () => string | undefined {
  let transfer: { readonly index: number; readonly text: string; readonly hasFailed: boolean } | undefined;
  node.on('snapshotTransfer', ({ from, index, phase, error, skipsFrom }) => {
    if (skipsFrom !== undefined)
      warn(
        `member ${node.id} skips to the snapshot of entry ${index}, because member ${from} no longer has the log after entry ${skipsFrom}; if this repeats, raise logRetentionMaxEntries and logRetentionBytes in nodeOptions`,
      );
    const hasFailed = phase === 'failed';
    const text = hasFailed
      ? `member ${node.id} is behind, and cannot copy the snapshot of member ${from} yet: ${describeFailure(error)}`
      : `member ${node.id} is behind, and copies the snapshot of member ${from}`;
    const { lifecycle, commitIndex } = node.status();
    if (hasFailed && transfer?.hasFailed !== true && lifecycle === 'running' && commitIndex < index)
      warn(text);
    transfer = { index, text, hasFailed };
  });
  return () =>
    transfer !== undefined && node.status().appliedIndex < transfer.index ? transfer.text : undefined;
}

/** Reports each member whose state differs from this one. */
export function reportDifferences(
  node: Pick<RaftNode<unknown>, 'id' | 'on'>,
  isCertain: boolean,
  warn: (message: string) => void,
): void {
  const repair = 'stop the member that is wrong, move its data away, and start it again';
  const doubt = isCertain
    ? ''
    : '; if equal states can have different snapshots, add the method stateDigest instead';
  node.on('stateDiffers', ({ member, index }) => {
    warn(`the state of member ${member} differs from member ${node.id} at entry ${index}: ${repair}${doubt}`);
  });
}

/** Reports each new member, and a group that cannot lose any of its two voters. */
export function reportMembers(
  node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>,
  { members: configured, replicas }: Pick<CheckedOptions, 'members' | 'replicas'>,
  warn: (message: string) => void,
): void {
  const { members: atStart, lastIndex } = node.status();
  const isConfigured = (id: NodeId): boolean =>
    replicas !== undefined || configured.some((member) => member.id === id);
  let known = new Set(atStart.map(({ id }) => id));
  let voters = 0;
  const countVoters = (count: number): void => {
    if (count === 2 && voters !== 2)
      warn('the group has two voting members, so it stops if either of them does; use one or three');
    voters = count;
  };
  countVoters(configured.length);
  node.on('membershipChange', ({ index, members }) => {
    // The first members that a node gets are the founders, or those that it joins.
    const isNews = index > lastIndex && known.size > 0;
    for (const { id, address } of members) {
      if (!isNews || known.has(id) || id === node.id) continue;
      const remark = isConfigured(id) ? '' : '; it is not in the option members of this process';
      warn(`member ${id} at ${address} has joined the group${remark}`);
    }
    known = new Set(members.map(({ id }) => id));
    countVoters(members.filter(({ role }) => role !== 'learner').length);
  });
}
