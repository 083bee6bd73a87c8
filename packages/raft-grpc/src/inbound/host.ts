import type { Message, NodeId, TransportHandler } from '@pact-journal/raft-core';
import type { RefusalReason } from '../codec/decode.ts';
import type { Hello } from '../gen/raft/v1/raft.ts';
import type { ResolvedTransportOptions } from '../options.ts';
import type { CallerRefusal } from './caller-refusal.ts';
import type { ConnectedCallers } from './connected-callers.ts';
import type { OutsiderHellos } from './outsider-hellos.ts';

/** What the server needs from the transport. */
export interface InboundHost {
  readonly options: ResolvedTransportOptions;
  readonly callers: ConnectedCallers;
  readonly outsiders: OutsiderHellos;
  hello(): Hello;
  receive(from: NodeId, messages: readonly Message[]): void;
  /** Reports a handshake with the address and the version of a peer. `socket` is the remote end of its connection. */
  peerCalled(peer: NodeId, hello: Hello, socket: string): void;
  /** Reports the time of day of a peer, in milliseconds since 1970, or 0 if the peer does not send it. */
  peerTime(peer: NodeId, timeMs: number): void;
  readonly storage: Pick<TransportHandler, 'describeSnapshot' | 'readSnapshot' | 'readCommitted'>;
  /** Returns false if the limit is reached. */
  beginSnapshotRead(): boolean;
  endSnapshotRead(): void;
  /** `claimed` is the node id that the caller claims, or 0. */
  callerRefused(from: string, claimed: number, kind: CallerRefusal, reason: string): void;
  messageRefused(peer: NodeId, reason: RefusalReason): void;
}
