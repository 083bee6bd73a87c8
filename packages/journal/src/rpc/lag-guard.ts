/** Keeps a member from refusing a request, or finding nothing to do, only because it lacks the newest commits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import type { RaftNode } from '@pact-journal/raft-core';
import { RpcError } from '@pact-journal/rpc-server';

/** How long a request waits for a majority, in milliseconds. This covers most elections. */
const CONFIRM_MS = 2_000;
/** A member that still has a leader then is only slow, and waits this much longer. */
const SLOW_MS = 3_000;
/** Requests share a confirmation for this long, so that a flood of refused ones costs the leader little. */
const COLLECT_MS = 5;
const RETRY_AFTER_MS = 1_000;

type Node = Pick<RaftNode<unknown>, 'linearizableRead' | 'on' | 'status'>;

/** All deadlines are times of performance.now. */
export class LagGuard {
  readonly #node: Node;
  #collecting: Promise<unknown> | undefined;
  #takeover: Promise<void> | undefined;

  /** `prepare` is the last step of each takeover. It must not reject. */
  constructor(node: Node, prepare: () => Promise<void> | undefined = () => undefined) {
    this.#node = node;
    const noteRole = ({ role }: { readonly role: string }): void => {
      if (role !== 'leader') return;
      this.#takeover ??= this.isConfirmed().then(async (isConfirmed) => {
        const preparing = isConfirmed ? prepare() : undefined;
        if (preparing !== undefined) await this.#inTime(preparing, Infinity);
        this.#takeover = undefined;
      });
    };
    node.on('roleChange', noteRole);
    noteRole(node.status());
  }

  /** Defined while this member is a new leader that has not applied the commits of its predecessor. Never rejects. */
  get takeover(): Promise<void> | undefined {
    return this.#takeover;
  }

  /** Resolves with true when this member has applied all earlier commits, or with false if that takes too long. */
  isConfirmed(deadlineMs = Infinity): Promise<boolean> {
    return this.#inTime(this.#node.linearizableRead(), deadlineMs);
  }

  /** Like `isConfirmed`, for requests that any client can send in large numbers. Rejects with `UNAVAILABLE`. */
  async catchUp(deadlineMs = Infinity): Promise<void> {
    this.#collecting ??= sleep(COLLECT_MS).then(() => {
      this.#collecting = undefined;
      return this.#node.linearizableRead();
    });
    if (await this.#inTime(this.#collecting, deadlineMs)) return;
    throw new RpcError(
      status.UNAVAILABLE,
      'this member may lack the commit that the request needs, and reaches no majority: try again, or use another member',
      { [RETRY_AFTER_KEY]: String(RETRY_AFTER_MS) },
    );
  }

  /** For requests that must also work without a majority. Never rejects. */
  async catchUpIfPossible(deadlineMs = Infinity): Promise<void> {
    if (this.#node.status().leaderId !== 0) await this.catchUp(deadlineMs).catch(() => undefined);
  }

  /** Leaves half of the call's time to the client, so that it can try another member. */
  #inTime(read: Promise<unknown>, deadlineMs: number): Promise<boolean> {
    const maxMs = Math.max(1, (deadlineMs - performance.now()) / 2);
    return new Promise((resolve) => {
      const finish = (isConfirmed: boolean): void => {
        clearTimeout(timer);
        resolve(isConfirmed);
      };
      let timer = setTimeout(
        () => {
          if (maxMs <= CONFIRM_MS || this.#node.status().leaderId === 0) finish(false);
          else timer = setTimeout(finish, Math.min(SLOW_MS, maxMs - CONFIRM_MS), false);
        },
        Math.min(CONFIRM_MS, maxMs),
      );
      read.then(
        () => finish(true),
        () => finish(false),
      );
    });
  }
}
