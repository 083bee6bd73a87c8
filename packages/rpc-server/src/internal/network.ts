/** Only for the packages of pact-journal. These names can change in any release. */
export { isLoopback } from '../host/address.ts';
export { formatAddress, isWildcard, parseAddress, sameAddress, type Address } from '../host/address.ts';
export { noAnswerReason, UNKNOWN_AUTHORITY } from '../host/no-answer.ts';
export { channelBindingOf, readPeer, type TlsPeer } from '../connections/tls-peer.ts';
export type { TlsExtras, WorkerOptions } from '../options.ts';
export type { CallConnection } from '../calls/call-stream.ts';
export { tokenParameters } from '../host/token-parameters.ts';
export type { BuiltResponse, TaskPlan, TaskListener } from '../calls/task.ts';
