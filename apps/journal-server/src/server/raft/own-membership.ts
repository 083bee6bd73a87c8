/**
 * Tracks whether this member is still in the cluster. A removed member receives no commits, so it must not boot compute
 * nodes. It finds its removal in its own log, or gets it from another member.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandResult } from '@pact-journal/journal-state';
import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import { replaceFileSync } from '@pact-journal/utilities/internal/system';
import type { Logger } from '../lifecycle/log.ts';

/** The parts of a Raft node that this file uses. */
export interface WatchedMember extends Pick<RaftNode<CommandResult>, 'id' | 'on'> {
  status(): { readonly appliedIndex: number; readonly members: readonly { readonly id: NodeId }[] };
}

/** Called when this member leaves the cluster or joins it again. */
export interface MembershipListener {
  readonly onRemoved: () => void;
  readonly onReadmitted: () => void;
}

export type MembershipState = 'joining' | 'member' | 'removed';

export interface OwnMembershipOptions {
  readonly node: WatchedMember;
  /** The removal is stored here for the next start. */
  readonly dataDir: string;
  /** True if this member requests to join a cluster. */
  readonly isJoining: boolean;
  readonly log: Pick<Logger, 'warn'>;
}

export class OwnMembership {
  readonly #node: WatchedMember;
  readonly #path: string;
  readonly #log: Pick<Logger, 'warn'>;
  #state: MembershipState;
  /** This member was not in the cluster at this log index. */
  #removedAt: number;
  #listener: MembershipListener | undefined;

  constructor({ node, dataDir, isJoining, log }: OwnMembershipOptions) {
    this.#node = node;
    this.#log = log;
    this.#path = join(dataDir, 'removed.json');
    const { members, appliedIndex } = node.status();
    this.#removedAt = Math.max(appliedIndex, this.#remembered());
    if (this.#includesThisNode(members)) this.#state = this.#removedAt > appliedIndex ? 'removed' : 'member';
    else this.#state = isJoining ? 'joining' : 'removed';
    if (this.#state === 'member') this.#forget();
    node.on('membershipChange', (change) => {
      if (this.#includesThisNode(change.members)) this.#added(change.index);
      else this.removed(change.index);
    });
  }

  get state(): MembershipState {
    return this.#state;
  }

  /** The reason why this member must not boot compute nodes, or undefined. */
  get refusal(): string | undefined {
    const member = `member ${String(this.#node.id)}`;
    if (this.#state === 'removed') return `${member} was removed from the cluster`;
    return this.#state === 'joining' ? `${member} has not joined the cluster yet` : undefined;
  }

  /** Sets the only listener. Calls it at once if this member was removed earlier. */
  listen(listener: MembershipListener): void {
    this.#listener = listener;
    if (this.#state === 'removed') listener.onRemoved();
  }

  /** Call it if another member reports that this one was removed before a log index. */
  removed(index: number): void {
    if (this.#state !== 'member') return;
    this.#state = 'removed';
    this.#removedAt = index;
    this.#remember(index);
    this.#listener?.onRemoved();
  }

  #added(index: number): void {
    // The log can repeat changes from before the removal.
    if (this.#state === 'removed' && index <= this.#removedAt) return;
    const wasRemoved = this.#state === 'removed';
    this.#state = 'member';
    this.#forget();
    if (wasRemoved) this.#listener?.onReadmitted();
  }

  #includesThisNode(members: readonly { readonly id: NodeId }[]): boolean {
    return members.some(({ id }) => id === this.#node.id);
  }

  #remember(index: number): void {
    try {
      replaceFileSync(this.#path, `${JSON.stringify({ node_id: this.#node.id, index })}\n`);
    } catch (error) {
      this.#log.warn(
        { err: error },
        'cannot store the removal of this member: after a restart, it must get it from another member',
      );
    }
  }

  #forget(): void {
    rmSync(this.#path, { force: true });
  }

  /** Returns the log index of the stored removal, or 0. */
  #remembered(): number {
    try {
      const mark = JSON.parse(readFileSync(this.#path, 'utf8')) as { node_id?: unknown; index?: unknown };
      return mark.node_id === this.#node.id && typeof mark.index === 'number' ? mark.index : 0;
    } catch {
      return 0; // The file is missing or damaged. Another member reports the removal again.
    }
  }
}
