import type { ReadOnlyOption } from '../core/config.ts';
import type { RaftEventSink } from '../core/events.ts';
import { isLocalTarget } from '../core/message.ts';
import type { NodeId } from '../core/types.ts';
import { RaftError } from './errors.ts';
import type {
  AsyncStateMachine,
  Clock,
  LogStore,
  Member,
  SnapshotStore,
  StateMachine,
  Transport,
} from './interfaces.ts';
import { checkMember } from './membership/member-directory.ts';
import { mixSeeds, seededIds } from './random.ts';
import { entropyId, entropySeed, systemClock } from './system-clock.ts';
import { findUnknownOption } from './unknown-option.ts';

const MIB = 1024 * 1024;
/** The maximum of `setTimeout`. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** The initial members of a new group. */
export interface Bootstrap {
  /** All initial members. */
  readonly members: readonly Member[];
  /** The ids of the members without a vote. */
  readonly learners?: readonly NodeId[];
  /**
   * Starts the group although some members do not answer. Dangerous: if they already belong to a group, two groups
   * exist from then on. Default false.
   */
  readonly allowIncomplete?: boolean;
  /**
   * For a group that starts from a restored snapshot, whose `groupId` is empty: continues far above its index and term, so
   * that no fencing token of the old group is used again. The jump follows the time of day. Default false.
   */
  readonly skipIndexes?: boolean;
  /** While it returns false, this node founds no empty group. It still joins one. @internal */
  readonly mayFound?: () => boolean;
  /** While it returns true, no member of the list founds a group, not even a restored one. This node still joins one. @internal */
  readonly vetoes?: () => boolean;
}

/** Options of a {@link RaftNode}. `Ms` is milliseconds, at most 2^31 - 1. All other numbers are integers. */
export interface RaftNodeOptions<Result, Machine = StateMachine<Result>> {
  /** The node's id, from 1. Never reuse an id in a group. A node that lost its data keeps its id. */
  readonly id: NodeId;
  /** Stores entries, term and vote. Pass it closed: the node opens and closes it. */
  readonly logStore: LogStore;
  /** Stores snapshots. Pass it closed: the node opens and closes it. */
  readonly snapshotStore: SnapshotStore;
  /** The state machine, in its initial state unless it has `appliedIndexOnDisk`. The node restores the newest snapshot and applies the log after it. */
  readonly stateMachine: Machine;
  /** Connects the members. Pass it stopped: the node starts and stops it. */
  readonly transport: Transport;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** The seed for election timeouts. Default: random. */
  readonly randomSeed?: number;
  /**
   * The initial members, with the same list on each of them. An empty node first asks them. It starts a new group only
   * if all of them are empty too; otherwise it joins their group. Omit this for a node that is added with `addLearner`.
   */
  readonly bootstrap?: Bootstrap;
  /** Members to contact before the node has received the membership. A new node needs the current leader here. */
  readonly initialPeers?: readonly Member[];
  /** This node's current address. If the group has another one, the leader replaces it. Default: the group's address for this node. */
  readonly ownAddress?: Pick<Member, 'address' | 'attributes'>;

  /** Duration of a tick. Default 100. */
  readonly tickIntervalMs?: number;
  /**
   * The minimum election timeout, in ticks. The actual timeout is random, up to twice as long (paper, 5.2). Must be
   * more than `heartbeatTicks`. Default 10.
   */
  readonly electionTicks?: number;
  /** Ticks between the heartbeats of a leader. Default 1. */
  readonly heartbeatTicks?: number;
  /**
   * `safe` confirms each batch of reads with a quorum. `leaseBased` lets the leader answer alone while its lease lasts.
   * It requires that the members' clocks run at nearly the same rate. Default `safe`.
   */
  readonly readOnlyOption?: ReadOnlyOption;

