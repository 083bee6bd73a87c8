import type {
  AsyncStateMachine,
  Member,
  NodeId,
  RaftNodeOptions,
  StateMachine,
} from '@pact-journal/raft-core';
import { findAddressProblem } from '@pact-journal/raft-grpc';
import type { WalStorageOptions } from '@pact-journal/wal-storage';
import { callSafely, describeFailure } from './calls/waiting.ts';
import { checkInteger, checkMs, checkNames, checkText, refuse } from './checks.ts';
import { checkReplica, checkReplicas, foundersOf, numbered, ownIdOf } from './replicas/replica-options.ts';
import type { ReplicaOptions, Replicas, WithReplicas } from './replicas/replica-options.ts';

/** The certificates of a member, in PEM format. */
export interface RaftTls {
  /** The certificate authority that signed the certificates of all members. It must sign no others. */
  readonly ca: string | Buffer;
  /** The certificate of this member. It must contain the host name or IP address of this member. */
  readonly cert: string | Buffer;
  /** The private key of this member. */
  readonly key: string | Buffer;
}

/** How a member or a client reaches its group. */
export interface ConnectionOptions {
  /** The address of each member, `host:port`, by its number. Use the same list everywhere. */
  readonly members: Readonly<Record<number, string>>;
  /** The name of the group. Processes of different groups refuse to connect. Default `raft`, or `coordination` for locks. */
  readonly group?: string;
  /**
   * Encrypts all connections with TLS, and accepts only processes with the same secret. It must be random, with at least 16
   * characters. With a list, this process uses the first secret, and accepts all of them.
   */
  readonly secret?: string | readonly string[];
  /** Like `secret`, but with certificates. Without either, there is no encryption and no access control. */
  readonly tls?: RaftTls;
  /**
   * Limit on the proposals that wait in this process: their data and 512 bytes each. More fail at once with `overloaded`.
   * Default 256 MiB.
   */
  readonly maxQueuedBytes?: number;
  /** Called with problems that need no action at once, and with each new member. Default: `process.emitWarning`. */
  readonly onWarning?: (message: string) => void;
}

/** Options of {@link startRaft}. */
export interface StartRaftOptions<Result, Machine = StateMachine<Result>> extends ConnectionOptions {
  /** The number of this member, from 1. */
  readonly id: number;
  /** The directory of this member. It is created if it does not exist. */
  readonly directory: string;
  /** The replicated state. */
  readonly stateMachine: Machine;
  /**
   * The address to listen on, `host:port`. Default: the address of this member if it is an IP address of this machine or
   * `localhost`, else its port on all interfaces.
   */
  readonly listen?: string;
  /**
   * Strings that all members see in `node.status().members`, such as the address of this member's own service. With `replicas`,
   * `{n}` in a value is the number of this replica.
   */
  readonly attributes?: Readonly<Record<string, string>>;
  /** Confirms that this member may listen outside loopback without `secret` or `tls`. Default: it warns. */
  readonly insecure?: boolean;
  /** How long the start waits if another process still uses the directory, in milliseconds. Default 0. */
  readonly waitForDirectoryMs?: number;
  /** Ends the wait for the directory. */
  readonly signal?: AbortSignal;
  /**
   * The leader removes a member that was silent for this time, if at least three other voters remain and all of them
   * answer. A removed member that starts again joins again. Default one hour; `Infinity` disables it.
   *
   * With `replicas`, the leader removes each silent replica that is no founder, by default after 10 seconds.
   */
  readonly removeLostAfterMs?: number;
  /**
   * The path of a file of {@link RaftMember.backup}, from which a new group starts. Give the same file to all members, with
   * empty directories. A directory that has data ignores it, with a warning.
   */
  readonly restoreFrom?: string | undefined;
  /** Other options of the node, for example its timing. */
  readonly nodeOptions?: Partial<
    Omit<
      RaftNodeOptions<Result>,
      'id' | 'logStore' | 'snapshotStore' | 'stateMachine' | 'transport' | 'bootstrap' | 'ownAddress'
    >
  >;
  /** Recovers a snapshot in which an earlier version split records at their line breaks: see RECOVERY.md of wal-storage. */
  readonly joinSplitRecords?: WalStorageOptions['joinSplitRecords'];
}

