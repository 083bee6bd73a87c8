import type { LogIndex, NodeId, Role, Term } from '../core/types.ts';
import type { RaftError } from './errors.ts';
import type { Clock, Member, StoredSnapshot } from './interfaces.ts';
import type { Participation } from './handshake/participation.ts';

/** Events of a {@link RaftNode} by name. Listeners run synchronously, in the order in which they were added. */
export interface RaftEvents {
  /** The leader changed. `leaderId` is 0 if no leader is known. */
  leaderChange: { readonly leaderId: NodeId; readonly leader: Member | undefined; readonly term: Term };
  /** The role of this node changed. A leader that stops or fails becomes a follower. For a leader's work, use {@link RaftNode.whileLeading}. */
  roleChange: { readonly role: Role; readonly previous: Role; readonly term: Term };
  /** A membership change was applied on this node. */
  membershipChange: { readonly index: LogIndex; readonly members: readonly MemberRole[] };
  /** `status().participation` changed. */
  participationChange: Participation;
  /** Entries `[fromIndex, toIndex]` were applied to the state machine. */
  applied: { readonly fromIndex: LogIndex; readonly toIndex: LogIndex };
  /** A snapshot of the local state machine is durable. */
  snapshotSaved: { readonly snapshot: StoredSnapshot; readonly durationMs: number };
  /** A snapshot from another member has replaced the local state. */
  snapshotInstalled: { readonly snapshot: StoredSnapshot };
  /**
   * A problem has begun. It is reported once, and {@link RaftNode.health} lists it for as long as it lasts. The first listener also
   * gets the problems that already exist.
   */
  warning: { readonly message: string };
  /**
   * Another member has a different state than this node after the same entries. Emitted once until they are equal again.
   * Nodes compare their states after a start or an election, and every 60 election timeouts. They only do so with a listener for
   * this event or for `warning`, or after a call of `health`.
   */
  stateDiffers: { readonly member: NodeId; readonly index: LogIndex };
  /**
   * The state needs attention: a snapshot of it fails, or it lacks a field of a small machine's initial state. The node keeps
   * running. Without a listener for this event or for `warning`, the message becomes a warning of the process.
   */
  stateWarning: { readonly message: string };
  /**
   * This instance has stopped because of an error. Emitted once, after the `roleChange` of a leader. Without a
   * listener, the error is thrown as an uncaught exception, which ends the process.
   */
  fatal: { readonly error: RaftError };
  /** Metric: one append is durable. It merged `requests` write requests with `entries` entries. */
  appendDurable: {
    readonly durationMs: number;
    readonly entries: number;
    readonly bytes: number;
    readonly requests: number;
  };
  /** Metric: the time from `propose` until the proposal was applied on this node. */
  proposalApplied: { readonly durationMs: number };
  /** The transfer of a snapshot from another member started, failed or completed. */
  snapshotTransfer: {
    readonly from: NodeId;
    readonly index: LogIndex;
    readonly phase: 'started' | 'failed' | 'received';
    readonly error?: unknown;
    /**
     * Set at `started` if the leader no longer has the log after the snapshot that this node has just received: the index of
     * that snapshot. If this repeats, raise `logRetentionMaxEntries` and `logRetentionBytes`.
     */
    readonly skipsFrom?: LogIndex;
  };
  /** The local disk has not responded for `stalledMs`, so this leader transfers its leadership to `transferee`. */
  diskStalled: { readonly stalledMs: number; readonly transferee: NodeId };
}

/** The role of a member in a configuration. */
export type MembershipRole = 'voter' | 'learner' | 'outgoing' | 'incoming' | 'demoting';

/**
 * A member with its role in the current configuration. In a joint configuration, `incoming` votes only in the new half
 * and `outgoing` only in the old half. A `demoting` voter becomes a learner when the joint configuration ends.
 */
export interface MemberRole extends Member {
  /** Its role in the configuration. */
  readonly role: MembershipRole;
}

/** The name of an event. */
export type RaftEventName = keyof RaftEvents;
/** A listener; see {@link RaftNode.on}. */
export type RaftEventListener<Name extends RaftEventName> = (event: RaftEvents[Name]) => void;

type ListenerSets = { [Name in RaftEventName]?: Set<RaftEventListener<Name>> };

/** Typed listeners. An error that a listener throws becomes an uncaught exception and does not affect the node. */
export class RaftEventEmitter {
  readonly #listeners: ListenerSets = {};
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  on<Name extends RaftEventName>(name: Name, listener: RaftEventListener<Name>): void {
    const known: Set<RaftEventListener<Name>> | undefined = this.#listeners[name];
    if (known !== undefined) {
      known.add(listener);
      return;
    }
    const created: ListenerSets[Name] = new Set<RaftEventListener<Name>>([listener]) as ListenerSets[Name];
    this.#listeners[name] = created;
  }

  off<Name extends RaftEventName>(name: Name, listener: RaftEventListener<Name>): void {
    this.#listeners[name]?.delete(listener);
  }

  /** Returns true if the event has a listener. */
  has(name: RaftEventName): boolean {
    const listeners = this.#listeners[name];
    return listeners !== undefined && listeners.size > 0;
  }

  /** Emits `fatal`. Without a listener the error becomes an uncaught exception, like Node's `error` event. */
  emitFatal(error: RaftError): void {
    if (this.has('fatal')) this.emit('fatal', { error });
    else this.#throwLater(error);
  }

  /** Emits `warning`. Without a listener the message becomes a warning of the process. */
  emitWarning(message: string): void {
    if (this.has('warning')) return this.emit('warning', { message });
    const runtime = globalThis as { process?: { emitWarning?(message: string, type: string): void } };
    runtime.process?.emitWarning?.(message, 'RaftWarning');
  }

  emit<Name extends RaftEventName>(name: Name, event: RaftEvents[Name]): void {
    const listeners: Set<RaftEventListener<Name>> | undefined = this.#listeners[name];
    if (listeners === undefined) return;
    for (const listener of listeners) {
      try {
        listener(event);
      } catch (error) {
        this.#throwLater(error);
      }
    }
  }

  #throwLater(error: unknown): void {
    this.#clock.defer(() => {
      throw error;
    });
  }
}
