/** Names of the first release, as adapters to `BootServer` and `@pact-journal/rpc-server`. */
export { BootFront } from './front.ts';
export { FRONT_KEY_PREFIX, FRONT_PEER_KEY } from './forwarder.ts';
export type * from './front-types.ts';
export { bootServiceDefinition, bootServiceHandlers } from './grpc-service.ts';
export { BLACKLIST_KEY } from './subscribe.ts';
export type { ConfigUpdate, SubscribeOptions } from './subscribe.ts';
