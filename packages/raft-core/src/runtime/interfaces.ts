/**
 * The interfaces that a {@link RaftNode} is built from. Implement them to run Raft on your own disk, network and state
 * machine. `@pact-journal/raft-core/testing` has in-memory implementations and conformance suites.
 */
import type {
  ConfState,
  Entry,
  HardState,
  LogIndex,
  Message,
  NodeId,
  SnapshotMetadata,
  Term,
} from '../core/types.ts';

/** A member of the group. */
export interface Member {
  /** The node id. It is never reused after the member is removed. */
  readonly id: NodeId;
  /** The address where its Transport listens, for example `10.0.0.1:9444`. raft-core does not interpret it. */
  readonly address: string;
  /** Application data about the member, for example its client address. At most 4 KiB in total. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** The core's snapshot metadata, and the members with their addresses. */
export interface SnapshotMeta extends SnapshotMetadata {
  /** All members as of `index`, sorted by id. */
  readonly members: readonly Member[];
  /**
   * Random id of the group, chosen when it was bootstrapped. Members with another id are rejected. Empty for restored
   * data that belongs to no group yet. Undefined if the snapshot was stored without it: the node then accepts
   * members of every group.
   */
  readonly groupId?: string;
  /** For restored data that replaces its old group: the id of that group. Its members then refuse to start. */
  readonly replacedGroupId?: string;
  /** Members that replaced the group of this node. It then refuses to start. */
  readonly replacedBy?: readonly NodeId[];
  /** Members of an older group that this node's group duplicates. The node then never participates again. */
  readonly duplicateOf?: readonly NodeId[];
}

// ---------------------------------------------------------------------------------------------------------------
// LogStore

/** The state of a LogStore after `open`. */
export interface LogStoreState {
  /** The persisted term, vote and commit index. `commit` may lag behind, but must not exceed `lastIndex`. */
  readonly hardState: HardState;
  /** Index of the last compacted entry; 0 if nothing was compacted. */
  readonly compactedIndex: LogIndex;
  /** Term of the entry at `compactedIndex`. */
  readonly compactedTerm: Term;
  /** Index of the last entry; `compactedIndex` if the log is empty. */
  readonly lastIndex: LogIndex;
}

/** The content of one append. */
export interface LogAppend {
  /** Contiguous entries. If the log already has the first index, they replace that entry and all after it. */
  readonly entries: readonly Entry[];
  /** Present if term, vote or commit index changed. Term and vote must be durable; the commit index need not be. */
  readonly hardState: HardState | undefined;
  /** False if only the commit index changed. Then no fsync is needed. */
  readonly mustSync: boolean;
}

/**
 * Stores the log and the vote. `append`, `compact` and `reset` never run concurrently. The synchronous methods may be
 * called at any time, also during an append.
 *
 * The node stops after any rejected promise and never retries, because an fsync that failed once must not be repeated.
 * A store should keep `hardState.required`. Without it, a node that lost data and restarts before it has caught up
 * is protected only if a member with the lost entries answers at its start.
 *
 * A store may let `append`, `compact` and `reset` wait while its disk is full; a leader then transfers its leadership.
 */
export interface LogStore {
  /** Largest data per entry, in bytes. `propose` rejects larger data. Default: no limit. */
  readonly maxEntryBytes?: number;
  /** Locks the store, recovers it and returns its state. Rejects if committed data is damaged. */
  open(): Promise<LogStoreState>;
  /**
   * Appends entries. They, the term and the vote are durable when the promise resolves. The store may keep the entries,
   * so the caller must not change their data.
   */
  append(batch: LogAppend): Promise<void>;
  /** Returns the first index that `entries` can return: `compactedIndex + 1`. */
  firstIndex(): LogIndex;
  /** Returns the index of the last appended entry, durable or not; `compactedIndex` if the log is empty. */
  lastIndex(): LogIndex;
  /** Returns the term at `index`, from `firstIndex() - 1` to `lastIndex()`. Throws `StorageError` for other indexes. */
  term(index: LogIndex): Term;
  /**
   * Returns the entries in `[low, high)` whose data fits in `maxSizeBytes`, and at least one. Synchronous like the
   * core: a store on disk should cache recent entries.
   */
  entries(low: LogIndex, high: LogIndex, maxSizeBytes: number): readonly Entry[];
  /** Removes entries up to and including `index`, which a snapshot covers. A crash must leave a usable log. */
  compact(index: LogIndex): Promise<void>;
  /** Removes all entries and continues after `index`, the position of an installed snapshot. Durable when resolved. */
  reset(index: LogIndex, term: Term, hardState: HardState): Promise<void>;
  /** Makes a waiting append fail soon, for example one that waits for disk space. Called when the node stops. */
  interrupt?(): void;
  /** Lets writes continue after damage, because the caller will call `rewrite`. @internal */
  tolerateDamage?(): void;
  /** The resource that a write waits for. @internal */
  readonly shortage?: 'diskFull' | 'tooManyFiles' | undefined;
  /** True from when the store has found a damaged or missing file until `rewrite` has replaced it. @internal */
  readonly isDamaged?: boolean;
  /** Reads all files to find damage. It can run during any other call. @internal */
  scrub?(): Promise<void>;
  /**
   * Replaces the files, and can compact up to `snapshotIndex`. Changes nothing if a later entry is lost. Never runs
   * concurrently with `append`. @internal
   */
  rewrite?(snapshotIndex: LogIndex): Promise<void>;
  /** Releases the lock. Idempotent. */
  close(): Promise<void>;
}

// ---------------------------------------------------------------------------------------------------------------
// Snapshots

/** A part of a snapshot: a sequence of records. A record can contain any bytes, or none. */
export interface SnapshotSection {
  /** Unique in the snapshot and stable between snapshots, for example `entries/0000004096`. At most 512 bytes. */
  readonly key: string;
  /** True if the records under this key never change again. Later snapshots then share the stored content. */
  readonly sealed: boolean;
  /**
   * True for a sealed section that the state machine reads back from the store on demand. A store may then skip it when
   * it verifies a snapshot at the start. @internal
   */
  readonly cold?: boolean;
  /** The records that members compare, if not all. Members with different formats are not compared. @internal */
  readonly compared?: { readonly format: string; records(): Iterable<Uint8Array> };
  /**
   * Returns the records lazily. Must give the same result if it is called again or long after `snapshot`. The next
   * record may reuse the memory of the previous one.
   */
  records(): Iterable<Uint8Array>;
}

/** A consistent view of a state machine. Creating it is cheap; reading it is lazy. */
export interface SnapshotContent {
  /** The whole state. `restore` gets the sections in this order. */
  readonly sections: readonly SnapshotSection[];
  /** Called when the content is no longer needed. */
  release(): void;
}

/** A part of a stored snapshot, addressed by its hash. A receiver fetches only the parts that it lacks. */
export interface SnapshotChunkRef {
  /** SHA-256 of the stored bytes, as lower-case hex. */
  readonly sha256: string;
  /** Size of the stored bytes. */
  readonly sizeBytes: number;
}

/** A snapshot in a SnapshotStore. */
export interface StoredSnapshot {
  /** Its position and membership. */
  readonly meta: SnapshotMeta;
  /** A file that lists the chunks, in the store's own format. Also addressed by its hash. */
  readonly manifest: SnapshotChunkRef;
  /** All chunks of the snapshot. */
  readonly chunks: readonly SnapshotChunkRef[];
}

/** Reads a snapshot from another member. Reads have an offset, so an interrupted transfer can continue. */
export interface SnapshotSource {
  /** Returns up to `maxBytes` bytes of a chunk or manifest from `offset` on; fewer only at its end. */
  read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array>;
}

/** Stores snapshots of the state machine. */
export interface SnapshotStore {
  /** Opens the store, verifies the newest usable snapshot and returns it. Called once, after `LogStore.open`. */
  open(): Promise<StoredSnapshot | undefined>;
  /** Returns the newest durable snapshot. Synchronous, because the core needs it while it creates messages. */
  latest(): StoredSnapshot | undefined;
  /**
   * Writes a snapshot. Durable when resolved. Must not block the event loop for long, and keeps a limited number of old
   * snapshots. Must reject content that `load` could not return unchanged, because the log is deleted afterwards.
   *
   * The node stops if this rejects, unless the error has the property `temporary: true`. Such an error, for example for
   * a full disk, means that nothing was changed. The node retries later.
   */
  save(meta: SnapshotMeta, content: SnapshotContent): Promise<StoredSnapshot>;
  /**
   * Copies a snapshot from another member and verifies every chunk. Fetches only missing chunks and continues partial
   * ones. Complete and durable when resolved, but not yet `latest`.
   */
  receive(stored: StoredSnapshot, source: SnapshotSource, signal: AbortSignal): Promise<void>;
  /** Makes a received snapshot `latest`. Atomic. */
  install(stored: StoredSnapshot): Promise<void>;
  /**
   * Reads a stored snapshot, with the sections in their saved order. A record is valid only until the next one is read:
   * copy it to keep it.
   */
  load(
    stored: StoredSnapshot,
  ): AsyncIterable<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }>;
  /**
   * Returns a part of a chunk or manifest for other members. Rejects for an unknown hash, and should reject for a damaged
   * file. A leader whose reads keep failing transfers its leadership.
   */
  read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array>;
  /** True from when the store has found a damaged or missing file until `save` has replaced it. @internal */
  readonly isDamaged?: boolean;
  /** Reads the newest snapshot to find damage. @internal */
  scrub?(): Promise<void>;
  /** Closes the store. Idempotent. */
  close(): Promise<void>;
}

