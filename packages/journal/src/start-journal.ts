/** A journal on a Raft node of the user. The server builds the same member, and adds its features. */
import { credentials, status, type ChannelCredentials } from '@grpc/grpc-js';
import type { ComputeNode, User } from '@pact-journal/journal-auth';
import { journal } from '@pact-journal/journal-proto';
import {
  parseCommand,
  RULES_NEWEST,
  type CommandResult,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import type { RaftNode, StateMachine } from '@pact-journal/raft-core';
import { isRpcError, RpcError, type Admit, type RpcServerOptions } from '@pact-journal/rpc-server';
import { orAfter } from '@pact-journal/utilities/internal/timing';
import { bootFeature } from './boots/boot-feature.ts';
import { JournalGroup } from './cluster/group.ts';
import { JournalClock } from './cluster/journal-clock.ts';
import { watchDuplicate } from './member/duplicate.ts';
import { createMember } from './create-member.ts';
import { journalFeature } from './journal-feature.ts';
import { GroupLevel } from './levels/group-level.ts';
import { JournalMachine } from './machine/journal-machine.ts';
import { methodsOf, runLeaderJobs, type JournalFeature } from './member/feature.ts';
import type { MemberHost } from './member/member.ts';
import { statusOf } from './rpc/grpc-status.ts';
import { byPath } from './rpc/rpc.ts';
import { statusMethods } from './services/status-methods.ts';

/** The journal as a state machine of raft-core. It keeps the whole history in memory. */
export interface JournalStateMachine extends StateMachine<CommandResult> {
  /** The state of this member. A snapshot can replace it, so do not keep a reference, and never apply commands to it. */
  readonly state: JournalState;
}

/** The options of `startJournal`. */
export interface JournalOptions {
  /** A running node, which can come from `startRaft`. For calls that a follower forwards, each member needs the attribute `grpc` with its client address. */
  readonly node: RaftNode<CommandResult>;
  /** The state machine of this node. */
  readonly machine: JournalStateMachine;
  /**
   * Who may call. **The journal does not authenticate any caller by itself.** With `everyone`, each caller can read and change
   * everything, in any name. A function returns the identity of a caller, and the journal then enforces its roles. Of a
   * forwarded call, the leader gets only the header `authorization`.
   */
  readonly admit: 'everyone' | Admit<User | ComputeNode>;
  /** For the connections to the client ports of the other members. By default, they have no TLS. */
  readonly channelCredentials?: ChannelCredentials;
  /**
   * The feature level to rise to. Pass it only when all members run a version that has it. By default, a new journal gets
   * the newest level, and an existing one keeps its level. The lowest level is 17, and a journal below it rises to it.
   */
  readonly featureLevel?: number;
  /** Receives the problems of the work in the background. The default is `process.emitWarning`. */
  readonly onWarning?: (message: string, cause: unknown) => void;
}

/** The result of `startJournal`. */
export interface RunningJournal {
  /** The options of an `RpcServer` that commits, reads, and serves files and boots. */
  readonly service: Pick<RpcServerOptions<User | ComputeNode>, 'admit' | 'methods' | 'statusOf'>;
  /**
   * Commits a command without a check of rights, and resolves when a majority has stored it. Commands with the same
   * `requestId` take effect once. Rejects with `NotLeaderError` of raft-core on a follower, and with `RpcError` after a refusal.
   * It accepts items that no node can use: `machine.state.validate` finds them.
   */
  commit(
    command: JournalCommand,
    requestId?: string,
  ): Promise<{ readonly sequence: number | undefined; readonly pendingApproval: boolean }>;
  /** Ends the leader's duties, and waits up to 10 s for running commits and boots. Then close your server, and stop your node. Idempotent. */
  stop(): Promise<void>;
}

/** The defaults of the server. */
const MESSAGE_BYTES_MAX = 16 * 2 ** 20;
const REBUILD_DELAY_MS = 5;
const DRAIN_TIMEOUT_MS = 10_000;

const started = new WeakSet<JournalMachine>();

/** Returns an empty journal. Pass it to a Raft node as `stateMachine`, and then to `startJournal`. */
export function createJournalMachine(): JournalStateMachine {
  return new JournalMachine();
}

/** Starts the leader's duties: the time and the rules of each command, the end of TTLs, and the overlays. Throws `TypeError` for wrong options. */
export function startJournal(
  given:
    JournalOptions | (Omit<JournalOptions, 'node'> & { readonly node: RaftNode<CommandResult | undefined> }),
): RunningJournal {
  // The node of `startRaft` lacks a result only for a repeated call of its member's `propose`, which the journal does not use.
  const options = checked(given as JournalOptions);
  const { admit, machine } = options;
  let stopped: Promise<void> | undefined;
  const member = createMember(hostOf(options, machine, () => stopped !== undefined));
  const cluster = statusMethods(member, {
    details: () =>
      Promise.resolve({ alarms: [], certificates: [], disk: undefined, insecure: admit === 'everyone' }),
    hasBackup: () => false,
    startedMs: performance.now(),
  });
  const features: readonly JournalFeature[] = [
    journalFeature(member, () => Promise.resolve(new Map())),
    bootFeature(member),
    { methods: byPath(journal.ClusterServiceDefinition, cluster) },
  ];
  const endJobs = runLeaderJobs(member, features);
  const stop = async (): Promise<void> => {
    endJobs();
    for (const feature of features) feature.stop?.();
    await orAfter(Promise.all(features.map(({ drain }) => drain?.())), DRAIN_TIMEOUT_MS, () => []);
    await member.close();
  };
  return {
    service: {
      methods: methodsOf(features),
      statusOf: member.rpc.failure,
      ...(admit !== 'everyone' && { admit: guarded(admit, options.onWarning ?? emitWarning) }),
    },
    commit: async (command, requestId) => {
      // Parsing copies the command, so the caller can change its object while this call waits.
      const copy = parsed(command);
      await member.lag.takeover;
      const { pendingApproval, sequence } = await member.writer.submit(copy, requestId);
      return { pendingApproval, sequence };
    },
    stop: () => (stopped ??= stop()),
  };
}

function checked(options: JournalOptions): JournalOptions & { readonly machine: JournalMachine } {
  const { admit, featureLevel = RULES_NEWEST, machine, node } = options;
  if (!('linearizableRead' in Object(node))) throw new TypeError('node: pass the result of RaftNode.start');
  if (!(machine instanceof JournalMachine) || started.has(machine))
    throw new TypeError('machine: pass the result of createJournalMachine, and use it for one journal only');
  if (typeof admit !== 'function' && String(admit) !== 'everyone')
    throw new TypeError(
      "admit: pass a function that identifies the caller, or 'everyone' to let all callers change everything",
    );
  if (!Number.isInteger(featureLevel) || featureLevel < OLDEST_RELEASE.level || featureLevel > RULES_NEWEST)
    throw new TypeError(`featureLevel: must be from ${String(OLDEST_RELEASE.level)} to ${String(RULES_NEWEST)}: pass ${String(OLDEST_RELEASE.level)} while a member runs version ${OLDEST_RELEASE.version}`);
  // Any other object can be the program's wrapper around `machine`.
  if (
    node.machine !== machine &&
    (node.machine instanceof JournalMachine || 'smallMachineHooks' in Object(node.machine))
  )
    throw new TypeError('machine: pass the state machine of this node');
  started.add(machine);
  return { ...options, machine };
}

/** A call must not crash the member through the user's function. The roles do not restrict an unknown kind of caller. */
function guarded(
  admit: Admit<User | ComputeNode>,
  warn: NonNullable<JournalOptions['onWarning']>,
): Admit<User | ComputeNode> {
  return async (call) => {
    try {
      const admission = await admit(call);
      if (isDecision(admission)) return admission;
      throw new TypeError('return a refusal with a status, or the identity of a User or a ComputeNode');
    } catch (error) {
      if (isRpcError(error)) return { type: 'refused', status: error };
      warn('admit has failed, so the call is refused', error);
      return { type: 'refused', status: new RpcError(status.INTERNAL, 'cannot identify the caller') };
    }
  };
}

/** The checks before a commit rely on the form of the command. */
function parsed(command: JournalCommand): JournalCommand {
  try {
    return parseCommand(command);
  } catch (error) {
    const known = statusOf(error);
    throw known === undefined ? error : new RpcError(known.code, known.message, known.trailers);
  }
}

function isDecision(admission: unknown): boolean {
  const { identity, status: refusal, type } = Object(admission) as Record<string, unknown>;
  if (type === 'refused') return 'code' in Object(refusal);
  const { kind, nodeId, principal, roles } = Object(identity) as Record<string, unknown>;
  return kind === 'node'
    ? typeof nodeId === 'string'
    : kind === 'user' && typeof principal === 'string' && Array.isArray(roles);
}

function hostOf(options: JournalOptions, machine: JournalMachine, isStopping: () => boolean): MemberHost {
  const { channelCredentials = credentials.createInsecure(), node, onWarning = emitWarning } = options;
  const ignore = (): undefined => undefined;
  const warn = (fields: object, message: string): void =>
    onWarning(message, 'err' in fields ? fields.err : undefined);
  const [removal, duplicate] = [watchRemoval(node), watchDuplicate(node)];
  const lacksKeys = new RpcError(
    status.FAILED_PRECONDITION,
    'this journal encrypts its secret files: use the server',
  );
  return {
    group: new JournalGroup(node, levelOf(options, machine), ''),
    machine,
    clock: new JournalClock(),
    log: { debug: ignore, info: ignore, warn, error: warn, isLevelEnabled: () => false },
    security: {
      enforced: options.admit !== 'everyone',
      memberChannel: () => ({ credentials: channelCredentials, options: {}, trusted: false }),
      refused: ignore,
    },
    keys: { get: ignore, encrypt: () => Promise.reject(lacksKeys) },
    maxMessageBytes: MESSAGE_BYTES_MAX,
    rebuildDelayMs: REBUILD_DELAY_MS,
    isStopping,
    // A member that was removed gets no more commits.
    refusal: () => removal() ?? duplicate(),
    rendererFor: ignore,
    observer: ignore,
    onOverlay: (event) => {
      if ('error' in event && !isStopping())
        onWarning(`cannot build or store the overlay of ${event.vcluster_id}`, event.error);
    },
  };
}

function emitWarning(message: string, cause: unknown): void {
  process.emitWarning(
    cause instanceof Error ? `${message}: ${cause.message}` : message,
    'PactJournalWarning',
  );
}

function watchRemoval(node: RaftNode<CommandResult>): () => string | undefined {
  let { members }: { members: readonly { readonly id: number }[] } = node.status();
  node.on('membershipChange', (change) => ({ members } = change));
  return () =>
    members.some(({ id }) => id === node.id) ? undefined : `member ${String(node.id)} is not in the group`;
}

/** A transport of the user announces no levels, so the options stand for all members. */
function levelOf({ featureLevel, node }: JournalOptions, machine: JournalMachine): GroupLevel {
  const shared = (): number => {
    const { applied } = machine.state.level;
    return featureLevel ?? (applied === 0 ? RULES_NEWEST : Math.max(applied, OLDEST_RELEASE.level));
  };
  const advice = 'upgrade all members, and then pass that featureLevel to startJournal';
  const level = new GroupLevel({ id: node.id, version: '', holds: false }, machine);
  level.attach(node, (id) => ({ id, version: '', level: shared(), holds: false, isConnected: true, advice }));
  return level;
}
