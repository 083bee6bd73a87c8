import type { TransportPeerStats } from '@pact-journal/raft-core';
import type { RefusalReason } from './codec/decode.ts';
import type { PeerFeatures } from './features.ts';
import type { CallerRefusal } from './inbound/caller-refusal.ts';

/** The traffic to one peer. */
export interface GrpcPeerStats extends TransportPeerStats {
  /** The address of the peer, `host:port`. */
  readonly address: string;
  /** The version of the peer's program, or an empty text if the peer has not sent it. */
  readonly softwareVersion: string;
  /** What the peer has announced in its last handshake. @internal */
  readonly features?: PeerFeatures;
  /** Why the last connection failed or broke. Undefined while both connections are up. */
  readonly lastError: string | undefined;
}

/** The number of refused messages per reason. */
export type RefusalCounts = Readonly<Partial<Record<RefusalReason, number>>>;

/** The number of refused callers per reason. */
export type CallerRefusalCounts = Readonly<Partial<Record<CallerRefusal, number>>>;
