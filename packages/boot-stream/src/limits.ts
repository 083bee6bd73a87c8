/** The size of the overlay data in one message. By default, clients receive up to 4 MiB. */
export const CHUNK_SIZE_BYTES_MAX = 1024 * 1024;

/** The size of a boot or subscription request. A valid one has less than 600 bytes. */
export const REQUEST_SIZE_BYTES_MAX = 64 * 1024;

/** The size to which a boot client decompresses an overlay, in bytes. No overlay builder creates larger ones. */
export const RAW_SIZE_BYTES_MAX = 64 * 1024 * 1024;

/** The size of a compressed overlay, and of a delta, that a client accepts, in bytes. */
export const DATA_SIZE_BYTES_MAX = 16 * 1024 * 1024;

/** Limits the work that boots and subscriptions can cause on one member. */
export interface BootLimits {
  /** Boots that are open at the same time. The member refuses more with RESOURCE_EXHAUSTED. */
  readonly bootStreamsMax: number;
  /** Subscriptions that are open at the same time. */
  readonly subscribersMax: number;
  /**
   * How long a boot may take if the client sets no earlier deadline, in ms. So a client that does not read cannot keep
   * its place.
   */
  readonly bootDurationMsMax: number;
  /** How long a boot waits until this member has applied the requested sequence, in ms. */
  readonly fenceWaitMsMax: number;
  /**
   * The average of `retry-after-ms`. Clients get 50 to 150 % of it, so that they do not all return at the same time.
   */
  readonly retryAfterMs: number;
  /** How far a subscriber may fall behind before its subscription ends, in bytes of updates. */
  readonly subscriberLagBytesMax: number;
}

/** The limits that a `BootServer` has unless its options replace them. */
export const DEFAULT_BOOT_LIMITS: BootLimits = {
  bootStreamsMax: 15_000,
  subscribersMax: 20_000,
  bootDurationMsMax: 300_000,
  fenceWaitMsMax: 5_000,
  retryAfterMs: 1_000,
  subscriberLagBytesMax: 1024 * 1024,
};
