import type { SecureContextOptions } from 'node:tls';
import type {
  LogIndex,
  Member,
  Message,
  NodeId,
  SnapshotSource,
  StoredSnapshot,
  Term,
  Transport,
  TransportHandler,
} from '@pact-journal/raft-core';
import type { RefusalReason } from './codec/decode.ts';
import { controlTypes } from './codec/types.ts';
import { isRaftGrpcError, RaftGrpcError } from './errors.ts';
import { featuresOf } from './features.ts';
import { Lane as WireLane } from './gen/raft/v1/raft.ts';
import type { Hello } from './gen/raft/v1/raft.ts';
import { OutsiderHellos } from './inbound/outsider-hellos.ts';
import type { CallerRefusal } from './inbound/caller-refusal.ts';
import { ConnectedCallers } from './inbound/connected-callers.ts';
import { findVersionMismatch } from './inbound/version-rule.ts';
import { listen } from './inbound/server.ts';
import type { PeerServer } from './inbound/server.ts';
import type { InboundHost } from './inbound/host.ts';
import { resolveOptions } from './options.ts';
import type { GrpcTransportOptions, ResolvedTransportOptions } from './options.ts';
import { helloFrom, openClient } from './outbound/calling.ts';
import { PeerLink } from './outbound/peer-link.ts';
import { directAddress, PeerRoute } from './outbound/peer-route.ts';
import { fetchSnapshot } from './outbound/snapshot-client.ts';
import type { CallerRefusalCounts, GrpcPeerStats, RefusalCounts } from './stats.ts';
import { hasEnded, isDirect, LAST_MESSAGES_MS_MAX } from './outbound/end-probe.ts';

/** The size that raft-core counts for the smallest entry. */
const ENTRY_SIZE_BYTES_MIN = 4;

/** Limit on remembered addresses of callers that are not members yet. No group is that large. */
const LEARNED_MAX = 256;

/**
 * The gRPC connections of a Raft node. Each peer has one connection for entries and one for heartbeats, votes and
 * reads, so that entries do not delay them. A third one exists while a snapshot is fetched. Each direction has separate
 * streams.
 *
 * Messages are dropped and counted if a peer cannot be reached or its queue is full. They are never changed, or
 * reordered within a connection.
 */
export class GrpcTransport implements Transport {
  readonly #options: ResolvedTransportOptions;
  readonly #links = new Map<NodeId, PeerLink>();
  /** The addresses that callers sent. Used for members that `setPeers` has not named yet. */
  readonly #learnedAddresses = new Map<NodeId, string>();
  /** The IP address from which each peer has last called, with the port on which it listens. */
  readonly #calledFrom = new Map<NodeId, string | undefined>();
  /** The `maxEntryBytes` of each member that has sent it. */
  readonly #entryLimits = new Map<NodeId, number>();
  readonly #refusedMessages = new Map<RefusalReason, number>();
  readonly #refusedCallers = new Map<CallerRefusal, number>();
  readonly #callers = new ConnectedCallers();
  #named: readonly Member[] = [];
  #handler: TransportHandler | undefined;
  #server: PeerServer | undefined;
  #port: number | undefined;
  /** Sends the time of day to all peers. */
  #timeOfDay: NodeJS.Timeout | undefined;
  #snapshotReads = 0;
  #stopped: Promise<void> | undefined;
  #maxEntryBytes: number;

  /** Throws `invalidOption`. */
  constructor(options: GrpcTransportOptions | (Omit<GrpcTransportOptions, 'id'> & { readonly id: number })) {
    this.#options = resolveOptions(options as GrpcTransportOptions);
    this.#maxEntryBytes = this.#options.limits.maxEntryBytes;
  }

  /** The lowest `maxEntryBytes` of this node and the members that have sent theirs. */
  get maxEntryBytes(): number {
    return this.#maxEntryBytes;
  }

  /** The largest entries of an append message that always fit into a frame, in bytes. */
  get maxMessageBytes(): number {
    const { maxFrameBytes, maxEntries } = this.#options.limits;
    return Math.min(Math.floor(maxFrameBytes / 2), maxEntries * ENTRY_SIZE_BYTES_MIN);
  }

  /** The port of the listener. Undefined before `start`. */
  get boundPort(): number | undefined {
    return this.#port;
  }