/** The options with any kind of state machine. */
export type MemberOptions<Result> =
  | StartRaftOptions<Result, AsyncStateMachine<Result>>
  | WithReplicas<StartRaftOptions<Result, AsyncStateMachine<Result>>>;

type AnyConnection = Omit<ConnectionOptions, 'members'> & {
  readonly members?: unknown;
  readonly replicas?: ReplicaOptions;
};

/** The options with their defaults. */
interface CheckedConnection {
  /** All configured members, or the founders of `replicas`. */
  readonly members: readonly Member[];
  readonly replicas: Replicas | undefined;
  readonly group: string;
  readonly maxQueuedBytes: number;
  /** Never throws. */
  readonly warn: (message: string) => void;
}

export interface CheckedOptions extends CheckedConnection {
  readonly id: NodeId;
  /** The entry of this member. */
  readonly own: Member;
  /** False for a further replica, which is not in `members`. */
  readonly isFounder: boolean;
  readonly directory: string;
  readonly removeLostAfterMs: number;
  readonly waitForDirectoryMs: number;
}

export const CONNECTION_OPTIONS: Readonly<Record<keyof AnyConnection, true>> = {
  members: true,
  replicas: true,
  group: true,
  secret: true,
  tls: true,
  maxQueuedBytes: true,
  onWarning: true,
};
const OPTIONS: Readonly<Record<keyof StartRaftOptions<never>, true>> = {
  ...CONNECTION_OPTIONS,
  id: true,
  directory: true,
  stateMachine: true,
  listen: true,
  attributes: true,
  insecure: true,
  waitForDirectoryMs: true,
  signal: true,
  removeLostAfterMs: true,
  restoreFrom: true,
  nodeOptions: true,
  joinSplitRecords: true,
};
type NodeOptionName = keyof NonNullable<StartRaftOptions<never>['nodeOptions']>;
/** `startRaft` sets these options of the node. */
const OWN_NODE_OPTIONS: Readonly<Record<Exclude<keyof RaftNodeOptions<never>, NodeOptionName>, true>> = {
  id: true,
  logStore: true,
  snapshotStore: true,
  stateMachine: true,
  transport: true,
  bootstrap: true,
  ownAddress: true,
};
/** Removing a silent voter never lowers the redundancy, and a replica that returns joins within seconds. */
export const REPLICA_LOST_MS = 10_000;
const HOUR_MS = 3_600_000;
const QUEUED_MAX_BYTES = 256 * 1024 * 1024;
/** raft-core allows twice as much, which leaves room for its own attributes. */
const ATTRIBUTES_MAX_BYTES = 2048;
const SECRET_LENGTH_MIN = 16;

/** Adds the defaults. Throws `invalidArgument` for options that cannot work. */
export function checkOptions<Result>(options: MemberOptions<Result>): CheckedOptions {
  checkNames('startRaft', options, OPTIONS);
  const connection = checkConnection(options);
  const { members, replicas } = connection;
  const {
    nodeOptions = {},
    stateMachine,
    removeLostAfterMs = replicas ? REPLICA_LOST_MS : HOUR_MS,
  } = options;
  const id = checkInteger('id', options.id ?? (replicas && ownIdOf(replicas)), 1) as NodeId;
  const own = replicas ? checkReplica(replicas, id) : members.find((member) => member.id === id);
  if (own === undefined) {
    const known = members.map((member) => member.id).join(', ');
    return refuse('members', `it has no address for member ${id}, only for ${known}`);
  }
  for (const method of ['apply', 'snapshot', 'restore'] as const)
    if (typeof (stateMachine as Partial<typeof stateMachine> | undefined)?.[method] !== 'function')
      refuse('stateMachine', `it needs an object with the method ${method}`);
  for (const name of ['appliedIndexOnDisk', 'blockingMs'] as const)
    if (!['function', 'undefined'].includes(typeof (stateMachine[name] ?? undefined)))
      refuse('stateMachine', `${name} must be a method`);
  if (checkInteger('stateMachine.machineVersion', stateMachine.machineVersion ?? 0, 0) >= 2 ** 32)
    refuse('stateMachine.machineVersion', 'it must be below 2^32');
  const conflict = Object.keys(OWN_NODE_OPTIONS).find((name) => name in nodeOptions);
  if (conflict !== undefined) refuse(`nodeOptions.${conflict}`, 'remove it, because startRaft sets it');
  if (!(removeLostAfterMs > 0)) refuse('removeLostAfterMs', 'it must be more than 0 milliseconds');
  if (options.restoreFrom !== undefined) checkText('restoreFrom', options.restoreFrom);
  const directory = checkText('directory', options.directory);
  const waitForDirectoryMs = checkMs('waitForDirectoryMs', options.waitForDirectoryMs ?? 0, 0);
  const isFounder = members.some((member) => member.id === id);
  const attributes = checkAttributes(options.attributes ?? {}, (value) =>
    replicas ? numbered(value, id) : value,
  );
  return {
    ...connection,
    id,
    own: { ...own, attributes },
    isFounder,
    directory,
    removeLostAfterMs,
    waitForDirectoryMs,
  };
}