  /** Limit on the data of one proposal. The log store and the transport may have lower limits. Default 16 MiB. */
  readonly proposalMaxBytes?: number;
  /**
   * Limit on pending proposals of this node: their data and 512 bytes each. More are rejected with `overloaded`; a
   * single proposal is always accepted. Default 64 MiB.
   */
  readonly pendingProposalsMaxBytes?: number;
  /** Limit on pending reads of this node. More are rejected with `overloaded`. Default 100,000. */
  readonly pendingReadsMax?: number;
  /** Limit on the entries in one append message. A larger entry is sent alone. Default 1 MiB. */
  readonly messageMaxBytes?: number;
  /**
   * How long the leader delays a message with only a new commit index, in case new entries follow. The delay is a fifth
   * for more than 64 entries, and double while entries keep arriving. Followers apply the last entries of a burst that
   * much later, unless a linearizable read needs them. Default 10; 0 disables the delay.
   */
  readonly commitIndexDelayMs?: number;
  /** Limit on unacknowledged append messages per follower. Default 256. */
  readonly inflightMaxMessages?: number;
  /** Limit on unacknowledged entries per follower. Default 16 MiB. */
  readonly inflightMaxBytes?: number;
  /** Limit on queued received messages; more are dropped. A quarter is for messages without entries. Default 64 MiB. */
  readonly inboxMaxBytes?: number;
  /** Limit on the committed entries in one batch for the state machine. Default 4 MiB. */
  readonly applyMaxBytes?: number;
  /** Entries applied per turn of the event loop. Default 2048. */
  readonly applyMaxEntries?: number;

  /** Entries after which a new snapshot is saved. Default 100,000. */
  readonly snapshotIntervalEntries?: number;
  /** Bytes of entries after which a new snapshot is saved. Default 64 MiB. */
  readonly snapshotIntervalBytes?: number;
  /** Entries kept in the log before the newest snapshot, for slow followers. Default 10,000. */
  readonly logRetentionEntries?: number;
  /** The same limit while a follower catches up. Default ten times `logRetentionEntries`. */
  readonly logRetentionMaxEntries?: number;
  /**
   * Bytes of entries kept in the log before the newest snapshot, if that is less than `logRetentionEntries`. Ten times as
   * much while a follower catches up. Default 64 MiB.
   */
  readonly logRetentionBytes?: number;
  /**
   * How long the transfer of a snapshot may make no progress before it is retried. It does not limit the duration of a
   * transfer or a restore. Default 30,000.
   */
  readonly snapshotTimeoutMs?: number;

  /** The largest lag in committed entries at which a learner may be promoted. Default 100. */
  readonly promotionMaxLagEntries?: number;
  /** How long a write to the log may take before a leader transfers its leadership to a faster voter. Default 10 ticks; 0 disables it. */
  readonly diskStallMs?: number;
  /** How long a proposal may take before it fails with `outcomeUnknown`. Default 30,000; 0 disables it. */
  readonly proposalTimeoutMs?: number;
  /** How long a read may take before it fails with `readTimeout`. Default 5,000. */
  readonly readTimeoutMs?: number;
  /** How long `stop` tries to transfer the leadership. Default two election timeouts. */
  readonly stopHandoverMs?: number;
  /** How long `stop` waits for pending writes, the transport and the stores. Default 10,000. */
  readonly stopTimeoutMs?: number;

  /** Receives every decision of the core, for logs and tests. Default: none, which saves an object per decision. */
  readonly onCoreEvent?: RaftEventSink;
}

type GivenOptions<Result> = RaftNodeOptions<Result, AsyncStateMachine<Result>>;
type Optional = 'bootstrap' | 'initialPeers' | 'ownAddress' | 'onCoreEvent';
type Defaulted = Omit<RaftNodeOptions<never>, 'stateMachine' | Optional>;

/** The options with all defaults. */
export type ResolvedNodeOptions<Result> = Required<Defaulted> &
  Pick<GivenOptions<Result>, 'stateMachine' | Optional> & {
    /** Returns a new random id on each call. */
    readonly newId: () => string;
    /** Returns the time of day. A seeded simulation gets the simulated time, so that it is repeatable. */
    readonly timeOfDayMs: () => number;
  };

const MINIMA = {
  id: 1,
  tickIntervalMs: 1,
  electionTicks: 2,
  heartbeatTicks: 1,
  proposalMaxBytes: 1,
  pendingProposalsMaxBytes: 1,
  pendingReadsMax: 1,
  messageMaxBytes: 1,
  commitIndexDelayMs: 0,
  inflightMaxMessages: 1,
  inflightMaxBytes: 1,
  inboxMaxBytes: 1,
  applyMaxBytes: 1,
  applyMaxEntries: 1,
  snapshotIntervalEntries: 1,
  snapshotIntervalBytes: 1,
  logRetentionEntries: 0,
  logRetentionMaxEntries: 0,
  logRetentionBytes: 0,
  snapshotTimeoutMs: 1,
  promotionMaxLagEntries: 0,
  diskStallMs: 0,
  proposalTimeoutMs: 0,
  readTimeoutMs: 1,
  stopHandoverMs: 0,
  stopTimeoutMs: 1,
} as const satisfies Partial<Record<keyof Defaulted, number>>;