// ---------------------------------------------------------------------------------------------------------------
// StateMachine

/** The replicated state. Must be deterministic: the same entries in the same order give the same state and results. */
export interface StateMachine<Result> {
  /**
   * Applies committed entries in order and returns one result per entry. Gets only entries of type `normal` with data.
   * If it throws, the node stops. `version` is the group's version at these entries: see `machineVersion`.
   */
  apply(entries: readonly Entry[], version?: number): readonly Result[];
  /**
   * The newest version of its rules that this machine can apply, an integer. Default 0. With `startRaft`, it takes effect
   * when all members have it, at the same entry on each. A plain `RaftNode` passes no version to `apply`.
   */
  readonly machineVersion?: number;
  /**
   * Returns a text that is equal exactly if the states are equal, for example a checksum. Members then compare it instead
   * of the records of `snapshot`. It blocks the node while it runs.
   */
  stateDigest?(): string;
  /**
   * Returns for how many ms an entry can block the members while they apply it, or 0 for an ordinary entry. It is called when the node
   * appends the entry. For this time, no election begins, not even after a crash of the leader. Must be cheap, and must not throw.
   */
  blockingMs?(entry: Entry): number;
  /** Captures the state after the last applied entry. Must be cheap. Later `apply` calls must not change the result. */
  snapshot(): SnapshotContent;
  /**
   * Replaces the state with a stored one. A record is valid only until the next one is read: copy it to keep it. The node
   * also passes the `snapshot` that the sections belong to.
   */
  restore(
    sections: AsyncIterable<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }>,
    snapshot?: StoredSnapshot,
  ): Promise<void>;
  /**
   * For a state machine with its own storage: returns the index of the last entry in that storage, or 0. Called once at
   * the start. If the log continues from there, the node skips `restore`, and `apply` gets only later entries. Store the
   * index atomically with the changes of `apply`. In `restore`, store `snapshot.meta.index`, even if it is lower.
   */
  appliedIndexOnDisk?(): number;
  /** Called instead of a skipped `restore`, for a wrapper that keeps its own state in memory. @internal */
  skipRestore?(
    sections: AsyncIterable<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }>,
  ): Promise<void>;
  /** Called instead of `apply` for entries up to `appliedIndexOnDisk`, for such a wrapper. @internal */
  skipEntries?(entries: readonly Entry[]): void;
  /** Returns what the leader appends for a repeatable command of another member, or throws. For such a wrapper. @internal */
  admitRepeatable?(command: Uint8Array): Uint8Array;
  /** The machine of the program, for such a wrapper. @internal */
  readonly wrappedMachine?: AsyncStateMachine<unknown>;
  /** Connects a machine of `createStateMachine` to its node. @internal */
  readonly smallMachineHooks?: {
    readonly hasMigrate: boolean;
    /** Sets the group's version: after a restore, and at the entry that raises it. */
    setVersion(version: number, migrates: boolean): void;
    /** Limits the copying of results to the entries that a caller in this process waits for. */
    copyResultsIf(isAwaited: (entry: Entry) => boolean): void;
    /** Throws if a snapshot would fail. Visits the whole state. */
    checkState(): void;
    /** Returns the warnings since the last call. */
    takeWarnings(): readonly string[];
    /** Returns the warnings that still apply. */
    currentWarnings(): readonly string[];
  };
}