/** Checks the options that members and clients share. */
export function checkConnection(options: AnyConnection): CheckedConnection {
  const { tls, secret, group = 'raft', maxQueuedBytes = QUEUED_MAX_BYTES, onWarning } = options;
  const replicas = options.replicas === undefined ? undefined : checkReplicas(options.replicas);
  if (replicas !== undefined && options.members !== undefined)
    refuse('members', 'use either members or replicas');
  const members = replicas === undefined ? listMembers(options.members) : foundersOf(replicas);
  if (tls !== undefined) {
    checkNames('option tls', tls, { ca: true, cert: true, key: true });
    for (const name of ['ca', 'cert', 'key'] as const)
      if (tls[name] === undefined || tls[name].length === 0) refuse(`tls.${name}`, 'it is missing');
  }
  // A variable that is not set must not open the group.
  if ('secret' in options && (secret !== undefined || tls === undefined)) {
    const secrets = [secret].flat();
    if (tls !== undefined) refuse('secret', 'use either secret or tls');
    if (
      secrets.length === 0 ||
      secrets.some((each) => typeof each !== 'string' || each.length < SECRET_LENGTH_MIN)
    )
      refuse(
        'secret',
        `it needs at least ${SECRET_LENGTH_MIN} characters; create one with openssl rand -hex 32`,
      );
  }
  const warn = (message: string): void =>
    callSafely(
      () => (onWarning === undefined ? process.emitWarning(message) : onWarning(message)),
      (error) => process.emitWarning(`${message}; onWarning failed: ${describeFailure(error)}`),
    );
  checkInteger('maxQueuedBytes', maxQueuedBytes, 1);
  return { members, replicas, group: checkText('group', group), maxQueuedBytes, warn };
}

function checkAttributes(given: unknown, expand: (value: string) => string): Member['attributes'] {
  if (typeof given !== 'object' || Array.isArray(given)) refuse('attributes', "use { name: 'value' }");
  const entries = Object.entries(given ?? {}).map(([name, value]): [string, string] => {
    if (name.startsWith('raft-core:')) refuse(`attributes.${name}`, 'the name is reserved');
    return [name, expand(checkText(`attributes.${name}`, value))];
  });
  if (Buffer.byteLength(JSON.stringify(entries)) > ATTRIBUTES_MAX_BYTES)
    refuse('attributes', `they can have at most ${ATTRIBUTES_MAX_BYTES} bytes`);
  return Object.fromEntries(entries);
}

function listMembers(members: unknown): readonly Member[] {
  const example = "use { 1: 'host-1:7001', 2: 'host-2:7001', 3: 'host-3:7001' }";
  if (typeof members !== 'object' || members === null) return refuse('members', example);
  const addresses = new Map<string, string>();
  return Object.entries(members).map(([id, address]: [string, unknown]) => {
    if (!/^[1-9]\d*$/.test(id)) refuse('members', `${id} is no number of a member; ${example}`);
    const problem = findAddressProblem(address);
    if (problem !== undefined) refuse('members', `the address of member ${id} ${problem}`);
    const text = String(address);
    if (/:0+$/.test(text)) refuse('members', `the address of member ${id} must not have the port 0`);
    const other = addresses.get(text);
    if (other !== undefined) refuse('members', `members ${other} and ${id} have the same address, ${text}`);
    addresses.set(text, id);
    return { id: checkInteger('members', Number(id), 1) as NodeId, address: text, attributes: {} };
  });
}
