/** Carries the feature levels of programs in the handshake. The programs define what a level means. */
import type { NodeId } from '@pact-journal/raft-core';
import type { Hello } from './gen/raft/v1/raft.ts';

/** What a peer has announced in its handshake. @internal */
export interface PeerFeatures {
  /** The version of its program, or an empty text. */
  readonly softwareVersion: string;
  /** The highest level that it can read. Undefined if its program has no levels. */
  readonly level: number | undefined;
  /** True if it asks the group not to raise its level. */
  readonly holds: boolean;
}

/** @internal */
export interface FeatureOptions {
  /** The highest level that this program can read. */
  readonly level: number;
  readonly holds: boolean;
  /** Returns why a peer must not exchange messages with this node, or undefined. Called for every batch of messages. */
  refusal(peer: NodeId, features: PeerFeatures): string | undefined;
}

export function featuresOf(hello: Hello): PeerFeatures {
  return {
    softwareVersion: hello.softwareVersion.slice(0, 64),
    level: hello.featureLevel,
    holds: hello.holdsFeatureLevel ?? false,
  };
}