/** The options that are objects of the caller, each with some of the methods that it must have. */
const PARTS = {
  stateMachine: ['apply', 'snapshot', 'restore'],
  logStore: ['open', 'append'],
  snapshotStore: ['open', 'save'],
  transport: ['start', 'send'],
} as const satisfies Partial<Record<keyof RaftNodeOptions<never>, readonly string[]>>;

type OtherOption = Exclude<keyof RaftNodeOptions<never>, keyof typeof MINIMA | keyof typeof PARTS>;
const OTHERS: Readonly<Record<OtherOption, true>> = {
  clock: true,
  randomSeed: true,
  bootstrap: true,
  initialPeers: true,
  ownAddress: true,
  readOnlyOption: true,
  onCoreEvent: true,
};

/** Applies defaults and validates the ranges. Throws `invalidArgument`. */
export function resolveOptions<Result>(options: GivenOptions<Result>): ResolvedNodeOptions<Result> {
  checkNames(options);
  const tickIntervalMs = options.tickIntervalMs ?? 100;
  const electionTicks = options.electionTicks ?? 10;
  const logRetentionEntries = options.logRetentionEntries ?? 10_000;
  const messageMaxBytes = Math.min(
    options.messageMaxBytes ?? MIB,
    options.transport.maxMessageBytes ?? Infinity,
  );
  const resolved: ResolvedNodeOptions<Result> = {
    ...options,
    clock: options.clock ?? systemClock,
    randomSeed: options.randomSeed ?? entropySeed(),
    timeOfDayMs: () =>
      options.randomSeed === undefined || options.clock === undefined || options.clock === systemClock
        ? Date.now()
        : options.clock.now(),
    newId: options.randomSeed === undefined ? entropyId : seededIds(mixSeeds(options.randomSeed, options.id)),
    tickIntervalMs,
    electionTicks,
    heartbeatTicks: options.heartbeatTicks ?? 1,
    readOnlyOption: options.readOnlyOption ?? 'safe',
    proposalMaxBytes: options.proposalMaxBytes ?? 16 * MIB,
    pendingProposalsMaxBytes: options.pendingProposalsMaxBytes ?? 64 * MIB,
    pendingReadsMax: options.pendingReadsMax ?? 100_000,
    messageMaxBytes,
    commitIndexDelayMs: options.commitIndexDelayMs ?? 10,
    inflightMaxMessages: options.inflightMaxMessages ?? 256,
    inflightMaxBytes: options.inflightMaxBytes ?? Math.max(16 * MIB, messageMaxBytes),
    inboxMaxBytes: options.inboxMaxBytes ?? 64 * MIB,
    applyMaxBytes: options.applyMaxBytes ?? 4 * MIB,
    applyMaxEntries: options.applyMaxEntries ?? 2048,
    snapshotIntervalEntries: options.snapshotIntervalEntries ?? 100_000,
    snapshotIntervalBytes: options.snapshotIntervalBytes ?? 64 * MIB,
    logRetentionEntries,
    logRetentionMaxEntries: options.logRetentionMaxEntries ?? 10 * logRetentionEntries,
    logRetentionBytes: options.logRetentionBytes ?? 64 * MIB,
    snapshotTimeoutMs: options.snapshotTimeoutMs ?? 30_000,
    promotionMaxLagEntries: options.promotionMaxLagEntries ?? 100,
    diskStallMs: options.diskStallMs ?? 10 * tickIntervalMs,
    proposalTimeoutMs: options.proposalTimeoutMs ?? 30_000,
    readTimeoutMs: options.readTimeoutMs ?? 5_000,
    stopHandoverMs: options.stopHandoverMs ?? 2 * electionTicks * tickIntervalMs,
    stopTimeoutMs: options.stopTimeoutMs ?? 10_000,
  };
  checkRanges(resolved);
  return resolved;
}

