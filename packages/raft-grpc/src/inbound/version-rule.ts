/**
 * Decides which versions of the protocol and of the program can be in one group. Both sides of a connection apply it.
 */
import type { Hello } from '../gen/raft/v1/raft.ts';

/** The versions of raft.v1 that this package supports. */
export const PROTOCOL_VERSIONS = { oldest: 1, newest: 1 } as const;

/** The program that uses the transport. */
export interface SoftwareRelease {
  /** Numbers with dots, for example `1.4.2`. Text after them, such as `-rc.1`, is not compared. */
  readonly version: string;
  /** The oldest version that can be in a group with this one. For two nodes, the value of the newer one applies. */
  readonly oldestPeer: string;
}

type Versions = Pick<Hello, 'nodeId' | 'protocolVersion' | 'oldestProtocolVersion' | 'softwareVersion'> &
  Pick<Hello, 'oldestPeerVersion' | 'maxEntryBytes'>;

/** What a refusal tells the operator to do. @internal */
export const UPGRADE_STEP = 'stop all members, install, and start them';

/** Returns why two nodes cannot be in one group, or undefined if they can. The order of the nodes does not matter. */
export function findVersionMismatch(one: Versions, other: Versions): string | undefined {
  const [from, to] = [oldestProtocol(one), oldestProtocol(other)];
  if (from > other.protocolVersion || to > one.protocolVersion) {
    return `node ${one.nodeId} supports ${range(one)} of the Raft protocol, and node ${other.nodeId} supports ${range(other)}`;
  }
  return findOldProgram(one, other) ?? findOldTransport(one, other) ?? findOldTransport(other, one);
}

function findOldProgram(one: Versions, other: Versions): string | undefined {
  const order = compareVersions(one.softwareVersion, other.softwareVersion);
  // Without a version there is nothing to compare.
  if (order === undefined || order === 0) return undefined;
  const [newer, older] = order > 0 ? [one, other] : [other, one];
  const distance = compareVersions(older.softwareVersion, newer.oldestPeerVersion);
  if (distance === undefined || distance >= 0) return undefined;
  return (
    `node ${newer.nodeId} runs version ${clip(newer.softwareVersion)}, which is compatible with ` +
    `${clip(newer.oldestPeerVersion)} and later; node ${older.nodeId} runs ${clip(older.softwareVersion)}: ${UPGRADE_STEP}`
  );
}

/** Only raft-grpc 0.1 sends no limit for entries. Its node cannot answer `MsgHello`, so a group would wait for it forever. */
function findOldTransport(older: Versions, newer: Versions): string | undefined {
  if (older.maxEntryBytes > 0) return undefined;
  return `node ${newer.nodeId} is compatible with raft-grpc 0.21 and later; node ${older.nodeId} runs raft-grpc 0.1: ${UPGRADE_STEP}`;
}

/**
 * Returns a negative number, 0 or a positive number if the first version is older, equal or newer. Returns undefined if
 * one of them is invalid.
 */
export function compareVersions(one: string, other: string): number | undefined {
  const [left, right] = [numbersOf(one), numbersOf(other)];
  if (left === undefined || right === undefined) return undefined;
  for (let at = 0; at < Math.max(left.length, right.length); at += 1) {
    const difference = (left[at] ?? 0) - (right[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

function numbersOf(version: string): readonly number[] | undefined {
  const match = /^\d{1,9}(?:\.\d{1,9}){0,3}/.exec(version);
  return match?.[0].split('.').map(Number);
}

function oldestProtocol({ protocolVersion, oldestProtocolVersion }: Versions): number {
  return oldestProtocolVersion === 0 ? protocolVersion : oldestProtocolVersion;
}

function range(spoken: Versions): string {
  const oldest = oldestProtocol(spoken);
  const { protocolVersion: newest } = spoken;
  return oldest === newest ? `version ${newest}` : `versions ${oldest} to ${newest}`;
}

/** Limits text from peers in the log. */
function clip(version: string): string {
  return version.slice(0, 64);
}
