import { isLocalTarget } from '../../core/message.ts';
import { NO_NODE } from '../../core/types.ts';
import type { LogIndex, Message, NodeId } from '../../core/types.ts';
import type { Member, StoredSnapshot, Transport } from '../interfaces.ts';
import { CommitIndexBatcher } from './commit-index-batcher.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import { RecentSnapshots } from '../storage/recent-snapshots.ts';

type OutboxOptions = Pick<
  ResolvedNodeOptions<never>,
  'id' | 'transport' | 'snapshotStore' | 'initialPeers' | 'bootstrap' | 'clock' | 'commitIndexDelayMs'
>;

/** Sends messages to the peers through the transport, grouped by peer and in order. */
export class Outbox {
  readonly #self: NodeId;
  readonly #transport: Transport;
  readonly #initialPeers: readonly Member[];
  /** Members reported by others, until this node applies the change that adds them. */
  readonly #reportedPeers = new Map<NodeId, Member>();
  /** The ids of all peers that the transport has. */
  #known: ReadonlySet<NodeId> = new Set();
  readonly #snapshots: RecentSnapshots;
  readonly commitBatcher: CommitIndexBatcher;
  readonly #moved = new Map<NodeId, { readonly member: Member; readonly remembered: Member }>();

  constructor({
    id,
    transport,
    snapshotStore,
    initialPeers = [],
    bootstrap,
    clock,
    commitIndexDelayMs,
  }: OutboxOptions) {
    this.#self = id;
    this.#transport = transport;
    this.#initialPeers = [...initialPeers, ...(bootstrap?.members ?? [])];
    this.#snapshots = new RecentSnapshots(snapshotStore);
    this.commitBatcher = new CommitIndexBatcher(clock, commitIndexDelayMs, (notice) => {
      transport.send(notice.to, [notice]);
    });
  }

  /** Sends the messages for other nodes and ignores the rest. */
  send(messages: readonly Message[]): void {
    let byPeer: Map<NodeId, Message[]> | undefined;
    for (const message of messages) {
      const { to } = message;
      if (isLocalTarget(to) || to === this.#self || to === NO_NODE || this.commitBatcher.holds(message))
        continue;
      byPeer ??= new Map<NodeId, Message[]>();
      const queued = byPeer.get(message.to);
      if (queued === undefined) byPeer.set(message.to, [message]);
      else queued.push(message);
      if (message.type === 'MsgSnap') this.#snapshots.remember();
    }
    if (byPeer === undefined) return;
    for (const [peer, queued] of byPeer) this.#transport.send(peer, queued);
  }

  /** Sets the members as of the last applied change. Until this node is one of them, the initial peers are added. */
  setMembers(members: readonly Member[]): void {
    const joined = members.some((member) => member.id === this.#self);
    const beforehand = new Map(this.#initialPeers.map((peer) => [peer.id, peer]));
    const known = new Map([...(joined ? [] : beforehand), ...this.#reportedPeers]);
    for (const member of members) {
      const moved = this.#moved.get(member.id);
      const present = moved?.remembered === member ? moved.member : member;
      known.set(member.id, present.address === '' ? (beforehand.get(member.id) ?? present) : present);
      this.#reportedPeers.delete(member.id);
    }
    known.delete(this.#self);
    // A removed member needs the commit index to learn about its removal.
    this.commitBatcher.flush();
    this.#transport.setPeers([...known.values()]);
    this.#known = new Set(known.keys());
  }

  /** Uses a member's new address until the group's entry for it changes. */
  moved(member: Member, remembered: Member, members: readonly Member[]): void {
    this.#moved.set(member.id, { member, remembered });
    this.setMembers(members);
  }

  /** Adds peers that the transport does not have yet. */
  learned(peers: readonly Member[], members: readonly Member[]): void {
    const more = peers.filter(
      ({ id, address }) => !this.#known.has(id) && id !== this.#self && address !== '',
    );
    if (more.length === 0) return;
    for (const peer of more) this.#reportedPeers.set(peer.id, peer);
    this.setMembers(members);
  }

  stop(): void {
    this.commitBatcher.stop();
  }

  /** Returns the newest snapshot, for a peer that will request it. */
  offerSnapshot(): StoredSnapshot | undefined {
    return this.#snapshots.remember();
  }

  /** Stops offering the snapshots with a file that cannot be read. Returns true if the newest one has it. */
  withdrawSnapshots(sha256: string): boolean {
    return this.#snapshots.withdraw(sha256);
  }

  /** Returns the snapshot that was offered to a peer at `index`. */
  describeSnapshot(index: LogIndex): StoredSnapshot | undefined {
    return this.#snapshots.find(index);
  }
}