  /** The address at which peers reach this node. Throws `stopped` before `start`. */
  get address(): string {
    if (this.#options.advertise !== undefined) return this.#options.advertise;
    if (this.#port === undefined)
      throw new RaftGrpcError('stopped', 'the address is unknown before the transport has started');
    const { listen: address } = this.#options;
    return `${address.slice(0, address.lastIndexOf(':'))}:${this.#port}`;
  }

  /** The number of refused messages since the start, per reason. */
  get refusedMessages(): RefusalCounts {
    return Object.fromEntries(this.#refusedMessages);
  }

  /** The number of refused callers since the start, per reason. */
  get refusedCallers(): CallerRefusalCounts {
    return Object.fromEntries(this.#refusedCallers);
  }

  /** Uses these certificates for new incoming connections. Call it after `start`, and only with `serverTls`. */
  renewTls(context: SecureContextOptions): void {
    this.#server?.renewTls(context);
  }

  /** Listens, and connects to the peers of `setPeers`. Fails with `addressInUse` or `listenFailed`. */
  async start(handler: TransportHandler): Promise<void> {
    if (this.#handler !== undefined || this.#stopped !== undefined) {
      throw new RaftGrpcError('stopped', 'a transport can be started only once: create a new one');
    }
    this.#handler = handler;
    const server = await listen(this.#inboundHost(handler));
    if (this.#stopped !== undefined) {
      server.shutDown();
      throw new RaftGrpcError('stopped', 'the transport was stopped while it started');
    }
    this.#server = server;
    this.#port = server.port;
    this.setPeers(this.#named);
    if (this.#options.timeOfDayMs === undefined) return;
    this.#timeOfDay = setInterval(() => {
      for (const link of this.#links.values()) link.control.repeatHello();
    }, this.#options.timings.timeOfDayIntervalMs).unref();
  }

  setPeers(peers: readonly Member[]): void {
    this.#named = peers.filter((peer) => peer.id !== this.#options.id);
    this.#updateEntryLimit();
    if (this.#server === undefined) return;
    const wanted = new Map(this.#named.map((peer) => [peer.id, peer.address]));
    for (const [id, link] of this.#links) {
      const address = wanted.get(id);
      if (address === link.address) continue;
      // A removed member still gets the queued messages. They may contain its removal.
      this.#links.delete(id);
      this.#learnedAddresses.delete(id);
      void link.close();
    }
    for (const [id, address] of wanted) this.#link(id, address);
  }

  send(to: NodeId, messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const link = this.#linkTo(to);
    if (link === undefined) return;
    const refusal = link.features && this.#options.features?.refusal(to, link.features);
    if (refusal !== undefined) for (const lane of [link.control, link.bulk]) lane.refuse(refusal);
    const control = messages.filter(({ type }) => controlTypes.has(type));
    if (control.length > 0) link.control.send(control);
    if (control.length === messages.length) return;
    link.bulk.send(control.length === 0 ? messages : messages.filter(({ type }) => !controlTypes.has(type)));
  }

  /** Fails with `unknownPeer`, `snapshotNotFound`, `refused`, `unavailable`, `malformed`, `aborted` or `stopped`. */
  async fetchSnapshot(
    from: NodeId,
    index: LogIndex,
    term: Term,
    signal: AbortSignal,
  ): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource }> {
    const link = this.#linkTo(from);
    if (link === undefined) {
      const doing = `fetching the snapshot at index ${index} from node ${from}`;
      throw this.#server === undefined
        ? new RaftGrpcError('stopped', `${doing}: the transport is not running`)
        : new RaftGrpcError('unknownPeer', `${doing}: its address is unknown`);
    }
    const host = {
      timings: this.#options.timings,
      hello: () => this.#hello(from, WireLane.UNSPECIFIED),
      client: () => link.callClient().client,
    };
    return await fetchSnapshot(host, from, index, term, signal);
  }

  /**
   * Sends a request to the program of another member, which answers it with its option `answerCall`. Fails with
   * `refused` if that program fails, or with `unknownPeer`, `unavailable` or `stopped`.
   */
  async call(to: NodeId, data: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const doing = `calling node ${to}`;
    const link = this.#linkTo(to);
    if (link === undefined) {
      throw this.#server === undefined
        ? new RaftGrpcError('stopped', `${doing}: the transport is not running`)
        : new RaftGrpcError('unknownPeer', `${doing}: its address is unknown`);
    }
    const request = { hello: this.#hello(to, WireLane.UNSPECIFIED), data: Buffer.from(data) };
    try {
      return await link.callClient().call(request, timeoutMs, doing);
    } catch (error) {
      if (isRaftGrpcError(error, 'unavailable')) link.closeCalls();
      throw error;
    }
  }

  stats(peer: NodeId): GrpcPeerStats | undefined {
    return this.#links.get(peer)?.stats();
  }

  /** Sends queued messages for at most `drainMs`, then closes all connections. Later calls return the same promise. */
  stop(): Promise<void> {
    this.#stopped ??= this.#shutDown();
    return this.#stopped;
  }

  async #shutDown(): Promise<void> {
    clearInterval(this.#timeOfDay);
    const server = this.#server;
    this.#server = undefined;
    const links = [...this.#links.values()];
    this.#links.clear();
    await Promise.all(links.map((link) => link.close()));
    server?.shutDown();
  }

  #linkTo(peer: NodeId): PeerLink | undefined {
    const link = this.#links.get(peer);
    if (link !== undefined || this.#server === undefined) return link;
    const learned = this.#learnedAddresses.get(peer);
    return learned === undefined ? undefined : this.#link(peer, learned);
  }

  #link(peer: NodeId, address: string): PeerLink {
    const existing = this.#links.get(peer);
    if (existing !== undefined) return existing;
    const other = this.#options.otherAddressOf?.(peer) ?? address;
    const route = new PeerRoute([address, other], () => this.#calledFrom.get(peer));
    /** Where the peer's process listens, while the control lane is connected there without a proxy. */
    let listener: Promise<string | undefined> | undefined;
    const link: PeerLink = new PeerLink(peer, address, {
      limits: this.#options.limits,
      timings: this.#options.timings,
      open: () => openClient(this.#options, { id: peer, address: route.address }, route.direct),
      hello: (lane) => this.#hello(peer, lane === 'control' ? WireLane.CONTROL : WireLane.BULK),
      check: (answer) =>
        findVersionMismatch(this.#hello(peer, WireLane.UNSPECIFIED), answer) ??
        this.#options.features?.refusal(peer, featuresOf(answer)),
      connected: (lane, answer, socket) => {
        if (lane === 'control') {
          route.connected(socket);
          listener = isDirect(socket, answer).then((is) => (is ? socket : undefined));
        }
        this.#options.onEvent?.({ type: 'connected', peer, lane, address: route.address });
        if (answer.hello !== undefined) this.#handshakeDone(peer, answer.hello);
      },
      disconnected: (lane, reason, retryInMs, refused) => {
        const failure = { peer, lane, address: route.address, reason, retryInMs, refused };
        this.#options.onEvent?.({ type: 'disconnected', ...failure });
        this.#reportUnreachable(peer);
        if (lane !== 'control') return;
        void listener?.then((known) => this.#reportIfEnded(peer, known));
        listener = undefined;
        route.failed();
        if (route.hasAlternatives) link.closeCalls();
      },
      lost: () => this.#reportUnreachable(peer),
    });
    this.#links.set(peer, link);
    link.connect();
    return link;
  }

  /** Uses the lowest limit of all members, because each of them must be able to receive every entry. */
  #updateEntryLimit(): void {
    const limits = this.#named.map(({ id }) => this.#entryLimits.get(id) ?? Infinity);
    this.#maxEntryBytes = Math.min(this.#options.limits.maxEntryBytes, ...limits);
  }

  #handshakeDone(peer: NodeId, hello: Hello): void {
    const { softwareVersion, timeMs, maxEntryBytes } = hello;
    this.#entryLimits.set(peer, maxEntryBytes);
    this.#updateEntryLimit();
    const link = this.#links.get(peer);
    if (link !== undefined) {
      link.softwareVersion = softwareVersion;
      link.features = featuresOf(hello);
    }
    this.#peerTime(peer, timeMs);
  }

  #peerTime(peer: NodeId, timeMs: number): void {
    if (timeMs > 0) this.#options.onEvent?.({ type: 'peerTime', peer, timeMs });
  }

  /** Reports in a microtask, because `send` must not call the handler. */
  #reportUnreachable(peer: NodeId): void {
    queueMicrotask(() => {
      if (this.#server !== undefined) this.#handler?.unreachable(peer);
    });
  }

  /** As long as a stream from the peer is open, either it runs, or its last messages have not been read. */
  async #reportIfEnded(peer: NodeId, listener: string | undefined): Promise<void> {
    if (listener === undefined) return;
    await this.#callers.untilGone(peer, LAST_MESSAGES_MS_MAX);
    const isSilent = (): boolean => this.#server !== undefined && !this.#callers.has(peer);
    if (await hasEnded(listener, isSilent)) this.#handler?.unreachable(peer, 'ended');
  }

  #hello(to: NodeId, lane: Hello['lane']): Hello {
    return helloFrom(this.#options, { to, lane, address: this.address });
  }

  #inboundHost(handler: TransportHandler): InboundHost {
    return {
      options: this.#options,
      outsiders: new OutsiderHellos((peer) => this.#named.some(({ id }) => id === peer)),
      callers: this.#callers,
      hello: () => ({ ...this.#hello(this.#options.id, WireLane.UNSPECIFIED), toNodeId: 0 }),
      receive: (from, messages) => {
        if (this.#server !== undefined) handler.receive(from, messages);
      },
      peerCalled: (peer, hello, socket) => {
        const hasRoom = this.#learnedAddresses.has(peer) || this.#learnedAddresses.size < LEARNED_MAX;
        if (hello.address !== '' && hasRoom) this.#learnedAddresses.set(peer, hello.address);
        if (this.#options.remembersCallers === true && hasRoom)
          this.#calledFrom.set(peer, directAddress(socket, hello.address));
        this.#handshakeDone(peer, hello);
        this.#links.get(peer)?.connect();
      },
      peerTime: (peer, timeMs) => {
        this.#peerTime(peer, timeMs);
      },
      storage: handler,
      beginSnapshotRead: () => {
        if (this.#snapshotReads >= this.#options.limits.maxSnapshotReads) return false;
        this.#snapshotReads += 1;
        return true;
      },
      endSnapshotRead: () => {
        this.#snapshotReads -= 1;
      },
      callerRefused: (from, claimed, kind, reason) => {
        count(this.#refusedCallers, kind);
        this.#options.onEvent?.({ type: 'callerRefused', from, claimed, kind, reason });
      },
      messageRefused: (peer, reason) => {
        count(this.#refusedMessages, reason);
        this.#options.onEvent?.({ type: 'messageRefused', peer, reason });
      },
    };
  }
}

function count<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
