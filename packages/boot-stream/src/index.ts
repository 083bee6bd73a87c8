export { BootClient } from './client/boot-client.ts';
export type { BootClientOptions, BootOptions, BootResult, FetchedBoot } from './client/boot-client.ts';
export {
  decompressBounded,
  effectiveConfig,
  parseDelta,
  parseOverlay,
  verifyChecksum,
} from './client/decode.ts';
export type { ConfigValue, NodeConfig, OverlayDocument } from './client/decode.ts';
export type { EndpointsOptions } from './client/member-connections.ts';
export type { ReceivedOverlay } from './client/receive.ts';
export { BootStreamError, isBootStreamError } from './errors.ts';
export type { BootStreamErrorCode, BootStreamErrorOptions } from './errors.ts';
export {
  CHUNK_SIZE_BYTES_MAX,
  DATA_SIZE_BYTES_MAX,
  DEFAULT_BOOT_LIMITS,
  RAW_SIZE_BYTES_MAX,
  REQUEST_SIZE_BYTES_MAX,
} from './limits.ts';
export type { BootLimits } from './limits.ts';
export {
  KNOWN_OVERLAY_KEY,
  MIN_SEQUENCE_KEY,
  NODE_DELTA_KEY,
  RESUME_FROM_KEY,
  RETRY_AFTER_KEY,
} from './metadata.ts';
export { FOLLOWS_KEY } from '@pact-journal/journal-proto';
export { BootServer } from './server/boot-server.ts';
export type { BootServerOptions, BootServerStats } from './server/boot-server.ts';
export { bootMethods } from './server/boot-methods.ts';
export type { BootCall, BootCallEnd, BootMethodsOptions } from './server/boot-methods.ts';
export type { AdmittedBoot } from './server/boots.ts';
export { statusOf } from './server/status.ts';
export type { SubscriptionStats } from './server/subscriptions.ts';
export type { BootSource } from './source.ts';
export type { UpdateKind } from './wire/updates.ts';