/**
 * A {@link StateMachine} that can wait, for example for a database. The node calls `apply`, `snapshot` and `restore` one
 * at a time, and sends heartbeats while it waits for them. Every `StateMachine` is also of this type.
 */
export interface AsyncStateMachine<Result> extends Omit<
  StateMachine<Result>,
  'apply' | 'snapshot' | 'appliedIndexOnDisk'
> {
  /** Like `StateMachine.apply`. The entries count as applied when the promise resolves. If it rejects, the node stops. */
  apply(entries: readonly Entry[], version?: number): readonly Result[] | PromiseLike<readonly Result[]>;
  /**
   * Like `StateMachine.snapshot`. Resolve as soon as later entries cannot change the content, because they wait until then.
   * The records of such a snapshot can be asynchronous. The node collects those in memory while it applies entries.
   */
  snapshot():
    | SnapshotContent
    | PromiseLike<{
        readonly sections: readonly (Omit<SnapshotSection, 'records'> & {
          records(): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
        })[];
        release(): unknown;
      }>;
  /** Like `StateMachine.appliedIndexOnDisk`. */
  appliedIndexOnDisk?(): number | PromiseLike<number>;
}

// ---------------------------------------------------------------------------------------------------------------
// Transport

/** Committed entries for a member that has lost them. */
export interface CommittedEntries {
  /** Contiguous entries from the requested index on. Empty if they are compacted or not committed. */
  readonly entries: readonly Entry[];
  /** The commit index of the sender. */
  readonly commitIndex: LogIndex;
  /** True if a quorum confirmed, after the request, that `commitIndex` was current. */
  readonly confirmed: boolean;
  /** The newest snapshot. `describeSnapshot` can return it from now on. */
  readonly snapshot: StoredSnapshot | undefined;
}

