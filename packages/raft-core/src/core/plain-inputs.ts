/** Lets programs pass plain numbers. The exported types keep their brands, because programs also read them. */
import type { RawNodeConfig } from './config.ts';
import type { BootstrapPeer } from './raft/bootstrap.ts';

/** A {@link RawNodeConfig} as an argument. */
export interface PlainRawConfig extends Omit<RawNodeConfig, 'id' | 'applied'> {
  /** The node's id, from 1. */
  readonly id: number;
  /** The last index that the state machine has applied: from the storage's compacted index to its commit index. Default 0. */
  readonly applied?: number;
}

/** A {@link BootstrapPeer} as an argument. */
export interface PlainPeer extends Omit<BootstrapPeer, 'id'> {
  /** Its node id. */
  readonly id: number;
}
