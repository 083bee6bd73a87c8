export type { FeatureOptions, PeerFeatures } from '../features.ts';
export { PeerCaller } from '../outbound/peer-caller.ts';
