/**
 * The wire form of the first release. It has protobuf messages in nine fields that now carry JSON: entries, deltas,
 * keys and emergencies. Clients and servers use this folder to talk to each other across that change.
 */
export * from './fields.ts';
export * from './peers.ts';
export * from './requests.ts';
