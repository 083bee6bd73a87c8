import type { Member, NodeId, RaftNodeOptions, StateMachine } from '@pact-journal/raft-core';
import { findAddressProblem } from '@pact-journal/raft-grpc';
import type { WalStorageOptions } from '@pact-journal/wal-storage';
import { checkInteger, checkNames, checkText, refuse } from './checks.ts';

/** The certificates of a member, in PEM format. */
export interface RaftTls {
  /** The certificate authority that signed the certificates of all members. It must sign no others. */
  readonly ca: string | Buffer;
  /** The certificate of this member. It must contain the host name or IP address of this member. */
  readonly cert: string | Buffer;
  /** The private key of this member. */
  readonly key: string | Buffer;
}

/** Options of {@link startRaft}. */
export interface StartRaftOptions<Result> {
  /** The number of this member, from 1. */
  readonly id: number;
  /** The directory of this member. It is created if it does not exist. */
  readonly directory: string;
  /** The address of each member, `host:port`, by its number. Use the same list on all members. */
  readonly members: Readonly<Record<number, string>>;
  /** The replicated state. */
  readonly stateMachine: StateMachine<Result>;
  /** The name of the group. Members of different groups refuse to connect. Default `raft`. */
  readonly group?: string;
  /**
   * The address to listen on, `host:port`. Default: the port of this member, on loopback if its address is there, else
   * on all interfaces.
   */
  readonly listen?: string;
  /** Encrypts all connections, and accepts only members with a certificate. Default: no encryption, and no access control. */
  readonly tls?: RaftTls;
  /**
   * The leader removes a member that was silent for this time, if at least three other voters remain and all of them
   * answer. A removed member that starts again joins again. Default one hour; `Infinity` disables it.
   */
  readonly removeLostAfterMs?: number;
  /** Other options of the node, for example its timing. */
  readonly nodeOptions?: Partial<
    Omit<
      RaftNodeOptions<Result>,
      'id' | 'logStore' | 'snapshotStore' | 'stateMachine' | 'transport' | 'bootstrap' | 'ownAddress'
    >
  >;
  /** Called with problems that need no action at once. Default: `process.emitWarning`. */
  readonly onWarning?: (message: string) => void;
  /** Recovers a snapshot in which an earlier version split records at their line breaks: see RECOVERY.md of wal-storage. */
  readonly joinSplitRecords?: WalStorageOptions['joinSplitRecords'];
}

/** The options with their defaults. */
interface CheckedOptions {
  readonly id: NodeId;
  /** All configured members. */
  readonly members: readonly Member[];
  /** The entry of this member. */
  readonly own: Member;
  readonly directory: string;
  readonly group: string;
  readonly removeLostAfterMs: number;
}

const OPTIONS: Readonly<Record<keyof StartRaftOptions<never>, true>> = {
  id: true,
  directory: true,
  members: true,
  stateMachine: true,
  group: true,
  listen: true,
  tls: true,
  removeLostAfterMs: true,
  nodeOptions: true,
  onWarning: true,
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
const HOUR_MS = 3_600_000;

/** Adds the defaults. Throws `invalidArgument` for options that cannot work. */
export function checkOptions<Result>(options: StartRaftOptions<Result>): CheckedOptions {
  checkNames('startRaft', options, OPTIONS);
  const { nodeOptions = {}, stateMachine, tls, removeLostAfterMs = HOUR_MS, group = 'raft' } = options;
  const id = checkInteger('id', options.id, 1) as NodeId;
  const members = listMembers(options.members);
  const own = members.find((member) => member.id === id);
  if (own === undefined) {
    const known = members.map((member) => member.id).join(', ');
    return refuse('members', `it has no address for member ${id}, only for ${known}`);
  }
  for (const method of ['apply', 'snapshot', 'restore'] as const)
    if (typeof (stateMachine as Partial<typeof stateMachine> | undefined)?.[method] !== 'function')
      refuse('stateMachine', `it needs an object with the method ${method}`);
  const conflict = Object.keys(OWN_NODE_OPTIONS).find((name) => name in nodeOptions);
  if (conflict !== undefined) refuse(`nodeOptions.${conflict}`, 'remove it, because startRaft sets it');
  if (tls !== undefined) {
    checkNames('option tls', tls, { ca: true, cert: true, key: true });
    for (const name of ['ca', 'cert', 'key'] as const)
      if (tls[name] === undefined || tls[name].length === 0) refuse(`tls.${name}`, 'it is missing');
  }
  if (!(removeLostAfterMs > 0)) refuse('removeLostAfterMs', 'it must be more than 0 milliseconds');
  const directory = checkText('directory', options.directory);
  return { id, members, own, directory, group: checkText('group', group), removeLostAfterMs };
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
