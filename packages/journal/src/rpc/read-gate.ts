/** Holds a read until this member is as current as its client requires, and reports the position of each answer. */
import { status } from '@grpc/grpc-js';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import { RpcError, type IncomingCall } from '@pact-journal/rpc-server';
import type { LagGuard } from './lag-guard.ts';
import { answersFromJournal } from './refusals.ts';

export interface ReadGateOptions {
  readonly raft: () => {
    readonly appliedIndex: number;
    readonly leaderId: number;
    readonly groupId?: string;
    readonly participation?: { readonly otherGroup: readonly number[] };
  };
  readonly entryCount: () => number;
  readonly lag: LagGuard;
  /** Returns why this member must not answer a call from its journal, or undefined. */
  readonly refusal: (call: IncomingCall) => string | undefined;
}

/** Returns the response metadata that names the members with another journal. */
export function otherJournalMetadata(memberIds: readonly number[]): Readonly<Record<string, string>> {
  return memberIds.length === 0 ? {} : { [reads.OTHER_JOURNAL_KEY]: memberIds.join(',') };
}

export class ReadGate {
  readonly #options: ReadGateOptions;
  /** The positions of the leader's answers to forwarded calls. */
  readonly #forwarded = new WeakMap<IncomingCall, number>();

  constructor(options: ReadGateOptions) {
    this.#options = options;
  }

  /** Returns undefined if the call can be answered at once. Otherwise the promise can reject with `UNAVAILABLE`. */
  enter(call: IncomingCall): Promise<void> | undefined {
    const refusal = this.#options.refusal(call);
    if (refusal !== undefined && answersFromJournal(call.path))
      throw new RpcError(status.UNAVAILABLE, `${refusal}: use another member`, { [reads.REFUSED_KEY]: '1' });
    const mode = call.header(reads.MODE_KEY);
    if (mode === undefined) return undefined;
    if (mode !== 'local' && mode !== 'linearizable')
      throw new RpcError(status.INVALID_ARGUMENT, `metadata ${reads.MODE_KEY} must be local or linearizable`);
    const seen = seenBy(call);
    let isConfirmed = false;
    call.respondWith(() => {
      const { appliedIndex, groupId = '', leaderId, participation } = this.#options.raft();
      return {
        [reads.POSITION_KEY]: String(Math.max(appliedIndex, this.#forwarded.get(call) ?? 0)),
        ...(groupId === '' ? {} : { [reads.HISTORY_KEY]: encodeURIComponent(groupId) }),
        ...(leaderId === 0 && !isConfirmed ? { [reads.NO_LEADER_KEY]: '1' } : {}),
        ...otherJournalMetadata(participation?.otherGroup ?? []),
      };
    });
    const isEnough = (): boolean => mode === 'local' && (seen === undefined || this.#has(seen));
    if (isEnough()) return undefined;
    // A confirmed state is always enough. After a restore, the journal lacks positions that clients have seen.
    return this.#options.lag.isConfirmed(call.deadlineMs).then((confirmed) => {
      isConfirmed = confirmed;
      if (confirmed || isEnough()) return;
      const reason =
        mode === 'local'
          ? 'this member is behind what the client has seen, and cannot catch up with a majority'
          : 'no majority confirms that this member is current';
      throw new RpcError(status.UNAVAILABLE, `${reason}: try again, or use another member`, {
        [reads.REFUSED_KEY]: '1',
      });
    });
  }

  /** Call this before a refusal that a newer commit could prevent. Rejects with `UNAVAILABLE`. */
  async beforeRefusal(call: IncomingCall): Promise<void> {
    const { lag } = this.#options;
    const mode = call.header(reads.MODE_KEY);
    if (mode === 'linearizable') return;
    const wantsOwnState = mode === 'local' && seenBy(call) === undefined;
    await (wantsOwnState ? lag.catchUpIfPossible(call.deadlineMs) : lag.catchUp(call.deadlineMs));
  }

  /** Records that the leader has answered the call at this position, which this member might not have reached. */
  forwarded(call: IncomingCall, position: number): void {
    this.#forwarded.set(call, position);
  }

  #has({ index, entries }: reads.Seen): boolean {
    return this.#options.raft().appliedIndex >= index && this.#options.entryCount() >= entries;
  }
}

function seenBy(call: IncomingCall): reads.Seen | undefined {
  const text = call.header(reads.SEEN_KEY);
  if (text === undefined) return undefined;
  const seen = reads.parseSeen(text);
  if (seen !== undefined) return seen;
  throw new RpcError(status.INVALID_ARGUMENT, `metadata ${reads.SEEN_KEY} must be INDEX,ENTRIES`);
}
