/** Messages and services by the name of their `.proto` package: `journal.ConfigServiceClient`, `config.ConfigEntry`. */
export * as config from './gen/pact/config.ts';
export * as enrollment from './gen/pact/enrollment.ts';
export * as journal from './journal.ts';
export * as policy from './gen/pact/policy.ts';
export * as stream from './gen/pact/stream.ts';
export { Duration } from './gen/google/protobuf/duration.ts';
export { Timestamp } from './gen/google/protobuf/timestamp.ts';
export { fileDescriptorSet } from './gen/descriptors.ts';

export { FOLLOWS_KEY, OUTCOME_KEY, REQUEST_ID_KEY, VALIDATION_CODE_KEY } from './metadata.ts';
export { decodeRequest, REQUEST_NUMBERS_MAX, TooManyItemsError } from './request.ts';
export type { RequestDecoder } from './request.ts';
export { firstConnected, isConnecting, type Connectable } from './connect.ts';

export { isWireError, WireError } from './map/errors.ts';
export type { WireErrorCode } from './map/errors.ts';
export * from './map/enums.ts';
export * from './map/time.ts';
export * from './map/scope.ts';
export * from './map/delta.ts';
export * from './map/entry.ts';
export * from './map/policy.ts';
export * from './map/operation.ts';
export * from './map/node.ts';
export * from './map/report.ts';
export * from './map/overlay.ts';
export * from './map/json.ts';