function checkNames<Result>(options: GivenOptions<Result>): void {
  const unknown = findUnknownOption(options, [MINIMA, PARTS, OTHERS].flatMap(Object.keys));
  if (unknown !== undefined) throw new RaftError('invalidArgument', unknown);
  checkMethods(options, Object.keys(PARTS) as (keyof typeof PARTS)[]);
}

/** Throws `invalidArgument` with the name of a missing method. */
export function checkMethods(
  options: Partial<GivenOptions<unknown>>,
  parts: readonly (keyof typeof PARTS)[],
): void {
  for (const name of parts) {
    const part = options[name] as Partial<Record<string, unknown>> | undefined;
    const missing = PARTS[name].find((method) => typeof part?.[method] !== 'function');
    if (missing !== undefined)
      throw new RaftError('invalidArgument', `option ${name}: it needs an object with the method ${missing}`);
  }
  for (const name of ['appliedIndexOnDisk', 'blockingMs'] as const)
    if (!['function', 'undefined'].includes(typeof (options.stateMachine?.[name] ?? undefined)))
      throw new RaftError('invalidArgument', `option stateMachine: ${name} must be a method`);
}

function checkRanges<Result>(options: ResolvedNodeOptions<Result>): void {
  const numbers = Object.entries(MINIMA) as [keyof typeof MINIMA, number][];
  for (const [name, minimum] of numbers) {
    const value = options[name];
    if (typeof value !== 'number')
      throw new RaftError('invalidArgument', `option ${name}: it must be a number, not a ${typeof value}`);
    if (!(value >= minimum)) {
      throw new RaftError('invalidArgument', `option ${name}: ${value} is below the minimum of ${minimum}`);
    }
    const isTime = name.endsWith('Ms');
    if (isTime && value > TIMER_MAX_MS)
      throw new RaftError(
        'invalidArgument',
        `option ${name}: ${value} is above the maximum of ${TIMER_MAX_MS}`,
      );
    if (!isTime && !Number.isSafeInteger(value))
      throw new RaftError('invalidArgument', `option ${name}: ${value} is not a safe integer`);
  }
  if (isLocalTarget(options.id))
    throw new RaftError('invalidArgument', `option id: ${options.id} is reserved, use one below 2^53 - 2`);
  if (options.readOnlyOption !== 'safe' && options.readOnlyOption !== 'leaseBased') {
    throw new RaftError(
      'invalidArgument',
      `option readOnlyOption: it must be safe or leaseBased, not ${String(options.readOnlyOption)}`,
    );
  }
  if (options.electionTicks <= options.heartbeatTicks) {
    throw new RaftError('invalidArgument', 'option electionTicks: it must be more than heartbeatTicks');
  }
  if (options.inflightMaxBytes < options.messageMaxBytes) {
    throw new RaftError('invalidArgument', 'option inflightMaxBytes: it must be at least messageMaxBytes');
  }
  if (options.logRetentionMaxEntries < options.logRetentionEntries) {
    throw new RaftError(
      'invalidArgument',
      'option logRetentionMaxEntries: it must be at least logRetentionEntries',
    );
  }
  if (options.bootstrap !== undefined) checkFounders(options.bootstrap);
  for (const peer of options.initialPeers ?? []) checkMember(peer);
}

function checkFounders(bootstrap: Bootstrap): void {
  const { members, learners = [] } = bootstrap;
  const unknown = findUnknownOption(bootstrap, [
    'members',
    'learners',
    'allowIncomplete',
    'skipIndexes',
    'mayFound',
    'vetoes',
  ]);
  if (unknown !== undefined) throw new RaftError('invalidArgument', `option bootstrap: ${unknown}`);
  for (const member of members) checkMember(member);
  const ids = new Set(members.map((member) => member.id));
  if (ids.size !== members.length)
    throw new RaftError('invalidArgument', 'option bootstrap: a member is listed twice');
  for (const id of learners) {
    if (!ids.has(id))
      throw new RaftError('invalidArgument', `option bootstrap: learner ${id} is not among the members`);
  }
  if (new Set(learners).size >= ids.size) {
    throw new RaftError('invalidArgument', 'option bootstrap: at least one founding member must be a voter');
  }
}