/** The node's side of a transport. */
export interface TransportHandler {
  /** Delivers messages in the order in which `from` sent them on one connection. Messages may be lost or duplicated. */
  receive(from: NodeId, messages: readonly Message[]): void;
  /**
   * Reports that a peer cannot be reached or a connection broke, so that messages may be lost. Pass `ended` if you know that the
   * peer's process has ended, after its last message. A leader is then replaced without an election timeout. A false report
   * is safe, but can cause an election.
   */
  unreachable(peer: NodeId, cause?: 'ended'): void;
  /** Reads a part of a local snapshot for a peer. */
  readSnapshot(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array>;
  /** Returns the stored snapshot that a `MsgSnap` with this index and term refers to. */
  describeSnapshot(index: LogIndex, term: Term): StoredSnapshot | undefined;
  /**
   * Returns the committed entries from `from` to `to`, both included, up to `maxBytes` of data and at least one. Used
   * for repairs. It takes one round of heartbeats.
   */
  readCommitted(from: LogIndex, to: LogIndex, maxBytes: number): Promise<CommittedEntries>;
}

/** Counters per peer since the start of the transport. */
export interface TransportPeerStats {
  /** True while the connection is open. */
  readonly connected: boolean;
  /** Bytes that are waiting to be sent. */
  readonly queuedBytes: number;
  /** Messages passed to the network. */
  readonly sentMessages: number;
  /** Bytes passed to the network. */
  readonly sentBytes: number;
  /** Messages dropped because the queue was full or the connection broken. */
  readonly droppedMessages: number;
  /** Connections after the first one. */
  readonly reconnects: number;
}

/** Sends messages between members. Raft tolerates loss, delay, duplication and reordering, but not corruption. */
export interface Transport {
  /** Largest data per entry that all members accept, in bytes. `propose` rejects larger data. Default: no limit. */
  readonly maxEntryBytes?: number;
  /** Largest message with several entries, in bytes. It also limits `messageMaxBytes`. Default: no limit. */
  readonly maxMessageBytes?: number;
  /** Starts receiving. Resolves when peers can connect. Rejects if it cannot listen; it is then not called again. */
  start(handler: TransportHandler): Promise<void>;
  /** Sets the peers and their addresses. Called at the start and after every membership change. */
  setPeers(peers: readonly Member[]): void;
  /** Queues messages to one peer. Never blocks or throws. Drops messages if the queue is full. */
  send(to: NodeId, messages: readonly Message[]): void;
  /** Asks `from` for the stored snapshot of its `MsgSnap`, and returns it with a way to read it. */
  fetchSnapshot(
    from: NodeId,
    index: LogIndex,
    term: Term,
    signal: AbortSignal,
  ): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource }>;
  /** Returns the counters of one peer, or undefined if there are none. */
  stats(peer: NodeId): TransportPeerStats | undefined;
  /** Sends queued messages if possible, then closes all connections. Nothing is received after it resolves. */
  stop(): Promise<void>;
}

// ---------------------------------------------------------------------------------------------------------------
// Clock

/** Time and scheduling. Simulations replace it. */
export interface Clock {
  /** Returns monotonic milliseconds, unrelated to the time of day. */
  now(): number;
  /** Calls `callback` once, after at least `delayMs` milliseconds. Returns a function that cancels it. */
  setTimer(delayMs: number, callback: () => void): () => void;
  /** Calls `callback` soon, after the current work and pending I/O, like `setImmediate`. */
  defer(callback: () => void): void;
}

export type { ConfState };
